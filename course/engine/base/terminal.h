/* Prints texts that have marks such as ✓. The fonts of the old console of Windows lack these characters. */
#ifndef ORDEM_ENGINE_TERMINAL_H
#define ORDEM_ENGINE_TERMINAL_H

#include <stdio.h>

/* If this variable is "plain", terminal_print writes √, X and » for ✓, ✗ and ⇒. */
#define TERMINAL_MARKS_VARIABLE "ORDEM_MARKS"

void terminal_print(FILE *stream, const char *text);

/* The same for standard output, after wrap_paragraph (lab/base/wrap.h). */
void terminal_print_paragraph(const char *head, const char *text);

#endif

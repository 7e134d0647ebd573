/* The names of files that hold a user's rule, and the lines of output that point into such a file. */
#ifndef ORDEM_RULE_SOURCE_H
#define ORDEM_RULE_SOURCE_H

#include "common/base/text.h"

#define RULE_PROGRAM_VARIABLE "ORDEM_RULE" /* the shell command that starts a node's rule */

enum rule_language { RULE_IN_NO_LANGUAGE, RULE_IN_C, RULE_IN_PYTHON, RULE_IN_JAVA };

/* Only the extension decides. */
enum rule_language rule_source_language(const char *path);

/* "isis" for "rules/isis.py". */
struct text rule_source_stem(const char *path);

/* Returns a compiler's first line of the form FILE:LINE:… that reports an error, without the folder of FILE.
 * The text is empty if there is no such line. */
struct text rule_source_find_error(struct text output);

#endif

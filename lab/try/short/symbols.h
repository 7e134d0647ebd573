/* The names of the student's functions. */
#ifndef ORDEM_SHORT_SYMBOLS_H
#define ORDEM_SHORT_SYMBOLS_H

#include <stdint.h>

#define SYMBOL_SIZE 64

/* Writes the name of the function at this distance from inside_run, or "?", and returns it. */
const char *symbol_name(uintptr_t distance, char name[SYMBOL_SIZE]);

#endif

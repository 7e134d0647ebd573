/* The names of the student's functions. Each process is a fork of the engine, so all have the same addresses.
 */
#ifndef ORDEM_SHORT_SYMBOLS_H
#define ORDEM_SHORT_SYMBOLS_H

#include <stdint.h>

#define SYMBOL_SIZE 64

/* Writes the name of the function at this address, or "?", and returns it. */
const char *symbol_name(uintptr_t address, char name[SYMBOL_SIZE]);

#endif

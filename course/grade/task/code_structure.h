/* Finds copies with other names. It finds nothing that is only similar, because short right solutions are. */
#ifndef ORDEM_CODE_STRUCTURE_H
#define ORDEM_CODE_STRUCTURE_H

#include "course/engine/program/source_code.h"

/* A hash of the code without its names, strings, comments and layout; 0 if nothing else is there. It also
 * ignores the order of the functions, and those that are empty or never called. The structure of several
 * files is the sum of theirs. */
uint64_t code_structure(const struct source *source);

#endif

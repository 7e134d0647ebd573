/* Finds the functions of a source file by their brackets or their indentation. It parses no language. */
#ifndef ORDEM_CODE_FUNCTIONS_H
#define ORDEM_CODE_FUNCTIONS_H

#include "course/engine/program/source_code.h"

/* The texts point into the source's code. */
struct function {
    struct text name;
    struct text whole; /* with its head */
    struct text body;
    bool is_idle; /* it is empty, or nothing calls it */
};

/* In the order of the file. A nested function is a part of the one around it. The caller frees `items`. */
struct functions {
    struct function *items;
    size_t count, capacity;
};

struct functions code_find_functions(const struct source *source);

#endif

/* A growing list of strings, such as the arguments of a program. Initialise it with zeros. */
#ifndef ORDEM_ARGUMENTS_H
#define ORDEM_ARGUMENTS_H

#include "common/system/path.h"
#include "lab/base/subprocess.h"

struct arguments {
    const char **items; /* owned copies, followed by nullptr; nullptr while the list is empty */
    size_t count, capacity;
};

/* Appends copies of a list that ends with nullptr. `more` may be nullptr. */
void arguments_add(struct arguments *list, const char *const *more);

void arguments_free(struct arguments *list);

#endif

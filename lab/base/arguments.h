/* A growing list of strings, such as the arguments of a program. Initialise it with zeros. */
#ifndef ORDEM_ARGUMENTS_H
#define ORDEM_ARGUMENTS_H

#include "lab/base/subprocess.h"

struct arguments {
    const char **items; /* owned copies, followed by NULL; NULL while the list is empty */
    size_t count, capacity;
};

/* Appends copies of a list that ends with NULL. `more` may be NULL. */
void arguments_add(struct arguments *list, const char *const *more);

/* Appends one argument as a user must type it into a shell: in quotes, if it needs them. */
void argument_quote(const char *argument, struct buffer *out);

void arguments_free(struct arguments *list);

#endif

/* A growing list of strings, such as the arguments of a program. Initialise it with zeros. */
#ifndef ORDEM_GRADE_ARGUMENTS_H
#define ORDEM_GRADE_ARGUMENTS_H

#include "common/subprocess.h"

struct arguments {
    const char **items; /* owned copies, followed by NULL; NULL while the list is empty */
    size_t count, capacity;
};

/* Appends copies of a list that ends with NULL. `more` may be NULL. */
void arguments_add(struct arguments *list, const char *const *more);

/* Writes the list as a command of the shell, with each argument in quotes. */
void arguments_quote(const struct arguments *list, struct buffer *out);

void arguments_free(struct arguments *list);

#endif

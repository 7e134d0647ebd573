/* A reason why the engine has no verdict. The first one stays, and ends every run and search. */
#ifndef ORDEM_ENGINE_FATAL_ERROR_H
#define ORDEM_ENGINE_FATAL_ERROR_H

#include "common/base/buffer.h"
#include "common/base/error.h"

enum blame {
    BLAME_NONE,
    BLAME_STUDENT,  /* it does not compile or start, loops, ends, or does not do the same twice */
    BLAME_WAITING,  /* it neither answers nor computes: it sleeps, or the machine is overloaded */
    BLAME_MACHINE,  /* a language is not installed, or a folder cannot be written */
    BLAME_EXERCISE, /* exercise.txt or the checker is wrong */
};

/* Initialise it with zeros. */
struct fatal_error {
    enum blame blame;
    struct error error;
    struct buffer details; /* printable lines, such as the compiler's; may be empty */
    bool is_syntax_error;  /* Python or Node.js has found one, when it loaded the program */
};

/* Takes the blame, and returns the error for the caller to fill. After an earlier fatal error it returns
 * nullptr, which error_set accepts:  error_set(fatal_error_blame(fatal_error, BLAME_MACHINE), ERROR_FILE, …)
 */
struct error *fatal_error_blame(struct fatal_error *fatal_error, enum blame blame);

/* Adds the first lines of a program's output to the details. */
void fatal_error_quote(struct fatal_error *fatal_error, struct text output);

void fatal_error_free(struct fatal_error *fatal_error);

#endif

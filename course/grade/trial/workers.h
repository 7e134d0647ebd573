/* Works on submissions in parallel, each in a process of its own. Ctrl-C sets `grading->interrupted`. */
#ifndef ORDEM_WORKERS_H
#define ORDEM_WORKERS_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

/* A result for each submission, in memory that the workers share. */
struct batch {
    struct result *results;
    size_t count, capacity;

    /* If set, it is called whenever a worker has ended. */
    void (*on_progress)(void *context);
    void *context;
};

/* `kind` starts the names of the scratch folders. */
struct batch batch_new(const struct grading *grading, size_t most, const char *kind);
struct result *batch_add(struct batch *batch, const struct submission *submission);
void batch_free(struct batch *batch);

/* The two steps: find the code of each submission, and try it. */
void batch_collect(struct grading *grading, struct batch *batch);
void batch_try(struct grading *grading, struct batch *batch);

#endif

/* The criteria of a task, and the points for each. */
#ifndef ORDEM_RUBRIC_H
#define ORDEM_RUBRIC_H

#include "lab/engine/exercise/exercise.h"
#include "lab/rules/try/try_build.h"

#define CRITERIA_MAX (LEVELS_MAX * GUARANTEES_MAX)

/* A guarantee that can earn points. In an exercise it counts once at each level, as in "fifo.entry". */
struct criterion {
    const char *name, *title;
    double points;
    bool holds_in_skeleton;
    bool is_progress;     /* a rule that does nothing breaks it */
    int level, guarantee; /* indexes in the exercise; 0 for a rule */
};

struct rubric {
    struct criterion criteria[CRITERIA_MAX];
    size_t count;
    double total_points;
    double late_penalty; /* not negative */
};

/* Lists the task's criteria, without points. Returns ERROR_CONFIG for a task that cannot be graded. */
int rubric_init(struct rubric *rubric, const struct task *task, struct error *error);

/* Lists the guarantees that each level demands. They are worth 1, except at a challenge. */
void rubric_init_exercise(struct rubric *rubric, const struct exercise *exercise);

/* Replaces all points. The file has lines such as "total_order 5", "*.entry 2" and "late -2". ERROR_FILE,
 * ERROR_CONFIG. */
int rubric_read(struct rubric *rubric, const char *path, struct error *error);
int rubric_write(const struct rubric *rubric, const char *path, struct error *error);

#endif

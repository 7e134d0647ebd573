/* Baselines are programs without the algorithm. Their failures show which runs need it.
 *
 * An exercise has the lab's lazy programs as baselines, and each Python file in its folder baselines/. */
#ifndef ORDEM_ENGINE_BASELINES_H
#define ORDEM_ENGINE_BASELINES_H

#include "lab/engine/score/sample.h"

#define BASELINES_FOLDER  "baselines"
#define BASELINES_MAX     24
#define BASELINE_NAME_MAX 160

struct baseline {
    char name[BASELINE_NAME_MAX]; /* of its file, or what the lazy program does */
    struct sample samples[LEVELS_MAX];
};

/* Initialise it with zeros. */
struct baselines {
    bool are_measured;
    struct baseline items[BASELINES_MAX];
    size_t count;
};

/* Samples the required levels with each baseline, unless that is done. Returns false after a fatal error,
 * for which the student is never to blame. */
bool baselines_measure(struct baselines *baselines, const struct exercise *exercise,
                       struct fatal_error *fatal_error);

/* True if the baseline fails in no test run, so that these levels do not need the algorithm. */
bool baseline_passes(const struct baseline *baseline);

#endif

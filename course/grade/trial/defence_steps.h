/* The steps that a program has taken in some runs, and what their outcomes depend on. */
#ifndef ORDEM_DEFENCE_STEPS_H
#define ORDEM_DEFENCE_STEPS_H

#include "course/engine/world/harness.h"

struct step {
    int node;
    const struct node_state *state; /* before the step */
    struct node_event event;
    uint64_t type;    /* a hash of the event's kind and type */
    uint64_t outcome; /* a set of the types that the node sends, saves and outputs; 0 for none */
    size_t run, index;
};

/* Initialise it with zeros, and free `items`. */
struct steps {
    struct step *items;
    size_t count, capacity;
};

/* Another message, with which a step would have had another outcome. */
struct contrast {
    const struct symbol *message; /* nullptr if there is none */
    const struct reaction *reaction;
};

uint64_t step_outcome(const struct reaction *reaction);

/* Gives the event to a node in `*state`, and advances that state. `run` and `index` stay 0. */
struct step step_take(struct harness *harness, int node, const struct node_state **state,
                      struct node_event event);

/* The number of steps whose event has the type of this step's, with the same outcome or with another. */
size_t steps_count_alike(const struct steps *steps, const struct step *step, bool has_same_outcome);

/* Finds a contrast if the node compares its state with the message: the outcome changes with another message
 * of that type, and also with another state. It tries those of `steps`. */
struct contrast steps_find_contrast(const struct steps *steps, struct harness *harness,
                                    const struct step *step);

#endif

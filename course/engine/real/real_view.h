/* What the checker sees of a real run. */
#ifndef ORDEM_ENGINE_REAL_VIEW_H
#define ORDEM_ENGINE_REAL_VIEW_H

#include "course/engine/real/real_run.h"

struct real_view {
    struct observations observations; /* without an end */
    size_t *origins;                  /* for each of them, the index of its event; owned */
    size_t origin_count, origin_capacity;
    size_t settled; /* from this observation on, no message of a crashed node arrives */
    int64_t last_true_ms;

    const char *error; /* the first error of a node, at which the view ends; or nullptr */
    size_t error_origin;
};

void real_view_make(struct real_view *view, const struct real_run *run);

/* The ruling on the first `count` observations. It has only the safety guarantees that the level demands. */
void real_view_judge_prefix(const struct real_run *run, const struct observations *observations, size_t count,
                            struct ruling *ruling);

/* The ruling on all observations and an end. It has only the guarantees that the level demands. */
void real_view_judge_end(struct real_view *view, const struct real_run *run, bool is_troubled,
                         struct ruling *ruling);

void real_view_free(struct real_view *view);

/* How the run would be judged if it ended now. */
struct real_standing {
    bool is_safe, has_progress;
};

struct real_standing real_view_standing(const struct real_run *run);

/* If the event is an exception or a malformed output, returns the reason in the user's language; else
 * nullptr.
 */
const char *real_view_error(const struct real_run *run, const struct real_event *event);

/* False for an output that is only a line of the program's log. */
bool real_view_has_output(const struct real_run *run, const struct real_event *output);

/* True if the level has a partition, and the schedule ends with a heal. The checker sees that partition. */
bool real_view_has_lasting_partition(const struct real_run *run);

#endif

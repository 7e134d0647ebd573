/* The words for the experiment of script.h. The screens of `lab demo PART PART` and of Compose's demo both
 * use them, and the logs decide which of them appear. */
#ifndef ORDEM_RACE_CAPTIONS_H
#define ORDEM_RACE_CAPTIONS_H

#include "lab/judge/history/history.h"
#include "lab/plan/run_options.h"
#include "lab/run/race/tracker.h"

/* Whether the replicas applied the racing writes, or the third one, and whether they converged. */
enum finding {
    FINDING_UNKNOWN,
    FINDING_AGREE,       /* all replicas have applied them, and end with the same value */
    FINDING_DIFFER,      /* the replicas end with different values, and no write is still on its way */
    FINDING_UNDELIVERED, /* a replica lacks one */
    FINDING_REFUSED      /* a node has answered one with an error */
};

/* The texts are not translated yet. */
struct captions {
    const char *heading;           /* of the third write; it gets that write, and a replica's name */
    const char *success, *failure; /* they get that name, and fit half a screen */
    const char *reason;            /* for the failure, if the screen has room; or nullptr */
    const char *gain, *loss;       /* of the second of two parts, if only one of them succeeds */
    enum finding failing;          /* the finding that `failure` describes */
};

extern const struct captions experiment_captions[EXPERIMENT_COUNT];

/* These functions append translated sentences. `replica` is the one that gets the racing writes in the
 * opposite order, loses the third write's packet, or is asked for that write. */

void captions_add_race(struct buffer *out, const struct race_set *sets, const char *replica);

/* Says who chooses the order of arrival, in two lines for half a screen. `separator` stands between them.
 * Appends nothing if the logs do not show that. */
void captions_add_cause(struct buffer *out, const struct part_plan *plan, const struct history *history,
                        const char *key, const char *replica, char separator);

void captions_add_heading(struct buffer *out, const struct captions *captions, struct race_set third,
                          const char *replica);

void captions_add_finding(struct buffer *out, const struct captions *captions, enum finding finding,
                          const char *replica);

/* True if the finding is a follower's refusal. It breaks no guarantee, so it gets no ✗. */
bool captions_is_by_design(const struct captions *captions, enum finding finding);

/* The number of processes that have published the writes of this key to the replicas. */
unsigned captions_count_publishers(const struct part_plan *plan, const struct history *history,
                                   const char *key);

#endif

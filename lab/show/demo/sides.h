/* `lab demo PART PART`: one experiment (race/script.h) in two parts, side by side. sides.c reads the
 * results from the logs, and sides_screen.c prints them. */
#ifndef ORDEM_SIDES_H
#define ORDEM_SIDES_H

#include "lab/report/tables/matrix.h"
#include "lab/run/options/options.h"
#include "lab/run/race/captions.h"
#include "lab/show/demo/partition.h"

#include <limits.h>

#define SIDES_MAX      2
#define SIDE_REPLICAS  2 /* that the screen has room for */
#define SIDE_WORDS_MAX 400

enum side_stage { SIDE_RACE, SIDE_THIRD_WRITE, SIDE_STAGES };

/* A run that measures the cost of a write. */
struct side_size {
    unsigned nodes;
    char directory[PATH_MAX];
    struct write_cost cost; /* side_read sets it */
};

/* One part's half of the screen. */
struct side {
    const struct part_plan *plan;
    struct run_options run;       /* of the experiment */
    char short_program[PATH_MAX]; /* with --short */
    struct side_size sizes[DEMO_SIZES_MAX];
    size_t size_count;
    char obstacle[SIDE_WORDS_MAX]; /* why a finding or a cost is unknown, or "" */

    /* side_read sets the other fields. */
    struct report report;
    uint32_t shown[SIDE_REPLICAS]; /* processes; the last one received the writes in the opposite order */
    size_t shown_count;
    enum finding findings[SIDE_STAGES];
    bool is_violation; /* the obstacle is the explanation of a lost write, or of a broken promise */
    struct partition_result partition; /* replaces the findings in EXPERIMENT_PARTITION */
};

struct sides {
    struct side items[SIDES_MAX];
    size_t count;
    enum run_experiment experiment;
    bool are_short;       /* the parts run their short programs */
    bool lists_sizes;     /* the user has given --nodes */
    bool is_introduction; /* the table follows, and suggests the next step */
};

/* ---- sides.c ---- */

/* Judges the logs of the side's runs. The caller frees its report. Returns false if a result is
 * unknown for another reason than the machine's speed. */
bool side_read(struct side *side);

/* The value of x with which a replica ends, in `texts`, or NAMES_NONE. */
uint32_t side_final_value(const struct side *side, uint32_t replica);

/* A promise that the part has broken, or GUARANTEE_COUNT. */
enum guarantee side_broken_promise(const struct side *side);

/* False if the experiment has failed, so that the side has only its obstacle to show. */
static inline bool side_has_result(const struct side *side)
{
    return side->findings[SIDE_RACE] != FINDING_UNKNOWN || side->partition.outcome != PARTITION_UNKNOWN;
}

/* True if the part has broken a promise, or if a finding contradicts its design. */
bool side_is_unexpected(const struct side *side);

/* The array "parts" of --json. */
cJSON *sides_document(const struct sides *sides);

/* ---- sides_screen.c ---- */

/* Prints one screen of 80 x 24. `report` is the path of the HTML report, or nullptr. */
void sides_print(const struct sides *sides, const char *report, bool colour);

#endif

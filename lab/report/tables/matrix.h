/* The guarantee matrix: the guarantees of each part, the failures that it survives, and its cost. It is
 * computed from the folders of runs. A run that kills a member is a *failover test*. The kind of a run
 * decides which cells it fills:
 *
 *   bad network         the guarantees; a cell holds if it held in every such run
 *   node killed         "survives a node": the other nodes keep answering, no acknowledged command is lost,
 *                       and the restarted replica equals the others
 *   coordinator killed  "survives the coordinator" (broker, sequencer or leader): commands are answered
 *                       before the restart, and no acknowledged command is lost
 *   no fault            the cost of a write, or the speed
 *
 * Parte 1 has no clients. There a command counts as acknowledged when it is sent, and as answered when its
 * sender delivers it. */
#ifndef ORDEM_MATRIX_H
#define ORDEM_MATRIX_H

#include "lab/judge/promise.h"
#include "lab/plan/run_options.h"
#include "lab/report/report_page.h"
#include "lab/report/write_cost.h"

enum cell_outcome {
    CELL_UNKNOWN, /* the cell's `why` has the reason */
    CELL_HOLDS,
    CELL_VIOLATED,
    CELL_NOT_APPLICABLE
};

/* A counterexample. It outlives the history that it was found in. */
struct proof {
    char *directory; /* the run's folder; nullptr if the cell has no counterexample; owned */
    uint64_t seed;
    struct buffer explanation; /* a sentence or two, without a full stop at the end */
    struct buffer places; /* the quoted lines' places: "parte1-seed42: node1.jsonl:27,29 node2.jsonl:18,30" */
    cJSON *evidence;      /* the quoted lines, as --json prints them; owned */
};

struct matrix_cell {
    enum cell_outcome outcome;
    unsigned runs; /* runs with a definite verdict */
    unsigned violated_runs;
    unsigned unknown_runs;
    uint64_t count;     /* violations; in failover tests also unanswered commands */
    struct buffer why;  /* the reason for CELL_UNKNOWN, or the explanation of a failover test */
    struct proof proof; /* from the first run that violated the guarantee */
};

/* Without faults. Figures that were not measured are negative. */
struct matrix_speed {
    int64_t p50_us, p99_us; /* from a command's call to its effect at the node that was called */
    double rate;            /* commands a second at full speed */
};

#define MATRIX_NAME_MAX 80

/* A part, or a user's rule that runs on a part. */
struct matrix_row {
    char name[MATRIX_NAME_MAX]; /* of its column and its folders: the part, or the stem of `file` */
    const char *file;           /* the rule; nullptr for a part. A rule promises nothing */
    struct error failure;       /* of a rule that does not compile, crashes or hangs */
    const char *part;           /* "parte1" */
    const char *title;          /* "UDP multicast"; to be translated by _() */
    bool is_built;
    bool lacks_broker; /* it needs RabbitMQ, and there is none */
    bool is_measured;
    char **directories;    /* one for each run; owned */
    size_t runs, capacity; /* the length and the capacity of `directories` */
    struct matrix_cell cells[PROMISE_COUNT];
    struct demo_sizes sizes;                 /* none, unless the user has asked for them */
    struct write_cost costs[DEMO_SIZES_MAX]; /* one for each size, or else a single one */
    struct matrix_speed speed;
};

#define MATRIX_ROWS_MAX 12

struct matrix {
    struct matrix_row rows[MATRIX_ROWS_MAX];
    size_t row_count;
};

/* Creates an empty row for each part that has a title. */
void matrix_init(struct matrix *matrix, bool has_rabbitmq);

/* Adds an empty row for a part, or for the rule in `file` on that part. The matrix must have room. */
struct matrix_row *matrix_add_row(struct matrix *matrix, const struct part_plan *plan, const char *file,
                                  bool has_rabbitmq);

/* Returns nullptr if no row has that name. */
struct matrix_row *matrix_find_row(struct matrix *matrix, const char *name);

#define MATRIX_REPEAT 1

/* Judges the run in that directory and adds it to the row, which may be nullptr. A run may show nothing, as
 * on an overloaded machine: its cell becomes unknown, or with `may_repeat` the result is MATRIX_REPEAT.
 * Errors: those of run_read_description and log_sources_read. The matrix changes only if the result is 0. */
int matrix_add_run(struct matrix_row *row, const char *directory, bool may_repeat, struct error *error);

/* Marks the cells of a failed run as unknown. */
void matrix_add_failure(struct matrix_row *row, const struct run_options *run, const char *reason);

/* Records that a rule has failed. Its cells and its costs become unknown. */
void matrix_fail_rule(struct matrix_row *row, const struct error *failure);

/* Records that a rule has failed after a failover test's kill, which it therefore does not survive. */
void matrix_fail_failover(struct matrix_row *row, const struct run_options *run, const struct error *failure);

/* The array "rows" of --json. */
cJSON *matrix_document(const struct matrix *matrix);

/* The messages, the hops and the delays of a write, as in those rows. */
cJSON *matrix_describe_cost(const struct write_cost *cost);

/* Prints the table, with a column for each part, and its legend. Both fit 80 columns. */
void matrix_print(const struct page *page, const struct matrix *matrix);

/* Prints the counterexample of a ✗, or the reason for a ?. */
void matrix_print_reason(const struct page *page, const struct matrix_row *row, enum promise promise);

void matrix_free(struct matrix *matrix);

#endif

/* The demonstration measures the guarantee matrix (matrix.h). Each part gets the same commands on the same
 * bad networks, then failover tests (runs in which a member is killed), then runs for the cost and the speed.
 * With parts as its arguments, it runs one experiment in them, and shows them side by side (sides.h).
 * With a rule's file among them, the matrix has a row for each argument (demo_rules.c).
 *
 * Each run is a separate `lab run --again DIR`, so runs can overlap, and a user can repeat any of them.
 * demo_plan.c chooses the runs, demo_command.c executes them, and demo_output.c prints the matrix. */
#ifndef ORDEM_DEMO_H
#define ORDEM_DEMO_H

#include "lab/report/tables/matrix.h"
#include "lab/run/options/options.h"
#include "lab/run/run_host.h"
#include "lab/show/demo/sides.h"

/* The values are the exit statuses. */
enum demo_outcome {
    DEMO_AS_PROMISED,
    DEMO_NOT_AS_PROMISED, /* a promise broke, or an expected violation did not occur */
    DEMO_CANNOT_TELL      /* a cell could not be measured */
};

/* A stage starts after the previous one has ended. Runs that are timed at a low rate may overlap. A run that
 * is timed at full speed runs alone. */
enum demo_stage { STAGE_JUDGED, STAGE_PACED, STAGE_ALONE };

struct demo_run {
    struct demo *demo;
    struct run_options options;
    size_t row; /* of the matrix; MATRIX_ROWS_MAX for the chat, which has none */
    enum demo_stage stage;
    bool own_broker;       /* the run kills RabbitMQ, so it needs a private one */
    enum promise failover; /* the cell that the run fills, if it is a failover test */
    enum { CHILD_WAITS, CHILD_RUNS, CHILD_ENDED } state;
    unsigned attempts;
    struct child child;
};

struct demo {
    const struct lab_options *options;
    struct run_host host;
    bool has_rabbitmq;     /* in AMQP_URL, or installed */
    struct demo_run *runs; /* in starting order */
    size_t count, capacity, running, ended;
    struct error error;  /* no run starts after an error */
    bool has_failed_run; /* a cell is unknown for another reason than the machine's speed */
    struct matrix matrix;
    char commands[MATRIX_ROWS_MAX][PATH_MAX]; /* by row: starts a user's rule */
    struct sides sides;                       /* none while the table is measured */
    bool is_on_terminal;
    bool has_screen; /* the alternate screen is open, and shows the table so far */
    uv_signal_t resized;
};

/* ---- demo_rules.c ---- */

/* Gives the matrix a row for each argument, and builds the rules among them. A wrong argument sets
 * `demo->error`, and a rule that does not compile sets the `failure` of its row. */
void demo_choose_rows(struct demo *demo);

/* Returns true, and records it in the matrix, if a user's rule has made this run fail. */
bool demo_blame_rule(struct demo *demo, const struct demo_run *run);

/* ---- demo_plan.c ---- */

/* Returns an error if the part is not built, or lacks RabbitMQ. */
int demo_check_part(const struct demo *demo, const struct part_plan *plan, struct error *error);

/* Adds the runs that measure one row of the matrix. A failure sets `demo->error`. */
void demo_plan_row(struct demo *demo, size_t row);

/* Sets `demo->sides`, and adds the runs that show these parts side by side. A failure sets `demo->error`. */
void demo_plan_sides(struct demo *demo, const char *const *parts, size_t count);

/* Compiles the short programs of the sides, if they have some. A failure sets `demo->error`. */
void demo_build_sides(struct demo *demo);

/* Compares a cell with its part's plan: each of `keeps` must hold, and each of `must_break` be violated. */
enum demo_outcome demo_judge_cell(const struct matrix_row *row, enum promise promise);

/* True if the README's table has a ✗ for this cell, the runs do not show it, and the demo need not fail for
 * that. */
bool demo_misses_violation(const struct matrix_row *row, enum promise promise);

/* ---- demo_output.c ---- */

/* Opens the alternate screen on a terminal, unless that would hide the introduction. */
void demo_begin_output(struct demo *demo);

/* Shows the matrix as far as it is measured, and a progress bar. */
void demo_draw(struct demo *demo);

/* Leaves the alternate screen, if it is open. */
void demo_close_screen(struct demo *demo);

/* One of these ends the output. `report` is the path of the HTML report. */
void demo_print_end(const struct demo *demo, enum demo_outcome outcome, const char *report);
void demo_print_json(const struct demo *demo, enum demo_outcome outcome, const char *report);
void demo_print_interrupted(const struct demo *demo);

#endif

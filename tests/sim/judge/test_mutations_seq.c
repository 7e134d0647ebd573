/* Changes a number, an epoch or a delivery of a correct run. The judge must name the guarantee that this
 * breaks.
 *
 * A mutation returns false if its random choice has left the run correct. The commands of a run have indexes
 * from 0, and seqs from 1. */
#include "tests/sim/judge/log_edit.h"
#include "tests/sim/judge/made_run.h"
#include "tests/unit/unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- lines of a command ---- */

static char **find_delivery(struct made_run *run, const char *node, unsigned command)
{
    struct sim_log *log = made_log(&run->made, node);
    char uuid[32];

    snprintf(uuid, sizeof uuid, "-8000-%012u", run->commands[command].number);
    for (size_t i = 0; i < log->count; i++) {
        if (strstr(log->lines[i], uuid) != nullptr && strstr(log->lines[i], "\"deliver\"") != nullptr) {
            return &log->lines[i];
        }
    }
    return nullptr;
}

static void change_number(char **line, const char *name, int64_t from, int64_t to)
{
    char old[48];
    char new[48];

    snprintf(old, sizeof old, "\"%s\":%" PRId64 ",", name, from);
    snprintf(new, sizeof new, "\"%s\":%" PRId64 ",", name, to);
    log_replace_in_line(line, old, new);
}

/* Changes the command's number in every line. */
static void renumber_everywhere(struct made_run *run, unsigned command, int64_t to)
{
    char uuid[32];
    char old[48];
    char new[48];

    snprintf(uuid, sizeof uuid, "-8000-%012u", run->commands[command].number);
    snprintf(old, sizeof old, "\"seq\":%" PRId64, run->commands[command].seq);
    snprintf(new, sizeof new, "\"seq\":%" PRId64, to);
    for (size_t i = 0; i < run->made.count; i++) {
        struct sim_log *log = &run->made.logs[i];
        for (size_t l = 0; l < log->count; l++) {
            if (strstr(log->lines[l], uuid) != nullptr && strstr(log->lines[l], old) != nullptr) {
                log_replace_in_line(&log->lines[l], old, new);
            }
        }
    }
}

static void drop_delivery(struct made_run *run, const char *node, unsigned command)
{
    char **line = find_delivery(run, node, command);
    struct sim_log *log = made_log(&run->made, node);

    if (line != nullptr) {
        log_drop_line(log, (size_t)(line - log->lines));
    }
}

/* ---- numbers ---- */

static int64_t seq_of(unsigned command)
{
    return command + 1;
}

static bool swap_two_seqs(struct made_run *run, struct random *random)
{
    unsigned first = (unsigned)random_below(random, RUN_COMMANDS - 1);
    unsigned second = first + 1;

    change_number(find_delivery(run, "node2", first), "seq", seq_of(first), seq_of(second));
    change_number(find_delivery(run, "node2", second), "seq", seq_of(second), seq_of(first));
    return true;
}

static bool swap_two_seqs_everywhere(struct made_run *run, struct random *random)
{
    unsigned first = (unsigned)random_below(random, RUN_COMMANDS - 1);
    unsigned second = first + 1;
    const int64_t unused = 1000; /* lets the two commands pass each other */

    renumber_everywhere(run, first, unused);
    renumber_everywhere(run, second, seq_of(first));
    run->commands[first].seq = unused;
    renumber_everywhere(run, first, seq_of(second));
    return second != RUN_RETURN; /* both stay on their side of node3's state */
}

static bool use_a_seq_twice(struct made_run *run, struct random *random)
{
    unsigned later = 1 + (unsigned)random_below(random, RUN_COMMANDS - 1);
    unsigned earlier = (unsigned)random_below(random, later);

    renumber_everywhere(run, later, seq_of(earlier));
    return true;
}

static bool skip_a_seq(struct made_run *run, struct random *random)
{
    unsigned from = 1 + (unsigned)random_below(random, RUN_COMMANDS - 1);

    for (unsigned command = RUN_COMMANDS - 1; command >= from; command--) {
        renumber_everywhere(run, command, seq_of(command) + 1);
    }
    return true;
}

static bool lose_a_delivery_at_one_node(struct made_run *run, struct random *random)
{
    drop_delivery(run, "node2", (unsigned)random_below(random, RUN_COMMANDS - 1));
    log_renumber(made_log(&run->made, "node2"));
    return true;
}

static bool lower_an_epoch(struct made_run *run, struct random *random)
{
    unsigned command = RUN_CRASH + 1 + (unsigned)random_below(random, RUN_COMMANDS - RUN_CRASH - 1);

    change_number(find_delivery(run, "node2", command), "epoch", 2, 1);
    return true;
}

static bool raise_an_epoch(struct made_run *run, struct random *random)
{
    unsigned command = (unsigned)random_below(random, RUN_COMMANDS - 1);

    change_number(find_delivery(run, "node1", command), "epoch", command < RUN_CRASH ? 1 : 2, 3);
    return true;
}

static bool claim_another_state(struct made_run *run, struct random *random)
{
    struct sim_log *log = made_log(&run->made, "node3");
    int64_t claimed = (int64_t)random_below(random, RUN_COMMANDS - 1);

    if (claimed >= RUN_RETURN) {
        claimed++; /* skips the true value */
    }
    change_number(&log->lines[log_find_line(log, "recover", 0)], "installed_seq", RUN_RETURN, claimed);
    return true;
}

static void changed_numbers_break_gap_free_seq(void **)
{
    made_run_expect_often(swap_two_seqs, GUARANTEE_GAP_FREE);
    made_run_expect_often(swap_two_seqs_everywhere, GUARANTEE_GAP_FREE);
    made_run_expect_often(use_a_seq_twice, GUARANTEE_GAP_FREE);
    made_run_expect_often(skip_a_seq, GUARANTEE_GAP_FREE);
    made_run_expect_often(lose_a_delivery_at_one_node, GUARANTEE_GAP_FREE);
    made_run_expect_often(claim_another_state, GUARANTEE_GAP_FREE);
}

static void an_epoch_that_goes_down_breaks_gap_free_seq(void **)
{
    made_run_expect_often(lower_an_epoch, GUARANTEE_GAP_FREE);
    made_run_expect_often(raise_an_epoch, GUARANTEE_GAP_FREE);
}

/* ---- deliveries ---- */

/* Drops the deliveries of an acknowledged write at node1 and node2. */
static bool lose_an_acknowledged_write(struct made_run *run, struct random *random)
{
    unsigned command = (unsigned)random_below(random, RUN_COMMANDS);
    bool is_set = run->commands[command].value != nullptr;

    for (size_t i = 0; i < 2; i++) {
        drop_delivery(run, made_nodes[i], command);
        log_renumber(made_log(&run->made, made_nodes[i]));
    }
    return is_set;
}

static void a_lost_delivery_after_ok_breaks_delivery(void **)
{
    made_run_expect_often(lose_an_acknowledged_write, GUARANTEE_DELIVERY);
    made_run_expect_often(lose_a_delivery_at_one_node, GUARANTEE_DELIVERY);
}

/* Drops node2's delivery of the run's last write, so no later write hides the loss. */
static bool lose_the_last_write_of_a_key(struct made_run *run, struct random *)
{
    for (unsigned i = RUN_COMMANDS; i > 0; i--) {
        if (run->commands[i - 1].value != nullptr) {
            drop_delivery(run, "node2", i - 1);
            log_renumber(made_log(&run->made, "node2"));
            return true;
        }
    }
    return false;
}

static void a_lost_last_write_breaks_convergence(void **)
{
    made_run_expect_often(lose_the_last_write_of_a_key, GUARANTEE_CONVERGENCE);
}

UNIT_MAIN(cmocka_unit_test(changed_numbers_break_gap_free_seq),
          cmocka_unit_test(an_epoch_that_goes_down_breaks_gap_free_seq),
          cmocka_unit_test(a_lost_delivery_after_ok_breaks_delivery),
          cmocka_unit_test(a_lost_last_write_breaks_convergence))

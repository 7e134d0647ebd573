/* Users' rules as columns of the demo's table: `lab demo isis.py parte1=relay.c parte3`. */
#include "lab/show/demo/demo.h"

#include "common/system/file.h"
#include "lab/plan/rule_failure.h"
#include "lab/plan/rule_source.h"
#include "lab/run/group.h"
#include "lab/try/builder/rule_file.h"

#include <errno.h>
#include <fnmatch.h>
#include <signal.h>
#include <unistd.h>

/* ---- failures ---- */

/* Records that a user's rule has failed, and stops its runs. Prints the error at once, because the other
 * columns take a while. */
static void fail_rule(struct demo *demo, size_t row, const struct error *failure)
{
    matrix_fail_rule(&demo->matrix.rows[row], failure);
    demo->has_failed_run = true;
    if (!demo->has_screen) {
        progress_clear();
        fprintf(stderr, "lab: %s\n", failure->words);
    }
    for (struct demo_run *run = demo->runs; run < demo->runs + demo->count; run++) {
        if (run->row == row) {
            child_signal(&run->child, SIGTERM);
        }
    }
}

bool demo_blame_rule(struct demo *demo, const struct demo_run *run)
{
    struct error failure;
    const struct write_cost *cost = &demo->matrix.rows[run->row].costs[0];

    if (cost->state == COST_UNSENT) { /* the clients of its other runs would wait for a minute */
        error_set(&failure, ERROR_PROCESS, "%s", write_cost_obstacle(cost));
        fail_rule(demo, run->row, &failure);
        return true;
    }
    if (!rule_failure_find(run->options.directory, run->options.members[MEMBER_NODE], &failure)) {
        return false;
    }
    /* A restarted node gets messages about commands that it has forgotten. Few rules expect that. */
    bool follows_kill =
        run->options.is_failover_test && access(PATH_OF("%s/lab.jsonl", run->options.directory), F_OK) == 0;
    if (follows_kill) {
        matrix_fail_failover(&demo->matrix.rows[run->row], &run->options, &failure);
    } else {
        fail_rule(demo, run->row, &failure);
    }
    return true;
}

/* ---- the rows ---- */

static int add_rule(struct demo *demo, const char *argument, struct error *error)
{
    struct text file = text_of(argument);
    const char *part = "parte2";

    if (text_skip(&file, "parte1=")) {
        part = "parte1";
    } else if (!text_skip(&file, "parte2=") && fnmatch("@(parte?|paxos)=*", argument, FNM_EXTMATCH) == 0) {
        return error_set(error, ERROR_CONFIG, "a rule in the table runs on parte1 or on parte2");
    }
    if (access(file.bytes, R_OK) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", file.bytes);
    }
    matrix_add_row(&demo->matrix, part_plan_find(part), file.bytes, demo->has_rabbitmq);
    return demo_check_part(demo, part_plan_find(part), error);
}

static int add_part(struct demo *demo, const char *name, struct error *error)
{
    const struct part_plan *plan = part_plan_find(name);

    if (plan == nullptr || plan->title == nullptr) {
        return error_set(error, ERROR_CONFIG,
                         "the table has no column for \"%.60s\": give parte1 to parte4, paxos, or a file "
                         "that ends in .c, .py or .java",
                         name);
    }
    if (matrix_find_row(&demo->matrix, plan->name) == nullptr) {
        matrix_add_row(&demo->matrix, plan, nullptr, demo->has_rabbitmq);
    }
    return 0;
}

static int add_rows(struct demo *demo, struct error *error)
{
    const struct lab_options *options = demo->options;
    int code = 0;

    if (options->file_count > MATRIX_ROWS_MAX) {
        return error_set(error, ERROR_CONFIG, "the table has room for %d columns", MATRIX_ROWS_MAX);
    }
    for (int i = 0; code == 0 && i < options->file_count; i++) {
        bool is_rule = rule_source_language(options->files[i]) != RULE_IN_NO_LANGUAGE;
        code = is_rule ? add_rule(demo, options->files[i], error) : add_part(demo, options->files[i], error);
    }
    if (options->file_count == 1) {
        add_part(demo, "parte2", error);
        add_part(demo, "parte3", error);
    }
    return code;
}

static void build_rule(struct demo *demo, size_t number)
{
    struct matrix_row *row = &demo->matrix.rows[number];
    const char *folder = PATH_OF("%s/%s.built", demo->options->run.directory, row->name);
    char node[PATH_MAX];
    struct error failure;

    if (group_provide_rule_node(row->part, node, &demo->error) == 0 &&
        rule_file_build(row->file, row->part, folder, demo->commands[number], &failure) != 0) {
        matrix_fail_rule(row, &failure);
        demo->has_failed_run = true;
    }
}

void demo_choose_rows(struct demo *demo)
{
    add_rows(demo, &demo->error);
    for (size_t row = 0; demo->error.code == ERROR_NONE && row < demo->matrix.row_count; row++) {
        demo->matrix.rows[row].sizes = demo->options->sizes;
        if (demo->matrix.rows[row].file != nullptr) {
            build_rule(demo, row);
        }
    }
}

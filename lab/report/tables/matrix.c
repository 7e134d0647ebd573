#include "lab/report/tables/matrix.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "lab/judge/failover.h"
#include "lab/judge/history/run_folder.h"
#include "lab/plan/rule_source.h"
#include "lab/plan/run_description.h"
#include "lab/plan/run_programs.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>

/* ---- cells and their proofs ---- */

/* A cell is violated if any run violated it. It holds only if no run was unknown. */
static void cell_add_outcome(struct matrix_cell *cell, enum outcome outcome, uint64_t count)
{
    cell->runs += outcome != OUTCOME_UNKNOWN;
    cell->violated_runs += outcome == OUTCOME_VIOLATED;
    cell->unknown_runs += outcome == OUTCOME_UNKNOWN;
    cell->count += count;
    if (cell->violated_runs > 0) {
        cell->outcome = CELL_VIOLATED;
    } else {
        cell->outcome = cell->unknown_runs > 0 ? CELL_UNKNOWN : CELL_HOLDS;
    }
}

static void free_cell(struct matrix_cell *cell)
{
    buffer_free(&cell->why);
    buffer_free(&cell->proof.explanation);
    free(cell->proof.directory);
    buffer_free(&cell->proof.places);
    cJSON_Delete(cell->proof.evidence);
}

static void cell_explain(struct matrix_cell *cell, struct text why)
{
    buffer_clear(&cell->why);
    buffer_add_text(&cell->why, why);
}

static void cell_add_failure(struct matrix_cell *cell, const char *reason)
{
    cell_explain(cell, text_of(reason));
    cell_add_outcome(cell, OUTCOME_UNKNOWN, 0);
}

static void begin_proof(struct proof *proof, const struct run_options *run, struct text explanation)
{
    proof->directory = memory_copy_text(run->directory, strlen(run->directory));
    proof->seed = run->network.seed;
    proof->evidence = cJSON_CreateArray();
    buffer_add_text(&proof->explanation, explanation);
    buffer_add_format(&proof->places, "%s:", basename(run->directory));
}

/* Copies the explanation and the quoted lines of a verdict, because the report is freed after its run is
 * added. */
static void copy_proof(struct proof *proof, const struct run_options *run, const struct report *report,
                       const struct verdict *verdict)
{
    struct buffer line = {};
    uint32_t last_source = HISTORY_NONE;

    begin_proof(proof, run, buffer_text(&verdict->explanation));
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        struct line_place place = report->history.events[verdict->evidence[i]].place;
        const char *file = log_sources_name(&report->sources, place.source);
        if (place.source != last_source) {
            buffer_add_format(&proof->places, " %s:%" PRIu32, file, place.number);
        } else {
            buffer_add_format(&proof->places, ",%" PRIu32, place.number);
        }
        last_source = place.source;
        log_sources_line(&report->sources, place, &line);
        text_make_printable(buffer_string(&line));
        cJSON *item = document_add(proof->evidence, nullptr, cJSON_CreateObject());
        document_add_text(item, "file", text_of(file));
        document_add_int(item, "line", place.number);
        document_add_text(item, "text", text_of(line.bytes));
    }
    buffer_free(&line);
}

static void add_verdict(struct matrix_cell *cell, const struct run_options *run, const struct report *report,
                        const struct verdict *verdict)
{
    if (verdict->not_applicable) {
        if (cell->runs + cell->unknown_runs == 0) {
            cell->outcome = CELL_NOT_APPLICABLE;
        }
        return;
    }
    if (verdict->outcome == OUTCOME_VIOLATED && cell->violated_runs == 0) {
        copy_proof(&cell->proof, run, report, verdict);
    }
    if (verdict->outcome == OUTCOME_UNKNOWN) {
        cell_explain(cell, buffer_text(&verdict->finding));
    }
    cell_add_outcome(cell, verdict->outcome, verdict->count);
}

/* ---- failover tests ---- */

static void add_failover_test(struct matrix_cell *cell, const struct run_options *run,
                              const struct report *report)
{
    struct verdict verdict;
    const char *reason = failover_judge(run, &report->history, &report->judgement, &verdict);

    if (reason != nullptr) {
        cell_add_failure(cell, reason);
        return;
    }
    add_verdict(cell, run, report, &verdict);
    cell_explain(cell, buffer_text(&verdict.explanation));
    buffer_free(&verdict.explanation);
}

/* ---- the speed ---- */

/* Keeps the lowest latency and the highest rate. */
static void add_speed(struct matrix_row *row, const struct report *report)
{
    const struct history *history = &report->history;
    struct matrix_speed *speed = &row->speed;
    size_t count;
    struct operation *requests = failover_list_requests(history, &count);
    struct clients_summary summary = summarize_operations(requests, count);
    int64_t first_us = INT64_MAX;
    int64_t last_us = INT64_MIN;

    for (size_t i = 0; i < count; i++) {
        if (requests[i].status == OPERATION_OK) {
            first_us = MIN(first_us, history_time(history, requests[i].invoke));
            last_us = MAX(last_us, history_time(history, requests[i].complete));
        }
    }
    free(requests);
    if (summary.p50_us >= 0 && (speed->p50_us < 0 || summary.p50_us < speed->p50_us)) {
        speed->p50_us = summary.p50_us;
        speed->p99_us = summary.p99_us;
    }
    if (last_us > first_us) {
        speed->rate = MAX(speed->rate, (double)summary.ok * 1e6 / (double)(last_us - first_us));
    }
}

/* ---- rows ---- */

static bool is_part(const char *name)
{
    const struct part_plan *plan = part_plan_find(name);

    return plan != nullptr && strcmp(plan->name, name) == 0;
}

/* Names a rule's row after its file. If another row or a part has that name, it appends a number: chain,
 * chain-2. */
static void name_rule(struct matrix *matrix, const char *file, char name[MATRIX_NAME_MAX])
{
    char stem[MATRIX_NAME_MAX - 12];

    text_copy(stem, sizeof stem, text_cut(rule_source_stem(file), sizeof stem - 1));
    text_make_printable(stem);
    snprintf(name, MATRIX_NAME_MAX, "%s", stem);
    for (unsigned number = 2; matrix_find_row(matrix, name) != nullptr || is_part(name); number++) {
        snprintf(name, MATRIX_NAME_MAX, "%s-%u", stem, number);
    }
}

struct matrix_row *matrix_add_row(struct matrix *matrix, const struct part_plan *plan, const char *file,
                                  bool has_rabbitmq)
{
    struct matrix_row *row = &matrix->rows[matrix->row_count];
    char program[PATH_MAX];

    *row = (struct matrix_row){.file = file, .part = plan->name, .title = plan->title};
    if (file != nullptr) {
        name_rule(matrix, file, row->name);
        row->title = N_("your rule");
    } else {
        text_copy(row->name, sizeof row->name, text_of(plan->name));
    }
    row->is_built = run_find_program(plan, program, sizeof program, nullptr) == 0;
    row->lacks_broker = row->is_built && plan->has_broker && !has_rabbitmq;
    row->is_measured = row->is_built && !row->lacks_broker;
    row->speed = (struct matrix_speed){.p50_us = -1, .p99_us = -1, .rate = -1};
    /* A user's rule has no separate coordinator to kill. */
    if (plan->failover_coordinator == nullptr || file != nullptr) {
        row->cells[PROMISE_COORDINATOR].outcome = CELL_NOT_APPLICABLE;
    }
    matrix->row_count++;
    return row;
}

void matrix_init(struct matrix *matrix, bool has_rabbitmq)
{
    *matrix = (struct matrix){};
    for (const struct part_plan *plan = part_plans; plan->name != nullptr; plan++) {
        if (plan->title != nullptr && matrix->row_count < MATRIX_ROWS_MAX) {
            matrix_add_row(matrix, plan, nullptr, has_rabbitmq);
        }
    }
}

struct matrix_row *matrix_find_row(struct matrix *matrix, const char *name)
{
    for (size_t i = 0; i < matrix->row_count; i++) {
        if (strcmp(matrix->rows[i].name, name) == 0) {
            return &matrix->rows[i];
        }
    }
    return nullptr;
}

static struct write_cost *find_cost(struct matrix_row *row, const struct run_options *run)
{
    for (size_t i = 0; i < row->sizes.count; i++) {
        if (row->sizes.nodes[i] == run->members[part_plan_find(run->part)->applies]) {
            return &row->costs[i];
        }
    }
    return &row->costs[0];
}

static void add_to_row(struct matrix_row *row, const struct run_options *run, const struct report *report)
{
    enum run_kind kind = run_kind_of(run);

    *memory_add(row->directories, row->runs, row->capacity) =
        memory_copy_text(run->directory, strlen(run->directory));
    if (kind == RUN_CLEAN) {
        add_speed(row, report);
    } else if (run->experiment == EXPERIMENT_COST) {
        *find_cost(row, run) = write_cost_of(run, report);
    }
    for (enum promise column = 0; column < PROMISE_COUNT; column++) {
        const struct promise_column *measured = &promise_columns[column];
        if (measured->kind != kind) {
            continue;
        }
        if (kind == RUN_NETWORK) {
            add_verdict(&row->cells[column], run, report, &report->judgement.verdicts[measured->guarantee]);
        } else {
            add_failover_test(&row->cells[column], run, report);
        }
    }
}

void matrix_add_failure(struct matrix_row *row, const struct run_options *run, const char *reason)
{
    for (enum promise column = 0; row != nullptr && column < PROMISE_COUNT; column++) {
        if (promise_columns[column].kind == run_kind_of(run)) {
            cell_add_failure(&row->cells[column], reason);
        }
    }
}

void matrix_fail_rule(struct matrix_row *row, const struct error *failure)
{
    row->failure = *failure;
    memset(row->costs, 0, sizeof row->costs);
    for (struct matrix_cell *cell = row->cells; cell < row->cells + PROMISE_COUNT; cell++) {
        free_cell(cell);
        *cell = (struct matrix_cell){};
        cell_add_failure(cell, failure->words);
    }
}

void matrix_fail_failover(struct matrix_row *row, const struct run_options *run, const struct error *failure)
{
    struct matrix_cell *cell = &row->cells[PROMISE_NODE];

    buffer_clear(&cell->why);
    buffer_add_format(&cell->why, _("%s was killed, and then the rule failed: %s"),
                      run->schedule.events[0].target, failure->words);
    if (cell->violated_runs == 0) {
        begin_proof(&cell->proof, run, buffer_text(&cell->why));
    }
    cell_add_outcome(cell, OUTCOME_VIOLATED, 1);
}

static bool is_inconclusive(const struct run_options *run, const struct report *report)
{
    enum run_kind kind = run_kind_of(run);
    struct verdict verdict;

    if (run->experiment == EXPERIMENT_COST) {
        return write_cost_of(run, report).state == COST_INCOMPLETE;
    }
    if (kind == RUN_EXPERIMENT) {
        /* Repeat an experiment that could not be staged, unless the cause is that the user's program loses a
         * write. */
        bool loses_write = (run->is_short || run->had_programs) &&
                           report->judgement.verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_VIOLATED;
        return !run->was_staged && !loses_write;
    }
    if (kind != RUN_NODE && kind != RUN_COORDINATOR) {
        return false;
    }
    const char *reason = failover_judge(run, &report->history, &report->judgement, &verdict);
    buffer_free(&verdict.explanation);
    return reason != nullptr;
}

int matrix_add_run(struct matrix_row *row, const char *directory, bool may_repeat, struct error *error)
{
    struct run_options run;
    struct report report = {.history.trusted = true};
    int code = run_read_description(directory, &run, error);

    if (code == 0 && run.was_cut_short) {
        matrix_add_failure(row, &run, _("the members had not finished when the lab stopped the run"));
        return 0;
    }
    if (code == 0) {
        code = run_add_logs(&run, &report.sources, error);
    }
    if (code == 0) {
        code = report_judge(&report, error);
    }
    if (code == 0 && may_repeat && is_inconclusive(&run, &report)) {
        code = MATRIX_REPEAT;
    }
    if (code == 0 && row != nullptr) {
        add_to_row(row, &run, &report);
    }
    report_free(&report);
    return code;
}

void matrix_free(struct matrix *matrix)
{
    for (size_t r = 0; r < matrix->row_count; r++) {
        struct matrix_row *row = &matrix->rows[r];
        for (size_t c = 0; c < PROMISE_COUNT; c++) {
            free_cell(&row->cells[c]);
        }
        for (size_t i = 0; i < row->runs; i++) {
            free(row->directories[i]);
        }
        free(row->directories);
    }
    *matrix = (struct matrix){};
}

#include "lab/show/demo/sides.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/judge/history/run_folder.h"
#include "lab/plan/run_description.h"
#include "lab/report/columns.h"
#include "lab/run/child.h"

/* ---- the writes of a stage ---- */

static enum side_stage stage_of_command(const struct history *history, uint32_t command)
{
    return text_is(history_text(history, history->commands[command].key), EXPERIMENT_THIRD_KEY)
               ? SIDE_THIRD_WRITE
               : SIDE_RACE;
}

static const struct difference *find_key(const struct history *history, const struct difference *keys,
                                         size_t count, const char *key)
{
    for (size_t i = 0; i < count; i++) {
        if (text_is(history_text(history, keys[i].key), key)) {
            return &keys[i];
        }
    }
    return nullptr;
}

uint32_t side_final_value(const struct side *side, uint32_t replica)
{
    const struct history *history = &side->report.history;
    const struct judgement *judgement = &side->report.judgement;
    const struct difference *x =
        find_key(history, judgement->differences, judgement->difference_count, EXPERIMENT_RACE_KEY);

    if (x == nullptr) {
        x = find_key(history, judgement->agreements, judgement->agreement_count, EXPERIMENT_RACE_KEY);
    }
    for (size_t r = 0; x != nullptr && r < judgement->replica_count; r++) {
        if (judgement->replicas[r] == replica) {
            return history_value_of(history, x->last_set[r], x->key);
        }
    }
    return NAMES_NONE;
}

static bool is_at_all_replicas(const struct report *report, uint32_t command)
{
    const struct history *history = &report->history;

    for (size_t r = 0; r < report->judgement.replica_count; r++) {
        uint32_t replica = report->judgement.replicas[r];
        if (history_delivery(history, replica, command) == HISTORY_NONE &&
            !command_is_in_state(&history->commands[command], history->processes[replica].installed)) {
            return false;
        }
    }
    return true;
}

/* True if the history lacks a write of this stage. That happens if a node never sends a write that was typed
 * at it. */
static bool lacks_write(const struct history *history, enum side_stage stage)
{
    unsigned count = 0;

    for (uint32_t c = 0; c < history->command_count; c++) {
        count += stage_of_command(history, c) == stage;
    }
    return count < (stage == SIDE_RACE ? 2 : 1);
}

/* True if the two shown replicas end with different values. A short program may discard a write whose number
 * it has seen; the screen then reports the different values, and not the missing delivery. */
static bool ends_with_two_values(const struct side *side)
{
    uint32_t one = side_final_value(side, side->shown[0]);
    uint32_t other = side_final_value(side, side->shown[1]);

    return one != other && one != NAMES_NONE && other != NAMES_NONE;
}

static enum finding judge_stage(const struct side *side, enum side_stage stage)
{
    const struct report *report = &side->report;
    const struct history *history = &report->history;
    const struct judgement *judgement = &report->judgement;
    const char *key = stage == SIDE_RACE ? EXPERIMENT_RACE_KEY : EXPERIMENT_THIRD_KEY;

    if (lacks_write(history, stage)) {
        bool is_at_follower = stage == SIDE_THIRD_WRITE && side->run.experiment == EXPERIMENT_ANY_NODE &&
                              side->plan->first_takes_sets;
        return is_at_follower ? FINDING_REFUSED : FINDING_UNDELIVERED;
    }
    if (side->run.is_short && stage == SIDE_RACE && ends_with_two_values(side)) {
        return FINDING_DIFFER;
    }
    for (uint32_t c = 0; c < history->command_count; c++) {
        bool is_write = command_is_set(&history->commands[c]) && stage_of_command(history, c) == stage;
        if (is_write && !is_at_all_replicas(report, c)) {
            const struct operation *request = history_operation_of(history, c);
            bool has_error = request != nullptr && request->status == OPERATION_ERROR;
            bool all_are_alive = history->intervention_count == 0;
            return has_error && all_are_alive ? FINDING_REFUSED : FINDING_UNDELIVERED;
        }
    }
    if (find_key(history, judgement->differences, judgement->difference_count, key) != nullptr) {
        return FINDING_DIFFER;
    }
    if (find_key(history, judgement->agreements, judgement->agreement_count, key) != nullptr) {
        return FINDING_AGREE;
    }
    return FINDING_UNKNOWN;
}

/* ---- one side ---- */

/* Shows the last two replicas, unless only an earlier one differs from the last. */
static void choose_replicas(struct side *side)
{
    const struct judgement *judgement = &side->report.judgement;
    size_t count = judgement->replica_count;

    if (count < SIDE_REPLICAS) {
        return;
    }
    side->shown_count = SIDE_REPLICAS;
    side->shown[0] = judgement->replicas[count - 2];
    side->shown[1] = judgement->replicas[count - 1];
    for (size_t r = 0; r < count; r++) {
        if (side_final_value(side, judgement->replicas[r]) != side_final_value(side, side->shown[1])) {
            side->shown[0] = judgement->replicas[r];
        }
    }
}

/* Records why a result is unknown. Keeps only the first reason, which causes the later ones. */
static void add_obstacle(struct side *side, const char *words)
{
    if (side->obstacle[0] == '\0') {
        text_copy(side->obstacle, sizeof side->obstacle, text_of(words));
    }
}

static void add_violation(struct side *side, const char *explanation)
{
    side->is_violation |= side->obstacle[0] == '\0';
    add_obstacle(side, explanation);
}

/* Returns false after adding an obstacle. */
static bool read_run(struct side *side, const char *directory, struct run_options *finished,
                     struct report *report)
{
    struct error error;

    report->history.trusted = true;
    if (run_read_description(directory, finished, &error) != 0 ||
        run_add_logs(finished, &report->sources, &error) != 0 || report_judge(report, &error) != 0) {
        add_obstacle(side, error.words);
        return false;
    }
    return true;
}

/* Reports a promise that the part broke only in the run for the cost. That run writes at each node, and the
 * race at two nodes at most. */
static void read_violation(struct side *side, struct judgement *judgement)
{
    enum guarantee broken = part_broken_promise(side->plan, judgement, GUARANTEE_COUNT);

    if (broken != GUARANTEE_COUNT && side_has_result(side) && side_broken_promise(side) == GUARANTEE_COUNT) {
        add_violation(side, STRING_OF(_("with one write at each node, %s"),
                                      buffer_string(&judgement->verdicts[broken].explanation)));
    }
}

static bool read_cost(struct side *side, struct side_size *size)
{
    struct run_options finished;
    struct report report = {};

    if (read_run(side, size->directory, &finished, &report)) {
        size->cost = write_cost_of(&finished, &report);
        if (side->run.is_short && !finished.was_cut_short) {
            read_violation(side, &report.judgement);
        }
    }
    report_free(&report);
    if (size->cost.state != COST_KNOWN) {
        add_obstacle(side, write_cost_obstacle(&size->cost));
    }
    return size->cost.state == COST_KNOWN || size->cost.state == COST_INCOMPLETE;
}

static bool read_partition(struct side *side, const struct run_options *finished)
{
    if (!finished->was_staged) {
        add_obstacle(side, _("the lab timed out waiting for a leader on each side of the partition"));
        return false;
    }
    side->partition = partition_judge(&side->report);
    if (side->partition.outcome == PARTITION_UNKNOWN) {
        add_obstacle(side, _("the logs do not show the replicas' final values"));
        return false;
    }
    return true;
}

/* Records why the experiment was given up. If a short program has not delivered the writes, it quotes the
 * last line of node1, which may name a dropped message or a queue without a consumer. */
static void explain_unstaged(struct side *side)
{
    const char *fact = _("the lab timed out waiting for a write to be sent to each replica");
    const struct history *history = &side->report.history;
    uint32_t local = find_local_delivery(history);
    char line[SIDE_WORDS_MAX / 2];

    if (local != HISTORY_NONE) {
        struct text node = history_process_name(history, history->events[local].process);
        add_obstacle(side, STRING_OF(_("%s applied a write and never sent it"), node.bytes));
        return;
    }
    bool has_all_writes = side->report.judgement.verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_HOLDS &&
                          !lacks_write(history, SIDE_RACE);
    if (has_all_writes && lacks_write(history, SIDE_THIRD_WRITE)) {
        add_obstacle(side, _("the lab could not stage the race for this program"));
        return;
    }
    if (history->keeps_writes && side->report.judgement.commands == 0) {
        fact = _("no command was sent, although a node took a write");
    }
    if (!side->run.is_short) {
        add_obstacle(side, fact);
        return;
    }
    const char *screen = PATH_OF("%s/node1.screen.txt", side->run.directory);
    child_read_last_line(screen, line, sizeof line);
    if (strstr(line, " node1 stop ") !=
        nullptr) { /* the lab has stopped the node, so that line explains nothing */
        child_read_line_from_end(screen, 1, line, sizeof line);
    }
    add_obstacle(side, STRING_OF(_("%s. The last line of node1: %s"), fact, line));
}

static bool read_experiment(struct side *side)
{
    struct report *report = &side->report;
    struct run_options finished;

    if (!read_run(side, side->run.directory, &finished, report)) {
        return false;
    }
    if (finished.was_cut_short) {
        add_obstacle(side, _("the members had not finished when the lab stopped the run"));
        return true;
    }
    if (side->run.experiment == EXPERIMENT_PARTITION) {
        return read_partition(side, &finished);
    }
    side->run.showed_own_rule = finished.showed_own_rule;
    struct verdict *delivery = &report->judgement.verdicts[GUARANTEE_DELIVERY];
    if (delivery->outcome == OUTCOME_VIOLATED && verdict_cites_unsent_write(delivery)) {
        add_violation(side, buffer_string(&delivery->explanation));
    }
    if (!finished.was_staged) {
        explain_unstaged(side);
        return false;
    }
    choose_replicas(side);
    enum side_stage last = side->run.experiment == EXPERIMENT_RACE ? SIDE_RACE : SIDE_THIRD_WRITE;
    for (enum side_stage stage = SIDE_RACE; stage <= last; stage++) {
        side->findings[stage] = judge_stage(side, stage);
        if (side->findings[stage] == FINDING_UNKNOWN) {
            add_obstacle(side, _("the logs do not show the replicas' final values"));
            return false;
        }
    }
    return true;
}

bool side_read(struct side *side)
{
    bool went_well = read_experiment(side);

    for (size_t i = 0; i < side->size_count; i++) {
        went_well &= read_cost(side, &side->sizes[i]);
    }
    return went_well;
}

enum guarantee side_broken_promise(const struct side *side)
{
    const struct run_options *run = &side->run;
    /* Such a part promises delivery only if its coordinator returns. */
    bool has_stopped =
        run->experiment == EXPERIMENT_CRASH && !part_expects_third_write(side->plan, run->experiment);
    /* Across a partition, only a part that needs a majority promises any guarantee. */
    bool is_judged = run->experiment == EXPERIMENT_PARTITION
                         ? side->partition.outcome != PARTITION_UNKNOWN && run_needs_majority(run)
                         : side->findings[SIDE_RACE] != FINDING_UNKNOWN;

    if (!is_judged) {
        return GUARANTEE_COUNT;
    }
    return part_broken_promise(side->plan, &side->report.judgement,
                               has_stopped ? GUARANTEE_DELIVERY : GUARANTEE_COUNT);
}

bool side_is_unexpected(const struct side *side)
{
    enum finding race = side->findings[SIDE_RACE];
    enum finding third = side->findings[SIDE_THIRD_WRITE];
    enum finding expected = part_plan_keeps(side->plan, PROMISE_CONVERGENCE) ? FINDING_AGREE : FINDING_DIFFER;

    if (race != FINDING_UNKNOWN && race != expected) {
        return true;
    }
    if (third != FINDING_UNKNOWN &&
        (third == FINDING_AGREE) != part_expects_third_write(side->plan, side->run.experiment)) {
        return true;
    }
    return partition_is_unexpected(&side->partition, &side->run) || side->is_violation ||
           side_broken_promise(side) != GUARANTEE_COUNT;
}

/* ---- JSON ---- */

static void add_value(cJSON *parent, const char *name, const struct history *history, uint32_t value)
{
    document_add_json(parent, name, value != NAMES_NONE ? history_text(history, value) : text_of("null"));
}

static cJSON *describe_step(const struct history *history, uint32_t number)
{
    const struct event *event = &history->events[number];
    cJSON *step = cJSON_CreateObject();

    cJSON_AddStringToObject(step, "event",
                            event->kind == EVENT_FAULT ? "loss" : event_kind_name(event->kind));
    if (event->seq != LOG_RECORD_NO_NUMBER) {
        document_add_int(step, "seq", event->seq);
    }
    if (event->command != HISTORY_NONE && command_is_set(history_command_at(history, number))) {
        document_add_text(step, "key", history_text(history, history_command_at(history, number)->key));
        add_value(step, "value", history, history_command_at(history, number)->value);
    }
    return step;
}

static cJSON *describe_replica(const struct side *side, uint32_t replica)
{
    const struct history *history = &side->report.history;
    const struct process *process = &history->processes[replica];
    cJSON *object = cJSON_CreateObject();

    document_add_text(object, "node", history_process_name(history, replica));
    add_value(object, EXPERIMENT_RACE_KEY, history, side_final_value(side, replica));
    cJSON *events = cJSON_AddArrayToObject(object, "events");
    for (size_t i = 0; i < process->event_count; i++) {
        if (event_is_step(history, process->events[i])) {
            document_add(events, nullptr, describe_step(history, process->events[i]));
        }
    }
    return object;
}

static cJSON *describe_side(const struct side *side)
{
    static const char *const findings[] = {[FINDING_UNKNOWN] = "unknown",
                                           [FINDING_AGREE] = "agree",
                                           [FINDING_DIFFER] = "differ",
                                           [FINDING_UNDELIVERED] = "undelivered",
                                           [FINDING_REFUSED] = "refused"};
    const struct judgement *judgement = &side->report.judgement;
    cJSON *object = cJSON_CreateObject();

    cJSON_AddStringToObject(object, "part", side->plan->name);
    if (side->run.is_short) {
        cJSON_AddTrueToObject(object, "short");
    }
    if (side->run.experiment == EXPERIMENT_PARTITION) {
        document_add(object, "partition", partition_document(&side->partition));
        document_add_text(object, "why", text_of(side->obstacle));
        return object;
    }
    cJSON_AddStringToObject(object, "race", findings[side->findings[SIDE_RACE]]);
    if (side->run.experiment != EXPERIMENT_RACE) {
        cJSON_AddStringToObject(object, "third_write", findings[side->findings[SIDE_THIRD_WRITE]]);
    }
    document_add_text(object, "why", text_of(side->obstacle));
    cJSON *replicas = cJSON_AddArrayToObject(object, "replicas");
    for (size_t r = 0; side->shown_count > 0 && r < judgement->replica_count; r++) {
        document_add(replicas, nullptr, describe_replica(side, judgement->replicas[r]));
    }
    document_add(object, "price", matrix_describe_cost(&side->sizes[0].cost));
    cJSON *costs = cJSON_AddArrayToObject(object, "prices");
    for (size_t i = 0; i < side->size_count; i++) {
        cJSON *cost = document_add(costs, nullptr, matrix_describe_cost(&side->sizes[i].cost));
        document_add_int(cost, "nodes", side->sizes[i].nodes);
    }
    return object;
}

cJSON *sides_document(const struct sides *sides)
{
    cJSON *parts = cJSON_CreateArray();

    for (size_t i = 0; i < sides->count; i++) {
        document_add(parts, nullptr, describe_side(&sides->items[i]));
    }
    return parts;
}

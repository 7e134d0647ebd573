#include "common/lab/matrix/matrix.h"

#include "common/lab/history/tell.h"
#include "common/memory.h"
#include "common/words.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- columns ---- */

struct matrix_column {
    enum guarantee guarantee; /* GUARANTEE_COUNT if drills measure it */
    const char *head;         /* NULL: it appears below the table */
    const char *title, *name; /* NULL: those of the guarantee */
};

static const struct matrix_column matrix_columns[PROMISE_COUNT] = {
    [PROMISE_DELIVERY] = {GUARANTEE_DELIVERY, N_("deliv-\nery")},
    [PROMISE_NO_DUPLICATES] = {GUARANTEE_NO_DUPLICATES, N_("no du-\nplicate")},
    [PROMISE_FIFO] = {GUARANTEE_FIFO, N_("FIFO\n")},
    [PROMISE_CAUSAL] = {GUARANTEE_CAUSAL, N_("causal\norder")},
    [PROMISE_TOTAL] = {GUARANTEE_TOTAL, N_("total\norder")},
    [PROMISE_CONVERGENCE] = {GUARANTEE_CONVERGENCE, N_("conver-\ngence")},
    [PROMISE_LINEARIZABLE] = {GUARANTEE_LINEARIZABLE, N_("linear.\nreads")},
    [PROMISE_NODE] = {GUARANTEE_COUNT, N_("surv.\na node"), N_("survives a node"), "survives_node"},
    [PROMISE_COORDINATOR] = {GUARANTEE_COUNT, N_("surv.\ncoord."), N_("survives the coordinator"),
                             "survives_coordinator"},
    [PROMISE_NO_CREATION] = {.guarantee = GUARANTEE_NO_CREATION},
    [PROMISE_GAP_FREE] = {.guarantee = GUARANTEE_GAP_FREE}};

const char *promise_title(enum promise promise)
{
    const struct matrix_column *column = &matrix_columns[promise];
    return column->title != NULL ? column->title : guarantee_title(column->guarantee);
}

const char *promise_name(enum promise promise)
{
    const struct matrix_column *column = &matrix_columns[promise];
    return column->name != NULL ? column->name : guarantee_name(column->guarantee);
}

bool part_promises(const struct part_plan *plan, enum guarantee guarantee)
{
    for (enum promise p = 0; p < PROMISE_COUNT; p++) {
        if (matrix_columns[p].guarantee == guarantee) {
            return (plan->keeps >> p & 1) != 0;
        }
    }
    return false;
}

const char *promise_head(enum promise promise)
{
    return matrix_columns[promise].head;
}

/* ---- cells and their proofs ---- */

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

static void set_text(struct buffer *buffer, const struct buffer *text)
{
    buffer_clear(buffer);
    buffer_add(buffer, text->bytes, text->length);
}

/* Adds the line of an event, unless the proof has it already. */
static void proof_quote_line(struct proof *proof, const struct report *report, uint32_t event)
{
    if (event == HISTORY_NONE || proof->line_count == EVIDENCE_MAX) {
        return;
    }
    struct line_place place = report->history->events[event].place;
    const char *file = log_sources_name(report->sources, place.source);
    for (size_t i = 0; i < proof->line_count; i++) {
        if (proof->lines[i].number == place.number && strcmp(proof->lines[i].file, file) == 0) {
            return;
        }
    }
    struct proof_line *line = &proof->lines[proof->line_count++];
    snprintf(line->file, sizeof line->file, "%.63s", file);
    line->number = place.number;
    log_sources_line(report->sources, place, &line->text);
    buffer_add_char(&line->text, '\0');
    text_make_printable(line->text.bytes);
    line->text.length = strlen(line->text.bytes);
}

static void proof_begin(struct proof *proof, const struct run_options *run, const struct buffer *story)
{
    proof->directory = memory_copy_text(run->directory, strlen(run->directory));
    proof->seed = run->network.seed;
    set_text(&proof->story, story);
}

static void proof_quote_verdict(struct proof *proof, const struct report *report,
                                const struct verdict *verdict)
{
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        proof_quote_line(proof, report, verdict->evidence[i]);
    }
}

static void cell_add_failure(struct matrix_cell *cell, const char *reason)
{
    buffer_clear(&cell->why);
    buffer_add_string(&cell->why, reason);
    cell_add_outcome(cell, OUTCOME_UNKNOWN, 0);
}

static void add_verdict(struct matrix_cell *cell, const struct run_options *run, const struct report *report,
                        const struct verdict *verdict)
{
    if (verdict->not_applicable) {
        cell->outcome = cell->runs + cell->unknown_runs == 0 ? CELL_NOT_APPLICABLE : cell->outcome;
        return;
    }
    if (verdict->outcome == OUTCOME_VIOLATED && cell->violated_runs == 0) {
        proof_begin(&cell->proof, run, &verdict->story);
        proof_quote_verdict(&cell->proof, report, verdict);
    }
    if (verdict->outcome == OUTCOME_UNKNOWN) {
        set_text(&cell->why, &verdict->finding);
    }
    cell_add_outcome(cell, verdict->outcome, verdict->outcome == OUTCOME_VIOLATED ? verdict->count : 0);
}

/* ---- drills: the service while the member was down ---- */

/* The first kill of a run, and its consequences. */
struct drill {
    const struct report *report;
    const struct history *history;
    bool coordinator;       /* all clients depend on the killed process, so requests to it count too */
    uint32_t kill, restart; /* events, or HISTORY_NONE */
    int64_t from_us, to_us; /* their times */
    uint32_t process;       /* the killed one; HISTORY_NONE for a broker */
    struct text target;
    struct buffer others; /* killed before the restart: " (and acceptor-2)" */

    /* The commands that were sent between the kill and the restart: */
    uint64_t sent, answered;
    int64_t back_us;     /* from the kill until all commands succeed; -1: never */
    uint32_t unanswered; /* the invocation of the first failed command */
    uint32_t refusal;    /* its completion, or HISTORY_NONE */
    bool was_answering;  /* a command succeeded before the kill */
    bool served;

    /* The state in the end: */
    uint64_t missing; /* acknowledged commands that live replicas lack */
    const struct operation *first_missing;
    uint64_t losses;              /* these, and the violations of convergence and delivery */
    const struct verdict *broken; /* convergence or delivery, if it counts and is violated */
    const struct verdict *doubt;  /* the same, if it is unknown */
};

/* A command sent this shortly before the restart may be answered after it, as on a busy machine. */
#define ON_ITS_WAY_US 600000

static int64_t time_of(const struct drill *drill, uint32_t event)
{
    return drill->history->events[event].wall_us;
}

static void find_kill(struct drill *drill)
{
    const struct history *history = drill->history;

    for (size_t i = 0; drill->restart == HISTORY_NONE && i < history->intervention_count; i++) {
        const struct intervention *intervention = &history->interventions[i];
        enum event_kind kind = history->events[intervention->event].kind;
        struct text name = history_text(history, history->events[intervention->event].target);
        if (kind == EVENT_KILL && drill->kill == HISTORY_NONE) {
            drill->kill = intervention->event;
            drill->from_us = time_of(drill, drill->kill);
            drill->process = intervention->process;
            drill->target = name;
        } else if (kind == EVENT_KILL) {
            buffer_add_format(&drill->others, _(" (and %.*s)"), (int)name.length, name.bytes);
        } else if (kind == EVENT_RESTART && text_equal(name, drill->target)) {
            drill->restart = intervention->event;
            drill->to_us = time_of(drill, drill->restart);
        }
    }
}

/* `sent` and `ended` are events. back_us is correct only if the requests come in the order of their times. */
static void add_request(struct drill *drill, uint32_t sent, uint32_t ended, bool succeeded)
{
    int64_t sent_us = time_of(drill, sent);
    bool in_time = ended != HISTORY_NONE && time_of(drill, ended) <= drill->to_us;

    drill->was_answering |= succeeded && in_time && time_of(drill, ended) <= drill->from_us;
    if (sent_us <= drill->from_us || sent_us >= drill->to_us ||
        (!in_time && sent_us + ON_ITS_WAY_US > drill->to_us)) {
        return;
    }
    drill->sent++;
    if (succeeded && in_time) {
        drill->answered++;
        drill->back_us = drill->back_us < 0 ? sent_us - drill->from_us : drill->back_us;
        return;
    }
    drill->back_us = -1;
    if (drill->unanswered == HISTORY_NONE || sent_us < time_of(drill, drill->unanswered)) {
        drill->unanswered = sent;
        drill->refusal = ended;
    }
}

/* Takes the requests from the clients' log. */
static void add_operations(struct drill *drill)
{
    const struct history *history = drill->history;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        struct text asked = names_text(&history->texts, history->commands[operation->command].sender);
        if (drill->coordinator || !text_equal(asked, drill->target)) {
            add_request(drill, operation->invoke, operation->complete, operation->status == OPERATION_OK);
        }
    }
}

/* Parte 1 has no clients and no coordinator. A command counts as answered when its sender delivers it. */
static void add_typed(struct drill *drill)
{
    const struct history *history = drill->history;

    for (uint32_t c = 0; c < history->command_count; c++) {
        uint32_t sent = history->commands[c].send_event;
        if (sent != HISTORY_NONE && history->events[sent].process != drill->process) {
            add_request(drill, sent, history_delivery(history, history->commands[c].sender_process, c), true);
        }
    }
}

/* ---- drills: the losses in the end ---- */

/* Counts the acknowledged commands that a replica has neither delivered nor received in a snapshot. */
static void count_missing(struct drill *drill, uint32_t process)
{
    const struct history *history = drill->history;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        const struct command_record *command = &history->commands[operation->command];
        bool acknowledged = operation->status == OPERATION_OK && command->type == COMMAND_SET;
        if (acknowledged && !command_is_in_state(command, history->processes[process].installed) &&
            history_delivery(history, process, operation->command) == HISTORY_NONE && drill->missing++ == 0) {
            drill->first_missing = operation;
        }
    }
}

static void consider(struct drill *drill, const struct verdict *verdict)
{
    if (verdict->outcome == OUTCOME_VIOLATED) {
        drill->losses += verdict->count;
        drill->broken = verdict;
    } else if (verdict->outcome == OUTCOME_UNKNOWN) {
        drill->doubt = verdict;
    }
}

static void find_losses(struct drill *drill)
{
    const struct history *history = drill->history;
    const struct verdict *verdicts = drill->report->judgement->verdicts;
    bool is_cut = false;

    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        is_cut |= process->cut;
        if (process_is_up(process)) {
            count_missing(drill, p);
        }
    }
    drill->losses = drill->missing;
    /* Delivery matters only if there are no acknowledgements, or if a cut log may hide a loss. */
    if (history->operation_count == 0 ||
        (is_cut && verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_UNKNOWN)) {
        consider(drill, &verdicts[GUARANTEE_DELIVERY]);
    }
    if (drill->process != HISTORY_NONE && history->processes[drill->process].role == ROLE_REPLICA) {
        consider(drill, &verdicts[GUARANTEE_CONVERGENCE]);
    }
}

/* ---- drills: the verdict ---- */

static void describe_service(const struct drill *drill, const struct part_plan *plan, struct buffer *story)
{
    bool is_first = plan->first_alias != NULL && text_is(drill->target, "node1");
    const char *role =
        is_first || (plan->leader_alias != NULL && drill->coordinator) ? _(" (the leader)") : "";
    int target = (int)drill->target.length;
    int others = (int)drill->others.length;
    const char *others_text = others > 0 ? drill->others.bytes : "";

    if (drill->restart != HISTORY_NONE) {
        char seconds[WORDS_NUMBER_MAX];
        buffer_add_format(story,
                          drill->coordinator
                              ? _("%.*s%.*s%s was killed, and started again after %s s: of %" PRIu64
                                  " commands sent in between %" PRIu64 " were answered until then")
                              : _("%.*s%.*s%s was killed, and started again after %s s: of %" PRIu64
                                  " commands that others were sent in between %" PRIu64 " were answered"),
                          target, drill->target.bytes, others, others_text, role,
                          words_number(seconds, (double)(drill->to_us - drill->from_us) / 1e6, 1),
                          drill->sent, drill->answered);
    } else {
        buffer_add_format(story,
                          _("%.*s%.*s%s was killed for good: of %" PRIu64 " commands sent since %" PRIu64
                            " were answered"),
                          target, drill->target.bytes, others, others_text, role, drill->sent,
                          drill->answered);
    }
    if (drill->coordinator && drill->served) {
        buffer_add_format(story, _(", all of them from %.0f ms after the kill on"),
                          (double)drill->back_us / 1000);
        int64_t silence_us = history_find_silence(drill->history, drill->from_us, drill->to_us).longest_us;
        if (drill->restart != HISTORY_NONE && silence_us >= 0) {
            buffer_add_format(story, _(", and the longest time without an answer was %.0f ms"),
                              (double)silence_us / 1000);
        }
    }
}

static void describe_losses(const struct drill *drill, struct buffer *story)
{
    const struct verdict *verdict = drill->broken != NULL ? drill->broken : drill->doubt;

    if (drill->missing > 0) {
        buffer_add_format(story,
                          _("; acknowledged, but missing at some node in the end: %" PRIu64 ", among them "),
                          drill->missing);
        tell_command(story, drill->history, drill->first_missing->command);
    } else if (verdict != NULL) {
        buffer_add_string(story, "; ");
        buffer_add_text(story, buffer_text(&verdict->finding));
        buffer_add_string(story, verdict->story.length > 0 ? ": " : "");
        buffer_add_text(story, buffer_text(&verdict->story));
    } else if (drill->history->operation_count > 0) {
        buffer_add_string(story, _("; in the end nothing acknowledged was missing anywhere"));
    } else {
        buffer_add_string(story, _("; in the end nothing was missing anywhere"));
    }
}

static void quote_drill(struct proof *proof, const struct drill *drill)
{
    proof_quote_line(proof, drill->report, drill->kill);
    if (!drill->served) {
        proof_quote_line(proof, drill->report, drill->unanswered);
        proof_quote_line(proof, drill->report, drill->refusal);
    }
    proof_quote_line(proof, drill->report, drill->restart);
    if (drill->missing > 0) {
        proof_quote_line(proof, drill->report, drill->first_missing->complete);
    } else if (drill->broken != NULL) {
        proof_quote_verdict(proof, drill->report, drill->broken);
    }
}

/* Returns the reason why the drill shows nothing, or NULL. */
static const char *measure_drill(struct drill *drill)
{
    find_kill(drill);
    if (drill->kill == HISTORY_NONE) {
        return _("the lab logged no kill");
    }
    if (!drill->coordinator && drill->restart == HISTORY_NONE) {
        return _("the member was not restarted");
    }
    if (drill->history->operation_count > 0) {
        add_operations(drill);
    } else {
        add_typed(drill);
    }
    drill->served = drill->coordinator ? drill->back_us >= 0 : drill->answered == drill->sent;
    find_losses(drill);
    if (!drill->coordinator && !drill->served && !drill->was_answering && drill->losses == 0) {
        return _("no command was answered before the kill either: the machine may be overloaded");
    }
    return drill->sent == 0 ? _("no command was sent while the member was down") : NULL;
}

static void add_drill(struct matrix_cell *cell, const struct run_options *run, const struct report *report)
{
    struct drill drill = {.report = report,
                          .history = report->history,
                          .coordinator = run_kind_of(run) == RUN_COORDINATOR,
                          .kill = HISTORY_NONE,
                          .restart = HISTORY_NONE,
                          .to_us = INT64_MAX,
                          .back_us = -1,
                          .unanswered = HISTORY_NONE,
                          .refusal = HISTORY_NONE};
    const char *reason = measure_drill(&drill);

    if (reason != NULL) {
        cell_add_failure(cell, reason);
    } else {
        enum outcome outcome = drill.doubt != NULL ? OUTCOME_UNKNOWN : OUTCOME_HOLDS;
        bool violated = !drill.served || drill.losses > 0;
        buffer_clear(&cell->why);
        describe_service(&drill, part_plan_find(run->part), &cell->why);
        describe_losses(&drill, &cell->why);
        if (violated && cell->violated_runs == 0) {
            proof_begin(&cell->proof, run, &cell->why);
            quote_drill(&cell->proof, &drill);
        }
        cell_add_outcome(cell, violated ? OUTCOME_VIOLATED : outcome,
                         drill.losses + (drill.served ? 0 : drill.sent - drill.answered));
    }
    buffer_free(&drill.others);
}

/* ---- the price ---- */

/* Counts every message that a node, the sequencer or the broker received. Paxos batches commands, so its
 * processes log their own counts when they stop. Client requests and answers do not count: they are the same
 * in all parts. */
static double count_messages(const struct history *history, bool has_broker)
{
    uint64_t messages = history->counted_messages;
    uint64_t commands = 0;

    for (size_t e = 0; e < history->event_count; e++) {
        const struct event *event = &history->events[e];
        if (event->kind == EVENT_RECEIVE || (event->kind == EVENT_SEND && has_broker)) {
            messages++;
        }
    }
    for (size_t c = 0; c < history->command_count; c++) {
        commands += history->commands[c].send_event != HISTORY_NONE;
    }
    return commands > 0 ? (double)messages / (double)commands : -1;
}

/* The commands that succeeded in a run, and the time from the first call to the last effect. */
struct throughput {
    size_t count;
    int64_t first_us, last_us;
};

static void add_success(struct throughput *throughput, int64_t from_us, int64_t to_us)
{
    throughput->count++;
    throughput->first_us = from_us < throughput->first_us ? from_us : throughput->first_us;
    throughput->last_us = to_us > throughput->last_us ? to_us : throughput->last_us;
}

/* Without clients, the latency runs from the send to the sender's own delivery. */
static void time_typed(const struct history *history, struct throughput *throughput, int64_t *p50_us,
                       int64_t *p99_us)
{
    int64_t *times = memory_new(history->event_count * sizeof *times);

    for (size_t e = 0; e < history->event_count; e++) {
        const struct event *event = &history->events[e];
        const struct command_record *command =
            event->kind == EVENT_DELIVER ? &history->commands[event->command] : NULL;
        if (command != NULL && command->send_event != HISTORY_NONE &&
            command->sender_process == event->process) {
            int64_t sent_us = history->events[command->send_event].wall_us;
            times[throughput->count] = event->wall_us - sent_us;
            add_success(throughput, sent_us, event->wall_us);
        }
    }
    find_percentiles(times, throughput->count, p50_us, p99_us);
    free(times);
}

/* Keeps the lowest latency, with the message count of that run, and the highest rate. */
static void add_price(struct matrix_row *row, const struct report *report)
{
    const struct history *history = report->history;
    struct matrix_price *price = &row->price;
    struct throughput throughput = {0, INT64_MAX, INT64_MIN};
    int64_t p50_us = report->judgement->clients.p50_us;
    int64_t p99_us = report->judgement->clients.p99_us;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->status == OPERATION_OK && operation->complete != HISTORY_NONE) {
            add_success(&throughput, history->events[operation->invoke].wall_us,
                        history->events[operation->complete].wall_us);
        }
    }
    if (history->operation_count == 0) {
        time_typed(history, &throughput, &p50_us, &p99_us);
    }
    if (p50_us >= 0 && (price->p50_us < 0 || p50_us < price->p50_us)) {
        price->p50_us = p50_us;
        price->p99_us = p99_us;
        price->messages = count_messages(history, part_plan_find(row->part)->has_broker);
    }
    if (throughput.last_us > throughput.first_us) {
        double rate = (double)throughput.count * 1e6 / (double)(throughput.last_us - throughput.first_us);
        price->rate = rate > price->rate ? rate : price->rate;
    }
}

/* ---- rows ---- */

void matrix_init(struct matrix *matrix, bool has_rabbitmq)
{
    char program[4200];

    *matrix = (struct matrix){0};
    for (const struct part_plan *plan = part_plans; plan->name != NULL; plan++) {
        if (plan->title == NULL || matrix->row_count == MATRIX_ROWS_MAX) {
            continue;
        }
        struct matrix_row *row = &matrix->rows[matrix->row_count++];
        row->part = plan->name;
        row->title = plan->title;
        row->is_built = run_find_program(plan, program, sizeof program, NULL) == 0;
        row->lacks_broker = row->is_built && plan->has_broker && !has_rabbitmq;
        row->is_measured = row->is_built && !row->lacks_broker;
        row->price = (struct matrix_price){-1, -1, -1, -1};
        if (plan->drill_coordinator == NULL) {
            row->cells[PROMISE_COORDINATOR].outcome = CELL_NOT_APPLICABLE;
        }
    }
}

static struct matrix_row *find_row(struct matrix *matrix, const char *part)
{
    for (size_t i = 0; i < matrix->row_count; i++) {
        if (strcmp(matrix->rows[i].part, part) == 0) {
            return &matrix->rows[i];
        }
    }
    return NULL;
}

/* The kind of run that measures a column. */
static enum run_kind kind_of_column(enum promise column)
{
    if (column == PROMISE_NODE) {
        return RUN_NODE;
    }
    return column == PROMISE_COORDINATOR ? RUN_COORDINATOR : RUN_NETWORK;
}

static void add(struct matrix_row *row, const struct run_options *run, const struct report *report)
{
    enum run_kind kind = run_kind_of(run);

    *memory_add(row->directories, row->runs, row->capacity) =
        memory_copy_text(run->directory, strlen(run->directory));
    if (kind == RUN_CLEAN) {
        add_price(row, report);
    }
    for (enum promise column = 0; column < PROMISE_COUNT; column++) {
        if (kind_of_column(column) == kind && kind == RUN_NETWORK) {
            add_verdict(&row->cells[column], run, report,
                        &report->judgement->verdicts[matrix_columns[column].guarantee]);
        } else if (kind_of_column(column) == kind) {
            add_drill(&row->cells[column], run, report);
        }
    }
}

void matrix_add_failure(struct matrix *matrix, const struct run_options *run, const char *reason)
{
    struct matrix_row *row = find_row(matrix, run->part);

    for (enum promise column = 0; row != NULL && column < PROMISE_COUNT; column++) {
        if (kind_of_column(column) == run_kind_of(run)) {
            cell_add_failure(&row->cells[column], reason);
        }
    }
}

int matrix_add_run(struct matrix *matrix, const char *directory, struct error *error)
{
    struct run_options run;
    struct matrix_row *row;
    struct log_sources sources = {0};
    struct history history = {.trusted = true};
    int code = run_read_description(directory, &run, error);

    code = code == 0 ? run_add_logs(&run, &sources, error) : code;
    code = code == 0 ? log_sources_read(&sources, &history, error) : code;
    if (code == 0 && (row = find_row(matrix, run.part)) != NULL) {
        struct judgement judgement;
        judge(&history, &judgement);
        add(row, &run, &(struct report){&history, &judgement, &sources});
        judgement_free(&judgement);
    }
    history_free(&history);
    log_sources_free(&sources);
    return code;
}

static void free_cell(struct matrix_cell *cell)
{
    buffer_free(&cell->why);
    buffer_free(&cell->proof.story);
    free(cell->proof.directory);
    for (size_t i = 0; i < cell->proof.line_count; i++) {
        buffer_free(&cell->proof.lines[i].text);
    }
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
    *matrix = (struct matrix){0};
}

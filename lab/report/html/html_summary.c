/* The summary of a run: the data that the page needs before it loads any block of events. */
#include "lab/report/html/html_run.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "lab/report/luck.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#define KEYS_SHOWN        5000   /* differing keys, and as many agreeing keys */
#define MARKS_SHOWN       20000  /* events that are drawn at every scale */
#define COLUMNS_SHOWN     200    /* columns in the table of orders */
#define OVERVIEW_BINS     1200   /* bins for each process */
#define OVERVIEW_NUMBERS  120000 /* bins of all processes together */
#define OVERVIEW_BINS_FEW 60     /* bins for each process, if OVERVIEW_NUMBERS would be exceeded */
#define LATENCY_DECADES   8      /* from 1 us to 100 s */
#define LATENCY_BINS      (100 * LATENCY_DECADES)

/* ---- processes and their incarnations ---- */

/* Relative times fit into a browser's numbers. */
static int64_t since_start(const struct drawn_run *run, int64_t wall_us)
{
    return wall_us - run->start_us;
}

/* Adds an array of numbers, as document_add adds an item. */
static void add_numbers(cJSON *parent, const char *name, size_t count, const int64_t *numbers)
{
    cJSON *array = document_add(parent, name, cJSON_CreateArray());

    for (size_t i = 0; i < count; i++) {
        document_add_int(array, nullptr, numbers[i]);
    }
}

static void add_incarnation(const struct drawn_run *run, const struct incarnation *incarnation, cJSON *out)
{
    document_add_int(out, "start", since_start(run, incarnation->start_us));
    document_add_int(out, "last", since_start(run, incarnation->last_us));
    if (incarnation->crashed) {
        int64_t end_us = incarnation->last_us;
        if (incarnation->kill_event !=
            HISTORY_NONE) { /* the process may still act after the lab has logged the kill */
            end_us = MAX(end_us, history_time(run->history, incarnation->kill_event));
        }
        document_add_int(out, "crashed", since_start(run, end_us));
    }
    cJSON_AddBoolToObject(out, "killed", incarnation->kill_event != HISTORY_NONE);
}

static void add_processes(const struct drawn_run *run, cJSON *out)
{
    static const char *const roles[] = {[ROLE_REPLICA] = "replica",
                                        [ROLE_AUXILIARY] = "coordinator",
                                        [ROLE_CLIENT] = "client",
                                        [ROLE_LAB] = "lab"};
    const struct history *history = run->history;

    cJSON *list = cJSON_AddArrayToObject(out, "processes");
    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        cJSON *item = document_add(list, nullptr, cJSON_CreateObject());
        document_add_text(item, "name", history_process_name(history, p));
        document_add_text(item, "role", text_of(roles[process->role]));
        if (process->role_name != NAMES_NONE) {
            document_add_text(item, "job", history_text(history, process->role_name));
        }
        document_add_int(item, "events", (int64_t)process->event_count);
        cJSON *incarnations = cJSON_AddArrayToObject(item, "lives");
        for (uint32_t i = 0; i < process->incarnation_count; i++) {
            add_incarnation(run, &process->incarnations[i],
                            document_add(incarnations, nullptr, cJSON_CreateObject()));
        }
    }
}

/* ---- verdicts ---- */

static void add_verdict(struct drawn_run *run, enum guarantee guarantee, cJSON *out)
{
    const struct verdict *verdict = &run->report->judgement.verdicts[guarantee];

    document_add_text(out, "name", text_of(guarantee_name(guarantee)));
    document_add_text(out, "title", text_of(guarantee_title(guarantee)));
    document_add_text(out, "outcome",
                      text_of(verdict->not_applicable ? "none" : outcome_name(verdict->outcome)));
    cJSON_AddBoolToObject(out, "so_far", verdict->so_far);
    const char *luck = luck_remark(run->report, guarantee);
    if (luck != nullptr) {
        cJSON_AddStringToObject(out, "luck", luck);
    }
    document_add_int(out, "count", (int64_t)verdict->count);
    document_add_text(out, "finding", buffer_text(&verdict->finding));
    document_add_text(out, "story", buffer_text(&verdict->explanation));
    cJSON *list = cJSON_AddArrayToObject(out, "evidence");
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        const struct event *event = &run->history->events[verdict->evidence[i]];
        cJSON *item = document_add(list, nullptr, cJSON_CreateObject());
        document_add_int(item, "event", run->drawn[verdict->evidence[i]].rank);
        document_add_int(item, "t", since_start(run, event->wall_us));
        document_add_int(item, "process", event->process);
        document_add_int(item, "file", event->place.source);
        document_add_int(item, "line", event->place.number);
        document_add_text(item, "text", drawn_run_line(run, verdict->evidence[i]));
        cJSON_AddBoolToObject(item, "is_reorder", history_is_fault(run->history, event, "reorder"));
    }
}

static void add_outage(const struct drawn_run *run, cJSON *out)
{
    struct buffer sentence = {};

    if (outage_describe(run->history, &run->report->judgement.clients.outage, &sentence)) {
        document_add_text(out, "outage", buffer_text(&sentence));
    }
    buffer_free(&sentence);
}

static void add_luck(const struct drawn_run *run, cJSON *out)
{
    struct buffer sentence = {};
    struct buffer command = {};

    if (luck_explain(run->report, true, &sentence, &command)) {
        cJSON *luck = cJSON_AddObjectToObject(out, "luck");
        document_add_text(luck, "sentence", buffer_text(&sentence));
        document_add_text(luck, "command", buffer_text(&command));
    }
    buffer_free(&sentence);
    buffer_free(&command);
}

/* ---- events that are drawn at every scale ---- */

static void add_marks(struct drawn_run *run, cJSON *out)
{
    static const bool is_mark[EVENT_KIND_COUNT] = {[EVENT_START] = true,  [EVENT_READY] = true,
                                                   [EVENT_STOP] = true,   [EVENT_RECOVER] = true,
                                                   [EVENT_KILL] = true,   [EVENT_RESTART] = true,
                                                   [EVENT_PAUSE] = true,  [EVENT_RESUME] = true,
                                                   [EVENT_ELECT] = true,  [EVENT_STEP_DOWN] = true,
                                                   [EVENT_NETWORK] = true};
    const struct history *history = run->history;
    size_t marks = 0;

    cJSON *list = cJSON_AddArrayToObject(out, "marks");
    for (size_t rank = 0; rank < history->event_count && marks < MARKS_SHOWN; rank++) {
        uint32_t number = run->order[rank];
        const struct event *event = &history->events[number];
        if (!is_mark[event->kind]) {
            continue;
        }
        marks++;
        cJSON *item = document_add(list, nullptr, cJSON_CreateObject());
        document_add_int(item, "event", (int64_t)rank);
        document_add_int(item, "kind", event->kind);
        document_add_int(item, "process", event->process);
        document_add_int(item, "t", since_start(run, event->wall_us));
        if (event_is_intervention(event)) {
            document_add_text(item, "target", history_text(history, event->target));
        } else if (event->kind == EVENT_NETWORK) {
            document_add_text(item, "text", drawn_run_line(run, number));
        }
    }
}

/* Mutual exclusion: a process is inside from its entry to its `leave`, or else to the end of the run. */
static void add_critical_sections(const struct drawn_run *run, cJSON *out)
{
    const struct history *history = run->history;
    size_t processes = history->about_exclusion ? history->process_count : 0;
    cJSON *list = cJSON_AddArrayToObject(out, "sections");

    for (uint32_t p = 0; p < processes; p++) {
        cJSON *section = nullptr;
        for (size_t i = 0; i < history->processes[p].event_count; i++) {
            const struct event *event = &history->events[history->processes[p].events[i]];
            if (event->kind == history_entry_kind(history) && section == nullptr) {
                section = document_add(list, nullptr, cJSON_CreateObject());
                document_add_int(section, "process", p);
                document_add_int(section, "from", since_start(run, event->wall_us));
            } else if (event->kind == EVENT_LEAVE && section != nullptr) {
                document_add_int(section, "to", since_start(run, event->wall_us));
                section = nullptr;
            }
        }
    }
}

/* ---- events over time ---- */

static void add_overview(const struct drawn_run *run, cJSON *out)
{
    const struct history *history = run->history;
    size_t processes = history->process_count;
    size_t bins = processes * OVERVIEW_BINS <= OVERVIEW_NUMBERS ? OVERVIEW_BINS : OVERVIEW_BINS_FEW;
    int64_t *counts = memory_new_zeroed(processes * bins, sizeof *counts);
    double width = (double)(run->end_us - run->start_us) + 1;

    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *event = &history->events[i];
        size_t bin = (size_t)((double)(event->wall_us - run->start_us) / width * (double)bins);
        counts[event->process * bins + MIN(bin, bins - 1)]++;
    }
    cJSON *list = cJSON_AddArrayToObject(out, "overview");
    for (size_t p = 0; p < processes; p++) {
        add_numbers(list, nullptr, bins, &counts[p * bins]);
    }
    free(counts);
}

/* The range of times and places in each block, so that the page loads only the blocks that it shows. */
static void add_blocks(const struct drawn_run *run, cJSON *out)
{
    const struct history *history = run->history;

    cJSON *list = cJSON_AddArrayToObject(out, "blocks");
    for (size_t first = 0; first < history->event_count; first += BLOCK_EVENTS) {
        size_t end = MIN(first + BLOCK_EVENTS, history->event_count);
        uint32_t lowest = UINT32_MAX;
        uint32_t highest = 0;
        for (size_t rank = first; rank < end; rank++) {
            uint32_t place = run->drawn[run->order[rank]].place;
            if (place > 0) {
                lowest = MIN(lowest, place);
                highest = MAX(highest, place);
            }
        }
        int64_t first_us = since_start(run, history_time(history, run->order[first]));
        int64_t last_us = since_start(run, history_time(history, run->order[end - 1]));
        add_numbers(list, nullptr, 4, (int64_t[]){first_us, last_us, lowest, highest});
    }
}

/* ---- final states ---- */

/* Each row has a key and, for each replica, [its final value, the rank of that delivery] or null. */
static void add_keys(const struct drawn_run *run, const char *name, const struct difference *keys,
                     size_t count, cJSON *out)
{
    const struct history *history = run->history;

    cJSON *list = cJSON_AddArrayToObject(out, name);
    for (size_t i = 0; i < count && i < KEYS_SHOWN; i++) {
        struct text key = text_cut(history_text(history, keys[i].key), TEXT_SHOWN);
        cJSON *row = document_add(list, nullptr, cJSON_CreateArray());
        document_add_text(row, nullptr, key);
        for (size_t r = 0; r < run->report->judgement.replica_count; r++) {
            uint32_t event = keys[i].last_set[r];
            uint32_t final_value = history_value_of(history, event, keys[i].key);
            if (final_value == NAMES_NONE) {
                document_add(row, nullptr, cJSON_CreateNull());
                continue;
            }
            struct text value = history_text(history, final_value);
            cJSON *cell = document_add(row, nullptr, cJSON_CreateArray());
            document_add_text(cell, nullptr, text_cut(value, TEXT_SHOWN));
            document_add_int(cell, nullptr, run->drawn[event].rank);
        }
    }
}

static void add_states(const struct drawn_run *run, cJSON *out)
{
    const struct judgement *judgement = &run->report->judgement;

    cJSON *list = cJSON_AddArrayToObject(out, "replicas");
    for (size_t r = 0; r < judgement->replica_count; r++) {
        document_add_int(list, nullptr, judgement->replicas[r]);
    }
    add_keys(run, "differing", judgement->differences, judgement->difference_count, out);
    add_keys(run, "agreed", judgement->agreements, judgement->agreement_count, out);
    add_numbers(out, "keys", 2, (int64_t[]){judgement->difference_count, judgement->agreement_count});
}

/* ---- delivery orders ---- */

/* Returns the first place, from 1, at which two comparable columns differ; 0 if there is none. */
static uint32_t find_divergence(const struct drawn_run *run)
{
    const struct history *history = run->history;
    /* The command at each place. The highest place is at most the number of commands plus the number of
     * deliveries. */
    uint32_t *command_at = names_new_none(history->command_count + history->event_count + 1);
    uint32_t divergence = 0;

    for (size_t i = 0; i < history->incarnation_count; i++) {
        for (size_t k = 0; run->columns[i].comparable && k < history->incarnations[i].event_count; k++) {
            uint32_t number = history->incarnations[i].events[k];
            uint32_t place = run->drawn[number].place;
            if (place > 0 && command_at[place] == HISTORY_NONE) {
                command_at[place] = history->events[number].command;
            } else if (place > 0 && command_at[place] != history->events[number].command) {
                divergence = divergence == 0 ? place : MIN(divergence, place);
            }
        }
    }
    free(command_at);
    return divergence;
}

/* Each column is [the incarnation's index, its process, its number at that process, its last place, 1 if its
 * places are comparable]. */
static void add_orders(const struct drawn_run *run, cJSON *out)
{
    size_t shown = 0;

    document_add_int(out, "parting", find_divergence(run));
    cJSON *list = cJSON_AddArrayToObject(out, "columns");
    for (size_t i = 0; i < run->history->incarnation_count && shown < COLUMNS_SHOWN; i++) {
        const struct incarnation *incarnation = &run->history->incarnations[i];
        if (run->history->processes[incarnation->process].role == ROLE_REPLICA && run->columns[i].last > 0) {
            shown++;
            add_numbers(list, nullptr, 5,
                        (int64_t[]){i, incarnation->process, incarnation->number, run->columns[i].last,
                                    run->columns[i].comparable});
        }
    }
}

/* ---- latency ---- */

/* Sorts the latencies. Writes their percentiles, and [bin, count] for each non-empty bin of a logarithmic
 * scale from 1 us. */
static void add_latencies(int64_t *latencies, size_t count, const char *name, cJSON *out)
{
    cJSON *object = cJSON_AddObjectToObject(out, name);
    uint32_t bins[LATENCY_BINS] = {};

    latency_sort(latencies, count);
    document_add_unsigned(object, "count", count);
    document_add_int(object, "highest", latency_percentile(latencies, count, 100));
    add_numbers(object, "percentiles", 3,
                (int64_t[]){latency_percentile(latencies, count, 50),
                            latency_percentile(latencies, count, 90),
                            latency_percentile(latencies, count, 99)});
    for (size_t i = 0; i < count; i++) {
        double at = latencies[i] > 1 ? log10((double)latencies[i]) * LATENCY_BINS / LATENCY_DECADES : 0;
        bins[MIN((size_t)at, LATENCY_BINS - 1)]++;
    }
    cJSON *list = cJSON_AddArrayToObject(object, "bins");
    for (size_t bin = 0; bin < LATENCY_BINS; bin++) {
        if (bins[bin] > 0) {
            add_numbers(list, nullptr, 2, (int64_t[]){bin, bins[bin]});
        }
    }
}

/* The line from which a delivery's latency counts, or HISTORY_NONE. In the chat, only the time that a user
 * sees is measured: from the request until a subscriber has the post. */
static uint32_t find_latency_start(const struct drawn_run *run, const struct event *delivery)
{
    const struct history *history = run->history;
    const struct operation *operation = history_operation_of(history, delivery->command);

    if (run->cost.transport != TRANSPORT_CHAT) {
        return history->commands[delivery->command].send_event;
    }
    return operation != nullptr && history->processes[delivery->process].subscribes ? operation->invoke
                                                                                    : HISTORY_NONE;
}

static void add_all_latencies(const struct drawn_run *run, cJSON *out)
{
    const struct history *history = run->history;
    int64_t *latencies = memory_new(history->event_count * sizeof *latencies);
    size_t count = 0;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->status == OPERATION_OK && operation->latency_us >= 0) {
            latencies[count++] = operation->latency_us;
        }
    }
    add_latencies(latencies, count, "answers", out);
    count = 0;
    for (size_t i = 0; i < history->event_count && !history->untimed; i++) {
        const struct event *event = &history->events[i];
        uint32_t start = event->kind == EVENT_DELIVER ? find_latency_start(run, event) : HISTORY_NONE;
        if (start != HISTORY_NONE) { /* the difference is negative if the clocks of two machines disagree */
            latencies[count++] = MAX(event->wall_us - history_time(history, start), 0);
        }
    }
    add_latencies(latencies, count, "arrivals", out);
    free(latencies);
}

/* ---- messages ---- */

/* Adds a [title, count] for each row. The count is null if the logs lack it. */
static void add_cost_rows(cJSON *parent, const char *name, const struct cost_row *rows, size_t count)
{
    cJSON *list = cJSON_AddArrayToObject(parent, name);

    for (size_t i = 0; i < count; i++) {
        cJSON *row = document_add(list, nullptr, cJSON_CreateArray());
        document_add_text(row, nullptr, text_of(_(rows[i].title)));
        if (rows[i].messages == COST_UNLOGGED) {
            document_add(row, nullptr, cJSON_CreateNull());
        } else {
            document_add_int(row, nullptr, rows[i].messages);
        }
    }
}

/* Only `receive` lines show whether a message arrived later after all, or twice. */
static void add_faults(const struct drawn_run *run, cJSON *traffic)
{
    struct cost_row rows[] = {{N_("lost for good by the simulated network")}, {N_("arrived a second time")}};
    bool logs_receipts = false;

    for (size_t i = 0; i < run->history->event_count; i++) {
        rows[0].messages += run->drawn[i].lost;
        rows[1].messages += run->drawn[i].repeated;
        logs_receipts |= run->history->events[i].kind == EVENT_RECEIVE;
    }
    add_cost_rows(traffic, "faults", rows, logs_receipts ? COUNT_OF(rows) : 0);
}

static void add_traffic(const struct drawn_run *run, cJSON *out)
{
    static const char *const transports[] = {[TRANSPORT_UNKNOWN] = "other",
                                             [TRANSPORT_DATAGRAMS] = "datagrams",
                                             [TRANSPORT_BROKER] = "broker",
                                             [TRANSPORT_PAXOS] = "paxos",
                                             [TRANSPORT_CHAT] = "chat"};
    const struct run_cost *cost = &run->cost;
    cJSON *traffic = cJSON_AddObjectToObject(out, "traffic");

    document_add_text(out, "transport", text_of(transports[cost->transport]));
    add_cost_rows(traffic, "total", &(struct cost_row){N_("logged between the members"), cost->total}, 1);
    add_cost_rows(traffic, "members", cost->members, cost->member_count);
    add_cost_rows(traffic, "clients", cost->clients, cost->client_count);
    add_faults(run, traffic);
    cJSON_AddBoolToObject(traffic, "isPartial", cost->is_partial);
}

/* ---- the summary as a whole ---- */

/* The names of the kinds of events, and of the files. */
static void add_names(const struct drawn_run *run, cJSON *out)
{
    /* These kinds share their name in the logs with another kind. */
    static const char *const renamed[EVENT_KIND_COUNT] = {[EVENT_NETWORK] = "network",
                                                          [EVENT_CHAT_SEND] = "say",
                                                          [EVENT_CHAT_RECEIVE] = "hear",
                                                          [EVENT_CAMPAIGN] = "campaign",
                                                          [EVENT_RULE_SEND] = "rule_send",
                                                          [EVENT_RULE_RECEIVE] = "rule_receive",
                                                          [EVENT_RULE_LOSS] = "rule_loss"};
    cJSON *kinds = cJSON_AddArrayToObject(out, "kinds");
    cJSON *files = cJSON_AddArrayToObject(out, "files");

    for (enum event_kind kind = 0; kind < EVENT_KIND_COUNT; kind++) {
        document_add_text(kinds, nullptr,
                          text_of(renamed[kind] != nullptr ? renamed[kind] : event_kind_name(kind)));
    }
    for (uint32_t i = 0; i < run->report->sources.count; i++) {
        document_add_text(files, nullptr, text_of(log_sources_name(&run->report->sources, i)));
    }
}

cJSON *html_summarize(struct drawn_run *run, const char *name)
{
    cJSON *out = cJSON_CreateObject();
    const struct history *history = run->history;
    const struct judgement *judgement = &run->report->judgement;
    char shown[256];

    snprintf(shown, sizeof shown, "%s", name);
    text_make_printable(shown);
    document_add_text(out, "name", text_of(shown));
    document_add_int(out, "start", run->start_us);
    document_add_int(out, "span", run->end_us - run->start_us);
    document_add_int(out, "events", (int64_t)history->event_count);
    document_add_int(out, "block", BLOCK_EVENTS);
    document_add_unsigned(out, "nodes", judgement->nodes);
    document_add_unsigned(out, "commands", judgement->commands);
    document_add_unsigned(out, "deliveries", judgement->deliveries);
    add_names(run, out);
    add_processes(run, out);
    cJSON *verdicts = cJSON_AddArrayToObject(out, "verdicts");
    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        add_verdict(run, g, document_add(verdicts, nullptr, cJSON_CreateObject()));
    }
    cJSON *problems = cJSON_AddArrayToObject(out, "problems");
    for (size_t i = 0; i < history->problem_count; i++) {
        document_add_text(problems, nullptr, text_of(history->problems[i].text));
    }
    add_outage(run, out);
    add_luck(run, out);
    add_marks(run, out);
    add_critical_sections(run, out);
    add_overview(run, out);
    add_blocks(run, out);
    add_states(run, out);
    add_orders(run, out);
    add_all_latencies(run, out);
    add_traffic(run, out);
    html_add_sequence(run, out);
    return out;
}

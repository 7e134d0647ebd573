/* The JSON document about a whole run: processes, verdicts, final states, delivery orders and costs. */
#include "common/lab/html/html_run.h"
#include "common/memory.h"
#include "common/text.h"

#include <math.h>
#include <stdlib.h>

#define MARKS_SHOWN 20000 /* see is_mark */

/* ---- processes and their lives ---- */

/* Relative times fit into a browser's numbers. */
static int64_t since_start(const struct html_run *run, int64_t wall_us)
{
    return wall_us - run->start_us;
}

static void add_life(const struct html_run *run, const struct life *life, cJSON *out)
{
    document_add_int(out, "start", since_start(run, life->start_us));
    document_add_int(out, "last", since_start(run, life->last_us));
    if (life->ready_us != INT64_MAX) {
        document_add_int(out, "ready", since_start(run, life->ready_us));
    }
    if (life->crashed) {
        int64_t end_us =
            life->kill_event != HISTORY_NONE ? history_time(run->history, life->kill_event) : life->last_us;
        document_add_int(out, "crashed", since_start(run, end_us));
    }
    cJSON_AddBoolToObject(out, "killed", life->kill_event != HISTORY_NONE);
}

static void add_processes(const struct html_run *run, cJSON *out)
{
    static const char *const roles[] = {[ROLE_REPLICA] = "replica",
                                        [ROLE_COORDINATOR] = "coordinator",
                                        [ROLE_CLIENT] = "client",
                                        [ROLE_LAB] = "lab"};
    const struct history *history = run->history;

    cJSON *list = cJSON_AddArrayToObject(out, "processes");
    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        cJSON *item = document_add(list, NULL, cJSON_CreateObject());
        document_add_text(item, "name", history_process_name(history, p));
        document_add_text(item, "role", text_of(roles[process->role]));
        document_add_int(item, "events", (int64_t)process->event_count);
        cJSON *lives = cJSON_AddArrayToObject(item, "lives");
        for (uint32_t i = 0; i < process->life_count; i++) {
            add_life(run, &process->lives[i], document_add(lives, NULL, cJSON_CreateObject()));
        }
    }
}

static void add_files(const struct html_run *run, cJSON *out)
{
    cJSON *list = cJSON_AddArrayToObject(out, "files");
    for (uint32_t i = 0; i < run->report->sources->count; i++) {
        char name[256];
        snprintf(name, sizeof name, "%s", log_sources_name(run->report->sources, i));
        text_make_printable(name);
        document_add_text(list, NULL, text_of(name));
    }
}

/* ---- verdicts ---- */

static void add_verdict(struct html_run *run, enum guarantee guarantee, cJSON *out)
{
    static const char *const outcomes[] = {"holds", "violated", "unknown"};
    const struct verdict *verdict = &run->report->judgement->verdicts[guarantee];

    document_add_text(out, "name", text_of(guarantee_name(guarantee)));
    document_add_text(out, "title", text_of(guarantee_title(guarantee)));
    document_add_text(out, "outcome", text_of(verdict->not_applicable ? "none" : outcomes[verdict->outcome]));
    cJSON_AddBoolToObject(out, "so_far", verdict->so_far && !verdict->not_applicable);
    document_add_int(out, "count", (int64_t)verdict->count);
    document_add_text(out, "finding", buffer_text(&verdict->finding));
    document_add_text(out, "story", buffer_text(&verdict->story));
    cJSON *list = cJSON_AddArrayToObject(out, "evidence");
    for (size_t i = 0; i < verdict->evidence_count; i++) {
        const struct event *event = &run->history->events[verdict->evidence[i]];
        cJSON *item = document_add(list, NULL, cJSON_CreateObject());
        document_add_int(item, "event", run->drawn[verdict->evidence[i]].rank);
        document_add_int(item, "t", since_start(run, event->wall_us));
        document_add_int(item, "process", event->process);
        document_add_int(item, "file", event->place.source);
        document_add_int(item, "line", event->place.number);
        document_add_text(item, "text", html_run_line(run, verdict->evidence[i]));
    }
}

static void add_verdicts(struct html_run *run, cJSON *out)
{
    cJSON *list = cJSON_AddArrayToObject(out, "verdicts");
    for (enum guarantee g = run->report->judgement->first; g < run->report->judgement->end; g++) {
        add_verdict(run, g, document_add(list, NULL, cJSON_CreateObject()));
    }
    list = cJSON_AddArrayToObject(out, "problems");
    for (size_t i = 0; i < run->history->problem_count; i++) {
        document_add_text(list, NULL, text_of(run->history->problems[i].text));
    }
}

/* ---- marks: events that are drawn at every scale ---- */

static bool is_mark(const struct html_run *run, uint32_t number)
{
    switch (run->history->events[number].kind) {
    case EVENT_START:
    case EVENT_READY:
    case EVENT_STOP:
    case EVENT_RECOVER:
    case EVENT_KILL:
    case EVENT_RESTART:
    case EVENT_PAUSE:
    case EVENT_RESUME:
    case EVENT_ELECT:
    case EVENT_STEP_DOWN:
    case EVENT_NETWORK:
        return true;
    default:
        return false;
    }
}

static void add_marks(struct html_run *run, cJSON *out)
{
    const struct history *history = run->history;
    size_t marks = 0;

    cJSON *list = cJSON_AddArrayToObject(out, "marks");
    for (size_t rank = 0; rank < history->event_count && marks < MARKS_SHOWN; rank++) {
        uint32_t number = run->order[rank];
        const struct event *event = &history->events[number];
        if (!is_mark(run, number)) {
            continue;
        }
        marks++;
        cJSON *item = document_add(list, NULL, cJSON_CreateObject());
        document_add_int(item, "event", (int64_t)rank);
        document_add_int(item, "kind", event->kind);
        document_add_int(item, "process", event->process);
        document_add_int(item, "t", since_start(run, event->wall_us));
        const struct intervention *intervention = history_intervention_of(history, number);
        if (intervention != NULL) {
            document_add_text(item, "target", history_text(history, intervention->target));
        } else if (event->kind == EVENT_NETWORK) {
            document_add_text(item, "text", html_run_line(run, number));
        }
    }
}

/* Some kinds share a name in the logs, but need different names here. */
static const char *kind_name(enum event_kind kind)
{
    static const char *const others[EVENT_KIND_COUNT] = {
        [EVENT_NETWORK] = "network", [EVENT_SAY] = "say", [EVENT_HEAR] = "hear"};

    return others[kind] != NULL ? others[kind] : event_kind_name(kind);
}

static void add_kinds(cJSON *out)
{
    cJSON *list = cJSON_AddArrayToObject(out, "kinds");
    for (enum event_kind kind = 0; kind < EVENT_KIND_COUNT; kind++) {
        document_add_text(list, NULL, text_of(kind_name(kind)));
    }
}

/* Mutual exclusion: a process is inside from its `deliver` to its `leave`, or else to the end of the run. */
static void add_critical_sections(const struct html_run *run, cJSON *out)
{
    const struct history *history = run->history;
    size_t processes = history_is_of(history, PART_EXCLUSION) ? history->process_count : 0;
    cJSON *list = cJSON_AddArrayToObject(out, "sections");

    for (uint32_t p = 0; p < processes; p++) {
        cJSON *section = NULL;
        for (size_t i = 0; i < history->processes[p].event_count; i++) {
            const struct event *event = &history->events[history->processes[p].events[i]];
            if (event->kind == EVENT_DELIVER && section == NULL) {
                section = document_add(list, NULL, cJSON_CreateObject());
                document_add_int(section, "process", p);
                document_add_int(section, "from", since_start(run, event->wall_us));
            } else if (event->kind == EVENT_LEAVE && section != NULL) {
                document_add_int(section, "to", since_start(run, event->wall_us));
                section = NULL;
            }
        }
    }
}

#define OVERVIEW_BINS     1200
#define OVERVIEW_NUMBERS  120000 /* bins of all processes together */
#define OVERVIEW_BINS_FEW 60
#define COLUMNS_SHOWN     200

/* ---- events over time ---- */

static void add_overview(const struct html_run *run, cJSON *out)
{
    const struct history *history = run->history;
    size_t processes = history->process_count;
    size_t bins = processes * OVERVIEW_BINS <= OVERVIEW_NUMBERS ? OVERVIEW_BINS : OVERVIEW_BINS_FEW;
    uint32_t *counts = memory_new_zeroed(processes * bins, sizeof *counts);
    double width = (double)(run->end_us - run->start_us) + 1;

    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *event = &history->events[i];
        size_t bin = (size_t)((double)(event->wall_us - run->start_us) / width * (double)bins);
        counts[event->process * bins + (bin < bins ? bin : bins - 1)]++;
    }
    cJSON *list = cJSON_AddArrayToObject(out, "overview");
    for (size_t p = 0; p < processes; p++) {
        cJSON *row = document_add(list, NULL, cJSON_CreateArray());
        for (size_t bin = 0; bin < bins; bin++) {
            document_add_int(row, NULL, counts[p * bins + bin]);
        }
    }
    free(counts);
}

/* The range of times and places in each block, so that the page loads only the blocks that it shows. */
static void add_blocks(const struct html_run *run, cJSON *out)
{
    const struct history *history = run->history;

    cJSON *list = cJSON_AddArrayToObject(out, "blocks");
    for (size_t first = 0; first < history->event_count; first += BLOCK_EVENTS) {
        size_t end =
            first + BLOCK_EVENTS < history->event_count ? first + BLOCK_EVENTS : history->event_count;
        uint32_t lowest = UINT32_MAX;
        uint32_t highest = 0;
        for (size_t rank = first; rank < end; rank++) {
            uint32_t place = run->drawn[run->order[rank]].place;
            lowest = place > 0 && place < lowest ? place : lowest;
            highest = place > highest ? place : highest;
        }
        cJSON *row = document_add(list, NULL, cJSON_CreateArray());
        document_add_int(row, NULL, history->events[run->order[first]].wall_us - run->start_us);
        document_add_int(row, NULL, history->events[run->order[end - 1]].wall_us - run->start_us);
        document_add_int(row, NULL, lowest);
        document_add_int(row, NULL, highest);
    }
}

/* ---- final states ---- */

static void add_keys(const struct html_run *run, const char *name, const struct difference *keys,
                     size_t count, cJSON *out)
{
    const struct history *history = run->history;

    cJSON *list = cJSON_AddArrayToObject(out, name);
    for (size_t i = 0; i < count && i < KEYS_SHOWN; i++) {
        struct text key = text_cut(history_text(history, keys[i].key), TEXT_SHOWN);
        cJSON *row = document_add(list, NULL, cJSON_CreateArray());
        document_add_text(row, NULL, key);
        for (size_t r = 0; r < run->report->judgement->replica_count; r++) {
            uint32_t event = keys[i].last_set[r];
            if (event == HISTORY_NONE) {
                document_add(row, NULL, cJSON_CreateNull());
                continue;
            }
            struct text value = history_text(history, history_value_at(history, event));
            cJSON *cell = document_add(row, NULL, cJSON_CreateArray());
            document_add_text(cell, NULL, text_cut(value, TEXT_SHOWN));
            document_add_int(cell, NULL, run->drawn[event].rank);
        }
    }
}

static void add_states(const struct html_run *run, cJSON *out)
{
    const struct judgement *judgement = run->report->judgement;

    cJSON *list = cJSON_AddArrayToObject(out, "replicas");
    for (size_t r = 0; r < judgement->replica_count; r++) {
        document_add_int(list, NULL, judgement->replicas[r]);
    }
    add_keys(run, "differing", judgement->differences, judgement->difference_count, out);
    add_keys(run, "agreed", judgement->agreements, judgement->agreement_count, out);
    list = cJSON_AddArrayToObject(out, "keys");
    document_add_unsigned(list, NULL, judgement->difference_count);
    document_add_unsigned(list, NULL, judgement->agreement_count);
}

/* ---- delivery orders ---- */

/* Places are comparable in first lives, and where they come from seq. */
static bool is_comparable(const struct html_run *run, size_t life)
{
    return run->columns[life].last > 0 &&
           (run->history->lives[life].number == 1 || run->columns[life].numbered);
}

/* The first place, from 1, at which one column differs from another; 0 if there is none. */
static uint32_t find_parting(const struct html_run *run)
{
    uint32_t last = 0;

    for (size_t i = 0; i < run->history->life_count; i++) {
        last = is_comparable(run, i) && run->columns[i].last > last ? run->columns[i].last : last;
    }
    uint32_t *first_at = names_new_none(last); /* by place: a command */
    uint32_t parting = last + 1;
    for (size_t i = 0; i < run->history->life_count; i++) {
        const struct life *life = &run->history->lives[i];
        for (size_t k = 0; is_comparable(run, i) && k < life->event_count; k++) {
            uint32_t number = life->events[k];
            uint32_t command = run->history->events[number].command;
            uint32_t place = run->drawn[number].place;
            if (place > 0 && first_at[place - 1] == HISTORY_NONE) {
                first_at[place - 1] = command;
            } else if (place > 0 && first_at[place - 1] != command && place < parting) {
                parting = place;
            }
        }
    }
    free(first_at);
    return parting <= last ? parting : 0;
}

static void add_orders(const struct html_run *run, cJSON *out)
{
    size_t shown = 0;

    document_add_int(out, "parting", find_parting(run));
    cJSON *list = cJSON_AddArrayToObject(out, "columns");
    for (size_t i = 0; i < run->history->life_count && shown < COLUMNS_SHOWN; i++) {
        const struct life *life = &run->history->lives[i];
        if (run->history->processes[life->process].role == ROLE_REPLICA && run->columns[i].last > 0) {
            shown++;
            cJSON *row = document_add(list, NULL, cJSON_CreateArray());
            document_add_int(row, NULL, (int64_t)i);
            document_add_int(row, NULL, life->process);
            document_add_int(row, NULL, life->number);
            document_add_int(row, NULL, run->columns[i].last);
        }
    }
}

/* ---- latency ---- */

struct latency_samples {
    uint32_t bins[LATENCY_BINS]; /* of equal width in the logarithm, from 1 us */
    uint64_t count;
    int64_t highest_us;
};

static void add_latency(struct latency_samples *latencies, int64_t us)
{
    double at = us > 1 ? log10((double)us) * LATENCY_BINS / LATENCY_DECADES : 0;
    size_t bin = at < LATENCY_BINS ? (size_t)at : LATENCY_BINS - 1;

    latencies->bins[bin]++;
    latencies->count++;
    latencies->highest_us = us > latencies->highest_us ? us : latencies->highest_us;
}

/* Writes [bin, count] for each non-empty bin. */
static void add_latencies(const struct latency_samples *latencies, const char *name, cJSON *out)
{
    cJSON *object = cJSON_AddObjectToObject(out, name);

    document_add_unsigned(object, "count", latencies->count);
    document_add_int(object, "highest", latencies->highest_us);
    cJSON *list = cJSON_AddArrayToObject(object, "bins");
    for (size_t bin = 0; bin < LATENCY_BINS; bin++) {
        if (latencies->bins[bin] > 0) {
            cJSON *row = document_add(list, NULL, cJSON_CreateArray());
            document_add_int(row, NULL, (int64_t)bin);
            document_add_int(row, NULL, latencies->bins[bin]);
        }
    }
}

static void add_all_latencies(const struct html_run *run, cJSON *out)
{
    const struct history *history = run->history;
    struct latency_samples *answers = memory_new_zeroed(1, sizeof *answers);
    struct latency_samples *deliveries = memory_new_zeroed(1, sizeof *deliveries);

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->status == OPERATION_OK && operation->latency_us >= 0 &&
            operation->complete != HISTORY_NONE) {
            add_latency(answers, operation->latency_us);
        }
    }
    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *event = &history->events[i];
        if (event->kind == EVENT_DELIVER && history->commands[event->command].send_event != HISTORY_NONE) {
            int64_t us =
                event->wall_us - history->events[history->commands[event->command].send_event].wall_us;
            add_latency(deliveries, us > 0 ? us : 0); /* clocks of two machines may disagree */
        }
    }
    add_latencies(answers, "answers", out);
    add_latencies(deliveries, "arrivals", out);
    free(answers);
    free(deliveries);
}

/* ---- messages ---- */

/* Counts events by kind and by the role of their process. */
static void add_traffic(const struct html_run *run, cJSON *out)
{
    static const char *const names[] = {"replicas", "coordinators", "clients"};
    const struct history *history = run->history;
    uint64_t counts[3][EVENT_KIND_COUNT] = {0};
    uint64_t lost = 0;
    uint64_t repeated = 0;

    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *event = &history->events[i];
        enum process_role role = history->processes[event->process].role;
        if (role != ROLE_LAB) {
            counts[role][event->kind]++;
        }
        lost += run->drawn[i].lost;
        repeated += run->drawn[i].repeated;
    }
    cJSON *traffic = cJSON_AddObjectToObject(out, "traffic");
    document_add_unsigned(traffic, "lost", lost);
    document_add_unsigned(traffic, "repeated", repeated);
    for (size_t role = 0; role < 3; role++) {
        cJSON *list = cJSON_AddArrayToObject(traffic, names[role]);
        for (size_t kind = 0; kind < EVENT_KIND_COUNT; kind++) {
            document_add_int(list, NULL, (int64_t)counts[role][kind]);
        }
    }
}

cJSON *html_run_summary(struct html_run *run, const char *name)
{
    cJSON *out = cJSON_CreateObject();
    const struct history *history = run->history;
    const struct judgement *judgement = run->report->judgement;
    char shown[256];

    snprintf(shown, sizeof shown, "%s", name);
    text_make_printable(shown);
    document_add_text(out, "name", text_of(shown));
    document_add_int(out, "start", run->start_us);
    document_add_int(out, "span", run->end_us - run->start_us);
    document_add_int(out, "events", (int64_t)history->event_count);
    document_add_int(out, "block", BLOCK_EVENTS);
    document_add_int(out, "nodes", (int64_t)judgement->nodes);
    document_add_int(out, "coordinators", (int64_t)judgement->coordinators);
    document_add_int(out, "commands", (int64_t)judgement->commands);
    document_add_int(out, "deliveries", (int64_t)judgement->deliveries);
    add_kinds(out);
    add_files(run, out);
    add_processes(run, out);
    add_verdicts(run, out);
    add_marks(run, out);
    add_critical_sections(run, out);
    add_overview(run, out);
    add_blocks(run, out);
    add_states(run, out);
    add_orders(run, out);
    add_all_latencies(run, out);
    add_traffic(run, out);
    return out;
}

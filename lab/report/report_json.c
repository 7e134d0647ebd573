/* The document of --json. docs/scripts.md lists its fields. */
#include "lab/report/report.h"

#include "common/system/clock.h"
#include "lab/report/level_verdict.h"

const char *outcome_name(enum outcome outcome)
{
    static const char *const names[] = {"holds", "violated", "unknown"};
    return names[outcome];
}

static void add_evidence(cJSON *lines, const struct report *report, uint32_t event)
{
    const struct line_place place = report->history.events[event].place;
    cJSON *object = document_add(lines, nullptr, cJSON_CreateObject());
    struct buffer line = {};

    log_sources_line(&report->sources, place, &line);
    document_add_text(object, "file", text_of(report->sources.items[place.source].path));
    document_add_int(object, "line", place.number);
    document_add_text(object, "text", buffer_text(&line));
    buffer_free(&line);
}

static void add_verdict(cJSON *verdicts, const struct report *report, enum guarantee guarantee)
{
    const struct verdict *verdict = &report->judgement.verdicts[guarantee];
    cJSON *object = cJSON_AddObjectToObject(verdicts, guarantee_name(guarantee));

    cJSON_AddStringToObject(object, "outcome",
                            verdict->not_applicable ? "not_applicable" : outcome_name(verdict->outcome));
    document_add_unsigned(object, "count", verdict->count);
    document_add_text(object, "finding", buffer_text(&verdict->finding));
    if (verdict->outcome == OUTCOME_VIOLATED) {
        document_add_text(object, "story", buffer_text(&verdict->explanation));
        cJSON *lines = cJSON_AddArrayToObject(object, "evidence");
        for (size_t i = 0; i < verdict->evidence_count; i++) {
            add_evidence(lines, report, verdict->evidence[i]);
        }
    }
    cJSON_AddBoolToObject(object, "so_far", verdict->so_far);
}

/* Adds KEY: {NODE: VALUE, …}. The names are safe as C strings, because the log reader accepts no NUL in
 * them. */
static void add_difference(cJSON *differences, const struct report *report,
                           const struct difference *difference)
{
    const struct history *history = &report->history;
    cJSON *values = cJSON_AddObjectToObject(differences, history_text(history, difference->key).bytes);

    for (size_t r = 0; r < report->judgement.replica_count; r++) {
        uint32_t value = history_value_of(history, difference->last_set[r], difference->key);
        document_add_json(values, history_process_name(history, report->judgement.replicas[r]).bytes,
                          value != NAMES_NONE ? history_text(history, value) : text_of("null"));
    }
}

static cJSON *describe_clients(const struct clients_summary *clients)
{
    if (clients->operations == 0) {
        return cJSON_CreateNull();
    }
    cJSON *object = cJSON_CreateObject();
    document_add_unsigned(object, "operations", clients->operations);
    document_add_unsigned(object, "ok", clients->ok);
    document_add_unsigned(object, "error", clients->errors);
    document_add_unsigned(object, "unknown", clients->unknown);
    if (clients->p50_us >= 0) {
        cJSON *latency = cJSON_AddObjectToObject(object, "latency_us");
        document_add_int(latency, "p50", clients->p50_us);
        document_add_int(latency, "p99", clients->p99_us);
    } else {
        cJSON_AddNullToObject(object, "latency_us");
    }
    if (clients->silence.longest_us >= 0) {
        document_add_int(object, "longest_silence_us", clients->silence.longest_us);
    } else {
        cJSON_AddNullToObject(object, "longest_silence_us");
    }
    return object;
}

static void add_intervention(cJSON *interventions, const struct history *history,
                             const struct intervention *intervention)
{
    const struct event *event = &history->events[intervention->event];
    cJSON *object = document_add(interventions, nullptr, cJSON_CreateObject());
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(event->wall_us, time);
    cJSON_AddStringToObject(object, "ts", time);
    cJSON_AddStringToObject(object, "event", event_kind_name(event->kind));
    document_add_text(object, "target", history_text(history, event->target));
    if (intervention->too_late) {
        cJSON_AddTrueToObject(object, "too_late");
    }
}

static void add_outage(cJSON *document, const struct report *report)
{
    const struct history *history = &report->history;
    const struct outage *outage = &report->judgement.clients.outage;

    document_add_unsigned(document, "given_up", history->given_up);
    if (outage->count == 0) {
        cJSON_AddNullToObject(document, "outage");
        return;
    }
    cJSON *object = cJSON_AddObjectToObject(document, "outage");
    cJSON *faults = cJSON_AddArrayToObject(object, "after");
    for (size_t i = 0; i < outage->count; i++) {
        add_intervention(faults, history, &history->interventions[outage->causes[i]]);
    }
    document_add_unsigned(object, "failed", outage->failed);
    document_add_unsigned(object, "unapplied", outage->unapplied);
}

static void add_history(cJSON *document, const struct history *history)
{
    cJSON *incarnations = cJSON_AddObjectToObject(document, "lives");
    cJSON *interventions = cJSON_AddArrayToObject(document, "interventions");
    cJSON *problems = cJSON_AddArrayToObject(document, "problems");

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].incarnation_count > 0) {
            document_add_int(incarnations, history_process_name(history, p).bytes,
                             history->processes[p].incarnation_count);
        }
    }
    for (size_t i = 0; i < history->intervention_count; i++) {
        add_intervention(interventions, history, &history->interventions[i]);
    }
    for (size_t i = 0; i < history->problem_count; i++) {
        document_add_text(problems, nullptr, text_of(history->problems[i].text));
    }
}

static void add_left_out(cJSON *document, const struct history *history)
{
    static const char *const kinds[] = {[LEFT_OUT_REPLICA] = "replica",
                                        [LEFT_OUT_UNCLEAR] = "unclear",
                                        [LEFT_OUT_BY_DESIGN] = "not_a_replica",
                                        [LEFT_OUT_OTHER_FILE] = "other_file"};
    cJSON *list = cJSON_AddArrayToObject(document, "left_out");

    for (size_t i = 0; i < history->left_out_count; i++) {
        cJSON *object = document_add(list, nullptr, cJSON_CreateObject());
        document_add_text(object, "name", history_text(history, history->left_out[i].name));
        cJSON_AddStringToObject(object, "kind", kinds[history->left_out[i].kind]);
    }
}

static void add_level(cJSON *document, const struct report *report)
{
    cJSON *level = cJSON_AddObjectToObject(document, "level");
    struct buffer reason = {};

    cJSON_AddStringToObject(level, "name", level_of(report)->name);
    cJSON_AddStringToObject(level, "outcome", outcome_name(level_judge(report, &reason)));
    document_add_text(level, "finding", buffer_text(&reason));
    buffer_free(&reason);
}

cJSON *report_document(const struct report *report)
{
    const struct judgement *judgement = &report->judgement;
    cJSON *document = cJSON_CreateObject();

    document_add_unsigned(document, "nodes", judgement->nodes);
    document_add_unsigned(document, "coordinators", judgement->auxiliaries);
    document_add_unsigned(document, "commands", judgement->commands);
    document_add_unsigned(document, "deliveries", judgement->deliveries);
    cJSON_AddStringToObject(document, "outcome", outcome_name(judgement_outcome(judgement)));
    document_add(document, "clients", describe_clients(&judgement->clients));
    add_history(document, &report->history);
    cJSON *verdicts = cJSON_AddObjectToObject(document, "verdicts");
    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        add_verdict(verdicts, report, g);
    }
    cJSON *differences = cJSON_AddObjectToObject(document, "differences");
    for (size_t d = 0; d < judgement->difference_count; d++) {
        add_difference(differences, report, &judgement->differences[d]);
    }
    cJSON_AddBoolToObject(document, "running", report->history.running);
    add_left_out(document, &report->history);
    add_outage(document, report);
    if (level_of(report) != nullptr) {
        add_level(document, report);
    }
    return document;
}

/* Ranks the outcome of a verdict or of a run. A higher rank is worse, and a missing verdict has rank 0. An
 * outcome that is only known so far ranks just above the final one. */
static size_t severity_of(const cJSON *object)
{
    static const char *const ascending[] = {"not_applicable", "holds", "unknown", "violated"};
    struct text outcome = document_text(object, "outcome");
    bool so_far = cJSON_IsTrue(cJSON_GetObjectItem(object, "so_far"));

    for (size_t i = 0; i < COUNT_OF(ascending); i++) {
        if (text_is(outcome, ascending[i])) {
            return 2 * i + (so_far ? 2 : 1);
        }
    }
    return 0;
}

static void copy_member(cJSON *object, const cJSON *member)
{
    if (cJSON_HasObjectItem(object, member->string)) {
        cJSON_ReplaceItemInObject(object, member->string, cJSON_Duplicate(member, true));
    } else {
        document_add(object, member->string, cJSON_Duplicate(member, true));
    }
}

cJSON *report_document_of_runs(cJSON *runs, size_t worst)
{
    cJSON *document = cJSON_Duplicate(cJSON_GetArrayItem(runs, (int)worst), true);
    cJSON *verdicts = cJSON_GetObjectItem(document, "verdicts");

    for (const cJSON *run = runs->child; run != nullptr; run = run->next) {
        if (severity_of(run) > severity_of(document)) {
            copy_member(document, cJSON_GetObjectItem(run, "outcome"));
        }
        if (cJSON_IsTrue(cJSON_GetObjectItem(run, "running"))) {
            copy_member(document, cJSON_GetObjectItem(run, "running"));
        }
        const cJSON *verdicts_of_run = cJSON_GetObjectItem(run, "verdicts");
        for (const cJSON *verdict = verdicts_of_run->child; verdict != nullptr; verdict = verdict->next) {
            if (severity_of(verdict) > severity_of(cJSON_GetObjectItem(verdicts, verdict->string))) {
                copy_member(verdicts, verdict);
            }
        }
    }
    document_add(document, "runs", runs);
    return document;
}

#include "lab/show/demo/partition.h"

#include "lab/report/columns.h"

static bool is_value(const struct history *history, uint32_t value, enum partition_side side)
{
    return value != NAMES_NONE && text_is(value_as_typed(history, value), partition_writes[side].value);
}

static const struct operation *find_request(const struct history *history, enum partition_side side)
{
    for (size_t i = 0; i < history->operation_count; i++) {
        if (is_value(history, history->commands[history->operations[i].command].value, side)) {
            return &history->operations[i];
        }
    }
    return nullptr;
}

static uint32_t find_healing(const struct history *history)
{
    for (size_t i = 0; i < history->intervention_count; i++) {
        if (history->events[history->interventions[i].event].kind == EVENT_HEAL) {
            return history->interventions[i].event;
        }
    }
    return HISTORY_NONE;
}

static bool is_kept(const struct report *report, enum partition_side side)
{
    const struct history *history = &report->history;

    for (size_t i = 0; i < report->judgement.agreement_count; i++) {
        const struct difference *agreed = &report->judgement.agreements[i];
        if (is_value(history, history_value_of(history, agreed->last_set[0], agreed->key), side)) {
            return true;
        }
    }
    return false;
}

struct partition_result partition_judge(const struct report *report)
{
    const struct history *history = &report->history;
    const struct judgement *judgement = &report->judgement;
    bool has_final_states = judgement->agreement_count + judgement->difference_count > 0;
    uint32_t healing = find_healing(history);
    struct partition_result result = {.outcome = PARTITION_KEPT};

    for (enum partition_side side = 0; side < PARTITION_SIDES; side++) {
        const struct operation *request = find_request(history, side);
        if (request == nullptr || healing == HISTORY_NONE || !has_final_states) {
            return (struct partition_result){.outcome = PARTITION_UNKNOWN};
        }
        struct write_fate *write = &result.writes[side];
        write->has_waited = request->complete == HISTORY_NONE ||
                            history_time(history, request->complete) > history_time(history, healing);
        write->is_acknowledged = request->status == OPERATION_OK;
        write->is_kept = is_kept(report, side);
        if (write->is_acknowledged && !write->is_kept) {
            result.outcome = PARTITION_LOST;
        }
    }
    if (judgement->difference_count > 0) {
        result.outcome = PARTITION_DIFFER;
    }
    return result;
}

static bool is_served_at_once(const struct write_fate *write)
{
    return write->is_acknowledged && !write->has_waited;
}

/* Checks the clients' answers too, because a part that serves neither side would also lose no write. */
bool partition_is_unexpected(const struct partition_result *result, const struct run_options *run)
{
    if (result->outcome == PARTITION_UNKNOWN) {
        return false;
    }
    if (!is_served_at_once(&result->writes[PARTITION_NEW])) {
        return true;
    }
    if (run_needs_majority(run)) {
        return result->outcome != PARTITION_KEPT || is_served_at_once(&result->writes[PARTITION_OLD]);
    }
    return result->outcome != PARTITION_LOST;
}

cJSON *partition_document(const struct partition_result *result)
{
    static const char *const outcomes[] = {[PARTITION_UNKNOWN] = "unknown",
                                           [PARTITION_KEPT] = "kept",
                                           [PARTITION_LOST] = "lost",
                                           [PARTITION_DIFFER] = "differ"};
    static const char *const sides[PARTITION_SIDES] = {"old_side", "new_side"};
    cJSON *object = cJSON_CreateObject();

    cJSON_AddStringToObject(object, "outcome", outcomes[result->outcome]);
    for (size_t side = 0; result->outcome != PARTITION_UNKNOWN && side < PARTITION_SIDES; side++) {
        cJSON *write = cJSON_AddObjectToObject(object, sides[side]);
        cJSON_AddStringToObject(write, "value", partition_writes[side].value);
        cJSON_AddBoolToObject(write, "waited", result->writes[side].has_waited);
        cJSON_AddBoolToObject(write, "acknowledged", result->writes[side].is_acknowledged);
        cJSON_AddBoolToObject(write, "kept", result->writes[side].is_kept);
    }
    return object;
}

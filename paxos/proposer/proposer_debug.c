/* POST /debug/config: changes the settings of a running proposer. */
#include "paxos/proposer/proposer_process.h"

#include "paxos/wire/fields.h"

#include <inttypes.h>

/* The requested settings. Missing fields keep their current values. */
struct debug_settings {
    uint64_t heartbeat_ms, timeout_ms;
    int level;
    struct fault_settings faults;
};

static const char *const levels[] = {"debug", "info", "warning", "error"};

/* Returns -1 for an invalid level. */
static int find_level(struct text name)
{
    int level = LOG_ERROR;

    while (level >= 0 && !text_is(name, levels[level])) {
        level--;
    }
    return level;
}

static int read_settings(const struct json_object *object, struct debug_settings *settings,
                         struct error *error)
{
    const struct json_member *faults = json_object_get(object, "faults");
    const struct json_member *level = json_object_get(object, "logLevel");

    for (size_t i = 0; i < object->count; i++) {
        struct text name = object->members[i].name;
        if (!text_is_one_of(name, "logLevel heartbeatMs timeoutMs faults")) {
            return error_set(error, ERROR_FIELD_VALUE,
                             "\"%.*s\" cannot be set here: use logLevel, heartbeatMs, timeoutMs or faults",
                             (int)text_cut(name, 40).length, name.bytes);
        }
    }
    if (level != nullptr) {
        settings->level = find_level(level->text);
    }
    if (settings->level < 0) {
        return error_set(error, ERROR_FIELD_VALUE, "logLevel must be debug, info, warning or error");
    }
    if (field_optional(object, "heartbeatMs", 1, PROCESS_TIME_MAX_MS, &settings->heartbeat_ms, error) != 0 ||
        field_optional(object, "timeoutMs", 1, PROCESS_TIME_MAX_MS, &settings->timeout_ms, error) != 0) {
        return error->code;
    }
    if (settings->timeout_ms < 2 * settings->heartbeat_ms) {
        return error_set(error, ERROR_FIELD_VALUE,
                         "timeoutMs is %" PRIu64 " and heartbeatMs %" PRIu64
                         ": the timeout must be at least two heartbeats",
                         settings->timeout_ms, settings->heartbeat_ms);
    }
    if (faults == nullptr) {
        return 0;
    }
    if (faults->kind != JSON_OBJECT) {
        return error_set(error, ERROR_FIELD_TYPE, "faults must be an object whose keys are NET_… settings");
    }
    return fault_settings_read_json(&settings->faults, faults->text, error);
}

static cJSON *describe_settings(struct proposer_process *proposer)
{
    const struct fault_settings *settings = &proposer->process.peers.faults.settings;
    cJSON *page = cJSON_CreateObject();
    char delay[24];

    cJSON_AddStringToObject(page, "logLevel", levels[proposer->process.log.options.level]);
    document_add_unsigned(page, "heartbeatMs", proposer->process.heartbeat_ms);
    document_add_unsigned(page, "timeoutMs", proposer->process.timeout_ms);
    cJSON *faults = cJSON_AddObjectToObject(page, "faults");
    snprintf(delay, sizeof delay, "%" PRIu32 "-%" PRIu32, settings->delay_min_ms, settings->delay_max_ms);
    cJSON_AddStringToObject(faults, "NET_DELAY_MS", delay);
    cJSON_AddNumberToObject(faults, "NET_LOSS", settings->loss);
    cJSON_AddNumberToObject(faults, "NET_DUPLICATE", settings->duplicate);
    cJSON_AddStringToObject(faults, "NET_PARTITION", settings->partition);
    document_add_unsigned(faults, "NET_SEED", settings->seed);
    return page;
}

int proposer_post_config(struct process_request *request)
{
    struct proposer_process *proposer = request->owner;
    struct paxos_process *process = &proposer->process;
    struct debug_settings settings = {.heartbeat_ms = process->heartbeat_ms,
                                      .timeout_ms = process->timeout_ms,
                                      .level = (int)process->log.options.level,
                                      .faults = process->peers.faults.settings};

    if (read_settings(request->object, &settings, &request->error) != 0) {
        return request->error.code;
    }
    process->log.options.level = (enum log_level)settings.level;
    process->heartbeat_ms = proposer->rule.options.heartbeat_ms = (unsigned)settings.heartbeat_ms;
    process->timeout_ms = proposer->rule.options.timeout_ms = (unsigned)settings.timeout_ms;
    if (!fault_settings_equal(&process->peers.faults.settings, &settings.faults)) {
        fault_watch_set(&process->peers.faults, &settings.faults);
    }
    log_say(&process->log, LOG_WARNING, "recover", "settings were changed by /debug/config");
    return process_answer_page(request, describe_settings(proposer));
}

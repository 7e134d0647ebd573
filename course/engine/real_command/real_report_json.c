/* The document of --json has the keys of `lab run` for a part, as far as they apply. */
#include "course/engine/real_command/real_report.h"

#include "course/engine/real_command/real_words.h"

#include "common/json/json.h"

static void add_verdict(struct buffer *out, const struct judged_run *judged, int guarantee)
{
    const struct real_verdict *verdict = &judged->verdicts[guarantee];

    json_add_string(out, guarantee == 0 ? ",\"verdicts\":{" : ",",
                    text_of(judged->run.setup->exercise->guarantees[guarantee].key));
    json_add_string(out, ":{\"outcome\":", text_of(real_words_json_outcome(verdict->outcome)));
    json_add_int(out, ",\"count\":", verdict->outcome == REAL_VIOLATED);
    json_add_string(out, ",\"finding\":", text_of(verdict->finding));
    buffer_add_string(out, ",\"so_far\":false}");
}

static void add_cost(struct buffer *out, const struct real_cost *cost)
{
    json_add_int(out, ",\"commands\":", cost->requests);
    json_add_int(out, ",\"deliveries\":", cost->outputs);
    json_add_int(out, ",\"duration_us\":", cost->duration_us);
    if (cost->sees_traffic) {
        json_add_int(out, ",\"traffic\":{\"messages\":", cost->messages);
        json_add_int(out, ",\"bytes\":", cost->bytes);
        buffer_add_char(out, '}');
    } else {
        buffer_add_string(out, ",\"traffic\":null");
    }
    json_add_int(out, ",\"clients\":{\"operations\":", cost->requests);
    json_add_int(out, ",\"ok\":", cost->answered);
    json_add_int(out, ",\"error\":0,\"unknown\":", cost->requests - cost->answered);
    buffer_add_format(out, ",\"per_second\":%s", cost->rate > 0 ? STRING_OF("%.3f", cost->rate) : "null");
    if (cost->answered > 0) {
        json_add_int(out, ",\"latency_us\":{\"p50\":", cost->median_us);
        json_add_int(out, ",\"p99\":", cost->p99_us);
        buffer_add_string(out, "}}");
    } else {
        buffer_add_string(out, ",\"latency_us\":null}");
    }
}

static void add_lives(struct buffer *out, const struct real_run *run)
{
    for (int node = 0; node < run->conditions.size; node++) {
        int starts = 0;
        for (size_t at = 0; at < run->count; at++) {
            starts += run->stage.events[at].kind == REAL_START && run->stage.events[at].node == node;
        }
        json_add_string(out, node == 0 ? ",\"lives\":{" : ",", text_of(node_name(node)));
        json_add_int(out, ":", starts);
    }
    buffer_add_char(out, '}');
}

/* The name that the option's schedule has for an event; nullptr if the event is no fault. */
static const char *intervention_name(const struct real_event *event, unsigned crashed)
{
    if (event->kind == REAL_CRASH) {
        return schedule_action_name(SCHEDULE_KILL);
    }
    if (event->kind == REAL_START && has_bit(crashed, event->node)) {
        return schedule_action_name(SCHEDULE_RESTART);
    }
    return event->kind >= REAL_PAUSE && event->kind <= REAL_HEAL ? real_event_name(event->kind) : nullptr;
}

static void add_target(struct buffer *out, const struct real_event *event)
{
    char target[SCHEDULE_TARGET_MAX] = "";

    for (int node = 0; node < REAL_NODES_MAX; node++) {
        bool is_listed =
            event->node < 0 && strstr(event->body->string, STRING_OF("\"%s\"", node_name(node))) != nullptr;
        if (node == event->node || is_listed) {
            schedule_add_name(target, text_of(node_name(node)));
        }
    }
    json_add_string(out, ",\"target\":", text_of(target));
}

static void add_interventions(struct buffer *out, const struct real_run *run)
{
    const char *separator = "";
    unsigned crashed = 0;

    buffer_add_string(out, ",\"interventions\":[");
    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->count;
         event++) {
        const char *name = intervention_name(event, crashed);
        if (name != nullptr) {
            json_add_int(out, STRING_OF("%s{\"at_us\":", separator), event->at_us - run->began_us);
            json_add_string(out, ",\"event\":", text_of(name));
            add_target(out, event);
            buffer_add_char(out, '}');
            separator = ",";
        }
        crashed |= event->kind == REAL_CRASH ? BIT_OF(event->node) : 0;
    }
    buffer_add_char(out, ']');
}

/* Leaves the object open. */
static void begin_run(struct buffer *out, const struct judged_run *judged)
{
    json_add_string(out, "{\"outcome\":", text_of(real_words_json_outcome(judged_run_outcome(judged))));
    json_add_string(out, ",\"level\":", text_of(judged->run.level->key));
    json_add_int(out, ",\"nodes\":", judged->run.conditions.size);
    json_add_string(out, ",\"program\":", text_of(real_options_name_program(judged->run.setup->options)));
    buffer_add_format(out, ",\"seed\":%llu", (unsigned long long)judged->run.seed);
    add_cost(out, &judged->cost);
    add_lives(out, &judged->run);
    add_interventions(out, &judged->run);
}

static void add_runs(struct buffer *out, const struct real_result *result)
{
    for (int i = 0; i < result->run_count; i++) {
        buffer_add_string(out, i == 0 ? ",\"runs\":[" : ",");
        begin_run(out, &result->runs[i]);
        for (int guarantee = 0; guarantee < result->setup->exercise->guarantee_count; guarantee++) {
            add_verdict(out, &result->runs[i], guarantee);
        }
        buffer_add_string(out, "}}");
    }
    buffer_add_char(out, ']');
}

void real_report_json(const struct real_result *result, struct buffer *out)
{
    begin_run(out, judged_runs_worst(result->runs, result->run_count));
    for (int guarantee = 0; guarantee < result->setup->exercise->guarantee_count; guarantee++) {
        add_verdict(out, real_result_deciding_run(result, guarantee), guarantee);
    }
    json_add_string(out, "},\"running\":false,\"exercise\":", text_of(result->setup->exercise->name));
    json_add_string(out, ",\"directory\":", text_of(result->folder));
    json_add_string(out, ",\"machine\":", text_of(result->runs->run.stage.machine));
    buffer_add_string(out, ",\"problems\":[");
    for (size_t i = 0; i < result->problems.count; i++) {
        json_add_string(out, i > 0 ? "," : "", text_of(result->problems.items[i]));
    }
    buffer_add_char(out, ']');
    if (result->run_count > 1) {
        add_runs(out, result);
    }
    buffer_add_string(out, "}\n");
}

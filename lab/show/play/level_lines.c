/* An `expect` types GET at each living node, in rounds. It holds when two rounds in a row get the same
 * answers, and the line allows them. A real run cannot show that a value will never change, so the line fails
 * when no answer has changed for a while, and says how long that was. */
#include "lab/show/play/level_lines.h"

#include "common/base/words.h"
#include "common/json/document.h"
#include "common/memory.h"

#include <stdlib.h>

#define ROUND_MS    300  /* between two rounds */
#define NOTICE_MS   1000 /* then the lab says what it waits for */
#define PATIENCE_S  10   /* without a change */
#define CHANGING_S  45   /* for values that never stop changing */
#define FAULT_RATIO 0.2  /* of the messages on an unreliable network, both for loss and for duplication */

bool level_suits(const struct part_plan *plan)
{
    return plan->is_short && !part_is_chat(plan) && !part_is_paxos(plan);
}

bool level_has_verb(struct text word)
{
    return text_is_caseless(word, "expect") || text_is_caseless(word, "network");
}

/* ---- asking the nodes ---- */

/* One `expect`, while it runs. */
struct inquiry {
    const struct level_stage *stage;
    const struct expectation *expectation;
    struct asked_node {
        struct console *console;
        char **values;   /* by the index of the key; nullptr if the key is not set */
        size_t answered; /* the keys so far, in this round */
    } *nodes;
    size_t node_count;
    uint64_t changed_ms; /* when an answer last differed from the one before */
    bool has_changed;    /* in this round */
};

static uint64_t now_ms(const struct inquiry *inquiry)
{
    return inquiry->stage->steering->group->host->time_ms;
}

/* Returns a copy of a string's text, the JSON of any other value, and nullptr for null. */
static char *text_of_answer(const cJSON *answer)
{
    if (cJSON_IsString(answer)) {
        return memory_copy_text(answer->valuestring, strlen(answer->valuestring));
    }
    return cJSON_IsNull(answer) ? nullptr : cJSON_PrintUnformatted(answer);
}

/* Reads `KEY = JSON`, if that key is the node's next. Returns false for any other line. */
static bool read_answer(struct inquiry *inquiry, struct asked_node *node, struct text line)
{
    const struct expectation *expectation = inquiry->expectation;

    if (node->answered == expectation->key_count || !text_skip(&line, expectation->keys[node->answered]) ||
        !text_skip(&line, " = ")) {
        return false;
    }
    cJSON *answer = cJSON_ParseWithLength(line.bytes, line.length);
    if (answer == nullptr) {
        return false;
    }
    char **kept = &node->values[node->answered++];
    char *value = text_of_answer(answer);
    if (value != nullptr && *kept != nullptr ? strcmp(value, *kept) != 0 : value != *kept) {
        inquiry->has_changed = true;
        inquiry->changed_ms = now_ms(inquiry);
    }
    free(*kept);
    *kept = value;
    cJSON_Delete(answer);
    return true;
}

static bool take_answer(void *context, const char *writer, struct text line)
{
    struct inquiry *inquiry = context;

    for (size_t i = 0; i < inquiry->node_count; i++) {
        if (strcmp(inquiry->nodes[i].console->name, writer) == 0) {
            return read_answer(inquiry, &inquiry->nodes[i], line);
        }
    }
    return false;
}

static int await_answers(struct inquiry *inquiry, const struct asked_node *node, struct error *error)
{
    struct steering *steering = inquiry->stage->steering;
    uint64_t end_ms = now_ms(inquiry) + PATIENCE_S * UINT64_C(1000);

    while (node->answered < inquiry->expectation->key_count) {
        if (node->console->member->exited || now_ms(inquiry) > end_ms || !steering->wait_more(steering)) {
            return error_set(error, ERROR_COMMAND, "%s does not answer GET", node->console->name);
        }
    }
    return 0;
}

static int ask_all(struct inquiry *inquiry, struct error *error)
{
    const struct expectation *expectation = inquiry->expectation;
    int code = 0;

    inquiry->has_changed = false;
    for (size_t i = 0; i < inquiry->node_count; i++) {
        inquiry->nodes[i].answered = 0;
        for (size_t key = 0; code == 0 && key < expectation->key_count; key++) {
            code = console_type(inquiry->nodes[i].console, inquiry->stage->steering->group,
                                text_of(STRING_OF("GET %s", expectation->keys[key])), error);
        }
    }
    for (size_t i = 0; code == 0 && i < inquiry->node_count; i++) {
        code = await_answers(inquiry, &inquiry->nodes[i], error);
    }
    return code;
}

/* ---- the verdict ---- */

static bool is_allowed(const struct inquiry *inquiry)
{
    for (unsigned alternative = 0; alternative < inquiry->expectation->alternatives; alternative++) {
        bool all_have_it = true;
        for (size_t i = 0; i < inquiry->node_count; i++) {
            all_have_it &= expectation_allows(inquiry->expectation, alternative, inquiry->nodes[i].values);
        }
        if (all_have_it) {
            return true;
        }
    }
    return false;
}

static void show_alternatives(const struct inquiry *inquiry, const char *words)
{
    struct buffer alternatives = {};

    expectation_add_alternatives(inquiry->expectation, &alternatives);
    prompt_answer(inquiry->stage->prompt, "lab: %s %s\n", words, buffer_string(&alternatives));
    buffer_free(&alternatives);
}

static void show_values(const struct inquiry *inquiry, const char *words, const struct asked_node *node)
{
    struct buffer values = {};

    expectation_add_values(inquiry->expectation, node->values, &values);
    prompt_answer(inquiry->stage->prompt, "%s %s\n", words, buffer_string(&values));
    buffer_free(&values);
}

static void show_failure(const struct inquiry *inquiry, uint64_t start_ms)
{
    unsigned seconds = (unsigned)((now_ms(inquiry) - start_ms) / 1000);

    show_alternatives(inquiry, STRING_OF(_("✗ after %u s, the nodes have not agreed on"), seconds));
    for (size_t i = 0; i < inquiry->node_count; i++) {
        show_values(inquiry, STRING_OF("  %-9s", inquiry->nodes[i].console->name), &inquiry->nodes[i]);
    }
}

/* An interrupt ends the pause, and the next round then fails. */
static void pause_between_rounds(const struct inquiry *inquiry)
{
    struct steering *steering = inquiry->stage->steering;
    uint64_t end_ms = now_ms(inquiry) + ROUND_MS;

    while (now_ms(inquiry) < end_ms && steering->wait_more(steering)) {
    }
}

static int await_values(struct inquiry *inquiry, struct error *error)
{
    const uint64_t start_ms = inquiry->changed_ms = now_ms(inquiry);
    bool has_said_why = false;

    for (unsigned round = 1; ask_all(inquiry, error) == 0; round++) {
        uint64_t waited_ms = now_ms(inquiry) - start_ms;
        bool is_still = now_ms(inquiry) - inquiry->changed_ms > PATIENCE_S * UINT64_C(1000);

        if (is_allowed(inquiry) && round > 1 && !inquiry->has_changed) {
            show_values(inquiry, STRING_OF("lab: %s", _("✓ all living nodes have")), &inquiry->nodes[0]);
            return 0;
        }
        if (is_still || waited_ms > CHANGING_S * UINT64_C(1000)) {
            show_failure(inquiry, start_ms);
            return 1;
        }
        if (waited_ms > NOTICE_MS && !has_said_why && !is_allowed(inquiry)) {
            show_alternatives(inquiry, _("waiting for"));
            has_said_why = true;
        }
        pause_between_rounds(inquiry);
    }
    return error->code;
}

/* ---- the two lines ---- */

static int choose_nodes(struct inquiry *inquiry, struct error *error)
{
    const struct consoles *consoles = inquiry->stage->consoles;

    inquiry->nodes = memory_new_zeroed(consoles->count, sizeof *inquiry->nodes);
    for (struct console *console = consoles->items; console < consoles->items + consoles->count; console++) {
        if (console->member->exited || console->member->killed) {
            continue;
        }
        if (console->member->paused) {
            return error_set(error, ERROR_COMMAND, "%s is paused: type resume %s", console->name,
                             console->name);
        }
        inquiry->nodes[inquiry->node_count++] =
            (struct asked_node){console,
                                (char **)memory_new_zeroed(inquiry->expectation->key_count, sizeof(char *))};
    }
    return inquiry->node_count > 0 ? 0 : error_set(error, ERROR_COMMAND, "expect needs a living node");
}

static int expect(const struct level_stage *stage, const struct expectation *expectation, struct error *error)
{
    struct inquiry inquiry = {stage, expectation};
    int result = choose_nodes(&inquiry, error);

    if (result == 0) {
        stage->output->filter = (struct output_filter){take_answer, &inquiry};
        result = await_values(&inquiry, error);
        stage->output->filter = (struct output_filter){};
    }
    for (size_t i = 0; i < inquiry.node_count; i++) {
        for (size_t key = 0; key < expectation->key_count; key++) {
            free(inquiry.nodes[i].values[key]);
        }
        free((void *)inquiry.nodes[i].values);
    }
    free(inquiry.nodes);
    return result;
}

/* The user's --loss and --duplicate stay. */
static int make_unreliable(const struct level_stage *stage, struct error *error)
{
    struct group *group = stage->steering->group;
    const struct fault_settings *chosen = &group->options->network;

    if (group->plan->has_broker) {
        return error_set(error, ERROR_COMMAND, "only the network of parte1 can be unreliable");
    }
    group->loss = chosen->loss > 0 ? chosen->loss : FAULT_RATIO;
    group->duplicate = chosen->duplicate > 0 ? chosen->duplicate : FAULT_RATIO;
    if (group_write_faults(group, error) != 0) {
        return error->code;
    }
    prompt_answer(stage->prompt, _("lab: the network loses %.0f%% of the messages, and duplicates %.0f%%\n"),
                  group->loss * 100, group->duplicate * 100);
    return 0;
}

int level_act(const struct level_stage *stage, struct text text, struct error *error)
{
    struct level_line line;
    const char *problem = level_line_read(&line, text);
    int result;

    if (!level_suits(stage->steering->group->plan)) {
        result = error_set(error, ERROR_COMMAND, "a level's lines need --short, and one of the parts 1 to 4");
    } else if (problem != nullptr) {
        result = error_set(error, ERROR_COMMAND, "%s", _(problem));
    } else if (line.kind == LINE_EXPECT) {
        result = expect(stage, &line.expectation, error);
    } else {
        result = make_unreliable(stage, error);
    }
    level_line_free(&line);
    return result;
}

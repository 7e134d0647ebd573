/* Replaces order.c for a rule in another language: each function passes its event to that program. Compiled
 * once for each part, which PART names. */
#include "order.h"

#include "common/json/json.h"
#include "lab/plan/abilities.h"
#include "lab/try/rule/rule_answer.h"
#include "lab/try/rule/rule_message.h"
#include "lab/try/rule/rule_program.h"

static struct buffer fields; /* of the next event, as JSON members */
static struct rule_host host;
static struct actions postponed; /* of "init", which comes before the node can send */
static struct order *mirror;     /* the node's copy of the rule's state */
static bool installed;           /* the rule's answer to "install" */

static void set_state(struct text name, int64_t value)
{
    if (text_is(name, "installed")) {
        installed = value != 0;
#if PART_HAS(NUMBERS)
    } else if (text_is(name, "next_seq")) {
        mirror->next_seq = value;
    } else if (text_is(name, "known_seq")) {
        mirror->known_seq = value;
#endif
#if PART_HAS(LEADER)
    } else if (text_is(name, "leading")) {
        mirror->leading = value != 0;
    } else if (text_is(name, "epoch")) {
        mirror->epoch = value;
    } else if (text_is(name, "known_epoch")) {
        mirror->known_epoch = value;
#endif
    }
}

/* Sends the event with the fields that were added to `fields`. `out` is NULL for events that have no actions.
 * Returns the answer's "installed". */
static bool ask(struct order *order, const char *name, struct actions *out)
{
    static struct buffer event;
    struct actions ignored = {0};

    buffer_clear(&event);
    json_add_string(&event, "{\"event\":", text_of(name));
    buffer_add_text(&event, buffer_text(&fields));
    buffer_add_string(&event, "}\n");
    buffer_clear(&fields);
    mirror = order;
    installed = false;
    struct text answer = rule_program_ask(order->options.node_id, buffer_text(&event));
    if (out != NULL && out != &postponed) {
        for (size_t i = 0; i < postponed.count; i++) {
            actions_add(out, postponed.items[i].type, postponed.items[i].message);
        }
        actions_clear(&postponed);
    }
    rule_answer_take(&host, buffer_text(&event), answer, out != NULL ? out : &ignored);
    actions_free(&ignored);
    return installed;
}

/* The longest message that a rule may send. Parte 3 needs room for the fields that the node adds: "group",
 * "takeovers", and "after", which the sequencer replaces by "seq". */
static size_t message_max(void)
{
    if (PART_HAS(SEQUENCER)) {
        return MESSAGE_STREAM_MAX - MESSAGE_TAKEOVERS_MAX -
               strlen(",\"after\":9223372036854775807,\"group\":9223372036854775807,\"takeovers\":\"\"");
    }
    return PART_HAS(DATAGRAMS) ? MESSAGE_DATAGRAM_MAX : MESSAGE_STREAM_MAX;
}

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options};
#if PART_HAS(NUMBERS)
    order->next_seq = 1;
#endif
    host = (struct rule_host){.node_id = options->node_id,
                              .members = options->members,
                              .member_count = options->member_count,
                              .message_max = message_max(),
                              .sends_only_commands = PART_HAS(NUMBERS),
                              .set_state = set_state};
    json_add_string(&fields, ",\"node_id\":", options->node_id);
    buffer_add_string(&fields, ",\"members\":[");
    for (size_t i = 0; i < options->member_count; i++) {
        json_add_string(&fields, i > 0 ? "," : "", options->members[i]);
    }
    buffer_add_char(&fields, ']');
    ask(order, "init", PART_HAS(NUMBERS) ? NULL : &postponed);
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
    if (!PART_HAS(NUMBERS)) {
        rule_host_expect(&host, command);
    }
    rule_add_message(&fields, command);
    ask(order, "submit", out);
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
    if (!rule_message_is_empty(message)) {
        rule_add_message(&fields, message);
        ask(order, "receive", out);
    }
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
    json_add_int(&fields, ",\"now_ms\":", (int64_t)now_ms);
    ask(order, "tick", out);
}

void order_free(struct order *order)
{
    (void)order;
    rule_host_free(&host);
    actions_free(&postponed);
}

#if PART_HAS(NUMBERS)
/* The leader repeats its position every second. The program gets only the changes. */
static bool is_new_position(int64_t epoch, int64_t seq)
{
    static int64_t last_epoch, last_seq;
    bool is_new = epoch != last_epoch || seq != last_seq;

    last_epoch = epoch;
    last_seq = seq;
    return is_new;
}
#endif

#if PART_HAS(SEQUENCER)
void order_hear(struct order *order, int64_t seq)
{
    if (is_new_position(MESSAGE_NO_EPOCH, seq)) {
        json_add_int(&fields, ",\"seq\":", seq);
        ask(order, "hear", NULL);
    }
}

bool order_install(struct order *order, int64_t seq, struct actions *out)
{
    json_add_int(&fields, ",\"seq\":", seq);
    return ask(order, "install", out);
}

void order_give_up(struct order *order, struct actions *out)
{
    ask(order, "give_up", out);
}
#elif PART_HAS(LEADER)
void order_lead(struct order *order, int64_t epoch)
{
    json_add_int(&fields, ",\"epoch\":", epoch);
    ask(order, "lead", NULL);
}

void order_hear(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    if (is_new_position(epoch, seq)) {
        json_add_int(&fields, ",\"epoch\":", epoch);
        json_add_int(&fields, ",\"seq\":", seq);
        ask(order, "hear", out);
    }
}

bool order_install(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    json_add_int(&fields, ",\"epoch\":", epoch);
    json_add_int(&fields, ",\"seq\":", seq);
    return ask(order, "install", out);
}
#endif

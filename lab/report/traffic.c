#include "lab/report/traffic.h"

#include "common/base/random.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "lab/judge/logs/log_record.h"
#include "lab/plan/part_plan.h"
#include "lab/report/flights.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- reading lines ---- */

static enum traffic_type type_of_fault(const struct traffic *traffic, const cJSON *line)
{
    bool is_about_command = document_member(line, "message_uuid") != nullptr;

    if (document_is(line, "fault", "hold")) {
        return TRAFFIC_HOLD;
    }
    if (document_is(line, "fault", "release duplicate") && document_member(line, "number") != nullptr) {
        return TRAFFIC_RELEASE;
    }
    if (document_is(line, "fault", "drop")) {
        return TRAFFIC_DROP;
    }
    if (document_is(line, "fault", "pass")) {
        return TRAFFIC_ARRIVAL;
    }
    if (document_is(line, "fault", "timeout")) {
        return TRAFFIC_TIMEOUT;
    }
    if (is_about_command && document_is(line, "fault", "partition")) {
        return traffic->has_datagrams ? TRAFFIC_LOSS : TRAFFIC_STALL;
    }
    /* On a stream, a loss is only a delay. */
    if (is_about_command && document_is(line, "fault", "loss") &&
        document_member(line, "delay_ms") == nullptr) {
        return TRAFFIC_LOSS;
    }
    return TRAFFIC_IGNORED;
}

static enum traffic_type type_of(const struct traffic *traffic, const cJSON *line)
{
    static const struct {
        const char *event, *needs; /* `needs` is a field that the line must have */
        enum traffic_type type;
    } types[] = {
        {"send", "message_uuid", TRAFFIC_SEND},
        {"receive", "message_uuid", TRAFFIC_ARRIVAL},
        {"deliver", "message_uuid", TRAFFIC_DELIVER},
        {"hold", "message_uuid", TRAFFIC_HOLD_BACK},
        {"recover", "installed_seq", TRAFFIC_RECOVER},
        {"elect", "node", TRAFFIC_ELECT},
        {"step_down", "node", TRAFFIC_STEP_DOWN},
        {"kill", "target", TRAFFIC_KILL},
        {"restart", "target", TRAFFIC_RESTART},
        {"partition", "target", TRAFFIC_CUT},
        {"heal", "node", TRAFFIC_HEAL},
    };

    if (document_is(line, "event", "fault")) {
        return type_of_fault(traffic, line);
    }
    if (document_is(line, "command_type", "register login channel subscribe leave message")) {
        return TRAFFIC_IGNORED; /* of the chat, the diagram shows only the posts */
    }
    const char *state = document_string(line, "state");
    if (document_is(line, "event", "elect") && !traffic_same(state, "takes over") &&
        !log_election_is_won(text_of(state))) {
        return TRAFFIC_IGNORED; /* a server of the chat follows, or waits */
    }
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        if (document_is(line, "event", types[i].event) && document_member(line, types[i].needs) != nullptr) {
            return types[i].type;
        }
    }
    return TRAFFIC_IGNORED;
}

/* True for the chat's answers to pings, which repeat the previous acknowledgement. */
static bool repeats_ack(const struct traffic *traffic, const struct traffic_event *event)
{
    if (!traffic_same(event->message.kind, "ack") || event->held_as > 0) {
        return false;
    }
    for (size_t i = traffic->count; i-- > 0;) {
        const struct traffic_event *earlier = &traffic->events[i];
        if (traffic_same(earlier->message.kind, "ack") && traffic_same(earlier->node, event->node) &&
            traffic_same(earlier->peer, event->peer)) {
            return earlier->message.number == event->message.number;
        }
    }
    return false;
}

static int compare_times(const void *first, const void *second)
{
    const struct traffic_event *a = first;
    const struct traffic_event *b = second;

    if (a->wall_us != b->wall_us) {
        return a->wall_us < b->wall_us ? -1 : 1;
    }
    return (a->order > b->order) - (a->order < b->order);
}

static void sort_events(struct traffic *traffic)
{
    if (traffic->count > 0) {
        qsort(traffic->events, traffic->count, sizeof *traffic->events, compare_times);
    }
}

static void add_event(struct traffic *traffic, struct traffic_event *event)
{
    if (traffic->count == TRAFFIC_EVENTS_MAX) {
        sort_events(traffic);
        traffic->count /= 2;
        memcpy(traffic->events, traffic->events + traffic->count, traffic->count * sizeof *event);
        traffic->is_partial = true;
    }
    event->order = traffic->changes++;
    *memory_add(traffic->events, traffic->count, traffic->capacity) = *event;
}

/* A message between rules is drawn like a command. Its sender and its stamp serve as the id, and the stamp
 * also as the key. */
static void disguise_as_command(cJSON *line)
{
    char *stamp = cJSON_PrintUnformatted(document_member(line, "stamp"));
    uint64_t id = random_hash(document_text(line, "sender_id"));

    if (stamp != nullptr) {
        id ^= random_hash(text_of(stamp));
        const char *text = document_string_or(line, "stamp", nullptr); /* without its escapes */
        cJSON_AddStringToObject(line, "key", text != nullptr ? text : stamp);
    }
    cJSON_AddStringToObject(line, "message_uuid", STRING_OF("%" PRIx64, id));
    cJSON_free(stamp);
}

static uint64_t identify_copy(const cJSON *line)
{
    char *stamp = cJSON_PrintUnformatted(document_member(line, "stamp"));
    const char *route =
        STRING_OF("%s %s", document_string(line, "forwarder_id"), document_string(line, "receiver_id"));
    uint64_t copy = random_mix(random_hash(text_of(stamp)), random_hash(text_of(route)));

    cJSON_free(stamp);
    return copy;
}

/* Up to version 2.1.0, a short program logged the seconds since 1970, as a number. */
static bool read_time(const cJSON *line, int64_t *wall_us)
{
    const cJSON *time = document_member(line, "ts");

    if (cJSON_IsNumber(time)) {
        return clock_parse_any(text_of(STRING_OF("%.6f", cJSON_GetNumberValue(time))), wall_us);
    }
    return clock_parse(document_text(line, "ts"), wall_us);
}

static void read_line(struct traffic *traffic, cJSON *line)
{
    struct traffic_event event = {.is_between_rules = document_is(line, "command_type", "RULE")};

    if (event.is_between_rules) {
        disguise_as_command(line);
    }
    event.type = type_of(traffic, line);
    traffic->has_datagrams |=
        document_is(line, "event", "start") && part_has(document_text(line, "part"), HAS_DATAGRAMS);
    if (event.type == TRAFFIC_IGNORED || !read_time(line, &event.wall_us)) {
        return;
    }
    if (traffic->until_us != 0 && event.wall_us > traffic->until_us) {
        return;
    }
    event.message = log_message_of_line(line);
    event.copy = identify_copy(line);
    event.is_going = document_is(line, "direction", "going");
    event.is_answer = document_is(line, "direction", "coming");
    event.held_as = document_int(line, "number");
    APPEND(event.node, document_string(line, traffic_is_intervention(event.type) ? "target" : "node"));
    APPEND(event.peer, document_string(line, "peer"));
    if (event.type == TRAFFIC_CUT) {
        APPEND(event.message.text, document_string(line, "target"));
    } else if (event.type == TRAFFIC_RECOVER) {
        event.message.number = document_int(line, "installed_seq");
    }
    traffic->is_traced |= document_is(line, "fault", "pass");
    traffic->has_messages |= event.type == TRAFFIC_HOLD || event.type == TRAFFIC_ARRIVAL;
    bool recovers_nothing = event.type == TRAFFIC_RECOVER && event.message.number <= 0;
    if (!repeats_ack(traffic, &event) && !recovers_nothing) {
        add_event(traffic, &event);
    }
}

void traffic_add_line(struct traffic *traffic, struct text text)
{
    cJSON *line = cJSON_ParseWithLength(text.bytes, text.length);

    read_line(traffic, line);
    cJSON_Delete(line);
}

void traffic_add_margin(struct traffic *traffic, int64_t wall_us, const char *text)
{
    struct traffic_event event = {.wall_us = wall_us, .type = TRAFFIC_MARGIN};

    APPEND(event.message.text, text);
    add_event(traffic, &event);
}

/* ---- drawing ---- */

/* A message of the chat names only a seq. Returns the post that had this seq at its sender, or "". */
static const char *find_post(const struct traffic *traffic, const struct flight *flight)
{
    const char *post = "";

    for (const struct traffic_event *event = traffic->events; event < traffic->events + traffic->count;
         event++) {
        /* The last delivery before the message counts. Without one, the first after it does: a server may log
         * a delivery only after it has sent the message. */
        bool is_better = post[0] == '\0' || event < flight->line;
        if (event->type == TRAFFIC_DELIVER && traffic_same(event->node, flight->from) && is_better &&
            event->message.number == flight->line->message.number) {
            post = event->message.text;
        }
    }
    return post;
}

static bool is_replication(const struct log_message *message)
{
    return text_is_one_of(text_of(message->kind), "copy ack");
}

/* Returns false for a message that the diagram leaves out: one of the chat that is about no post. */
static bool write_label(const struct traffic *traffic, const struct flight *flight, struct buffer *out)
{
    const struct log_message *message = &flight->line->message;

    buffer_clear(out);
    if (traffic_is_command(flight->line) && message->number > 0) {
        buffer_add_format(out, "#%s %s", message->label, message->text);
    } else if (traffic_is_command(flight->line)) {
        buffer_add_string(out, message->text);
    } else if (is_replication(message)) {
        const char *post = find_post(traffic, flight);
        buffer_add_format(out, "%s %s", message->kind, post);
        return post[0] != '\0' || flight->end == FLIGHT_NONE;
    } else if (traffic_same(message->kind,
                            "refused")) { /* its ballot is the acceptor's, and not the refused one */
        buffer_add_format(out, _("refused: promised %s"), message->label);
    } else {
        buffer_add_format(out, "%s %s %s", message->kind, message->label, message->detail);
    }
    return true;
}

/* True if a node delivers or forwards a command as it arrives. That step needs no row of its own. */
static bool follows_arrival(const struct traffic *traffic, size_t at)
{
    const struct traffic_event *event = &traffic->events[at];

    for (size_t i = at; i-- > 0;) {
        const struct traffic_event *earlier = &traffic->events[i];
        if (traffic_same(earlier->node, event->node)) {
            return earlier->type == TRAFFIC_ARRIVAL &&
                   (traffic_same(earlier->message.uuid, event->message.uuid) ||
                    traffic_same(earlier->message.kind, "copy"));
        }
    }
    return false;
}

/* True if the process leads before this event. A primary of the chat logs `elect` twice: for its election,
 * and for its new epoch. */
static bool already_leads(const struct traffic *traffic, size_t at)
{
    for (size_t i = at; i-- > 0;) {
        enum traffic_type type = traffic->events[i].type;
        bool changes_role = type == TRAFFIC_ELECT || type == TRAFFIC_STEP_DOWN || type == TRAFFIC_KILL;
        if (changes_role && traffic_same(traffic->events[i].node, traffic->events[at].node)) {
            return type == TRAFFIC_ELECT;
        }
    }
    return false;
}

static void draw_cut(struct diagram *diagram, const struct traffic_event *event)
{
    for (struct text names = text_of(event->message.text); names.length > 0;) {
        struct text name = text_take(&names, ',');
        diagram_mark(diagram, STRING_OF("%.*s", (int)name.length, name.bytes), DIAGRAM_CUT, _("is cut off"));
    }
}

static void draw_mark(const struct traffic *traffic, size_t at, struct diagram *diagram)
{
    const struct traffic_event *event = &traffic->events[at];
    const char *node = event->node;
    const char *text = event->message.text;

    switch (event->type) {
    case TRAFFIC_MARGIN:
        diagram_set_margin(diagram, text);
        break;
    case TRAFFIC_DELIVER:
        if (!follows_arrival(traffic, at)) {
            diagram_mark(diagram, node, DIAGRAM_EVENT, STRING_OF("%s %s", _("delivers"), text));
        }
        break;
    case TRAFFIC_HOLD_BACK:
        diagram_mark(diagram, node, DIAGRAM_EVENT, STRING_OF("%s %s", _("holds back"), text));
        break;
    case TRAFFIC_RECOVER:
        diagram_mark(diagram, node, DIAGRAM_EVENT,
                     STRING_OF(_("recovers up to #%d"), (int)event->message.number));
        break;
    case TRAFFIC_TIMEOUT:
        diagram_mark(diagram, node, DIAGRAM_EVENT, _("times out"));
        break;
    case TRAFFIC_ELECT:
        if (!already_leads(traffic, at)) {
            diagram_mark(diagram, node, DIAGRAM_EVENT, _("begins to lead"));
        }
        break;
    case TRAFFIC_STEP_DOWN:
        diagram_mark(diagram, node, DIAGRAM_EVENT, _("steps down"));
        break;
    case TRAFFIC_KILL:
        diagram_mark(diagram, node, DIAGRAM_CRASH, _("is killed"));
        break;
    case TRAFFIC_RESTART:
        diagram_mark(diagram, node, DIAGRAM_RESTART, _("starts again"));
        break;
    case TRAFFIC_CUT:
        draw_cut(diagram, event);
        break;
    case TRAFFIC_HEAL:
        diagram_mark(diagram, nullptr, DIAGRAM_HEAL, _("the partition ends"));
        break;
    default:
        break;
    }
}

static void draw_end(const struct flight *flight, struct diagram *diagram)
{
    if (flight->arrow != FLIGHT_NONE && flight->is_lost) {
        diagram_lose(diagram, flight->arrow);
    } else if (flight->arrow != FLIGHT_NONE) {
        diagram_arrive(diagram, flight->arrow);
    }
}

/* The number of the node whose command it is; 0 for any other message. */
static unsigned owner_of(const struct flight *flight)
{
    struct text name = text_of(flight->line->message.from);
    int64_t number;

    if (traffic_is_command(flight->line) && text_skip(&name, "node") &&
        text_to_int(name, 1, UINT8_MAX, &number)) {
        return (unsigned)number;
    }
    return 0;
}

static void draw_start(const struct traffic *traffic, struct flight *flight, struct diagram *diagram)
{
    const struct log_message *message = &flight->line->message;
    struct buffer label = {};

    flight->arrow = FLIGHT_NONE;
    if (write_label(traffic, flight, &label)) {
        flight->arrow = diagram_send(diagram, flight->from, flight->to, buffer_string(&label));
        diagram_set_owner(diagram, flight->arrow, owner_of(flight));
        diagram_set_write(diagram, flight->arrow,
                          is_replication(message) ? find_post(traffic, flight) : message->text);
    }
    buffer_free(&label);
}

static void draw_ends(struct flights *flights, size_t at, struct diagram *diagram)
{
    for (size_t i = 0; i < flights->count; i++) {
        struct flight *flight = &flights->items[i];
        if (flight->start == at && flight->end == at) { /* its sending was not logged */
            draw_start(flights->traffic, flight, diagram);
        }
        if (flight->end == at) {
            draw_end(flight, diagram);
        }
    }
}

static void draw_starts(struct flights *flights, size_t at, struct diagram *diagram)
{
    const struct traffic *traffic = flights->traffic;
    bool needs_row = traffic->events[at].type == TRAFFIC_SEND && !follows_arrival(traffic, at);

    for (size_t i = 0; i < flights->count; i++) {
        struct flight *flight = &flights->items[i];
        if (flight->start != at || flight->end == at) {
            continue;
        }
        if (needs_row) {
            diagram_begin_sending(diagram, flight->from);
            needs_row = false;
        }
        draw_start(traffic, flight, diagram);
    }
}

/* A message leaves after the event that causes it. One that was first logged when its sender was dead leaves
 * just before the kill. */
static void draw_event(struct flights *flights, size_t at, struct diagram *diagram)
{
    bool is_kill = flights->traffic->events[at].type == TRAFFIC_KILL;

    if (is_kill) {
        draw_starts(flights, at, diagram);
    }
    draw_mark(flights->traffic, at, diagram);
    draw_ends(flights, at, diagram);
    if (!is_kill) {
        draw_starts(flights, at, diagram);
    }
}

static void add_processes(const struct flights *flights, struct diagram *diagram)
{
    for (size_t i = 0; i < flights->count; i++) {
        diagram_add_process_sorted(diagram, flights->items[i].from);
        diagram_add_process_sorted(diagram, flights->items[i].to);
    }
    for (size_t at = 0; at < flights->traffic->count; at++) {
        const struct traffic_event *event = &flights->traffic->events[at];
        if (traffic_marks_process(event->type)) {
            diagram_add_process_sorted(diagram, event->node);
        }
    }
}

void traffic_draw(struct traffic *traffic, struct diagram *diagram)
{
    struct flights flights = {.traffic = traffic};

    sort_events(traffic);
    flights_follow_all(&flights);
    add_processes(&flights, diagram);
    for (size_t at = 0; at < traffic->count; at++) {
        draw_event(&flights, at, diagram);
    }
    free(flights.items);
}

void traffic_free(struct traffic *traffic)
{
    free(traffic->events);
    *traffic = (struct traffic){};
}

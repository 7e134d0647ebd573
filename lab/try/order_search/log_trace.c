#include "lab/try/order_search/log_trace.h"

#include "common/base/random.h"
#include "common/base/version.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "lab/try/rule/rule_program.h"

#include <stdlib.h>

#define SCENE_STEPS_MAX 190

/* The fields of a log line; "" where it has none. */
struct trace_line {
    char node[16], event[24], sender[16], key[16], value[16], seq[16], epoch[16], stamp[48], from[16];
    char receiver[16];
    char warning[80];   /* why the node drops a message before its rule sees it */
    uint64_t content;   /* a hash of the whole message */
    bool is_repeat;     /* the broker has delivered this message to this node before */
    bool between_rules; /* a message that carries no command of a client */
    int64_t wall_us;
    char sentence[160]; /* without its subject, the node */
    bool marked;        /* the verdict cites it */
    bool hidden;        /* the trace is too long for it */
};

/* `events` are separated by spaces. */
static bool is_event(const struct trace_line *line, const char *events)
{
    return text_is_one_of(text_of(line->event), events);
}

/* ---- sentences ---- */

static const char *find_verb(const struct trace_line *line)
{
    static const struct {
        const char *event, *verb;
    } verbs[] = {
        {"request", N_("is asked for")},
        {"send", N_("sends")},
        {"receive", N_("receives")},
        {"duplicate", N_("receives again")},
        {"loss", N_("never receives")},
        {"hold", N_("holds back")},
        {"deliver", N_("delivers")},
        {"discard", N_("discards")},
        {"ok", N_("gets OK for")},
        {"kill", N_("is killed")},
        {"wipe", N_("loses its disk")},
        {"restart", N_("starts again")},
        {"ready", N_("joins the group")},
        {"pause", N_("is paused")},
        {"resume", N_("resumes")},
        {"elect", N_("begins to lead")},
        {"step_down", N_("steps down")},
        {"connection_lost", N_("loses its connection")},
        {"broker_died", N_("loses its connection: its broker dies")},
        {"queue_deleted", N_("loses its queue")},
    };

    const char *event = line->is_repeat ? "duplicate" : line->event;

    for (size_t i = 0; i < COUNT_OF(verbs); i++) {
        if (strcmp(event, verbs[i].event) == 0) {
            return _(verbs[i].verb);
        }
    }
    return nullptr;
}

static void add_message(const struct trace_line *line, struct buffer *out)
{
    if (line->value[0] != '\0') {
        buffer_add_format(out, " SET %s=\"%s\"", line->key, line->value);
    } else if (line->between_rules) {
        buffer_add_string(out, _(" the rule's message"));
    }
    if (line->stamp[0] != '\0') {
        buffer_add_format(out, " %s", line->stamp);
    }
    if (line->value[0] == '\0' && line->sender[0] != '\0' && strcmp(line->sender, line->node) != 0) {
        buffer_add_format(out, _(" from %s"), line->sender);
    }
    if (is_event(line, "send") && line->receiver[0] != '\0') {
        buffer_add_format(out, _(" to %s"), line->receiver);
    }
    if (line->seq[0] != '\0') {
        buffer_add_format(out, _(", number %s"), line->seq);
    }
    if (line->epoch[0] != '\0' && strcmp(line->epoch, "1") != 0) { /* most traces have only the first */
        buffer_add_format(out, _(" in epoch %s"), line->epoch);
    }
}

static void describe(struct trace_line *line)
{
    struct buffer out = {};

    if (is_event(line, "recover") && strcmp(line->from, "disk") == 0) {
        buffer_add_format(&out, _("reads its disk, up to number %s"), line->seq);
    } else if (is_event(line, "recover") && line->from[0] != '\0') {
        buffer_add_format(&out, _("installs the state of %s, up to number %s"), line->from, line->seq);
    } else if (is_event(line, "recover") && line->seq[0] != '\0') {
        buffer_add_format(&out, _("asks for the commands from number %s on"), line->seq);
    } else if (line->warning[0] != '\0') {
        buffer_add_format(&out, _("discards a message: %s"), _(line->warning));
    } else if (find_verb(line) != nullptr) {
        buffer_add_string(&out, find_verb(line));
        add_message(line, &out);
    }
    text_copy(line->sentence, sizeof line->sentence, buffer_text(&out));
    buffer_free(&out);
}

/* Leaves `out` unchanged if the field is missing. */
static void copy_field(const struct json_object *object, const char *name, char *out, size_t size)
{
    const struct json_member *member = json_object_value(object, name);

    if (member != nullptr) {
        text_copy(out, size, text_cut(member->text, size - 1));
        text_make_printable(out);
    }
}

#define COPY_FIELD(object, name, array) copy_field(object, name, array, sizeof(array))

static uint64_t hash_message(const struct json_object *object)
{
    static const char *const names[] = {"message_uuid", "sender_id",   "stamp",
                                        "seq",          "receiver_id", "forwarder_id"};
    uint64_t hash = 0;

    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const struct json_member *member = json_object_value(object, names[i]);
        hash = random_mix(hash, member != nullptr ? random_hash(member->text) : 0);
    }
    return hash;
}

static struct trace_line read_line(struct text text)
{
    struct json_object object = {};
    struct trace_line line = {};
    char type[8] = "";
    char time[CLOCK_TEXT_LENGTH + 1] = "";

    json_object_read(&object, text, nullptr);

    /* Where two fields have one destination, the second wins: an event of the lab is about its target. */
    COPY_FIELD(&object, "ts", time);
    COPY_FIELD(&object, "node", line.node);
    COPY_FIELD(&object, "target", line.node);
    COPY_FIELD(&object, "event", line.event);
    COPY_FIELD(&object, "fault", line.event);
    COPY_FIELD(&object, "sender_id", line.sender);
    COPY_FIELD(&object, "command_type", type);
    COPY_FIELD(&object, "key", line.key);
    COPY_FIELD(&object, "value", line.value);
    COPY_FIELD(&object, "seq", line.seq);
    COPY_FIELD(&object, "epoch", line.epoch);
    COPY_FIELD(&object, "stamp", line.stamp);
    COPY_FIELD(&object, "from", line.from);
    COPY_FIELD(&object, "receiver_id", line.receiver);
    line.content = hash_message(&object);
    if (is_event(&line, "disconnect")) {
        COPY_FIELD(&object, "reason", line.event);
    } else if (is_event(&line, "discard") && line.key[0] == '\0') {
        COPY_FIELD(&object, "message", line.warning);
    } else if (is_event(&line, "complete")) {
        COPY_FIELD(&object, "status", line.event);
    } else if (is_event(&line, "recover")) {
        COPY_FIELD(&object, "installed_seq", line.seq);
        COPY_FIELD(&object, "from_seq", line.seq);
    }
    line.between_rules = strcmp(type, "RULE") == 0;
    clock_parse(text_of(time), &line.wall_us);
    json_object_free(&object);
    if (strcmp(type, "PRINT") != 0) { /* only the simulation's own checks send PRINT */
        describe(&line);
    }
    return line;
}

void log_trace_print_line(struct text text, FILE *out)
{
    struct trace_line line = read_line(text);

    if (line.sentence[0] != '\0') {
        fprintf(out, "  %-10s %s\n", line.node, line.sentence);
    }
}

/* ---- choosing the lines ---- */

struct trace {
    struct trace_line *lines;
    size_t count, capacity;
    bool has_rule_messages; /* then any node can keep another from delivering */
    bool has_lost_connection;
};

static bool asks_for_commands(const struct trace_line *line)
{
    return is_event(line, "recover") && line->from[0] == '\0';
}

/* True if the node has asked for commands already, and only such requests have followed. */
static bool repeats_request(const struct trace *trace, const struct trace_line *line)
{
    if (!asks_for_commands(line)) {
        return false;
    }
    for (size_t i = trace->count; i > 0 && asks_for_commands(&trace->lines[i - 1]); i--) {
        if (strcmp(trace->lines[i - 1].node, line->node) == 0) {
            return true;
        }
    }
    return false;
}

/* True if the node has already received this message as often as it was sent. A numbered message does not
 * count: the rules of parts 3 and 4 log its repeats as discarded. */
static bool is_brokers_repeat(const struct trace *trace, const struct trace_line *line)
{
    unsigned sends = 0;
    unsigned receipts = 0;

    if (!trace->has_lost_connection || !is_event(line, "receive") || line->seq[0] != '\0') {
        return false;
    }
    for (const struct trace_line *earlier = trace->lines; earlier < trace->lines + trace->count; earlier++) {
        if (earlier->content == line->content) {
            sends += is_event(earlier, "send");
            receipts += is_event(earlier, "receive") && strcmp(earlier->node, line->node) == 0;
        }
    }
    return sends > 0 && receipts >= sends;
}

/* For a line "ready": true if a node starts for the first time, after the others have begun to work. */
static bool joins_late(const struct trace *trace, const struct trace_line *line)
{
    for (size_t i = 0; i < trace->count; i++) {
        if (is_event(&trace->lines[i], "restart") && strcmp(trace->lines[i].node, line->node) == 0) {
            return false;
        }
    }
    return trace->count > 0 && strncmp(line->node, "node", strlen("node")) == 0;
}

/* Leaves out the start of the processes, the line after "duplicate", and repeated requests. */
static struct trace read_trace(struct text log)
{
    struct trace trace = {};
    bool follows_duplicate = false;

    while (log.length > 0) {
        struct trace_line line = read_line(text_take(&log, '\n'));
        bool is_start = is_event(&line, "ready") ? !joins_late(&trace, &line)
                                                 : trace.count == 0 && is_event(&line, "recover elect");
        bool is_repetition = follows_duplicate || repeats_request(&trace, &line);
        if (is_event(&line, "trigger") && line.value[0] != '\0' && trace.count > 0 &&
            is_event(&trace.lines[trace.count - 1], "request")) {
            trace.lines[trace.count - 1].wall_us = line.wall_us; /* the judge cites the trigger */
        }
        if (is_brokers_repeat(&trace, &line)) {
            line.is_repeat = true;
            describe(&line);
        }
        if (line.sentence[0] != '\0' && !is_start && !is_repetition) {
            *memory_add(trace.lines, trace.count, trace.capacity) = line;
        }
        trace.has_rule_messages |= line.between_rules;
        trace.has_lost_connection |= is_event(&line, "connection_lost");
        follows_duplicate = is_event(&line, "duplicate");
    }
    return trace;
}

static bool is_same_message(const struct trace_line *a, const struct trace_line *b)
{
    return strcmp(a->sender, b->sender) == 0 && strcmp(a->value, b->value) == 0 &&
           strcmp(a->stamp, b->stamp) == 0;
}

/* True if the judge's sentence names the node. */
static bool is_involved(const struct verdict *verdict, const char *node)
{
    return verdict->explanation.length == 0 ||
           text_contains(buffer_text(&verdict->explanation), text_of(node));
}

/* True if the network later repeats this message to the same node, or loses a copy of it. */
static bool is_repeated(const struct trace *trace, const struct trace_line *line)
{
    for (const struct trace_line *later = line + 1; later < trace->lines + trace->count; later++) {
        if (is_event(later, "duplicate loss") && strcmp(later->node, line->node) == 0 &&
            is_same_message(later, line)) {
            return true;
        }
    }
    return false;
}

/* If the trace is too long, the lines of the lowest rank are left out first. */
enum line_rank {
    RANK_NEVER_SHOWN,
    RANK_BACKGROUND, /* pauses, answers, and messages between rules that cause no delivery */
    RANK_IDLE_RECEIPT,
    RANK_DECISION,
    RANK_ESSENTIAL,
};

static enum line_rank rank_line(const struct trace *trace, size_t at, const struct verdict *verdict)
{
    const struct trace_line *line = &trace->lines[at];
    bool involved = is_involved(verdict, line->node);
    bool has_effect = at + 1 < trace->count && strcmp(line[1].node, line->node) == 0 &&
                      is_event(&line[1], "send deliver hold discard");
    bool is_discarded = has_effect && is_event(&line[1], "discard");
    bool causes_delivery = has_effect && is_event(line, "receive") && is_event(&line[1], "deliver");

    if (line->marked || (line->is_repeat && !is_discarded)) {
        return RANK_ESSENTIAL;
    }
    if (is_event(line, "request") || asks_for_commands(line)) {
        return RANK_NEVER_SHOWN;
    }
    if (line->between_rules && involved && (causes_delivery || is_event(line, "loss duplicate"))) {
        return RANK_DECISION;
    }
    if (line->between_rules) {
        bool is_echo = is_event(line, "receive") && strcmp(line->sender, line->node) == 0;
        return is_echo ? RANK_NEVER_SHOWN : RANK_BACKGROUND;
    }
    if (is_event(line, "pause resume ok")) {
        return involved || is_event(line, "ok") ? RANK_BACKGROUND : RANK_NEVER_SHOWN;
    }
    if (is_event(line, "receive")) {
        return (involved || trace->has_rule_messages) && !has_effect ? RANK_IDLE_RECEIPT : RANK_NEVER_SHOWN;
    }
    if (is_event(line, "deliver hold discard recover ready")) {
        return involved ? RANK_DECISION : RANK_NEVER_SHOWN;
    }
    return RANK_ESSENTIAL;
}

/* Marks the evidence, and hides lines of low ranks until `most` are left. Returns how many are left, which
 * may be more. */
static size_t shorten(struct trace *trace, const struct history *history, const struct verdict *verdict,
                      size_t most)
{
    size_t end = 0;
    size_t left = SIZE_MAX;

    for (size_t i = 0; i < trace->count; i++) {
        for (size_t e = 0; e < verdict->evidence_count; e++) {
            trace->lines[i].marked |=
                history->events[verdict->evidence[e]].wall_us == trace->lines[i].wall_us;
        }
        if (trace->lines[i].marked) {
            end = i + 1;
        }
    }
    /* If a delivery proves the violation, later lines explain nothing. */
    if (end > 0 && is_event(&trace->lines[end - 1], "deliver") && verdict->evidence_count > 1) {
        trace->count = end;
    }
    for (enum line_rank rank = RANK_NEVER_SHOWN; rank < RANK_DECISION && left > most; rank++) {
        left = 0;
        for (size_t i = 0; i < trace->count; i++) {
            trace->lines[i].hidden = rank_line(trace, i, verdict) <= rank;
            left += !trace->lines[i].hidden;
        }
    }
    return left;
}

void log_trace_print(struct text log, const struct history *history, const struct verdict *verdict,
                     size_t most, const struct page *page)
{
    struct trace trace = read_trace(log);
    size_t left = verdict != nullptr ? shorten(&trace, history, verdict, most) : trace.count;
    size_t excess = left > most ? left - most + 1 : 0;
    bool shows_repeat = false;

    for (size_t i = 0; i < trace.count; i++) {
        const struct trace_line *line = &trace.lines[i];
        if (!line->hidden && !line->marked && (!line->is_repeat || shows_repeat) && excess > 0) {
            excess--;
            if (excess == 0) {
                fputs("      …\n", page->out);
            }
        } else if (!line->hidden) {
            fprintf(page->out, "    %s %-10s ", line->marked ? "→" : " ", line->node);
            page_print(page, line->marked ? STYLE_BAD : STYLE_PLAIN, line->sentence);
            fputc('\n', page->out);
            shows_repeat |= line->is_repeat;
        }
    }
    if (shows_repeat) {
        fputs(_("  A lost connection can repeat a message. The rule must ignore the copy.\n"), page->out);
    }
    free(trace.lines);
}

/* ---- a scene ---- */

static bool is_playable(const struct trace_line *line)
{
    bool installs_state = line->from[0] != '\0';

    return !is_event(line, "connection_lost broker_died queue_deleted kill wipe") && !installs_state &&
           strcmp(line->node, "sequencer2") != 0;
}

/* Appends the action of `lab live` that causes this line. */
static void add_action(const struct trace *trace, const struct trace_line *line, struct buffer *scene)
{
    const char *verb = "let";

    if (is_event(line, "request")) {
        buffer_add_format(scene, "  %s SET %s %s\n", line->node, line->key, line->value);
        return;
    }
    if (is_event(line, "loss")) {
        verb = "lose";
    } else if (is_repeated(trace, line)) {
        verb = "duplicate";
    }
    if (line->between_rules) {
        buffer_add_format(scene, "  %s rule from %s to %s\n", verb, line->sender, line->node);
    } else {
        buffer_add_format(scene, "  %s %s=%s to %s\n", verb, line->key, line->value, line->node);
    }
}

bool log_trace_add_scene(const struct try_task *task, enum guarantee broken, struct text log, bool has_rules,
                         struct buffer *scene)
{
    const char *file = getenv(TRY_FILE_VARIABLE);
    struct trace trace = read_trace(log);
    bool has_own_header = file != nullptr && getenv(RULE_PROGRAM_VARIABLE) != nullptr;
    bool possible = !has_own_header; /* lab live cannot compile such a rule */
    unsigned steps = 0;

    buffer_add_format(scene, "title ✗ %s\npart %s 3\n", guarantee_title(broken),
                      task->promises != 0 ? "parte2" : task->name);
    buffer_add_string(scene, "version " ORDEM_VERSION "\n");
    if (has_rules) {
        buffer_add_format(scene, "rule %s\n", TRACE_RULES_FOLDER);
    }
    for (size_t i = 0; i < trace.count && possible; i++) {
        const struct trace_line *line = &trace.lines[i];
        possible = is_playable(line) && steps < SCENE_STEPS_MAX;
        if (!is_event(line, "request receive duplicate loss")) {
            continue;
        }
        buffer_add_format(scene, "step %s %s\n", line->node, line->sentence);
        if (steps == 0) {
            buffer_add_string(scene, "  hold\n");
        }
        add_action(&trace, line, scene);
        steps++;
    }
    buffer_add_format(scene, "  expect violated %s\n", guarantee_name(broken));
    free(trace.lines);
    return possible && steps > 0;
}

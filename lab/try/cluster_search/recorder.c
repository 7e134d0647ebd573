/* Records the events of a simulated run, and presents them as a trace, a picture and a scene. */
#include "lab/try/cluster_search/cluster.h"

#include "common/invariant.h"
#include "common/memory.h"
#include "lab/base/wrap.h"

#include <ctype.h>
#include <stdlib.h>

#define NAME_SIZE    48
#define TRACE_WIDTH  76
#define PICTURE_ROWS 200
#define KEPT_ITEMS   2000 /* the memory of a longer run is not reused */

struct recorder_item {
    enum recorder_level level;
    bool is_action;                      /* an action of a scene, not an event */
    bool is_lost;                        /* a message that never arrives */
    char from[NAME_SIZE], to[NAME_SIZE]; /* `to` is empty for a sentence */
    char text[512];
    char note[96]; /* follows the text */

    /* Only the picture uses these. */
    size_t moment;          /* at which it was recorded */
    size_t sent;            /* the moment at which a message left */
    size_t arrow;           /* the number of a message in the diagram */
    enum diagram_mark mark; /* of a sentence */
    bool is_cited;
};

static struct {
    struct recorder_item *items;
    size_t count, capacity;
} recorded, lines; /* select_lines fills `lines` */

static size_t folded; /* the number of recorded items that the trace leaves out */

struct recorder recorder;

/* ---- recording ---- */

static bool is_message(const struct recorder_item *item)
{
    return item->to[0] != '\0';
}

/* The result is valid until the next call. */
static const char *with_note(const char *text, const struct recorder_item *item)
{
    static char line[SHORT_STRING_MAX];

    return string_format(line, "%s%s", text, item->note);
}

static const char *line_of(const struct recorder_item *item)
{
    static char line[sizeof *item + 8];

    if (!is_message(item)) {
        return with_note(item->text, item);
    }
    size_t length = (size_t)snprintf(line, sizeof line, "%s → %s: ", item->from, item->to);
    snprintf(line + length, sizeof line - length, item->is_lost ? _("%s (lost)") : "%s", item->text);
    return with_note(line, item);
}

size_t recorder_now(void)
{
    return recorded.count;
}

static void record(const struct recorder_item *item)
{
    if (recorder.on) {
        *memory_add(recorded.items, recorded.count, recorded.capacity) = *item;
        recorded.items[recorded.count - 1].moment = recorded.count - 1;
        if (recorder.echo != nullptr && !item->is_action) {
            fprintf(recorder.echo, "    %s\n", line_of(item));
        }
    }
}

static void on_failed_invariant(const char *file, int line, const char *condition)
{
    if (recorder.failed_invariant[0] != '\0') {
        return;
    }
    snprintf(recorder.failed_invariant, sizeof recorder.failed_invariant, _("%s:%d: invariant violated: %s"),
             basename(file), line, condition);
    RECORD(RECORD_DETAIL, "%s", recorder.failed_invariant);
    if (recorder.invariants_end_run) {
        recorder_violation(CLUSTER_PROPERTIES, "%s", recorder.failed_invariant);
    }
}

void recorder_begin(bool on)
{
    recorder = (struct recorder){.on = on,
                                 .echo = recorder.echo,
                                 .tolerated = recorder.tolerated,
                                 .invariants_end_run = recorder.invariants_end_run};
    if (recorded.count > KEPT_ITEMS) {
        free(recorded.items); /* each process of a short program would inherit this memory */
        recorded.items = nullptr;
        recorded.capacity = 0;
    }
    recorded.count = folded = 0;
    invariant_handler = on_failed_invariant;
}

bool recorder_hurries(void)
{
    recorder.has_hurried = recorder.may_hurry;
    return recorder.may_hurry;
}

void recorder_event(enum recorder_level level, const char *format, ...)
{
    struct recorder_item item = {.level = level};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(item.text, sizeof item.text, format, arguments);
    va_end(arguments);
    size_t length = strcspn(item.text, " ");
    bool starts_with_member = length > 0 && isdigit((unsigned char)item.text[length - 1]);
    if (starts_with_member && length < NAME_SIZE) {
        memcpy(item.from, item.text, length);
    }
    record(&item);
}

void recorder_act(enum recorder_level level, const char *member, const char *sentence)
{
    struct recorder_item item = {.level = level};

    if (strncmp(sentence, member, strlen(member)) == 0) {
        text_copy(item.from, sizeof item.from, text_of(member));
    }
    text_copy(item.text, sizeof item.text, text_cut(text_of(sentence), sizeof item.text - 1));
    record(&item);
}

static void record_message(struct recorder_item item, const char *from, const char *to, struct text text)
{
    text_copy(item.from, sizeof item.from, text_of(from));
    text_copy(item.to, sizeof item.to, text_of(to));
    text_copy(item.text, sizeof item.text, text);
    record(&item);
}

void recorder_message(enum recorder_level level, const char *from, const char *to, struct text text,
                      size_t sent)
{
    record_message((struct recorder_item){.level = level, .sent = sent}, from, to, text);
}

void recorder_loss(enum recorder_level level, const char *from, const char *to, struct text text, size_t sent)
{
    record_message((struct recorder_item){.level = level, .is_lost = true, .sent = sent}, from, to, text);
}

static bool ends_with_unmarked_sentence(const char *member)
{
    if (recorded.count == 0) {
        return false;
    }
    const struct recorder_item *last = &recorded.items[recorded.count - 1];
    return !is_message(last) && last->mark == DIAGRAM_EVENT && strcmp(last->from, member) == 0;
}

/* One sentence may need several marks, as "all servers are killed" does. These get rows of their own. */
void recorder_mark(const char *member, enum diagram_mark mark)
{
    static const char *const labels[] = {[DIAGRAM_CRASH] = N_("is killed"),
                                         [DIAGRAM_RESTART] = N_("starts again"),
                                         [DIAGRAM_CUT] = N_("is cut off"),
                                         [DIAGRAM_HEAL] = N_("is reconnected")};

    if (!recorder.on) {
        return;
    }
    if (!ends_with_unmarked_sentence(member)) {
        recorder_act(RECORD_DETAIL, member, STRING_OF("%s %s", member, _(labels[mark])));
    }
    recorded.items[recorded.count - 1].mark = mark;
}

void recorder_cite(size_t moment)
{
    if (recorder.on && moment > 0) {
        recorded.items[moment - 1].is_cited = true;
    }
}

void recorder_annotate(size_t moment, const char *note)
{
    if (recorder.on && moment > 0) {
        struct recorder_item *item = &recorded.items[moment - 1];

        text_copy(item->note, sizeof item->note, text_cut(text_of(note), sizeof item->note - 1));
    }
}

void recorder_fold(void)
{
    folded = recorded.count;
}

void recorder_scene(const char *format, ...)
{
    if (recorder.on) {
        struct recorder_item item = {.is_action = true};
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(item.text, sizeof item.text, format, arguments);
        va_end(arguments);
        record(&item);
    }
}

void recorder_violation(unsigned property, const char *format, ...)
{
    va_list arguments;

    if (recorder.failed) {
        return;
    }
    recorder.violated |= 1U << property;
    if ((recorder.tolerated & 1U << property) == 0) {
        va_start(arguments, format);
        vsnprintf(recorder.finding, sizeof recorder.finding, format, arguments);
        text_make_printable(recorder.finding); /* it may be cut within a character */
        va_end(arguments);
        recorder.property = property;
        recorder.failed = true;
        recorder.on = false;
    }
}

/* ---- the trace ---- */

/* Joins equal messages from one sender, or to one receiver, into one line. */
static bool join(struct recorder_item *line, const struct recorder_item *item)
{
    bool same_sender = strcmp(line->from, item->from) == 0;
    bool same_receiver = strcmp(line->to, item->to) == 0;
    char *names = same_sender ? line->to : line->from;
    const char *name = same_sender ? item->to : item->from;
    size_t length = strlen(names);
    bool is_same_message = is_message(item) && line->is_lost == item->is_lost &&
                           strcmp(line->note, item->note) == 0 && strcmp(line->text, item->text) == 0;
    bool fits = length + strlen(", ") + strlen(name) < NAME_SIZE;

    if (!is_same_message || same_sender == same_receiver || !fits) {
        return false;
    }
    stpcpy(stpcpy(names + length, ", "), name);
    return true;
}

static bool is_named_in_finding(const char *member)
{
    return member[0] != '\0' && strstr(recorder.finding, member) != nullptr;
}

/* Evidence is shown only if the finding names its member, and only once if that member sends one answer to
 * several receivers. */
static bool is_shown(const struct recorder_item *item)
{
    if (item->level != RECORD_EVIDENCE) {
        return item->level > RECORD_DETAIL;
    }
    bool is_repeated = lines.count > 0 && strcmp(lines.items[lines.count - 1].text, item->text) == 0;
    return is_named_in_finding(item->from) && !is_repeated;
}

enum medium { TRACE, PICTURE };

/* Fills `lines` with the recorded events that the trace or the picture shows. Returns their number. */
static size_t select_lines(enum medium medium)
{
    lines.count = 0;
    for (size_t i = 0; i < recorded.count; i++) {
        const struct recorder_item *item = &recorded.items[i];
        bool is_marked = medium == PICTURE && (item->mark != DIAGRAM_EVENT || item->is_cited);
        bool is_folded = medium == TRACE && i < folded && item->mark != DIAGRAM_CRASH;
        if (is_folded || (!is_shown(item) && !is_marked)) {
            continue;
        }
        bool is_joined = medium == TRACE && lines.count > 0 && join(&lines.items[lines.count - 1], item);
        if (!is_joined) {
            *memory_add(lines.items, lines.count, lines.capacity) = *item;
        }
    }
    return lines.count;
}

size_t recorder_length(void)
{
    return select_lines(TRACE);
}

/* Ranks a line; the lowest ranks are left out first. A repetition ranks lowest, and evidence highest. A line
 * about a member that the finding names may rank as a main event. */
static unsigned weight_of(size_t index, struct trace_style style)
{
    const struct recorder_item *line = &lines.items[index];
    bool is_named = is_named_in_finding(line->from) || is_named_in_finding(line->to);

    if (line->level >= RECORD_EVIDENCE) {
        return RECORD_EVIDENCE;
    }
    for (size_t i = index > RECORDER_TRACE_LINES ? index - RECORDER_TRACE_LINES : 0; i < index; i++) {
        const struct recorder_item *earlier = &lines.items[i];
        if (strcmp(earlier->text, line->text) == 0 && strcmp(earlier->from, line->from) == 0 &&
            strcmp(earlier->to, line->to) == 0) {
            return RECORD_DETAIL;
        }
    }
    return is_named && style.favours_named ? RECORD_MAIN : line->level;
}

/* A long message is usually cut. A long sentence is wrapped, because it may end with a hint. */
static void add_trace_line(struct buffer *out, const struct recorder_item *item, struct trace_style style)
{
    struct text line = text_of(line_of(item));
    struct text fitting = text_of_width(line, TRACE_WIDTH - 1);

    buffer_add_string(out, "    ");
    if (fitting.length == line.length) {
        buffer_add_text(out, line);
    } else if (is_message(item) && !style.wraps_messages) {
        buffer_add_text(out, fitting);
        buffer_add_string(out, "…");
    } else {
        wrap_text(out, line,
                  (struct wrapping){.column = 4, .indent = 6, .limit = WRAP_COLUMNS, .cuts_words = true});
    }
    buffer_add_char(out, '\n');
}

void recorder_add_trace(struct buffer *out, struct trace_style style)
{
    size_t count = select_lines(TRACE);
    size_t excess = count > style.lines_max ? count - style.lines_max + 1 : 0;
    size_t left_out = 0;

    /* A line that is left out gets the level RECORD_DETAIL. */
    for (unsigned weight = RECORD_DETAIL; weight <= RECORD_MAIN; weight++) {
        for (size_t i = 0; left_out < excess && i + style.ending < lines.count; i++) {
            if (lines.items[i].level != RECORD_DETAIL && weight_of(i, style) == weight) {
                lines.items[i].level = RECORD_DETAIL;
                left_out++;
            }
        }
    }
    if (left_out > 0) {
        buffer_add_format(out, _("    (%zu lines are left out; the report has more)\n"), left_out);
    }
    for (size_t i = 0; i < lines.count; i++) {
        if (lines.items[i].level != RECORD_DETAIL) {
            add_trace_line(out, &lines.items[i], style);
        }
    }
}

/* ---- the picture ---- */

/* The start of an arrow, for memory_sort. */
struct departure {
    int64_t moment;
    uint32_t line;
};

/* Returns the messages of `lines` in the order in which they left, and then an entry that never leaves. The
 * caller frees the array. */
static struct departure *list_departures(void)
{
    struct departure *departures = memory_new_zeroed(lines.count + 1, sizeof *departures);
    size_t count = 0;

    for (uint32_t i = 0; i < lines.count; i++) {
        if (is_message(&lines.items[i])) {
            departures[count++] = (struct departure){(int64_t)lines.items[i].sent, i};
        }
    }
    memory_sort(departures, count, sizeof *departures);
    departures[count].moment = INT64_MAX;
    return departures;
}

static void add_columns(struct diagram *diagram)
{
    for (size_t i = 0; i < lines.count; i++) {
        if (lines.items[i].from[0] != '\0') {
            diagram_add_process_sorted(diagram, lines.items[i].from);
        }
        if (is_message(&lines.items[i])) {
            diagram_add_process_sorted(diagram, lines.items[i].to);
        }
    }
}

static void draw_item(struct diagram *diagram, const struct recorder_item *item)
{
    if (item->is_lost) {
        diagram_lose(diagram, item->arrow);
    } else if (is_message(item)) {
        diagram_arrive(diagram, item->arrow);
    } else if (item->from[0] != '\0') {
        diagram_mark(diagram, item->from, item->mark, with_note(item->text + strlen(item->from), item));
    } else {
        diagram_mark(diagram, nullptr, DIAGRAM_EVENT, item->text);
    }
    if (item->is_cited || item->level == RECORD_EVIDENCE) {
        diagram_cite(diagram);
    }
}

static void draw_lines(struct diagram *diagram)
{
    struct departure *departures = list_departures();
    const struct departure *next = departures;

    for (size_t i = 0; i < lines.count; i++) {
        for (; next->moment <= (int64_t)lines.items[i].moment; next++) {
            struct recorder_item *message = &lines.items[next->line];
            message->arrow =
                diagram_send(diagram, message->from, message->to, with_note(message->text, message));
        }
        draw_item(diagram, &lines.items[i]);
    }
    free(departures);
}

void recorder_add_picture(struct buffer *out, const char *title, const char *legend)
{
    struct diagram diagram = {.events_max = PICTURE_ROWS};
    struct buffer heading = {};
    struct buffer paragraph = {};

    select_lines(PICTURE);
    add_columns(&diagram);
    draw_lines(&diagram);
    buffer_add_format(&heading, "✗ %s: %s", title, recorder.finding);
    buffer_add_format(&paragraph, "%s %s %s",
                      _("Time runs downwards. An arrow is a message, from its sending to its arrival."),
                      legend,
                      diagram.event_count > PICTURE_ROWS ? _("Only the end of the run is shown.") : "");
    diagram_write_page(&diagram, buffer_string(&heading), buffer_string(&paragraph), out);
    diagram_free(&diagram);
    buffer_free(&heading);
    buffer_free(&paragraph);
}

/* ---- the scene: the first event after some actions is the caption of their step ---- */

void recorder_add_scene(struct buffer *out)
{
    struct buffer actions = {};

    for (size_t i = 0; i < recorded.count; i++) {
        const struct recorder_item *item = &recorded.items[i];
        if (item->is_action) {
            buffer_add_format(&actions, "  %s\n", item->text);
        } else if (actions.length > 0 && item->level != RECORD_DETAIL && item->level != RECORD_EVIDENCE) {
            buffer_add_format(out, "step %s\n%.*s", line_of(item), (int)actions.length, actions.bytes);
            buffer_clear(&actions);
        }
    }
    buffer_add_format(out, "step ✗ %s\n", recorder.finding);
    buffer_add_text(out, buffer_text(&actions));
    buffer_free(&actions);
}

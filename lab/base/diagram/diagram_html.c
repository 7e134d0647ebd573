/* Writes a diagram as a CSS grid (diagram_style.c) with three columns: the numbers of the steps, the lanes of
 * the processes, and the labels.
 *
 * Each line is a small SVG that the grid stretches over the lanes, from one row to another. Its coordinates
 * are percentages, so it follows when a label wraps or opens. */
#include "lab/base/diagram/html.h"
#include "lab/base/diagram/label.h"
#include "lab/base/diagram/layout.h"

#include "common/base/min_max.h"
#include "common/base/words.h"
#include "common/memory.h"

#include <stdio.h>
#include <stdlib.h>

#define LABEL_COLUMNS 56
#define NEIGHBOURHOOD 16 /* the events before and after a label that fit on a screen with it */
#define COLOURS       6  /* the classes kind1 to kind6; further kinds of messages get kind0 */

/* Names are vertical on a narrow screen if together they are wider than the first limit, and on any screen if
 * they are wider than the second. */
#define CROWDED_COLUMNS 16
#define PACKED_COLUMNS  70

/* Horizontal positions are hundredths of a lane. */
#define LANE   100
#define BESIDE 25 /* from a process's line to the cross of a lost message, or to the bend of an arrow */

/* The entries of the legend. */
enum sign {
    SIGN_MESSAGE,
    SIGN_AGAIN,
    SIGN_TRANSIT,
    SIGN_LOST,
    SIGN_OUTPUT,
    SIGN_DOWN,
    SIGN_CUT,
    SIGN_CITED,
    SIGN_MORE
};

struct drawing {
    const struct diagram *diagram;
    struct layout layout;
    struct buffer *out;
    struct text kinds[COLOURS]; /* the types of messages that have a colour */
    size_t kind_count;
    unsigned signs;      /* a bit for each sign that the picture uses */
    struct buffer notes; /* the whole texts of shortened labels, for paper */
    size_t note_count;
    const char *step;    /* the latest text in the margin, unless the legend has it */
    struct buffer proof; /* the steps that are cited */

    struct diagram_slot *slots;
    size_t slot_count, next_slot;
};

static void add_text(struct buffer *out, const char *text)
{
    diagram_add_escaped(out, text_of(text));
}

static void use_sign(struct drawing *drawing, enum sign sign)
{
    drawing->signs |= 1U << sign;
}

static const char *text_of_event(const struct drawing *drawing, size_t at)
{
    const struct diagram_message *message = layout_message(&drawing->layout, at);
    const char *text = message != nullptr ? message->text : drawing->layout.events[at].event.text;

    return text != nullptr ? text : "";
}

static bool is_mark(const struct diagram_event *event, enum diagram_mark mark)
{
    return event->type == DRAWN_MARK && event->mark == mark;
}

/* ---- colours ---- */

/* Messages of one type share a colour. The order of sending assigns them, so they stay as a run grows. */
static void assign_colours(struct drawing *drawing)
{
    for (size_t i = 0; i < drawing->diagram->message_count && drawing->kind_count < COLOURS; i++) {
        struct text kind = label_kind(drawing->diagram->messages[i].text);
        bool is_new = true;
        for (size_t known = 0; known < drawing->kind_count; known++) {
            is_new = is_new && !text_equal(drawing->kinds[known], kind);
        }
        if (is_new) {
            drawing->kinds[drawing->kind_count++] = kind;
        }
    }
}

/* The class that gives an event its colour. */
static const char *colour_of(const struct drawing *drawing, size_t at)
{
    static const char *const colours[COLOURS] = {"kind1", "kind2", "kind3", "kind4", "kind5", "kind6"};
    /* See diagram_set_owner. */
    static const char *const owners[COLOURS] = {"kind1", "kind4", "kind2", "kind3", "kind5", "kind6"};
    const struct diagram_event *event = &drawing->layout.events[at].event;
    const struct diagram_message *message = layout_message(&drawing->layout, at);

    if (is_mark(event, DIAGRAM_CRASH)) {
        return "fault";
    }
    if (is_mark(event, DIAGRAM_CUT) || is_mark(event, DIAGRAM_HEAL)) {
        return "partition";
    }
    if (drawing->diagram->is_failure &&
        (event->type == DRAWN_TRANSIT || drawing->layout.events[at].is_folded)) {
        return "receded";
    }
    if (message != nullptr && message->owner >= 1 && message->owner <= COLOURS) {
        return owners[message->owner - 1];
    }
    for (size_t i = 0; event->type != DRAWN_MARK && i < drawing->kind_count; i++) {
        if (text_equal(drawing->kinds[i], label_kind(text_of_event(drawing, at)))) {
            return colours[i];
        }
    }
    return "kind0";
}

/* ---- lines ---- */

static int x_of(size_t process)
{
    return (int)process * LANE + LANE / 2;
}

static int right_edge(const struct drawing *drawing)
{
    return (int)drawing->diagram->process_count * LANE;
}

/* Ends an opening tag. `message` is the one that the element shows, or nullptr. */
static void end_tag(struct buffer *out, const struct diagram_message *message)
{
    if (message != nullptr && message->write != nullptr) {
        buffer_add_string(out, " data-write=\"");
        diagram_add_escaped(out, text_of(message->write));
        buffer_add_char(out, '"');
    }
    buffer_add_char(out, '>');
}

static void open_shape(struct drawing *drawing, const char *classes, size_t from_row, size_t to_row,
                       const struct diagram_message *message)
{
    buffer_add_format(drawing->out, "<svg class=\"%s\" style=\"grid-row:%zu/%zu\"", classes, from_row,
                      to_row);
    end_tag(drawing->out, message);
}

/* The values of y are percentages of the shape's height. */
static void add_line(struct drawing *drawing, int from_x, int from_y, int to_x, int to_y)
{
    double width = MAX(right_edge(drawing), LANE);

    buffer_add_format(drawing->out, "<line x1=\"%.1f%%\" y1=\"%d%%\" x2=\"%.1f%%\" y2=\"%d%%\"/>",
                      100 * from_x / width, from_y, 100 * to_x / width, to_y);
}

static void close_shape(struct drawing *drawing)
{
    buffer_add_string(drawing->out, "</svg>\n");
}

static void draw_vertical(struct drawing *drawing, const char *class, size_t process, size_t from, size_t to)
{
    if (from < to) {
        open_shape(drawing, class, from, to, nullptr);
        add_line(drawing, x_of(process), 0, x_of(process), 100);
        close_shape(drawing);
    }
}

/* The row of the first such mark from event `*at` on, or the last row. Advances `*at` to that mark. */
static size_t find_mark(const struct drawing *drawing, size_t process, enum diagram_mark mark, size_t *at)
{
    const struct layout *layout = &drawing->layout;

    for (; *at < layout->count; ++*at) {
        const struct diagram_event *event = &layout->events[*at].event;
        if (is_mark(event, mark) && (event->process == process || event->process == DIAGRAM_ALL)) {
            return layout->events[*at].row;
        }
    }
    return layout->end_row;
}

static void draw_process(struct drawing *drawing, size_t process)
{
    for (size_t at = 0; at < drawing->layout.count;) {
        size_t cut = find_mark(drawing, process, DIAGRAM_CUT, &at);
        size_t heal = find_mark(drawing, process, DIAGRAM_HEAL, &at);
        draw_vertical(drawing, "band partition", process, cut, heal);
        if (cut < heal) {
            use_sign(drawing, SIGN_CUT);
        }
    }
    for (size_t at = 0, start = LAYOUT_NAMES_ROW; start < drawing->layout.end_row;) {
        size_t crash = find_mark(drawing, process, DIAGRAM_CRASH, &at);
        draw_vertical(drawing, "life", process, start, crash);
        start = find_mark(drawing, process, DIAGRAM_RESTART, &at);
        draw_vertical(drawing, "down fault", process, crash, start);
        if (crash < start) {
            use_sign(drawing, SIGN_DOWN);
        }
    }
}

/* An arrow ends on its receiver's line. Only that of a lost message stops just before it. */
static int tip_of(const struct drawing *drawing, size_t at)
{
    const struct diagram_message *message = layout_message(&drawing->layout, at);

    if (drawing->layout.events[at].event.type != DRAWN_LOSS) {
        return x_of(message->to);
    }
    return message->from < message->to ? x_of(message->to) - BESIDE : x_of(message->to) + BESIDE;
}

/* True if a straight arrow would run through the tip of a shorter one with the same start. A broadcast would
 * then look like a message that its first receiver forwards. */
static bool covers_sibling(const struct layout *layout, size_t at)
{
    const struct diagram_message *message = layout_message(layout, at);
    size_t start_row = layout->events[message->sent].row;
    int width = x_of(message->to) - x_of(message->from);
    int height = (int)(layout->events[at].row - start_row);

    for (size_t i = at - MIN(at, NEIGHBOURHOOD); i < at; i++) {
        const struct diagram_message *other = layout_message(layout, i);
        if (other == nullptr || other->sent != message->sent || other->to == message->to) {
            continue;
        }
        int other_width = x_of(other->to) - x_of(other->from);
        int other_height = (int)(layout->events[i].row - start_row);
        if (other_height > 0 && other_width * height == width * other_height) {
            return true;
        }
    }
    return false;
}

static void draw_arrow(struct drawing *drawing, size_t at)
{
    const struct layout_event *end = &drawing->layout.events[at];
    const struct diagram_message *message = layout_message(&drawing->layout, at);
    const char *fate = "arrives";
    enum sign sign = SIGN_MESSAGE;
    int start = x_of(message->from);

    if (end->event.type == DRAWN_LOSS) {
        fate = "lost";
        sign = SIGN_LOST;
    } else if (end->event.type == DRAWN_TRANSIT) {
        fate = "travels";
        sign = SIGN_TRANSIT;
    } else if (end->event.is_again) {
        fate = "arrives again";
        sign = SIGN_AGAIN;
    }
    use_sign(drawing, sign);
    open_shape(drawing, STRING_OF("%s %s", fate, colour_of(drawing, at)),
               drawing->layout.events[message->sent].row, end->row, message);
    if (message->from == message->to || covers_sibling(&drawing->layout, at)) {
        int bend = message->to < message->from ? start - BESIDE : start + BESIDE;
        add_line(drawing, start, 0, bend, 50);
        add_line(drawing, bend, 50, tip_of(drawing, at), 100);
    } else {
        add_line(drawing, start, 0, tip_of(drawing, at), 100);
    }
    close_shape(drawing);
}

/* Draws the thin line from an event to its label. It begins with the dot or the cross of a mark. */
static void draw_callout(struct drawing *drawing, size_t at)
{
    const struct layout_event *placed = &drawing->layout.events[at];
    const char *classes = "leader";
    int start = 0;

    if (placed->event.process == DIAGRAM_ALL) {
        classes = "divider";
    } else if (placed->event.type == DRAWN_MARK) {
        classes = is_mark(&placed->event, DIAGRAM_CRASH) ? "leader cross" : "leader dot";
        start = x_of(placed->event.process);
    } else {
        start = tip_of(drawing, at);
    }
    open_shape(drawing, classes, placed->row, placed->row + 1, nullptr);
    add_line(drawing, start, 0, right_edge(drawing), 0);
    close_shape(drawing);
}

static void draw_lines(struct drawing *drawing)
{
    const struct layout *layout = &drawing->layout;

    for (size_t process = 0; process < drawing->diagram->process_count; process++) {
        draw_process(drawing, process);
    }
    for (size_t at = layout->first; at < layout->count; at++) {
        if (layout_message(layout, at) != nullptr) {
            draw_arrow(drawing, at);
        }
    }
    for (size_t at = layout->first; at < layout->count; at = layout_end_of_row(layout, at)) {
        if (layout->events[at].event.type != DRAWN_SENDING) {
            draw_callout(drawing, at);
        }
    }
}

/* ---- labels ---- */

/* Appends all of an event's text, after its sender and its receiver. */
static void add_whole(const struct drawing *drawing, size_t at, struct buffer *whole)
{
    const struct diagram_message *message = layout_message(&drawing->layout, at);

    buffer_add_string(whole, "<p>");
    if (message != nullptr) {
        add_text(whole, drawing->diagram->processes[message->from]);
        buffer_add_string(whole, " → ");
        add_text(whole, drawing->diagram->processes[message->to]);
        buffer_add_string(whole, ": ");
    }
    add_text(whole, text_of_event(drawing, at));
    buffer_add_string(whole, "</p>");
}

static void add_fate(const struct diagram_event *event, struct buffer *brief)
{
    if (event->type == DRAWN_LOSS) {
        buffer_add_format(brief, "<em class=\"fault\">%s:</em> ", _("loss"));
    } else if (event->type == DRAWN_TRANSIT) {
        buffer_add_format(brief, "<em>%s:</em> ", _("in transit"));
    } else if (event->is_again) {
        buffer_add_format(brief, "<em class=\"fault\">%s:</em> ", _("again"));
    }
}

/* Appends an event's label to `brief`, and its text to `whole` if the label omits a part of it. */
static void add_label(struct drawing *drawing, size_t at, struct buffer *brief, struct buffer *whole)
{
    const struct layout *layout = &drawing->layout;
    const struct diagram_message *message = layout_message(layout, at);
    struct label label = {text_of_event(drawing, at), .columns = LABEL_COLUMNS};

    label.sender = message != nullptr ? drawing->diagram->processes[message->from] : nullptr;
    for (size_t i = at - MIN(at, NEIGHBOURHOOD); i < layout->count && i <= at + NEIGHBOURHOOD; i++) {
        if (!layout->events[i].is_folded) {
            label_add_neighbour(&label, text_of_event(drawing, i));
        }
    }
    if (is_mark(&layout->events[at].event, DIAGRAM_OUTPUT)) {
        use_sign(drawing, SIGN_OUTPUT);
        buffer_add_string(brief, " <span class=\"output\">⇒\xc2\xa0"); /* a no-break space */
    } else {
        buffer_add_format(brief, "<span class=\"%s\"", colour_of(drawing, at));
        end_tag(brief, layout_message(layout, at));
    }
    add_fate(&layout->events[at].event, brief);
    if (label_write(&label, brief)) {
        add_whole(drawing, at, whole);
    }
    buffer_add_string(brief, "</span>");
}

static size_t count_kind(const struct drawing *drawing, struct text kind, size_t from, size_t end)
{
    size_t count = 0;

    for (size_t at = from; at < end; at++) {
        count += text_equal(kind, label_kind(text_of_event(drawing, at)));
    }
    return count;
}

/* The label of a folded row counts the messages of each type that has a colour, and then all others. */
static void add_counts(struct drawing *drawing, size_t first, size_t end, struct buffer *brief)
{
    const struct diagram_event *event = &drawing->layout.events[first].event;
    size_t counted = 0;

    buffer_add_format(brief, "<span class=\"%s\">", drawing->diagram->is_failure ? "receded" : "kind0");
    add_fate(event, brief);
    for (size_t i = 0; i < drawing->kind_count; i++) {
        size_t count = count_kind(drawing, drawing->kinds[i], first, end);
        if (count > 0) {
            buffer_add_format(brief, "%s%zu\xc2\xa0", counted > 0 ? ", " : "", count);
            diagram_add_escaped(brief, text_of_width(drawing->kinds[i], LABEL_COLUMNS));
        }
        counted += count;
    }
    if (counted < end - first) {
        buffer_add_format(brief, "%s%zu\xc2\xa0…", counted > 0 ? ", " : "", end - first - counted);
    }
    buffer_add_string(brief, "</span>");
}

/* A click opens the whole text. On paper, a number refers to it. */
static void write_label(struct drawing *drawing, struct buffer *brief, struct buffer *whole)
{
    if (whole->length == 0) {
        buffer_add_format(drawing->out, "<div class=\"label\">%s</div>", buffer_string(brief));
        return;
    }
    size_t note = ++drawing->note_count;
    use_sign(drawing, SIGN_MORE);
    buffer_add_format(drawing->out,
                      "<details class=\"label\"><summary>%s<sup>%zu</sup></summary>%s</details>",
                      buffer_string(brief), note, buffer_string(whole));
    buffer_add_format(&drawing->notes, "<li value=\"%zu\">%s</li>", note, buffer_string(whole));
}

static void cite_step(struct drawing *drawing)
{
    use_sign(drawing, SIGN_CITED);
    if (drawing->step != nullptr) {
        buffer_add_string(&drawing->proof, drawing->proof.length > 0 ? ", " : ": ");
        add_text(&drawing->proof, drawing->step);
        drawing->step = nullptr;
    }
}

/* The slot of the row that begins with this event, or nullptr. Call it for the rows in their order. */
static struct diagram_slot *find_slot(struct drawing *drawing, size_t first)
{
    for (; drawing->next_slot < drawing->slot_count; drawing->next_slot++) {
        struct diagram_slot *slot = &drawing->slots[drawing->next_slot];
        if (slot->event >= first) {
            return slot->event == first ? slot : nullptr;
        }
    }
    return nullptr;
}

static void draw_row(struct drawing *drawing, size_t first, size_t end)
{
    const struct layout_event *placed = &drawing->layout.events[first];
    struct diagram_slot *slot = find_slot(drawing, first);
    struct buffer brief = {};
    struct buffer whole = {};
    bool is_cited = false;

    if (placed->is_folded) {
        add_counts(drawing, first, end, &brief);
    }
    for (size_t at = first; at < end; at++) {
        is_cited = is_cited || drawing->layout.events[at].event.is_cited;
        if (placed->is_folded) {
            add_whole(drawing, at, &whole);
        } else if (drawing->layout.events[at].event.type != DRAWN_SENDING) {
            add_label(drawing, at, &brief, &whole);
        }
    }
    if (placed->event.margin[0] != '\0') {
        drawing->step = placed->event.margin;
    }
    if (is_cited) {
        cite_step(drawing);
    }
    buffer_add_format(drawing->out, "<div class=\"event%s%s\" style=\"grid-row:%zu\"",
                      is_cited ? " cited" : "", placed->event.process == DIAGRAM_ALL ? " remark" : "",
                      placed->row);
    if (slot != nullptr) {
        *slot = (struct diagram_slot){first, .colour = colour_of(drawing, first), .is_cited = is_cited};
        snprintf(slot->id, sizeof slot->id, "slot-%zu", first);
        buffer_add_format(drawing->out, " id=\"%s\">", slot->id);
    } else {
        buffer_add_string(drawing->out, "><b class=\"number\">");
        add_text(drawing->out, placed->event.margin);
        buffer_add_string(drawing->out, "</b>");
        write_label(drawing, &brief, &whole);
    }
    buffer_add_string(drawing->out, "</div>\n");
    buffer_free(&brief);
    buffer_free(&whole);
}

/* ---- the whole picture ---- */

/* The heads of arrows, the cross and the dot. A marker cannot inherit the colour of its line in every
 * browser, so each colour has its own head. */
static void draw_markers(struct buffer *out)
{
    static const char *const heads[] = {"kind0", "kind1", "kind2", "kind3",
                                        "kind4", "kind5", "kind6", "receded"};

    buffer_add_string(out, "<svg class=\"markers\">");
    for (size_t i = 0; i < COUNT_OF(heads); i++) {
        buffer_add_format(
            out,
            "<marker id=\"head-%s\" class=\"%s\" orient=\"auto\"><path d=\"M-5 -2.5 0 0 -5 2.5\"/>"
            "</marker>",
            heads[i], heads[i]);
    }
    buffer_add_string(out, "<marker id=\"sign-cross\" class=\"fault\">"
                           "<path d=\"M-3 -3 3 3M3 -3 -3 3\"/></marker>"
                           "<marker id=\"sign-dot\" class=\"kind0\">"
                           "<path d=\"M0 0h0\"/></marker></svg>\n");
}

static void draw_names(struct drawing *drawing)
{
    const struct diagram *diagram = drawing->diagram;
    size_t longest = 0;

    for (size_t i = 0; i < diagram->process_count; i++) {
        size_t width = text_width(text_of(diagram->processes[i]));
        longest = MAX(longest, width);
    }
    size_t columns = longest * diagram->process_count;
    buffer_add_format(drawing->out,
                      "<div class=\"picture%s%s\" style=\"--longest:%zu;--rows:%zu\">\n"
                      "<div class=\"names\" style=\"grid-row:%d/%zu\"><div>",
                      columns > CROWDED_COLUMNS ? " crowded" : "", columns > PACKED_COLUMNS ? " packed" : "",
                      longest, drawing->layout.end_row, LAYOUT_NAMES_ROW, drawing->layout.end_row + 1);
    for (size_t i = 0; i < diagram->process_count; i++) {
        buffer_add_string(drawing->out, "<b>");
        add_text(drawing->out, diagram->processes[i]);
        buffer_add_string(drawing->out, "</b>");
    }
    buffer_add_string(drawing->out, "</div></div>\n");
}

/* It explains only the signs that the picture uses. */
static void draw_legend(struct drawing *drawing)
{
#define SAMPLE(classes) "<svg class=\"" classes "\"><line x1=\"10%\" y1=\"50%\" x2=\"85%\" y2=\"50%\"/></svg>"
    static const struct {
        const char *sample, *meaning;
    } entries[] = {
        [SIGN_MESSAGE] = {SAMPLE("arrives kind0"), N_("message")},
        [SIGN_AGAIN] = {SAMPLE("arrives again kind0"), N_("again")},
        [SIGN_TRANSIT] = {SAMPLE("travels kind0"), N_("in transit")},
        [SIGN_LOST] = {SAMPLE("lost kind0"), N_("loss")},
        [SIGN_OUTPUT] = {"⇒", N_("output")},
        [SIGN_DOWN] = {SAMPLE("down fault"), N_("process is down")},
        [SIGN_CUT] = {SAMPLE("band partition"), N_("cut off")},
        [SIGN_CITED] = {"<span class=\"cited\"></span>", N_("in the verdict")},
        [SIGN_MORE] = {"<span class=\"opens\"></span>", N_("click for the whole text")},
    };

    buffer_add_string(drawing->out, "<ul class=\"signs\">");
    for (unsigned sign = 0; sign < COUNT_OF(entries); sign++) {
        if ((drawing->signs >> sign & 1) != 0) {
            buffer_add_format(drawing->out, "<li>%s %s%s</li>", entries[sign].sample,
                              _(entries[sign].meaning),
                              sign == SIGN_CITED ? buffer_string(&drawing->proof) : "");
        }
    }
    buffer_add_string(drawing->out, "</ul>\n");
}

void diagram_write_with_slots(const struct diagram *diagram, const char *title, struct diagram_slot *slots,
                              size_t slot_count, struct buffer *out)
{
    struct drawing drawing = {.diagram = diagram, .out = out, .slots = slots, .slot_count = slot_count};
    const struct layout *layout = &drawing.layout;

    layout_make(&drawing.layout, diagram);
    assign_colours(&drawing);
    buffer_add_string(out, "<div class=\"sequence\" role=\"group\" aria-label=\"");
    add_text(out, title);
    buffer_add_string(out, "\">\n");
    draw_markers(out);
    draw_names(&drawing);
    for (size_t at = layout->first; at < layout->count; at = layout_end_of_row(layout, at)) {
        draw_row(&drawing, at, layout_end_of_row(layout, at));
    }
    draw_lines(&drawing);
    buffer_add_string(out, "</div>\n");
    draw_legend(&drawing);
    buffer_add_format(out, "<ol class=\"notes\">%s</ol></div>\n", buffer_string(&drawing.notes));
    buffer_free(&drawing.notes);
    buffer_free(&drawing.proof);
    layout_free(&drawing.layout);
}

void diagram_write_html(const struct diagram *diagram, const char *title, struct buffer *out)
{
    diagram_write_with_slots(diagram, title, nullptr, 0, out);
}

#define PAGE_STYLE                                                                                           \
    "body{font:16px system-ui,sans-serif;overflow-wrap:anywhere}"                                            \
    "body>p{white-space:pre-wrap}.verdict{color:#b02a05;font-weight:600}"

/* The failure is in the last rows, so a projector should show the whole picture. One that can fit gets
 * tighter rows, and then a smaller font. */
#define SCREEN_ROWS 40
#define FITTING_STYLE                                                                                        \
    "@media screen and (min-width:60em){h2{font-size:1.25em}h2,body>p{margin:.4em 0}"                        \
    "body .sequence .picture{--leading:1.25;line-height:var(--leading);"                                     \
    "font-size:clamp(13px,(100vh - 110px)/var(--rows)/var(--leading),1em)}}"

void diagram_write_page(const struct diagram *diagram, const char *heading, const char *paragraph,
                        struct buffer *out)
{
    bool can_fit = diagram->event_count <= SCREEN_ROWS;

    html_add_head(out, heading, can_fit ? PAGE_STYLE FITTING_STYLE : PAGE_STYLE);
    html_add_element(out, "h2", heading);
    buffer_add_string(out, diagram->is_failure ? "\n<p class=\"verdict\">✗ " : "\n<p>");
    add_text(out, paragraph);
    buffer_add_string(out, "</p>\n");
    diagram_write_html(diagram, heading, out);
}

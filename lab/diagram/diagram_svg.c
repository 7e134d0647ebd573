/* Draws the rows of a sequence diagram as SVG.
 *
 * Colours are attributes, so that the picture is complete without a style sheet. Every element also has a
 * class, with which a page can give it the colours of its theme. */
#include "lab/diagram/diagram_rows.h"

#include "common/memory.h"

#include "common/min_max.h"
#include <stdlib.h>

/* Sizes in pixels. */
#define FONT_SIZE       16
#define CHARACTER_WIDTH 10 /* an estimate that is rarely too small */
#define LANE_WIDTH      200
#define NAMES_HEIGHT    36
#define ROW_HEIGHT      26
#define SENDING_HEIGHT  12 /* a row without a text */
#define GAP             12 /* between a line and its text */
#define HEAD_LENGTH     11

#define TEXT_COLUMNS 72 /* a longer text is cut, and its tooltip has all of it */
#define LANE_COLUMNS (LANE_WIDTH / CHARACTER_WIDTH)

struct colour {
    const char *class, *value;
};

static const struct colour ink = {"ink", "#1a1f27"};
static const struct colour faint = {"faint", "#8a93a1"};
static const struct colour bad = {"bad", "#c4320a"};
static const struct colour cut = {"cut", "#8a6100"};
static const struct colour message_colours[] = {
    {"kind1", "#0b62a8"}, {"kind2", "#007a5a"}, {"kind3", "#a1408a"},
    {"kind4", "#a85400"}, {"kind5", "#5b4bc4"}, {"kind6", "#45606e"},
};

struct point {
    int x, y;
};

struct drawing {
    const struct diagram *diagram;
    struct buffer *out;
    size_t first_row;
    int *row_y;           /* owned; rows before `first_row` lie at the top */
    int rows_end;         /* the messages in transit are drawn from here on */
    int left, right, end; /* the first process's line, the picture's width, the end of the lines */
    int margin_width;
    struct text kinds[COUNT_OF(message_colours)]; /* the first words that have a colour of their own */
    size_t kind_count;
};

void diagram_add_escaped(struct buffer *out, struct text text)
{
    for (size_t i = 0; i < text.length; i++) {
        switch (text.bytes[i]) {
        case '<':
            buffer_add_string(out, "&lt;");
            break;
        case '>':
            buffer_add_string(out, "&gt;");
            break;
        case '&':
            buffer_add_string(out, "&amp;");
            break;
        case '"':
            buffer_add_string(out, "&quot;");
            break;
        default:
            buffer_add_char(out, text.bytes[i]);
        }
    }
}

/* ---- layout ---- */

static int width_of(const char *text, size_t columns)
{
    return (int)text_width(text_of_width(text_of(text), columns)) * CHARACTER_WIDTH;
}

static int x_of(const struct drawing *drawing, size_t process)
{
    return drawing->left + (int)process * LANE_WIDTH;
}

/* A lost message stops before it reaches its receiver. */
static int tip_x_of(const struct drawing *drawing, const struct diagram_row *row)
{
    const struct diagram_message *message = &drawing->diagram->messages[row->message];
    int x = x_of(drawing, message->to);

    if (row->type == ROW_ARRIVAL) {
        return x;
    }
    return message->from < message->to ? x - LANE_WIDTH / 4 : x + LANE_WIDTH / 4;
}

/* A message's text stands beyond its tip, where its own arrow cannot cross it. */
static bool has_text_on_the_left(const struct diagram_message *message)
{
    return message->to <= message->from;
}

/* The horizontal extent of a row's text. */
static void measure_row(const struct drawing *drawing, const struct diagram_row *row, int *from, int *to)
{
    *from = *to = 0;
    if (row->type == ROW_MARK) {
        *from = row->process == DIAGRAM_ALL ? x_of(drawing, 0) : x_of(drawing, row->process);
        *to = *from + GAP + width_of(row->text, TEXT_COLUMNS);
    } else if (row->type != ROW_SENDING) {
        const struct diagram_message *message = &drawing->diagram->messages[row->message];
        int width = GAP + width_of(message->text, TEXT_COLUMNS);
        *from = tip_x_of(drawing, row) - (has_text_on_the_left(message) ? width : 0);
        *to = *from + width;
    }
}

/* The number of messages before `end` that are still on their way to a process. */
static int count_in_transit(const struct diagram *diagram, size_t process, size_t end)
{
    int count = 0;

    for (size_t i = 0; i < end; i++) {
        count += !diagram->messages[i].has_ended && diagram->messages[i].to == process;
    }
    return count;
}

/* The text of a message in transit may reach into the next lanes, unless they have one in the same row. */
static size_t columns_in_transit(const struct diagram *diagram, size_t message)
{
    size_t to = diagram->messages[message].to;
    int row = count_in_transit(diagram, to, message);
    bool has_left = to > 0 && count_in_transit(diagram, to - 1, diagram->message_count) > row;
    bool has_right = count_in_transit(diagram, to + 1, diagram->message_count) > row;

    return has_left || has_right ? LANE_COLUMNS : 2 * LANE_COLUMNS;
}

static void lay_out_columns(struct drawing *drawing)
{
    const struct diagram *diagram = drawing->diagram;
    int leftmost = -LANE_WIDTH / 2;
    int rightmost = (int)diagram->process_count * LANE_WIDTH - LANE_WIDTH / 2;

    for (size_t i = drawing->first_row; i < diagram->row_count; i++) {
        int from;
        int to;
        measure_row(drawing, &diagram->rows[i], &from, &to);
        leftmost = MIN(leftmost, from);
        rightmost = MAX(rightmost, to);
        int margin_width = width_of(diagram->rows[i].margin, LANE_COLUMNS);
        drawing->margin_width = MAX(drawing->margin_width, margin_width);
    }
    for (size_t i = 0; i < diagram->message_count; i++) {
        const struct diagram_message *message = &diagram->messages[i];
        if (!message->has_ended) {
            int half = width_of(message->text, columns_in_transit(diagram, i)) / 2;
            leftmost = MIN(leftmost, x_of(drawing, message->to) - half);
            rightmost = MAX(rightmost, x_of(drawing, message->to) + half);
        }
    }
    drawing->left = drawing->margin_width + GAP - leftmost;
    drawing->right = drawing->left + rightmost + GAP;
}

static void lay_out_rows(struct drawing *drawing)
{
    const struct diagram *diagram = drawing->diagram;
    int y = NAMES_HEIGHT;
    int in_transit = 0;

    drawing->row_y = memory_new_zeroed(diagram->row_count + 1, sizeof(int));
    for (size_t i = 0; i < diagram->row_count; i++) {
        const struct diagram_row *row = &diagram->rows[i];
        if (i >= drawing->first_row) {
            y += row->type == ROW_SENDING && row->margin[0] == '\0' ? SENDING_HEIGHT : ROW_HEIGHT;
        }
        drawing->row_y[i] = y;
    }
    for (size_t i = 0; i < diagram->process_count; i++) {
        int count = count_in_transit(diagram, i, diagram->message_count);
        in_transit = MAX(in_transit, count);
    }
    drawing->rows_end = y + ROW_HEIGHT / 2;
    drawing->end = drawing->rows_end + (in_transit > 0 ? (in_transit + 1) * ROW_HEIGHT : 0);
}

/* ---- shapes ---- */

/* Writes a text with a border in the paper's colour, so that it stays legible where it crosses lines. */
static void draw_text(struct drawing *drawing, struct point at, const char *anchor, struct colour colour,
                      const char *text, size_t columns)
{
    struct text whole = text_of(text);
    bool is_cut = text_width(whole) > columns;

    buffer_add_format(drawing->out, "<text class=\"%s\" x=\"%d\" y=\"%d\" text-anchor=\"%s\" fill=\"%s\">",
                      colour.class, at.x, at.y, anchor, colour.value);
    diagram_add_escaped(drawing->out, is_cut ? text_of_width(whole, columns - 1) : whole);
    if (is_cut) {
        buffer_add_string(drawing->out, "…<title>");
        diagram_add_escaped(drawing->out, whole);
        buffer_add_string(drawing->out, "</title>");
    }
    buffer_add_string(drawing->out, "</text>\n");
}

static void draw_path(struct drawing *drawing, struct colour colour, const char *attributes,
                      const char *format, ...) __attribute__((format(printf, 4, 5)));

static void draw_path(struct drawing *drawing, struct colour colour, const char *attributes,
                      const char *format, ...)
{
    va_list arguments;

    buffer_add_format(drawing->out, "<path class=\"%s\" stroke=\"%s\"%s d=\"", colour.class, colour.value,
                      attributes);
    va_start(arguments, format);
    buffer_add_list(drawing->out, format, arguments);
    va_end(arguments);
    buffer_add_string(drawing->out, "\"/>\n");
}

static void draw_cross(struct drawing *drawing, struct point at)
{
    draw_path(drawing, bad, " stroke-width=\"3\"", "M%d %dl14 14m0 -14l-14 14", at.x - 7, at.y - 7);
}

static void draw_dot(struct drawing *drawing, struct point at, struct colour colour)
{
    draw_path(drawing, colour, " stroke-width=\"10\"", "M%d %dh0", at.x, at.y);
}

static void draw_head(struct drawing *drawing, struct point from, struct point tip, struct colour colour)
{
    int dx = tip.x - from.x;
    int dy = tip.y - from.y;
    /* This estimate is within 6 % of the line's length, and needs no square root. */
    int estimate = MAX(abs(dx) + abs(dy) / 3, abs(dy) + abs(dx) / 3);
    int length = MAX(estimate, 1);
    int along_x = dx * HEAD_LENGTH / length;
    int along_y = dy * HEAD_LENGTH / length;

    draw_path(drawing, colour, "", "M%d %dL%d %dL%d %d", tip.x - along_x - along_y / 2,
              tip.y - along_y + along_x / 2, tip.x, tip.y, tip.x - along_x + along_y / 2,
              tip.y - along_y - along_x / 2);
}

/* Draws a message's line, and returns the point from which it reaches its tip. A message to its own sender
 * is a bow. */
static struct point draw_line(struct drawing *drawing, const struct diagram_message *message,
                              struct point tip, struct colour colour)
{
    struct point start = {x_of(drawing, message->from), drawing->row_y[message->sent]};
    const char *dashes = message->has_ended ? "" : " stroke-dasharray=\"5 6\"";

    if (message->from != message->to) {
        draw_path(drawing, colour, dashes, "M%d %dL%d %d", start.x, start.y, tip.x, tip.y);
        return start;
    }
    struct point bend = {start.x + LANE_WIDTH / 3, (start.y + tip.y) / 2};
    draw_path(drawing, colour, dashes, "M%d %dQ%d %d %d %d", start.x, start.y, bend.x, bend.y, tip.x, tip.y);
    return bend;
}

/* ---- messages ---- */

/* Messages with the same first word share a colour. When all colours are taken, further kinds get `ink`. */
static struct colour colour_of(struct drawing *drawing, const struct diagram_message *message)
{
    struct text rest = text_of(message->text);
    struct text kind = text_take(&rest, ' ');
    size_t i = 0;

    while (i < drawing->kind_count && !text_equal(drawing->kinds[i], kind)) {
        i++;
    }
    if (i == COUNT_OF(message_colours)) {
        return ink;
    }
    if (i == drawing->kind_count) {
        drawing->kinds[drawing->kind_count++] = kind;
    }
    return message_colours[i];
}

static void draw_arrow(struct drawing *drawing, const struct diagram_row *row, int y)
{
    const struct diagram_message *message = &drawing->diagram->messages[row->message];
    struct colour colour = colour_of(drawing, message);
    struct point tip = {tip_x_of(drawing, row), y};
    struct point from = draw_line(drawing, message, tip, colour);

    if (row->type == ROW_LOSS) {
        draw_cross(drawing, tip);
    } else {
        draw_head(drawing, from, tip, colour);
    }
}

static void label_arrow(struct drawing *drawing, const struct diagram_row *row, int y)
{
    const struct diagram_message *message = &drawing->diagram->messages[row->message];
    struct colour colour = row->type == ROW_LOSS ? bad : colour_of(drawing, message);
    int x = tip_x_of(drawing, row);

    if (has_text_on_the_left(message)) {
        draw_text(drawing, (struct point){x - GAP, y}, "end", colour, message->text, TEXT_COLUMNS);
    } else {
        draw_text(drawing, (struct point){x + GAP, y}, "start", colour, message->text, TEXT_COLUMNS);
    }
}

/* The messages in transit queue up at the end of their receiver's line. */
static void draw_in_transit(struct drawing *drawing, bool labels)
{
    const struct diagram *diagram = drawing->diagram;

    for (size_t i = 0; i < diagram->message_count; i++) {
        const struct diagram_message *message = &diagram->messages[i];
        if (message->has_ended) {
            continue;
        }
        struct colour colour = colour_of(drawing, message);
        struct point at = {x_of(drawing, message->to),
                           drawing->rows_end + (count_in_transit(diagram, message->to, i) + 1) * ROW_HEIGHT};
        if (labels) {
            draw_text(drawing, (struct point){at.x, at.y + 5}, "middle", colour, message->text,
                      columns_in_transit(diagram, i));
        } else {
            int short_by = width_of(message->text, columns_in_transit(diagram, i)) / 2;
            struct point tip = {message->from < message->to ? at.x - short_by : at.x + short_by, at.y - 4};
            draw_head(drawing, draw_line(drawing, message, tip, colour), tip, colour);
        }
    }
}

/* ---- processes ---- */

static bool is_mark_at(const struct diagram_row *row, size_t process, enum diagram_mark mark)
{
    return row->type == ROW_MARK && row->mark == mark &&
           (row->process == process || row->process == DIAGRAM_ALL);
}

/* The y of the first such mark from row `*row` on, or the end of the lines. Advances `*row` to that mark. */
static int find_mark(const struct drawing *drawing, size_t process, enum diagram_mark mark, size_t *row)
{
    const struct diagram *diagram = drawing->diagram;

    while (*row < diagram->row_count && !is_mark_at(&diagram->rows[*row], process, mark)) {
        ++*row;
    }
    return *row < diagram->row_count ? drawing->row_y[*row] : drawing->end;
}

static void draw_partitions(struct drawing *drawing, size_t process)
{
    for (size_t row = 0; row < drawing->diagram->row_count;) {
        int from = find_mark(drawing, process, DIAGRAM_CUT, &row);
        int to = find_mark(drawing, process, DIAGRAM_HEAL, &row);
        if (to > from) {
            draw_path(drawing, cut, " stroke-width=\"56\" stroke-linecap=\"butt\" opacity=\".22\"",
                      "M%d %dV%d", x_of(drawing, process), from, to);
        }
    }
}

static void draw_process(struct drawing *drawing, size_t process)
{
    const char *name = drawing->diagram->processes[process];
    int x = x_of(drawing, process);
    size_t row = 0;

    draw_partitions(drawing, process);
    for (int y = NAMES_HEIGHT; y < drawing->end;) {
        int crash = find_mark(drawing, process, DIAGRAM_CRASH, &row);
        int restart = find_mark(drawing, process, DIAGRAM_RESTART, &row);
        draw_path(drawing, faint, "", "M%d %dV%d", x, y, crash);
        if (restart > crash) {
            draw_path(drawing, bad, " stroke-dasharray=\"1 8\"", "M%d %dV%d", x, crash, restart);
        }
        y = restart;
    }
    buffer_add_string(drawing->out, "<g class=\"names\" font-weight=\"700\" stroke=\"none\">\n");
    draw_text(drawing, (struct point){x, NAMES_HEIGHT - GAP}, "middle", ink, name, LANE_COLUMNS);
    draw_text(drawing, (struct point){x, drawing->end + 2 * GAP}, "middle", ink, name, LANE_COLUMNS);
    buffer_add_string(drawing->out, "</g>\n");
}

static struct colour colour_of_mark(enum diagram_mark mark)
{
    if (mark == DIAGRAM_CRASH || mark == DIAGRAM_VIOLATION) {
        return bad;
    }
    return mark == DIAGRAM_CUT || mark == DIAGRAM_HEAL ? cut : ink;
}

static void draw_mark(struct drawing *drawing, const struct diagram_row *row, int y)
{
    if (row->process == DIAGRAM_ALL) {
        draw_path(drawing, colour_of_mark(row->mark), " stroke-width=\"1\" opacity=\".5\"", "M%d %dH%d",
                  drawing->margin_width + GAP, y, drawing->right - GAP);
    } else if (row->mark == DIAGRAM_CRASH) {
        draw_cross(drawing, (struct point){x_of(drawing, row->process), y});
    } else {
        draw_dot(drawing, (struct point){x_of(drawing, row->process), y}, colour_of_mark(row->mark));
    }
}

/* ---- the whole picture ---- */

static void draw_shapes(struct drawing *drawing)
{
    const struct diagram *diagram = drawing->diagram;

    buffer_add_string(drawing->out, "<g fill=\"none\" stroke-width=\"2\" stroke-linecap=\"round\">\n");
    for (size_t i = 0; i < diagram->process_count; i++) {
        draw_process(drawing, i);
    }
    for (size_t i = drawing->first_row; i < diagram->row_count; i++) {
        const struct diagram_row *row = &diagram->rows[i];
        if (row->type == ROW_MARK) {
            draw_mark(drawing, row, drawing->row_y[i]);
        } else if (row->type != ROW_SENDING) {
            draw_arrow(drawing, row, drawing->row_y[i]);
        }
    }
    draw_in_transit(drawing, false);
    buffer_add_string(drawing->out, "</g>\n");
}

static void draw_texts(struct drawing *drawing)
{
    const struct diagram *diagram = drawing->diagram;

    buffer_add_string(drawing->out,
                      "<g class=\"texts\" font-weight=\"600\" stroke=\"#fff\" stroke-width=\"5\" "
                      "stroke-linejoin=\"round\" paint-order=\"stroke\">\n");
    for (size_t i = drawing->first_row; i < diagram->row_count; i++) {
        const struct diagram_row *row = &diagram->rows[i];
        int y = drawing->row_y[i];
        if (row->margin[0] != '\0') {
            draw_text(drawing, (struct point){drawing->margin_width + GAP / 2, y + 5}, "end", ink,
                      row->margin, LANE_COLUMNS);
        }
        if (row->type == ROW_MARK) {
            struct point at = {x_of(drawing, row->process == DIAGRAM_ALL ? 0 : row->process) + GAP, y - 3};
            draw_text(drawing, at, "start", colour_of_mark(row->mark), row->text, TEXT_COLUMNS);
        } else if (row->type != ROW_SENDING) {
            label_arrow(drawing, row, y);
        }
    }
    draw_in_transit(drawing, true);
    buffer_add_string(drawing->out, "</g>\n");
}

void diagram_write_svg(const struct diagram *diagram, const char *title, struct buffer *out)
{
    struct drawing drawing = {.diagram = diagram, .out = out};

    if (diagram->rows_max > 0 && diagram->row_count > diagram->rows_max) {
        drawing.first_row = diagram->row_count - diagram->rows_max;
    }
    lay_out_columns(&drawing);
    lay_out_rows(&drawing);
    int height = drawing.end + NAMES_HEIGHT;
    buffer_add_format(
        out,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"sequence\" width=\"%d\" height=\"%d\" "
        "viewBox=\"0 0 %d %d\" font-family=\"system-ui,sans-serif\" font-size=\"%d\" "
        "role=\"img\" aria-label=\"",
        drawing.right, height, drawing.right, height, FONT_SIZE);
    diagram_add_escaped(out, text_of(title));
    buffer_add_string(out, "\">\n<rect class=\"paper\" width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n");
    draw_shapes(&drawing);
    draw_texts(&drawing);
    buffer_add_string(out, "</svg>\n");
    free(drawing.row_y);
}

void diagram_write_page(const struct diagram *diagram, const char *heading, const char *paragraph,
                        struct buffer *out)
{
    buffer_add_string(out, "<!doctype html><meta charset=\"utf-8\">"
                           "<meta name=\"viewport\" content=\"width=device-width\">\n<title>");
    diagram_add_escaped(out, text_of(heading));
    buffer_add_string(out, "</title>\n<style>body{font:16px system-ui,sans-serif}div{overflow-x:auto}"
                           "p{white-space:pre-wrap}</style>\n<h2>");
    diagram_add_escaped(out, text_of(heading));
    buffer_add_string(out, "</h2>\n<p>");
    diagram_add_escaped(out, text_of(paragraph));
    buffer_add_string(out, "</p>\n<div>");
    diagram_write_svg(diagram, heading, out);
    buffer_add_string(out, "</div>\n");
}

#include "lab/base/diagram/label.h"

#include "common/base/min_max.h"
#include "lab/base/diagram/diagram.h"

#define PARTS_MAX     64 /* of one text */
#define CELLS_MAX     8  /* of one list */
#define CELL_COLUMNS  20
#define VALUE_COLUMNS 40
#define END_COLUMNS   6 /* a value that is cut keeps its end, where counters and indices are */

/* A plain word, or a field. */
struct part {
    struct text name; /* with its "="; empty for a plain word */
    struct text value;
    size_t position;
    bool is_shown;
};

struct writer {
    const struct label *label;
    struct part parts[PARTS_MAX];
    size_t count;
    struct buffer *out;
    size_t columns; /* written so far */
    bool omits;
};

/* ---- reading a text ---- */

static bool is_one_of(char character, const char *set)
{
    return character != '\0' && strchr(set, character) != nullptr;
}

static struct text text_after(struct text text, size_t length)
{
    return (struct text){text.bytes + length, text.length - length};
}

/* Takes the text up to the next separator outside brackets and quotes. The result is empty at the end. */
static struct text take_item(struct text *rest, const char *separators)
{
    size_t length = 0;
    int depth = 0;
    bool is_quoted = false;

    while (rest->length > 0 && is_one_of(rest->bytes[0], separators)) {
        *rest = text_after(*rest, 1);
    }
    for (; length < rest->length; length++) {
        char character = rest->bytes[length];
        if (character == '"') {
            is_quoted = !is_quoted;
        } else if (!is_quoted && depth <= 0 && is_one_of(character, separators)) {
            break;
        } else if (!is_quoted) {
            depth += is_one_of(character, "[{(") - is_one_of(character, "]})");
        }
    }
    struct text item = {rest->bytes, length};
    *rest = text_after(*rest, length);
    return item;
}

static struct part part_of(struct text item, size_t position)
{
    size_t length = 0;

    while (length < item.length && !is_one_of(item.bytes[length], "=[{(\"")) {
        length++;
    }
    bool is_field = length > 0 && length < item.length && item.bytes[length] == '=';
    size_t name_length = is_field ? length + 1 : 0;
    return (struct part){{item.bytes, name_length}, text_after(item, name_length), position};
}

/* The value that another text has for a part: that of the same name, or the word at the same position. */
static struct text value_in(const char *text, const struct part *wanted)
{
    struct text rest = text_of(text);

    for (size_t position = 0; rest.length > 0; position++) {
        struct part part = part_of(take_item(&rest, " "), position);
        if (text_equal(part.name, wanted->name) && (part.name.length > 0 || position == wanted->position)) {
            return part.value;
        }
    }
    return text_of("");
}

static bool is_enclosed(struct text value, const char *opening, const char *closing)
{
    return value.length > 2 && is_one_of(value.bytes[0], opening) &&
           is_one_of(value.bytes[value.length - 1], closing);
}

/* An object counts as the list of its members, like a vector clock by node. An empty list stays "[]". */
static bool is_list(struct text value)
{
    return is_enclosed(value, "[{", "]}");
}

static struct text inside_of(struct text enclosed)
{
    return (struct text){enclosed.bytes + 1, enclosed.length - 2};
}

/* Commas separate items, and spaces separate fields. */
static struct text take_cell(struct text *cells)
{
    struct text ahead = *cells;
    bool is_field = part_of(take_item(&ahead, ", "), 0).name.length > 0;

    return text_trim(take_item(cells, is_field ? ", " : ","));
}

/* ---- writing a part ---- */

static void write_text(struct writer *writer, struct text text)
{
    diagram_add_escaped(writer->out, text);
    writer->columns += text_width(text);
}

static void write_cut(struct writer *writer, struct text text, size_t columns)
{
    size_t width = text_width(text);

    if (width > columns) {
        write_text(writer, text_of_width(text, columns - END_COLUMNS - 1));
        write_text(writer, text_of("…"));
        text = text_after(text, text_of_width(text, width - END_COLUMNS).length);
        writer->omits = true;
    }
    write_text(writer, text);
}

/* Appends the values of an entry: {term=1 value=a}, [1,a] and Python's {'term': 1, 'value': a} give "1 a". */
static void add_values(struct writer *writer, struct text entry, struct buffer *values)
{
    for (struct text rest = inside_of(entry); rest.length > 0;) {
        struct part part = part_of(take_item(&rest, ", "), 0);
        bool is_key = part.value.length > 0 && part.value.bytes[part.value.length - 1] == ':';
        writer->omits = writer->omits || is_key || part.name.length > 0;
        if (!is_key) {
            buffer_add_string(values, values->length > 0 ? " " : "");
            buffer_add_text(values, part.value);
        }
    }
}

static void write_cell(struct writer *writer, struct text cell)
{
    struct buffer values = {};

    if (is_enclosed(cell, "[{(", "]})")) {
        add_values(writer, cell, &values);
        cell = text_of(buffer_string(&values));
    }
    buffer_add_string(writer->out, "<i>");
    write_cut(writer, cell, CELL_COLUMNS);
    buffer_add_string(writer->out, "</i>");
    writer->columns++;
    buffer_free(&values);
}

/* Writes a cell in place of `count` others. */
static void write_gap(struct writer *writer, size_t count)
{
    if (count > 0) {
        buffer_add_string(writer->out, "<i class=\"gap\">");
        write_text(writer, text_of(STRING_OF("+%zu", count)));
        buffer_add_string(writer->out, "</i>");
        writer->omits = true;
    }
}

/* The number of cells with which both lists begin. */
static size_t count_common_cells(struct text list, struct text other)
{
    struct text cells = inside_of(list);
    struct text other_cells = inside_of(other);
    size_t count = 0;

    while (cells.length > 0 && text_equal(take_cell(&cells), take_cell(&other_cells))) {
        count++;
    }
    return count;
}

/* A long list shows its end, unless it differs from a neighbour's list before that. */
static void write_list(struct writer *writer, const struct part *part)
{
    const struct label *label = writer->label;
    size_t count = count_common_cells(part->value, part->value);
    size_t first = count > CELLS_MAX ? count - CELLS_MAX : 0;
    struct text cells = inside_of(part->value);

    for (size_t i = 0; first > 0 && i < label->neighbour_count; i++) {
        struct text other = value_in(label->neighbours[i], part);
        size_t common = is_list(other) ? count_common_cells(part->value, other) : count;
        first = MIN(first, common);
    }
    size_t end = MIN(count, first + CELLS_MAX);
    buffer_add_string(writer->out, "<span class=\"cells\">");
    write_gap(writer, first);
    for (size_t i = 0; i < end; i++) {
        struct text cell = take_cell(&cells);
        if (i >= first) {
            write_cell(writer, cell);
        }
    }
    write_gap(writer, count - end);
    buffer_add_string(writer->out, "</span>");
}

static void write_part(struct writer *writer, const struct part *part)
{
    bool is_word = part->name.length == 0;

    write_text(writer, text_of(writer->columns > 0 ? " " : ""));
    write_cut(writer, part->name, VALUE_COLUMNS);
    if (is_list(part->value)) {
        write_list(writer, part);
    } else {
        buffer_add_string(writer->out, is_word ? "<b>" : "");
        write_cut(writer, part->value, VALUE_COLUMNS);
        buffer_add_string(writer->out, is_word ? "</b>" : "");
    }
}

static void write_shown_parts(struct writer *writer)
{
    writer->columns = 0;
    for (size_t i = 0; i < writer->count; i++) {
        if (writer->parts[i].is_shown) {
            write_part(writer, &writer->parts[i]);
        }
    }
}

/* ---- choosing the fields ---- */

static bool differs_from(const struct part *part, const char *neighbour)
{
    return !text_equal(part->value, value_in(neighbour, part));
}

/* A bit for each neighbour that has another value for the part. */
static uint32_t find_differences(const struct label *label, const struct part *part)
{
    uint32_t set = 0;

    for (size_t i = 0; i < label->neighbour_count; i++) {
        set |= (uint32_t)differs_from(part, label->neighbours[i]) << i;
    }
    return set;
}

static int count_bits(uint32_t set)
{
    int count = 0;

    for (; set != 0; set >>= 1) {
        count += (int)(set & 1);
    }
    return count;
}

/* Greedy set cover: it shows the field that tells the text from the most neighbours, until none is left. */
static void show_telling_fields(struct writer *writer, const uint32_t *differences)
{
    uint32_t alike = UINT32_MAX;

    for (size_t i = 0; i < writer->count; i++) {
        alike &= writer->parts[i].is_shown ? ~differences[i] : UINT32_MAX;
    }
    for (;;) {
        size_t best = 0;
        for (size_t i = 1; i < writer->count; i++) {
            best = count_bits(differences[i] & alike) > count_bits(differences[best] & alike) ? i : best;
        }
        if ((differences[best] & alike) == 0) {
            return;
        }
        writer->parts[best].is_shown = true;
        alike &= ~differences[best];
    }
}

/* Lists are the payload of a message, so they come first. */
enum rank { RANK_LIST, RANK_VARIES, RANK_CONSTANT, RANK_SENDER, RANK_COUNT };

static enum rank rank_of(const struct label *label, const struct part *part, uint32_t differences)
{
    if (is_list(part->value)) {
        return RANK_LIST;
    }
    if (label->sender != nullptr && text_is(part->value, label->sender)) {
        return RANK_SENDER;
    }
    return differences != 0 ? RANK_VARIES : RANK_CONSTANT;
}

static bool is_remark(const struct part *part)
{
    return part->name.length == 0 && is_enclosed(part->value, "(", ")");
}

/* True if the shown parts fit into the label's columns. Remarks are not counted: otherwise two messages of
 * one type would show different fields. */
static bool fits(const struct writer *writer)
{
    struct buffer scratch = {};
    struct writer trial = *writer;

    for (size_t i = 0; i < trial.count; i++) {
        trial.parts[i].is_shown = trial.parts[i].is_shown && !is_remark(&trial.parts[i]);
    }
    trial.out = &scratch;
    write_shown_parts(&trial);
    buffer_free(&scratch);
    return trial.columns <= writer->label->columns;
}

static void choose_fields(struct writer *writer)
{
    uint32_t differences[PARTS_MAX] = {};

    for (size_t i = 0; i < writer->count; i++) {
        differences[i] = find_differences(writer->label, &writer->parts[i]);
        writer->parts[i].is_shown = writer->parts[i].name.length == 0;
    }
    show_telling_fields(writer, differences);
    for (enum rank rank = 0; rank < RANK_COUNT; rank++) {
        for (size_t i = 0; i < writer->count; i++) {
            struct part *part = &writer->parts[i];
            if (!part->is_shown && rank_of(writer->label, part, differences[i]) == rank) {
                part->is_shown = true;
                part->is_shown = fits(writer);
            }
        }
    }
}

/* ---- the whole label ---- */

struct text label_kind(const char *text)
{
    return (struct text){text, strcspn(text, " ")};
}

void label_add_neighbour(struct label *label, const char *text)
{
    bool is_alike = text_equal(label_kind(text), label_kind(label->text)) && strcmp(text, label->text) != 0;

    if (is_alike && label->neighbour_count < LABEL_NEIGHBOURS_MAX) {
        label->neighbours[label->neighbour_count++] = text;
    }
}

bool label_write(const struct label *label, struct buffer *out)
{
    struct writer writer = {.label = label, .out = out};
    struct text rest = text_trim(text_of(label->text));

    for (; rest.length > 0 && writer.count < PARTS_MAX; writer.count++) {
        writer.parts[writer.count] = part_of(take_item(&rest, " "), writer.count);
        writer.parts[writer.count].is_shown = true;
    }
    if (!fits(&writer)) {
        choose_fields(&writer);
    }
    write_shown_parts(&writer);

    bool omits_parts = rest.length > 0;
    for (size_t i = 0; i < writer.count; i++) {
        omits_parts = omits_parts || !writer.parts[i].is_shown;
    }
    return omits_parts || writer.omits;
}

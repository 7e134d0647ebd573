#include "course/grade/handout/markdown.h"

#include "lab/diagram/diagram.h"

#include <ctype.h>

/* ---- inside a block ---- */

static void add_inline(struct buffer *out, struct text text);

static bool starts_with(struct text text, const char *prefix)
{
    return text_skip(&text, prefix);
}

static struct text take_bytes(struct text *rest, size_t count)
{
    struct text taken = {rest->bytes, count};

    *rest = (struct text){rest->bytes + count, rest->length - count};
    return taken;
}

/* Takes `opening`, a text and `closing` from the start of `rest`. Returns false, and takes nothing, unless
 * all three are there. */
static bool take_enclosed(struct text *rest, const char *opening, const char *closing, struct text *inner)
{
    struct text after = *rest;

    if (!text_skip(&after, opening)) {
        return false;
    }
    const char *end = memmem(after.bytes, after.length, closing, strlen(closing));
    if (end == NULL || end == after.bytes) {
        return false;
    }
    *inner = take_bytes(&after, (size_t)(end - after.bytes));
    text_skip(&after, closing);
    *rest = after;
    return true;
}

static bool take_link(struct text *rest, const char *opening, struct text *title, struct text *target)
{
    struct text after = *rest;

    if (!take_enclosed(&after, opening, "]", title) || !take_enclosed(&after, "(", ")", target)) {
        return false;
    }
    *rest = after;
    return true;
}

static void add_target(struct buffer *out, struct text target)
{
    struct text anchor = target;
    struct text path = text_take(&anchor, '#');
    size_t stem = path.length > strlen(".md") ? path.length - strlen(".md") : 0;
    struct text name = path;

    text_skip(&name, "./");
    if (stem == 0 || memcmp(path.bytes + stem, ".md", strlen(".md")) != 0 ||
        text_contains(name, text_of("/"))) {
        diagram_add_escaped(out, target);
        return;
    }
    diagram_add_escaped(out, take_bytes(&target, stem));
    text_skip(&target, ".md");
    buffer_add_string(out, ".html");
    diagram_add_escaped(out, target);
}

static void add_element(struct buffer *out, const char *tag, struct text text)
{
    buffer_add_format(out, "<%s>", tag);
    add_inline(out, text);
    buffer_add_format(out, "</%s>", tag);
}

static void add_inline(struct buffer *out, struct text text)
{
    struct text inner;
    struct text target;

    while (text.length > 0) {
        if (take_enclosed(&text, "`", "`", &inner)) {
            buffer_add_string(out, "<code>");
            diagram_add_escaped(out, inner);
            buffer_add_string(out, "</code>");
        } else if (take_enclosed(&text, "**", "**", &inner)) {
            add_element(out, "b", inner);
        } else if (!starts_with(text, "* ") && take_enclosed(&text, "*", "*", &inner)) {
            add_element(out, "i", inner);
        } else if (take_link(&text, "![", &inner, &target)) {
            buffer_add_string(out, "<img src=\"");
            diagram_add_escaped(out, target);
            buffer_add_string(out, "\" alt=\"");
            diagram_add_escaped(out, inner);
            buffer_add_string(out, "\">");
        } else if (take_link(&text, "[", &inner, &target)) {
            buffer_add_string(out, "<a href=\"");
            add_target(out, target);
            buffer_add_string(out, "\">");
            add_inline(out, inner);
            buffer_add_string(out, "</a>");
        } else if (!take_enclosed(&text, "<!--", "-->", &inner)) {
            if (text.length > 1 && text.bytes[0] == '\\' && ispunct((unsigned char)text.bytes[1])) {
                text_skip(&text, "\\");
            }
            diagram_add_escaped(out, take_bytes(&text, 1));
        }
    }
}

/* ---- blocks ---- */

static struct text first_line(struct text rest)
{
    return text_trim(text_take(&rest, '\n'));
}

static size_t count_leading(struct text text, const char *characters)
{
    size_t count = 0;

    while (count < text.length && strchr(characters, text.bytes[count]) != NULL) {
        count++;
    }
    return count;
}

/* The level of a heading, or 0. */
static size_t level_of(struct text line)
{
    size_t level = take_bytes(&line, count_leading(line, "#")).length;

    return level <= 6 && starts_with(line, " ") ? level : 0;
}

/* Takes the mark of an item from the line, and returns the tag of its list; or NULL. */
static const char *take_item_mark(struct text *line)
{
    struct text rest = *line;

    if (text_skip(line, "- ") || text_skip(line, "* ")) {
        return "ul";
    }
    if (take_bytes(&rest, count_leading(rest, "0123456789")).length > 0 && text_skip(&rest, ". ")) {
        *line = rest;
        return "ol";
    }
    return NULL;
}

static const char *list_of(struct text line)
{
    return take_item_mark(&line);
}

/* Takes the lines of a paragraph or an item. A year at the start of a line does not begin a list. */
static struct text take_paragraph(struct text *rest, bool is_item)
{
    const char *start = rest->bytes;

    for (text_take(rest, '\n'); rest->length > 0; text_take(rest, '\n')) {
        struct text line = first_line(*rest);
        bool may_be_item = is_item || !isdigit((unsigned char)*line.bytes) || starts_with(line, "1. ");
        if (line.length == 0 || level_of(line) > 0 || starts_with(line, "```") || starts_with(line, "|") ||
            (may_be_item && list_of(line) != NULL)) {
            break;
        }
    }
    return text_trim((struct text){start, (size_t)(rest->bytes - start)});
}

static void add_list(struct buffer *out, struct text *rest, const char *tag)
{
    buffer_add_format(out, "<%s>", tag);
    while (text_is(text_of(list_of(first_line(*rest))), tag)) {
        struct text item = take_paragraph(rest, true);
        take_item_mark(&item);
        add_element(out, "li", item);
        *rest = text_trim(*rest);
    }
    buffer_add_format(out, "</%s>", tag);
}

/* The anchor is that of GitHub, on which the pages' links rely: "Crashes, and time" has "crashes-and-time".
 */
static void add_heading(struct buffer *out, struct text line)
{
    size_t level = take_bytes(&line, level_of(line)).length;
    struct text title = text_trim(line);

    buffer_add_format(out, "<h%zu id=\"", level);
    for (size_t i = 0; i < title.length; i++) {
        unsigned char byte = (unsigned char)title.bytes[i];
        if (byte == ' ' || byte == '-') {
            buffer_add_char(out, '-');
        } else if (isalnum(byte) || byte == '_' || byte >= 0x80) {
            buffer_add_char(out, (char)tolower(byte));
        }
    }
    buffer_add_string(out, "\">");
    add_inline(out, title);
    buffer_add_format(out, "</h%zu>", level);
}

static void add_code(struct buffer *out, struct text *rest)
{
    buffer_add_string(out, "<pre>");
    text_take(rest, '\n');
    while (rest->length > 0) {
        struct text line = text_take(rest, '\n');
        if (starts_with(text_trim(line), "```")) {
            break;
        }
        diagram_add_escaped(out, line);
        buffer_add_char(out, '\n');
    }
    buffer_add_string(out, "</pre>");
}

/* A cell writes its own bars as \|. */
static void add_row(struct buffer *out, struct text line, const char *tag)
{
    struct buffer cell = {0};

    buffer_add_string(out, "<tr>");
    text_skip(&line, "|");
    while (line.length > 0) {
        buffer_clear(&cell);
        while (line.length > 0 && !text_skip(&line, "|")) {
            buffer_add_text(&cell, text_skip(&line, "\\|") ? text_of("|") : take_bytes(&line, 1));
        }
        add_element(out, tag, text_trim(buffer_text(&cell)));
    }
    buffer_add_string(out, "</tr>\n");
    buffer_free(&cell);
}

static void add_table(struct buffer *out, struct text *rest)
{
    buffer_add_string(out, "<table>");
    for (unsigned number = 0; starts_with(first_line(*rest), "|"); number++) {
        struct text line = text_trim(text_take(rest, '\n'));
        bool ends_head = number == 1 && count_leading(line, "|-: ") == line.length;
        if (!ends_head) {
            add_row(out, line, number == 0 ? "th" : "td");
        }
    }
    buffer_add_string(out, "</table>");
}

void markdown_add_html(struct buffer *out, struct text markdown)
{
    for (struct text rest = text_trim(markdown); rest.length > 0; rest = text_trim(rest)) {
        struct text line = first_line(rest);
        if (level_of(line) > 0) {
            add_heading(out, text_trim(text_take(&rest, '\n')));
        } else if (starts_with(line, "```")) {
            add_code(out, &rest);
        } else if (starts_with(line, "|")) {
            add_table(out, &rest);
        } else if (list_of(line) != NULL) {
            add_list(out, &rest, list_of(line));
        } else {
            add_element(out, "p", take_paragraph(&rest, false));
        }
        buffer_add_char(out, '\n');
    }
}

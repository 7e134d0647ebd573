#include "lab/base/wrap.h"

static void remove_last_spaces(struct buffer *out)
{
    while (out->length > 0 && out->bytes[out->length - 1] == ' ') {
        out->length--;
    }
}

static void begin_line(struct buffer *out, struct wrapping *wrapping)
{
    remove_last_spaces(out);
    buffer_add_format(out, "\n%*s", (int)wrapping->indent, "");
    wrapping->column = wrapping->indent;
}

static void add_word(struct buffer *out, struct text word, struct wrapping *wrapping)
{
    bool fits = wrapping->column + text_width(word) <= wrapping->limit;
    bool may_cut = wrapping->cuts_words && wrapping->limit > wrapping->indent;

    if (!fits && word.length > 0 && wrapping->column > wrapping->indent) {
        begin_line(out, wrapping);
    }
    while (may_cut && wrapping->indent + text_width(word) > wrapping->limit) {
        struct text piece = text_of_width(word, wrapping->limit - wrapping->indent);
        buffer_add_text(out, piece);
        begin_line(out, wrapping);
        word = (struct text){word.bytes + piece.length, word.length - piece.length};
    }
    buffer_add_text(out, word);
    wrapping->column += text_width(word);
}

void wrap_text(struct buffer *out, struct text text, struct wrapping wrapping)
{
    while (text.length > 0) {
        size_t length_before = text.length;
        struct text word = text_take(&text, ' ');
        add_word(out, word, &wrapping);
        if (length_before > word.length) { /* a space followed the word */
            buffer_add_char(out, ' ');
            wrapping.column++;
        }
    }
}

void wrap_paragraph(struct buffer *out, const char *head, const char *text)
{
    size_t indent = text_width(text_of(head));

    buffer_add_string(out, head);
    wrap_text(out, text_of(text), (struct wrapping){indent, indent, WRAP_COLUMNS, .cuts_words = true});
    remove_last_spaces(out);
    buffer_add_char(out, '\n');
}

#include "course/grade/handout/handout_comments.h"

#include "common/system/path.h"
#include "lab/base/encoding.h"

#include <stdlib.h>

#define OPENING_MARKS " \t#/*\""

static struct text without_ending(struct text text, const char *ending)
{
    size_t length = strlen(ending);
    bool has_it = text.length >= length && memcmp(text.bytes + text.length - length, ending, length) == 0;

    return text_trim((struct text){text.bytes, text.length - (has_it ? length : 0)});
}

/* The part of a line between the marks that open and close a comment. */
static struct text words_of(struct text line)
{
    while (line.length > 0 && strchr(OPENING_MARKS, line.bytes[0]) != nullptr) {
        line = (struct text){line.bytes + 1, line.length - 1};
    }
    return without_ending(without_ending(text_trim(line), "*/"), "\"\"\"");
}

static struct text translate(struct text table, struct text words)
{
    while (table.length > 0) {
        struct text entry = text_take(&table, '\n');
        struct text english = text_trim(text_take(&entry, '|'));
        if (text_equal(english, words) && text_trim(entry).length > 0) {
            return text_trim(entry);
        }
    }
    return words;
}

static void add_table(struct buffer *table, const char *path)
{
    char *text = utf8_from_file(path);

    buffer_add_format(table, "%s\n", text != nullptr ? text : "");
    free(text);
}

void handout_translate_comments(struct buffer *out, const struct exercise *exercise, struct text skeleton)
{
    const char *end = skeleton.bytes + skeleton.length;
    const char *copied = skeleton.bytes;
    struct buffer table = {};

    add_table(&table, PATH_OF("%s/" COMMENTS_FILE, exercise->folder));
    add_table(&table, PATH_OF("%s/lib/" COMMENTS_FILE, exercise->home));
    while (skeleton.length > 0) {
        struct text words = words_of(text_take(&skeleton, '\n'));
        if (words.length > 0) {
            buffer_add(out, copied, (size_t)(words.bytes - copied));
            buffer_add_text(out, translate(buffer_text(&table), words));
            copied = words.bytes + words.length;
        }
    }
    buffer_add(out, copied, (size_t)(end - copied));
    buffer_free(&table);
}

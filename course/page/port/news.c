#include "course/page/port/news.h"

#include "common/base/words.h"
#include "common/json/json.h"
#include "course/engine/base/symbol.h"
#include "course/page/port/imports.h"

#include <stdio.h>
#include <stdlib.h>

void news_begin_job(bool is_portuguese, struct arguments *words)
{
    struct buffer lines = {};

    setenv("LANG", is_portuguese ? "pt_BR" : "C", 1);
    words_open();
    page_add_result(&lines, page_arguments());
    for (struct text rest = buffer_text(&lines); rest.length > 0;) {
        arguments_add(words, LIST_OF(symbol_of(text_take(&rest, '\n'))->string));
    }
    buffer_free(&lines);
}

void news_open(struct buffer *message, const char *kind)
{
    json_add_string(message, "{\"kind\":", text_of(kind));
}

void news_tell(struct buffer *message)
{
    buffer_add_char(message, '}');
    fflush(stdout);
    page_tell(message->bytes, message->length);
    buffer_free(message);
}

void news_add_flag(struct buffer *out, const char *before, bool flag)
{
    json_add_value(out, before, text_of(flag ? "true" : "false"));
}

void news_begin_item(struct buffer *out)
{
    if (out->bytes[out->length - 1] != '[') {
        buffer_add_char(out, ',');
    }
}

#include "lab/base/diagram/html.h"

#include "common/base/words.h"
#include "lab/base/diagram/diagram.h"

void html_add_head(struct buffer *out, const char *title, const char *style)
{
    buffer_add_format(out,
                      "<!doctype html><html lang=\"%s\"><meta charset=\"utf-8\">"
                      "<meta name=\"viewport\" content=\"width=device-width\">\n",
                      words_are_portuguese() ? "pt-BR" : "en");
    html_add_element(out, "title", title);
    buffer_add_format(out, "\n<style>%s", style);
    diagram_add_style(out);
    buffer_add_string(out, "</style>\n");
}

void html_add_element(struct buffer *out, const char *tag, const char *text)
{
    struct text content = text_of(text);

    if (content.length > 0 && content.bytes[content.length - 1] == '\n') {
        content.length--;
    }
    buffer_add_format(out, "<%s>", tag);
    diagram_add_escaped(out, content);
    buffer_add_format(out, "</%.*s>", (int)strcspn(tag, " "), tag);
}

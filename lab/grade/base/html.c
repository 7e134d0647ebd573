#include "lab/grade/base/html.h"

#include "lab/diagram/diagram.h"

#define STYLE                                                                                                \
    ":root{color-scheme:light dark}"                                                                         \
    "body{font:1.1em/1.5 system-ui,sans-serif;max-width:56em;margin:2em auto;padding:0 1em}"                 \
    "p{white-space:pre-line}pre{overflow-x:auto;padding:1em;border:1px solid #8888;font-size:.85em}"         \
    "table{border-collapse:collapse}td,th{padding:.2em 1em .2em 0;text-align:left;vertical-align:top}"       \
    "th{border-bottom:1px solid #8888}figure{margin:1em 0}"

void html_start(struct buffer *out, const char *title)
{
    buffer_add_string(out, "<!doctype html><meta charset=\"utf-8\">"
                           "<meta name=\"viewport\" content=\"width=device-width\"><style>" STYLE);
    diagram_add_style(out);
    buffer_add_string(out, "</style>");
    html_add_element(out, "title", title);
    html_add_element(out, "h1", title);
}

void html_add_element(struct buffer *out, const char *tag, const char *text)
{
    buffer_add_format(out, "<%s>", tag);
    for (struct text rest = text_of(text); rest.length > 0;) {
        diagram_add_escaped(out, text_take(&rest, '\n'));
        if (rest.length > 0) {
            buffer_add_char(out, '\n');
        }
    }
    buffer_add_format(out, "</%s>", tag);
}

#include "course/grade/base/html.h"

#define STYLE                                                                                                \
    ":root{color-scheme:light dark}"                                                                         \
    "body{font:1.1em/1.5 system-ui,sans-serif;max-width:56em;margin:2em auto;padding:0 1em}"                 \
    "p{white-space:pre-line}pre{overflow-x:auto;padding:1em;border:1px solid #8888;font-size:.85em}"         \
    "table{border-collapse:collapse}td,th{padding:.2em 1em .2em 0;text-align:left;vertical-align:top}"       \
    "th{border-bottom:1px solid #8888}figure{margin:1em 0}"                                                  \
    "@media screen and (max-width:64em){body{overflow-wrap:break-word}table{display:block;overflow-x:auto}}"

void html_start(struct buffer *out, const char *title)
{
    html_add_head(out, title, STYLE);
    html_add_element(out, "h1", title);
}

#include "common/net/http/http_header.h"

#include "common/base/buffer.h"

#include <strings.h>

int http_header_end_name(llhttp_t *parser)
{
    buffer_add_char(parser->data, ':');
    return 0;
}

int http_header_end_value(llhttp_t *parser)
{
    buffer_add_char(parser->data, '\n');
    return 0;
}

struct text http_header_get(struct text headers, const char *name)
{
    size_t length = strlen(name);

    for (size_t at = 0; at + length < headers.length;) {
        const char *line = headers.bytes + at;
        const char *end = memchr(line, '\n', headers.length - at);
        size_t line_length = end != nullptr ? (size_t)(end - line) : headers.length - at;
        if (line_length > length && line[length] == ':' && strncasecmp(line, name, length) == 0) {
            return text_trim((struct text){line + length + 1, line_length - length - 1});
        }
        at += line_length + 1;
    }
    return (struct text){};
}

bool http_is_cross_site(struct text headers, struct text method)
{
    struct text site = http_header_get(headers, "sec-fetch-site");

    if (site.length > 0) {
        bool follows_link = text_is(http_header_get(headers, "sec-fetch-mode"), "navigate") &&
                            text_is_one_of(method, "GET HEAD");
        return !follows_link && !text_is_one_of(site, "same-origin none");
    }
    struct text origin = http_header_get(headers, "origin");
    if (origin.length == 0) {
        return false;
    }
    /* The host "localhost:8501" has the origin "http://localhost:8501". */
    bool has_scheme = text_skip(&origin, "http://") || text_skip(&origin, "https://");
    return !has_scheme || origin.length == 0 || !text_equal(origin, http_header_get(headers, "host"));
}

bool http_is_from_browser(struct text headers)
{
    struct text agent = http_header_get(headers, "user-agent");

    return text_skip(&agent, "Mozilla/") || http_header_get(headers, "origin").bytes != nullptr;
}

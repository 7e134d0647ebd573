#include "common/net/amqp/amqp_url.h"

#include "common/base/text.h"
#include "common/base/words.h"
#include "common/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN_BYTES 120 /* of a URL in an error message */

/* ---- pieces of text ---- */

static const char *find(struct text text, char wanted)
{
    return text.length > 0 ? memchr(text.bytes, wanted, text.length) : nullptr;
}

static const char *find_last(struct text text, char wanted)
{
    return text.length > 0 ? memrchr(text.bytes, wanted, text.length) : nullptr;
}

static struct text from(struct text text, const char *place)
{
    return (struct text){place, text.length - (size_t)(place - text.bytes)};
}

static struct text before(struct text text, const char *place)
{
    return (struct text){text.bytes, (size_t)(place - text.bytes)};
}

/* Splits `text` at the first `separator`. Without one, `rest` has no bytes. */
static struct text cut(struct text text, char separator, struct text *rest)
{
    const char *place = find(text, separator);

    *rest = place != nullptr ? from(text, place + 1) : (struct text){};
    return place != nullptr ? before(text, place) : text;
}

static bool read_port(struct text text, uint16_t *port)
{
    int64_t number = 0;
    bool is_port = text_to_int(text, 1, UINT16_MAX, &number);

    *port = (uint16_t)number;
    return is_port;
}

/* ---- error messages ---- */

/* Hides everything that could be part of a password, even in a malformed URL. */
static void mask(struct text url, char out[SHOWN_BYTES])
{
    const char *scheme_end = memmem(url.bytes, url.length, "://", 3);
    struct text rest = scheme_end != nullptr ? from(url, scheme_end + 3) : url;
    const char *at = find_last(rest, '@');
    const char *colon = find(rest, ':');
    struct text head = url;
    struct text tail = text_of("");
    struct text path;
    uint16_t port;

    if (at != nullptr) {
        bool user_first = scheme_end != nullptr && colon != nullptr && colon < at;
        head = before(url, user_first ? colon + 1 : rest.bytes);
        tail = from(rest, at);
    } else if (colon != nullptr && rest.bytes[0] != '[' &&
               !read_port(cut(from(rest, colon + 1), '/', &path), &port)) {
        head = before(url, colon + 1);
    }
    const char *stars = head.length < url.length ? "***" : "";
    snprintf(out, SHOWN_BYTES, "%.*s%s%.*s", (int)head.length, head.bytes, stars, (int)tail.length,
             tail.bytes);
    text_make_printable(out);
}

static int refuse(struct error *error, struct text url, const char *what)
{
    char shown[SHOWN_BYTES];

    mask(url, shown);
    error_set(error, ERROR_CONFIG, "AMQP_URL is \"%s\"", shown);
    error_because(error, what);
    error_because(error,
                  "use amqp://user:password@host:port/vhost or amqps://, with commas between several URLs");
    return ERROR_CONFIG;
}

/* ---- reading ---- */

/* Decodes percent escapes. Returns false for a bad escape, a NUL or a text that is too long. */
static bool decode(struct text text, char out[AMQP_URL_PART])
{
    size_t length = 0;

    for (size_t i = 0; i < text.length; i++) {
        char c = text.bytes[i];
        if (c == '%' && !text_unescape(text, &i, &c)) {
            return false;
        }
        if (c == '\0' || length + 1 == AMQP_URL_PART) {
            return false;
        }
        out[length++] = c;
    }
    out[length] = '\0';
    return true;
}

/* Reads "host:port". Returns nullptr, or an error message. */
static const char *read_place(struct amqp_url *url, struct text place)
{
    bool brackets = text_skip(&place, "[");
    struct text port;
    struct text host = cut(place, brackets ? ']' : ':', &port);

    if (brackets && port.bytes != nullptr && port.length == 0) {
        port.bytes = nullptr;
    } else if (brackets && !text_skip(&port, ":")) {
        return N_("write an IPv6 address in [ ]");
    }
    if (!text_is_name(host, AMQP_URL_PART - 1, brackets ? ":.-_%" : ".-_")) {
        return N_("the host is not a valid name or address");
    }
    if (port.bytes != nullptr && !read_port(port, &url->port)) {
        /* xgettext:no-c-format */
        return N_("the port is not a number from 1 to 65535 (in a user name or a password, : is written %3A, "
                  "/ %2F, @ %40, a comma %2C)");
    }
    snprintf(url->broker, sizeof url->broker, brackets ? "[%.*s]:%u" : "%.*s:%u", (int)host.length,
             host.bytes, (unsigned)url->port);
    return decode(host, url->host) ? nullptr : N_("the host has an invalid escape");
}

/* Returns nullptr, or an error message. */
static const char *read_url(struct amqp_url *url, struct text text)
{
    struct text path;
    struct text password;
    struct text rest = text;

    url->tls = text_skip(&rest, "amqps://");
    if (!url->tls && !text_skip(&rest, "amqp://")) {
        if (text.length == 0) {
            return N_("an address is empty");
        }
        return N_("it does not start with amqp:// or amqps://");
    }
    url->port = url->tls ? 5671 : 5672;
    const char *last_at = find_last(rest, '@');
    bool is_in_login = last_at != nullptr && find(before(rest, last_at), '?') != nullptr;
    if (is_in_login || find(rest, '#') != nullptr) {
        /* xgettext:no-c-format */
        return N_("in a user name, a password or a virtual host, # is written %23 and ? %3F");
    }
    if (find(rest, '?') != nullptr) {
        return N_("options after ? are not supported (use variables such as AMQP_HEARTBEAT)");
    }
    struct text place = cut(rest, '/', &path);
    const char *at = find_last(place, '@');
    struct text user = cut(at != nullptr ? before(place, at) : text_of("guest:guest"), ':', &password);
    if (!decode(user, url->user) || !decode(password, url->password)) {
        /* xgettext:no-c-format */
        return N_(
            "the user name or the password has an invalid escape, or is too long (% itself is written %25)");
    }
    const char *wrong = read_place(url, at != nullptr ? from(place, at + 1) : place);
    if (wrong != nullptr) {
        return wrong;
    }
    struct text vhost = path.length > 0 ? path : text_of("/");
    if (find(path, '/') != nullptr || !decode(vhost, url->vhost)) {
        /* xgettext:no-c-format */
        return N_("the virtual host is invalid (a / in its name is written %2F)");
    }
    return nullptr;
}

int amqp_url_list_read(struct amqp_url_list *list, const char *text, struct error *error)
{
    struct text rest = text_of(text);
    size_t capacity = 0;

    *list = (struct amqp_url_list){};
    do {
        struct text url = text_trim(cut(rest, ',', &rest));
        const char *wrong = read_url(memory_add(list->urls, list->count, capacity), url);
        if (wrong != nullptr) {
            amqp_url_list_free(list);
            return refuse(error, url, wrong);
        }
    } while (rest.bytes != nullptr);
    return 0;
}

void amqp_url_list_free(struct amqp_url_list *list)
{
    free(list->urls);
    *list = (struct amqp_url_list){};
}

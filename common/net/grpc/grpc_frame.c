#include "common/net/grpc/grpc_frame.h"

#include "common/memory.h"

#include <stdio.h>
#include <strings.h>
#include <sys/param.h>

/* ---- messages ---- */

void grpc_reader_start(struct grpc_reader *reader, size_t limit)
{
    reader->limit = limit;
    reader->prefix_length = reader->message_length = 0;
    buffer_clear(&reader->message);
}

static enum grpc_status check_prefix(struct grpc_reader *reader, struct error *error)
{
    const uint8_t *prefix = reader->prefix;

    reader->message_length =
        (size_t)prefix[1] << 24 | (size_t)prefix[2] << 16 | (size_t)prefix[3] << 8 | (size_t)prefix[4];
    if (prefix[0] == 1) {
        error_set(error, ERROR_FIELD_VALUE,
                  "the message is compressed: only the identity encoding is supported");
        return GRPC_UNIMPLEMENTED;
    }
    if (prefix[0] != 0) {
        error_set(error, ERROR_FIELD_VALUE, "the message starts with the flag %u, which must be 0 or 1",
                  (unsigned)prefix[0]);
        return GRPC_INTERNAL;
    }
    if (reader->message_length > reader->limit) {
        error_set(error, ERROR_TOO_LONG, "the message is %zu bytes long; the limit is %zu",
                  reader->message_length, reader->limit);
        return GRPC_RESOURCE_EXHAUSTED;
    }
    return GRPC_OK;
}

enum grpc_status grpc_reader_feed(struct grpc_reader *reader, const uint8_t *bytes, size_t length,
                                  struct error *error)
{
    while (length > 0 && reader->prefix_length < GRPC_PREFIX_LENGTH) {
        reader->prefix[reader->prefix_length++] = *bytes++;
        length--;
        if (reader->prefix_length == GRPC_PREFIX_LENGTH) {
            enum grpc_status status = check_prefix(reader, error);
            if (status != GRPC_OK) {
                return status;
            }
        }
    }
    if (length > reader->message_length - reader->message.length) {
        error_set(error, ERROR_TOO_LONG, "this call takes one message, but got more than one");
        return GRPC_UNIMPLEMENTED;
    }
    buffer_add(&reader->message, (const char *)bytes, length);
    return GRPC_OK;
}

enum grpc_status grpc_reader_end(const struct grpc_reader *reader, struct error *error)
{
    if (reader->prefix_length == 0) {
        error_set(error, ERROR_FIELD_MISSING, "this call takes one message, but got none");
        return GRPC_UNIMPLEMENTED;
    }
    if (reader->prefix_length < GRPC_PREFIX_LENGTH || reader->message.length < reader->message_length) {
        error_set(error, ERROR_TOO_LONG, "the message is truncated: %zu of %zu bytes arrived",
                  reader->prefix_length + reader->message.length,
                  GRPC_PREFIX_LENGTH + reader->message_length);
        return GRPC_INTERNAL;
    }
    return GRPC_OK;
}

char *grpc_frame_new(struct text message, size_t spare)
{
    size_t length = message.length;
    const uint8_t prefix[GRPC_PREFIX_LENGTH] = {0, length >> 24, length >> 16, length >> 8, length};
    char *frame = memory_new(sizeof prefix + length + spare);

    memcpy(frame, prefix, sizeof prefix);
    if (length > 0) {
        memcpy(frame + sizeof prefix, message.bytes, length);
    }
    return frame;
}

/* ---- timeouts ---- */

#define TIMEOUT_NUMBER_MAX 99999999 /* eight digits */

bool grpc_timeout_read(struct text text, uint64_t *timeout_ms)
{
    static const struct {
        char letter;
        uint64_t ms, per; /* `per` units last `ms` milliseconds */
    } units[] = {{'S', 1000, 1},  {'m', 1, 1},    {'H', 3600000, 1},
                 {'M', 60000, 1}, {'u', 1, 1000}, {'n', 1, 1000000}};
    int64_t count;

    if (text.length < 2 || text.length > GRPC_TIMEOUT_LENGTH ||
        !text_to_int((struct text){text.bytes, text.length - 1}, 0, INT64_MAX, &count)) {
        return false;
    }
    for (size_t i = 0; i < COUNT_OF(units); i++) {
        if (units[i].letter == text.bytes[text.length - 1]) {
            *timeout_ms = ((uint64_t)count * units[i].ms + units[i].per - 1) / units[i].per;
            return true;
        }
    }
    return false;
}

size_t grpc_timeout_write(char out[GRPC_TIMEOUT_LENGTH + 1], uint64_t timeout_ms)
{
    bool in_seconds = timeout_ms % 1000 == 0 || timeout_ms > TIMEOUT_NUMBER_MAX;
    uint64_t number = in_seconds ? timeout_ms / 1000 : timeout_ms;

    return (size_t)snprintf(out, GRPC_TIMEOUT_LENGTH + 1, "%u%c", (unsigned)MIN(number, TIMEOUT_NUMBER_MAX),
                            in_seconds ? 'S' : 'm');
}

/* ---- other headers ---- */

const char *grpc_status_name(int status)
{
    static _Thread_local char unnamed[24];
#define X(name, number) [number] = #name,
    static const char *const names[] = {GRPC_STATUSES(X)};
#undef X

    if (status >= 0 && (size_t)status < COUNT_OF(names)) {
        return names[status];
    }
    snprintf(unnamed, sizeof unnamed, "STATUS_%d", status);
    return unnamed;
}

void grpc_sentence_encode(struct buffer *out, struct text sentence)
{
    for (size_t i = 0; i < sentence.length && i < GRPC_SENTENCE_MAX; i++) {
        unsigned char c = (unsigned char)sentence.bytes[i];
        if (c >= 0x20 && c <= 0x7E && c != '%') {
            buffer_add_char(out, (char)c);
        } else {
            buffer_add_format(out, "%%%02X", c);
        }
    }
}

void grpc_sentence_decode(struct buffer *out, struct text encoded)
{
    size_t start = out->length;

    for (size_t i = 0; i < encoded.length; i++) {
        char c = encoded.bytes[i];
        if (c == '%') {
            (void)text_unescape(encoded, &i, &c); /* an invalid escape stays as it is */
        }
        buffer_add_char(out, c != '\0' ? c : '?');
    }
    text_make_printable(buffer_string(out) + start); /* may shorten the text */
    out->length = start + strlen(out->bytes + start);
}

bool grpc_content_type_is_grpc(struct text content_type)
{
    static const char wanted[] = "application/grpc";
    const size_t length = sizeof wanted - 1;

    if (content_type.length < length || strncasecmp(content_type.bytes, wanted, length) != 0) {
        return false;
    }
    return content_type.length == length || content_type.bytes[length] == '+' ||
           content_type.bytes[length] == ';';
}

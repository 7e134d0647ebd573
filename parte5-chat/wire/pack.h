/* MessagePack, value by value.
 *
 *     [ 0x82 ][ 0xa7 "service" ][ 0xa5 "login" ][ 0xa4 "data" ][ 0x83 … ]
 *       map      string            string          string        map
 *       of 2
 *
 * msgpack-c does the writing. Its reader trusts the input: five bytes that announce a hundred million values
 * make it allocate 4 GiB. So this reader works in place, allocates nothing, and checks every length and the
 * depth. */
#ifndef ORDEM_CHAT_PACK_H
#define ORDEM_CHAT_PACK_H

#include "common/base/buffer.h"
#include "common/base/error.h"

#include <msgpack.h>

#define PACK_DEPTH_MAX 32 /* levels of arrays and maps, in MessagePack and in JSON */

enum pack_kind {
    PACK_NIL,
    PACK_BOOLEAN,
    PACK_INTEGER,
    PACK_FLOAT, /* also a whole number beyond 63 bits */
    PACK_STRING,
    PACK_BYTES,
    PACK_ARRAY,
    PACK_MAP,
    PACK_EXTENSION,
};

/* A value, or the head of an array or map, whose items follow. */
struct pack_value {
    enum pack_kind kind;
    bool boolean;
    int64_t integer;
    double number;
    struct text text; /* a string or bytes; points into the input; not checked for UTF-8 */
    uint32_t count;   /* the number of an array's values or a map's pairs; else 0 */
};

/* After an error every further value is nil, so the caller needs to check `code` only at the end. */
struct pack_reader {
    const char *at, *end; /* the input that is not read yet */
    struct error *error;  /* receives the first error; may be nullptr */
    int code;             /* ERROR_NOT_MESSAGEPACK: the input is truncated, invalid or nested too deeply */
};

/* Returns "string", "array" … for error messages. */
const char *pack_kind_name(enum pack_kind kind);

struct pack_value pack_read(struct pack_reader *reader);

/* Skips the items of the array or map whose head was just read. Does nothing for other values. */
void pack_skip(struct pack_reader *reader, const struct pack_value *head);

/* Returns a packer that appends to `out`, which must not move. */
msgpack_packer pack_onto(struct buffer *out);

void pack_text(msgpack_packer *packer, struct text text);
void pack_boolean(msgpack_packer *packer, bool value);

/* JSON messages are converted to MessagePack after receiving and from it before sending, so one codec serves
 * both. */

/* Appends a JSON object to `out` as MessagePack, including repeated names. ERROR_NOT_UTF8; ERROR_NOT_JSON,
 * also for lone surrogates and beyond PACK_DEPTH_MAX. After an error `out` is invalid. */
int pack_from_json(struct text json, struct buffer *out, struct error *error);

/* Appends a value that this program packed to `out` as JSON. Keys must be strings; floats and extensions are
 * not supported. */
void pack_to_json(struct text packed, struct buffer *out);

#endif

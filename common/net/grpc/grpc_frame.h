/* The content that gRPC puts inside HTTP/2: length-prefixed messages, and texts in headers. Pure.
 *
 *     message   flag (1 byte: 0, or 1 for compressed) | length (4 bytes, big-endian) | that many bytes
 *     timeout   "grpc-timeout: 10S"          1 to 8 digits and one of H M S m u n
 *     status    "grpc-message: 100%25 sure"  every byte but plain ASCII as % and two hexadecimal digits */
#ifndef ORDEM_GRPC_FRAME_H
#define ORDEM_GRPC_FRAME_H

#include "common/base/buffer.h"
#include "common/base/error.h"
#include "common/net/grpc/grpc_status.h"

#define GRPC_PREFIX_LENGTH  5
#define GRPC_TIMEOUT_LENGTH 9    /* characters, at most */
#define GRPC_SENTENCE_MAX   1024 /* bytes of a sentence in grpc-message, before it is encoded */

/* Reads the one message of a unary call piece by piece. */
struct grpc_reader {
    size_t limit; /* bytes of the longest allowed message */
    uint8_t prefix[GRPC_PREFIX_LENGTH];
    size_t prefix_length;  /* bytes of the prefix that have arrived */
    size_t message_length; /* as announced by the complete prefix */
    struct buffer message; /* the owner frees it */
};

/* Starts a message of up to `limit` bytes. The reader is zeroed, or reuses the memory of its previous
 * message. */
void grpc_reader_start(struct grpc_reader *reader, size_t limit);

/* Consumes the next piece. Memory grows with the received bytes, not with the announced length. Returns
 * GRPC_OK, RESOURCE_EXHAUSTED (longer than the limit), UNIMPLEMENTED (compressed, or a second message) or
 * INTERNAL (unknown flag). */
enum grpc_status grpc_reader_feed(struct grpc_reader *reader, const uint8_t *bytes, size_t length,
                                  struct error *error);

/* Ends the input. Returns GRPC_OK after exactly one message; else UNIMPLEMENTED (none) or INTERNAL (cut
 * short). */
enum grpc_status grpc_reader_end(const struct grpc_reader *reader, struct error *error);

/* Returns a copy of `message` after its prefix, with `spare` more bytes at the end. The caller frees it. */
char *grpc_frame_new(struct text message, size_t spare);

/* Parses a timeout into milliseconds, rounded up. Returns false if it is invalid. */
bool grpc_timeout_read(struct text text, uint64_t *timeout_ms);

/* Writes a timeout of at most 99,999,999 seconds, and a NUL. Returns its length without the NUL. */
size_t grpc_timeout_write(char out[GRPC_TIMEOUT_LENGTH + 1], uint64_t timeout_ms);

/* Appends the first GRPC_SENTENCE_MAX bytes of a sentence, encoded for grpc-message. */
void grpc_sentence_encode(struct buffer *out, struct text sentence);

/* Appends a decoded grpc-message, without control characters. */
void grpc_sentence_decode(struct buffer *out, struct text encoded);

/* True for "application/grpc", optionally followed by "+proto" or ";charset". */
bool grpc_content_type_is_grpc(struct text content_type);

#endif

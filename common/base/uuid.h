/* Identifiers of messages: random UUIDs (RFC 9562, version 4). */
#ifndef ORDEM_UUID_H
#define ORDEM_UUID_H

#include "common/base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define UUID_LENGTH 36

struct uuid {
    char text[UUID_LENGTH + 1]; /* "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx", lower case, NUL-terminated */
};

/* Creates a UUID from the caller's 16 random bytes. */
struct uuid uuid_from_bytes(const uint8_t bytes[16]);

/* Creates a UUID from the kernel's random numbers. */
struct uuid uuid_new(void);

/* True for 8-4-4-4-12 hexadecimal digits, of any UUID version. */
bool uuid_is_valid(struct text text);

/* Converts a valid UUID, in any letter case, to its 16 bytes. */
void uuid_to_bytes(struct text text, uint8_t bytes[16]);

/* The inverse of uuid_to_bytes. */
struct uuid uuid_format(const uint8_t bytes[16]);

#endif

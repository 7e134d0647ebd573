/* Valid names of users, channels and servers. A name must be safe as a topic, in a file, on a terminal and in
 * a path. */
#ifndef ORDEM_CHAT_NAMES_H
#define ORDEM_CHAT_NAMES_H

#include "common/base/error.h"
#include "common/base/text.h"

#define NAME_MAX_LENGTH 64        /* bytes */
#define NAME_OF_SERVERS "servers" /* the topic on which servers announce their coordinator */

/* Accepts 1 to NAME_MAX_LENGTH bytes of UTF-8 without control characters, "/", "\" or outer spaces, except
 * ".", ".." and NAME_OF_SERVERS. `what` names the field in the error: ERROR_TOO_LONG, ERROR_NOT_UTF8,
 * ERROR_FIELD_VALUE. */
int name_check(struct text name, const char *what, struct error *error);

#endif

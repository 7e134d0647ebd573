/* Guesses what the refusal of a third-party server means. Its reason is free text. */
#ifndef ORDEM_CHAT_FOREIGN_REFUSAL_H
#define ORDEM_CHAT_FOREIGN_REFUSAL_H

#include "parte5-chat/wire/chat_message.h"

/* True if the reason has a letter: a third-party server may give none, or only "?". */
bool refusal_has_reason(const struct chat_message *answer);

/* True if a third-party server's reason says, in English or Portuguese, that it does not know the service. */
bool refusal_is_of_service(const struct chat_message *answer);

#endif

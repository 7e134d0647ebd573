/* Refusals. Their English texts are part of the protocol; the client shows its own sentence for each. */
#ifndef ORDEM_CHAT_REFUSAL_H
#define ORDEM_CHAT_REFUSAL_H

#include "parte5-chat/wire/chat_message.h"

/* Appends the sentence for a reason to `out`, in the user's language. For an unknown reason, appends it
 * unchanged and returns false. */
bool refusal_translate(struct text reason, struct buffer *out);

/* Returns the reason of a refusal, from the field that its service uses for it. */
struct text refusal_reason(const struct chat_message *answer);

/* True if the reason is a failure of the chat, and not a fault of the request. */
bool refusal_is_outage(const struct chat_message *answer);

/* True if the reason may end without an operator, or may not hold at the next server. Every client then
 * retries until its own timeout. */
bool refusal_is_temporary(const struct chat_message *answer);

/* Adds `outcome` to the refusal of a write. `attempted`: a server may have received or stored the write
 * already. */
void refusal_set_outcome(struct chat_message *answer, bool attempted);

/* Returns true if the refused write may still take effect. A third-party server may send no `outcome`;
 * the reason then decides. */
bool refusal_is_possibly_done(const struct chat_message *answer);

#endif

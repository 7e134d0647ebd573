/* A ticket is the address that our broker puts before each request. Every server returns it with the answer.
 *
 * Many third-party clients send no request id, and never repeat a request. So the broker repeats it for them,
 * with the same ticket, and our primary takes the ticket for the request id. A server that does not do so
 * would execute each repetition. The broker tells the two kinds apart by the mark on the tickets that return.
 */
#ifndef ORDEM_CHAT_TICKET_H
#define ORDEM_CHAT_TICKET_H

#include "common/base/text.h"

#define TICKET_TAG "ticket"

enum ticket_mark {
    TICKET_UNREAD,    /* as the broker sends it, and as a third-party server returns it */
    TICKET_BACKUP,    /* a backup has read it; that says nothing about the primary */
    TICKET_PRIMARY,   /* the primary has read it, and so recognises repetitions */
    TICKET_ROLL_CALL, /* unread, and the broker wants only the mark (roll_call.h) */
};

/* These bytes are the frame. */
struct ticket {
    char tag[sizeof TICKET_TAG]; /* tells a ticket from the address of another broker */
    uint8_t mark;                /* an enum ticket_mark */
    uint8_t number[16];          /* random */
};

/* Returns false if the frame is not a ticket. */
bool ticket_read(struct text frame, struct ticket *ticket);

/* The frame points into the ticket. */
struct text ticket_frame(const struct ticket *ticket);

#endif

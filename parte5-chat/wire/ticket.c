#include "parte5-chat/wire/ticket.h"

bool ticket_read(struct text frame, struct ticket *ticket)
{
    if (frame.length != sizeof *ticket || memcmp(frame.bytes, TICKET_TAG, sizeof TICKET_TAG) != 0) {
        return false;
    }
    memcpy(ticket, frame.bytes, sizeof *ticket);
    return true;
}

struct text ticket_frame(const struct ticket *ticket)
{
    return (struct text){(const char *)ticket, sizeof *ticket};
}

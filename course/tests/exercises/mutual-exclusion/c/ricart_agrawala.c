/* Ricart and Agrawala: ask all nodes, and enter when all have replied. */
#include "ordem.h"

static enum { RELEASED, WANTED, HELD } state;
static long now, asked_at;
static int missing; /* replies */
static bool deferred[MOST_NODES + 1];

static void acquire(void)
{
    state = WANTED;
    asked_at = ++now;
    missing = node_count - 1;
    for (int other = 1; other <= node_count; other++) {
        if (other != self) {
            send_to(other, "{'type':'request','time':%ld}", asked_at);
        }
    }
}

static void release(void)
{
    state = RELEASED;
    for (int other = 1; other <= node_count; other++) {
        if (deferred[other]) {
            deferred[other] = false;
            send_to(other, "{'type':'reply'}");
        }
    }
}

void on_request(const char *body)
{
    if (is_type(body, "acquire")) {
        acquire();
    } else {
        release();
    }
}

void on_message(int sender, const char *body)
{
    if (is_type(body, "request")) {
        long time = number(body, "time");
        now = (time > now ? time : now) + 1;
        bool is_first = asked_at < time || (asked_at == time && self < sender);
        if (state == HELD || (state == WANTED && is_first)) {
            deferred[sender] = true;
        } else {
            send_to(sender, "{'type':'reply'}");
        }
    } else {
        missing--;
        if (missing == 0) {
            state = HELD;
            output("{'type':'enter'}");
        }
    }
}

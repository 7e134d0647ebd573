/* The server sends its time five times a second. A node adds half of the longest delay. */
#include "ordem.h"

enum { SERVER = 1, HALF_DELAY_MS = 50 };

static bool is_set, is_asked;
static long long correction, shown;

static void answer(void)
{
    if (is_set && is_asked) {
        is_asked = false;
        shown = now() + correction > shown ? now() + correction : shown;
        output("{'type':'time','ms':%lld}", shown);
    }
}

void on_timer(const char *name)
{
    for (int node = SERVER + 1; node <= node_count; node++) {
        send_to(node, "{'type':'beacon','time':%lld}", now());
    }
    set_timer(name, 200, 200);
}

void on_start(void)
{
    if (self == SERVER) {
        is_set = true;
        on_timer("beacon");
    }
}

void on_message(int sender, const char *body)
{
    (void)sender;
    correction = number(body, "time") + HALF_DELAY_MS - now();
    is_set = true;
    answer();
}

void on_request(const char *body)
{
    (void)body;
    is_asked = true;
    answer();
}

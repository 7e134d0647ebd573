/* Attiya, Bar-Noy and Dolev. A copy is JSON: {'number':1,'writer':'a','value':'a'}. */
#include "ordem.h"

#include <string.h>

#define EMPTY "{'number':0,'writer':'','value':null}"

enum { OPERATIONS_MAX = 100 };

static struct operation {
    const char *request, *copy;
    int phase; /* 1 or 2; 0 when it is answered */
    unsigned heard;
} operations[OPERATIONS_MAX];
static int count;

static bool is_newer(const char *copy, const char *other)
{
    long difference = number(copy, "number") - number(other, "number");

    return difference != 0 ? difference > 0 : strcmp(string(copy, "writer"), string(other, "writer")) > 0;
}

static void ask_all(const struct operation *operation)
{
    for (int node = 1; node <= node_count; node++) {
        send_to(node, "{'type':'ask','id':%s,'key':%s,'phase':%d,'copy':%s}", field(operation->request, "id"),
                field(operation->request, "key"), operation->phase, operation->copy);
    }
    set_timer("retry", 200, 400);
}

void on_request(const char *body)
{
    operations[count] = (struct operation){.request = body, .copy = json(EMPTY), .phase = 1};
    ask_all(&operations[count++]);
}

void on_timer(const char *name)
{
    (void)name;
    for (int i = 0; i < count; i++) {
        if (operations[i].phase != 0) {
            ask_all(&operations[i]);
        }
    }
}

static void on_reply(struct operation *operation, int sender, const char *copy)
{
    const char *request = operation->request;

    if (operation->phase == 1 && is_newer(copy, operation->copy)) {
        operation->copy = copy;
    }
    operation->heard |= 1U << sender;
    if (2 * __builtin_popcount(operation->heard) <= node_count) {
        return;
    }
    if (operation->phase == 2) {
        operation->phase = 0;
        output("{'type':'answer','id':%s,'value':%s}", field(request, "id"), field(operation->copy, "value"));
        return;
    }
    if (!is_type(request, "read")) {
        operation->copy =
            json("{'number':%ld,'writer':%s,'value':%s}", number(operation->copy, "number") + 1,
                 field(request, "id"), is_type(request, "write") ? field(request, "value") : "null");
    }
    operation->phase = 2;
    operation->heard = 0;
    ask_all(operation);
}

void on_message(int sender, const char *body)
{
    const char *copy = field(body, "copy");
    long phase = number(body, "phase");

    if (is_type(body, "ask")) {
        const char *own = load(string(body, "key"), EMPTY);
        if (phase == 2 && is_newer(copy, own)) {
            save(string(body, "key"), "%s", copy);
        }
        send_to(sender, "{'type':'reply','id':%s,'phase':%ld,'copy':%s}", field(body, "id"), phase, own);
        return;
    }
    for (int i = 0; i < count; i++) {
        if (operations[i].phase == phase &&
            strcmp(string(operations[i].request, "id"), string(body, "id")) == 0) {
            on_reply(&operations[i], sender, copy);
        }
    }
}

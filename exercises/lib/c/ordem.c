/* The actions of a node, and its disk. */
#include "ordem.h"

#include "ordem_inside.h"

#include <stdio.h>
#include <string.h>

enum { NAME_SIZE = 16 };
enum { SHORT_TIMER_MS = 10 }; /* a shorter time may be meant as seconds, so the lab gets its line */

/* The values that this node has saved, the newest first. It is a global variable, so each node has its own.
 */
static struct saved {
    const char *key, *value;
    struct saved *next;
} *disk;

int self, node_count;
bool restarted;
const char *given;

static const char *checked_body(const char *function, const char *format, va_list arguments)
{
    const char *body = ordem_checked_json(function, format, arguments);
    const char *type = ordem_member(body, "type").start;
    if (!type || *type != '"') {
        ordem_fail("%s: the body must be an object with a type, such as {'type':'hello'}",
                   "%s: o corpo deve ser um objeto com type, como {'type':'hello'}", function);
    }
    return body;
}

void send_to(int node, const char *body, ...)
{
    if (node < 1 || node > node_count) {
        ordem_fail("send_to: %d is not a node. The nodes are 1 to %d",
                   "send_to: %d não é um nó. Os nós vão de 1 a %d", node, node_count);
    }
    va_list arguments;
    va_start(arguments, body);
    ordem_act("[\"send\",\"node%d\",%s]", node, checked_body("send_to", body, arguments));
    va_end(arguments);
}

void output(const char *body, ...)
{
    va_list arguments;
    va_start(arguments, body);
    ordem_act("[\"output\",%s]", checked_body("output", body, arguments));
    va_end(arguments);
}

void set_timer(const char *name, int ms, int at_most_ms)
{
    if (ms < 0 || ms > at_most_ms) {
        ordem_fail("set_timer: the times must be 0 ms or more, the smaller one first",
                   "set_timer: os tempos devem ser de 0 ms ou mais, o menor primeiro");
    }
    if (0 < at_most_ms && at_most_ms < SHORT_TIMER_MS) {
        ordem_act("[\"timer\",%s,%d,%d,%s]", quoted(name), ms, at_most_ms, ordem_where());
    } else {
        ordem_act("[\"timer\",%s,%d,%d]", quoted(name), ms, at_most_ms);
    }
}

void cancel_timer(const char *name)
{
    ordem_act("[\"cancel\",%s]", quoted(name));
}

static struct saved *find_saved(const char *key)
{
    struct saved *saved = disk;
    while (saved && strcmp(saved->key, key) != 0) {
        saved = saved->next;
    }
    return saved;
}

void ordem_store(const char *key, const char *value)
{
    struct saved *saved = find_saved(key);
    if (!saved) {
        saved = ordem_allocate(sizeof *saved);
        *saved = (struct saved){.key = ordem_copy((struct ordem_span){key, strlen(key)}), .next = disk};
        disk = saved;
    }
    saved->value = value;
}

void save(const char *key, const char *value, ...)
{
    va_list arguments;
    va_start(arguments, value);
    const char *text = ordem_checked_json("save", value, arguments);
    va_end(arguments);
    ordem_act("[\"save\",%s,%s]", quoted(key), text);
    ordem_store(key, text);
}

const char *load(const char *key, const char *otherwise)
{
    const struct saved *saved = find_saved(key);
    if (saved) {
        return saved->value;
    }
    return otherwise ? ordem_double_quotes(otherwise) : NULL;
}

const char *node_name(int node)
{
    if (node < 1 || node > node_count) {
        ordem_fail("node_name: %d is not a node. The nodes are 1 to %d",
                   "node_name: %d não é um nó. Os nós vão de 1 a %d", node, node_count);
    }
    char *name = ordem_allocate(NAME_SIZE);
    snprintf(name, NAME_SIZE, "node%d", node);
    return name;
}

int node_number(const char *name)
{
    for (int node = 1; name && node <= node_count; node++) {
        if (strcmp(name, node_name(node)) == 0) {
            return node;
        }
    }
    ordem_fail("node_number: %s is not a node", "node_number: %s não é um nó", quoted(name));
}

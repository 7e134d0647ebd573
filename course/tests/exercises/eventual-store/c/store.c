/* The state is on the disk: a copy for each key, and a count under each node's name. Both have a version, so
 * one rule merges them. A node sends one message for each item. */
#include "ordem.h"

#include <string.h>

#define EMPTY "{'version':0,'value':null}"

static long version_of(const char *name)
{
    return number(load(name, EMPTY), "version");
}

/* The list of names is saved first, so that a crash cannot hide an item. */
static void store(const char *name, const char *item)
{
    const char *names = load("names", "[]");

    if (strstr(names, quoted(name)) == NULL) {
        save("names", "%s", list_append(names, "%s", quoted(name)));
    }
    save(name, "%s", item);
}

void on_start(void)
{
    set_timer("gossip", 300, 600);
}

void on_request(const char *body)
{
    const char *result = "null";

    if (is_type(body, "read")) {
        result = field(load(string(body, "key"), EMPTY), "value");
    } else if (is_type(body, "increment")) {
        store(node_name(self), json("{'version':%ld}", version_of(node_name(self)) + 1));
    } else if (is_type(body, "count")) {
        long total = 0;
        for (int node = 1; node <= node_count; node++) {
            total += version_of(node_name(node));
        }
        result = json("%ld", total);
    } else { /* the last digit of a version is its writer */
        long version = (version_of(string(body, "key")) / 10 + 1) * 10 + self;
        const char *value = is_type(body, "write") ? field(body, "value") : "null";
        store(string(body, "key"), json("{'version':%ld,'value':%s}", version, value));
    }
    output("{'type':'answer','id':%s,'value':%s}", field(body, "id"), result);
}

void on_timer(const char *timer)
{
    const char *names = load("names", "[]");

    for (int i = 0; i < list_length(names); i++) {
        const char *name = string(list_item(names, i), NULL);
        for (int node = 1; node <= node_count; node++) {
            if (node != self) {
                send_to(node, "{'type':'item','name':%s,'item':%s}", quoted(name), load(name, EMPTY));
            }
        }
    }
    set_timer(timer, 300, 600);
}

void on_message(int sender, const char *body)
{
    (void)sender;
    if (number(field(body, "item"), "version") > version_of(string(body, "name"))) {
        store(string(body, "name"), field(body, "item"));
    }
}

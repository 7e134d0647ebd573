/* Uses each part of the library. A timer's name selects the mistake that is marked with it. */
#include "ordem.h"
#include "tally.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void on_start(void)
{
    const char *others = "[]";
    for (int node = 1; node <= node_count; node++) {
        if (node != self) {
            others = list_append(others, "'%s'", node_name(node));
        }
    }
    output("{'type':'started','id':'%s','others':%s,'given':%s,'restarted':%s,'saved':%s}", node_name(self),
           others, given, truth(restarted), load("saved", "[]"));
}

void on_request(const char *body)
{
    output("{'type':'count','count':%ld}", ++count);
}

void on_message(int sender, const char *body)
{
    const char *entries = field(body, "entries"), *copy = "[]";
    for (int i = 0; i < list_length(entries); i++) {
        const char *entry = list_item(entries, i);
        const char *value = has_field(entry, "value") ? string(entry, "value") : NULL;
        copy = list_append(copy, "{'term':%ld,'value':%s}", number(entry, "term"), quoted(value));
    }
    save("saved", "%s", copy);
    send_to(sender, "{'type':'echo','text':%s,'flag':%s,'matrix':%s,'entries':%s}",
            quoted(string(body, "text")), truth(boolean(body, "flag")), field(body, "matrix"),
            load("saved", NULL));
    set_timer("once", 5, 5);
    set_timer("random", 5, 10);
    cancel_timer("once");
    printf("olá %s\n", string(body, "text"));
    fputs("no newline", stderr);
}

void on_timer(const char *name)
{
    if (strcmp(name, "exception") == 0) {
        fail();
    } else if (strcmp(name, "sleep") == 0) {
        sleep(1); /* sleep */
    } else if (strcmp(name, "thread") == 0) {
        count = fork(); /* thread */
    } else if (strcmp(name, "exit") == 0) {
        exit(0); /* exit */
    } else if (strcmp(name, "no-node") == 0) {
        send_to(9, "{'type':'hello'}"); /* no-node */
    } else if (strcmp(name, "no-type") == 0) {
        output("{'kind':'hello'}"); /* no-type */
    } else if (strcmp(name, "no-json") == 0) {
        save("saved", "[1,2"); /* no-json */
    } else if (strcmp(name, "bad-time") == 0) {
        set_timer("late", 10, 5); /* bad-time */
    }
    while (strcmp(name, "flood") == 0) {
        send_to(1, "{'type':'hello'}"); /* flood */
    }
    while (strcmp(name, "stuck") == 0) {
        count++;
    }
}

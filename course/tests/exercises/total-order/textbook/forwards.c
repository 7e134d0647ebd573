/* The sequencer of van Steen and Tanenbaum: each operation goes to node 2, which numbers it and forwards it.
 * The sequencer applies an operation at once. The replicas confirm each one. */
#include "ordem.h"

enum { COORDINATOR = 2, CAPACITY = 64 };

static const char *operations[CAPACITY];
static long numbered, applied;

static void store(long position, const char *operation)
{
    operations[position] = operation;
    while (operations[applied]) {
        output("{'type':'deliver','value':%s}", quoted(operations[applied++]));
    }
}

static void sequence(const char *operation)
{
    long position = numbered++;
    store(position, operation);
    for (int replica = 1; replica <= node_count; replica++) {
        if (replica != self) {
            send_to(replica, "{'type':'UPDATE','n':%ld,'op':%s}", position, quoted(operation));
        }
    }
}

void on_request(const char *body)
{
    if (self == COORDINATOR) {
        sequence(string(body, "value"));
    } else {
        send_to(COORDINATOR, "{'type':'FORWARD','op':%s}", quoted(string(body, "value")));
    }
}

void on_message(int sender, const char *body)
{
    if (is_type(body, "FORWARD")) {
        sequence(string(body, "op"));
    } else if (is_type(body, "UPDATE")) {
        store(number(body, "n"), string(body, "op"));
        send_to(sender, "{'type':'DONE','n':%ld}", number(body, "n"));
    }
}

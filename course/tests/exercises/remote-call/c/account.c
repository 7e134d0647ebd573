/* Each client numbers its calls. The server saves the last call of each client, and ignores older ones. */
#include "ordem.h"

enum { SERVER = 1 };

static long serial, amount; /* of the client's call; the amount is 0 if none is open */
static long last_serials[MOST_NODES + 1], last_balances[MOST_NODES + 1];

void on_start(void)
{
    const char *calls = load("calls", "[]");

    serial = number(load("serial", "0"), NULL);
    for (int i = 0; i < list_length(calls); i++) {
        last_serials[i + 1] = number(list_item(calls, i), "serial");
        last_balances[i + 1] = number(list_item(calls, i), "balance");
    }
}

void on_timer(const char *name)
{
    send_to(SERVER, "{'type':'call','serial':%ld,'amount':%ld}", serial, amount);
    set_timer(name, 100, 200);
}

void on_request(const char *body)
{
    amount = number(body, "amount");
    save("serial", "%ld", ++serial);
    on_timer("retry");
}

/* Deposits only raise the balance, so the highest reply is the current one. */
static void execute(int client, const char *call)
{
    const char *calls = "[]";
    long balance = 0;

    for (int node = 1; node <= node_count; node++) {
        balance = last_balances[node] > balance ? last_balances[node] : balance;
    }
    last_serials[client] = number(call, "serial");
    last_balances[client] = balance + number(call, "amount");
    for (int node = 1; node <= node_count; node++) {
        calls = list_append(calls, "{'serial':%ld,'balance':%ld}", last_serials[node], last_balances[node]);
    }
    save("calls", "%s", calls);
}

void on_message(int sender, const char *body)
{
    long its_serial = number(body, "serial");

    if (is_type(body, "call")) {
        if (its_serial > last_serials[sender]) {
            execute(sender, body);
        }
        if (its_serial == last_serials[sender]) {
            send_to(sender, "{'type':'reply','serial':%ld,'balance':%ld}", its_serial, last_balances[sender]);
        }
    } else if (amount > 0 && its_serial == serial) {
        amount = 0;
        cancel_timer("retry");
        output("{'type':'answer','balance':%ld}", number(body, "balance"));
    }
}

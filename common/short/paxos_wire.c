/* On the network, a message of Paxos is a JSON object in a multicast datagram:
 *
 *     {"kind":"vote","from":2,"process":4711,"seq":1,"ballot":11,"promised":0,"voted_ballot":0,"command":{…}}
 */
#include "paxos_wire.h"

#include <stdio.h>
#include <string.h>

#define PORT       5008       /* Parte 1 has 5007 */
#define NUMBER_MAX 2000000000 /* below INT_MAX, so that a higher ballot never overflows */

static const char *const kinds[] = {"prepare", "promise", "refuse", "accept", "vote"};

/* A random number for each node's process. This node draws its own, and learns the others from messages. */
static int processes[NODES + 1];

/* ---- sending ---- */

/* Prints a line such as:  vote     #1 ballot 11: SET x="1" node1 */
static void show(struct message message)
{
    printf(_("%-8s #%d ballot %d"), kinds[message.kind], message.seq, message.ballot);
    if (message.kind == REFUSE) {
        printf(_(": I have promised %d"), message.promised);
    } else if (message.kind == PROMISE && message.command != NULL) {
        printf(_(": in ballot %d I voted for "), message.voted_ballot);
    } else if (message.command != NULL) {
        printf(": ");
    }
    if (message.command != NULL) {
        command_print(message.command);
    } else {
        printf("\n");
    }
}

void paxos_send(struct message message)
{
    cJSON *json = cJSON_CreateObject();

    cJSON_AddStringToObject(json, "kind", kinds[message.kind]);
    cJSON_AddNumberToObject(json, "from", node_number());
    cJSON_AddNumberToObject(json, "process", processes[node_number()]);
    cJSON_AddNumberToObject(json, "seq", message.seq);
    cJSON_AddNumberToObject(json, "ballot", message.ballot);
    cJSON_AddNumberToObject(json, "promised", message.promised);
    cJSON_AddNumberToObject(json, "voted_ballot", message.voted_ballot);
    if (message.command != NULL) {
        cJSON_AddItemToObject(json, "command", cJSON_Duplicate(message.command, true));
    }
    show(message);
    multicast_send_json(json);
    cJSON_Delete(json);
}

/* ---- receiving ---- */

static message_handler *on_message;

/* With a fixed limit, one datagram with the highest valid ballot would make all later ballots invalid. So the
 * limit rises with each datagram, and faster than ballots do. */
static int number_limit = NUMBER_MAX / 2;

static void raise_limit(void)
{
    if (number_limit < NUMBER_MAX) {
        number_limit += 100;
    }
}

/* Returns -1 unless the field is a number from 0 to that limit. */
static int read_number(const cJSON *json, const char *field)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(json, field);
    bool is_valid = cJSON_IsNumber(item) && item->valueint >= 0 && item->valueint <= number_limit;

    return is_valid ? item->valueint : -1;
}

/* Fills in the message. Returns what is wrong with it, or NULL. */
static const char *decode(const cJSON *json, struct message *message)
{
    *message = (struct message){.from = read_number(json, "from"),
                                .seq = command_seq(json),
                                .ballot = read_number(json, "ballot"),
                                .promised = read_number(json, "promised"),
                                .voted_ballot = read_number(json, "voted_ballot"),
                                .command = cJSON_GetObjectItemCaseSensitive(json, "command")};
    while (strcmp(command_string(json, "kind"), kinds[message->kind]) != 0) {
        if (message->kind == VOTE) {
            return _("it is not a message of the short Paxos");
        }
        message->kind++;
    }
    if (message->from < 1 || message->from > NODES || read_number(json, "process") < 1) {
        return _("its sender is not a node of this group");
    }
    if (message->seq == 0 || message->ballot < 1 || message->promised < 0 || message->voted_ballot < 0) {
        return _("its number or a ballot is missing or too high");
    }
    bool needs_command = message->kind == ACCEPT || message->kind == VOTE || message->voted_ballot > 0;
    return needs_command || message->command != NULL ? command_check(message->command) : NULL;
}

/* Paxos is safe only if each node is one process that never forgets. Warns once for each node that may not
 * be. */
static void check_process(int node, int process)
{
    static bool has_warned[NODES + 1];

    if (processes[node] == 0) {
        processes[node] = process;
    }
    if (processes[node] != process && !has_warned[node]) {
        has_warned[node] = true;
        printf(_("node%d has restarted, or runs twice. If it has forgotten a promise, a vote or\n"
                 "a ballot of its own, the replicas may disagree.\n"),
               node);
    }
}

static void on_arrival(cJSON *json)
{
    struct message message;

    decode(json, &message);
    on_message(message);
}

static void on_bytes(const char *bytes, size_t length)
{
    cJSON *json = cJSON_ParseWithLength(bytes, length);
    struct message message;

    if (control_is_valid(json)) {
        network_arrive(bytes, length, NULL);
        cJSON_Delete(json);
        return;
    }
    raise_limit();
    const char *problem = decode(json, &message);
    if (problem != NULL) {
        network_report_invalid(problem);
        cJSON_Delete(json);
        return;
    }
    check_process(message.from, read_number(json, "process"));
    network_delay(json, message.from == node_number() ? 0 : network_lag_ms(), on_arrival);
}

void paxos_join(message_handler *handler)
{
    if (setting("ACCEPTORS", NULL) != NULL) {
        puts(_("ACCEPTORS is ignored. A short node cannot join a full cluster, which speaks\n"
               "HTTP, and has a leader that proposes for all numbers."));
    }
    on_message = handler;
    processes[node_number()] = 1 + random_below(number_limit);
    multicast_open(PORT, on_bytes);
}

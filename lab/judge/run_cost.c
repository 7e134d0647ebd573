#include "lab/judge/run_cost.h"

#include "common/base/words.h"
#include "lab/plan/part_plan.h"

#include <assert.h>

static void add_member_row(struct run_cost *cost, const char *title, int64_t messages)
{
    assert(cost->member_count < COST_ROWS_MAX);
    cost->members[cost->member_count++] = (struct cost_row){title, messages};
    if (messages == COST_UNLOGGED) {
        cost->total = COST_UNLOGGED;
    } else if (cost->total != COST_UNLOGGED) {
        cost->total += messages;
    }
}

/* Adds the row, unless the run has no such messages. */
static void add_client_row(struct run_cost *cost, const char *title, int64_t messages)
{
    assert(cost->client_count < COST_ROWS_MAX);
    if (messages > 0) {
        cost->clients[cost->client_count++] = (struct cost_row){title, messages};
    }
}

/* ---- parts 1 to 4 log each message that they send and receive ---- */

static int64_t count_lines(const struct history *history, enum process_role role, enum event_kind kind)
{
    int64_t count = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        for (size_t i = 0; process->role == role && i < process->event_count; i++) {
            count += history->events[process->events[i]].kind == kind;
        }
    }
    return count;
}

/* Returns COST_UNLOGGED instead of 0, because nodes log `receive` only at the level debug. */
static int64_t count_receipts(const struct history *history, enum process_role role)
{
    int64_t count = count_lines(history, role, EVENT_RECEIVE);

    return count > 0 ? count : COST_UNLOGGED;
}

static void count_with_broker(const struct history *history, const struct part_plan *plan,
                              struct run_cost *cost)
{
    bool has_leader = plan->first_takes_sets;

    add_member_row(cost, has_leader ? N_("from the leader to RabbitMQ") : N_("from the nodes to RabbitMQ"),
                   count_lines(history, ROLE_REPLICA, EVENT_SEND));
    if ((plan->abilities & HAS_SEQUENCER) != 0) {
        int64_t sent = count_lines(history, ROLE_AUXILIARY, EVENT_SEND);
        add_member_row(cost, N_("from RabbitMQ to the sequencer"), count_receipts(history, ROLE_AUXILIARY));
        add_member_row(cost, N_("from the sequencer to RabbitMQ"), sent > 0 ? sent : COST_UNLOGGED);
    }
    add_member_row(cost, has_leader ? N_("from RabbitMQ to the followers") : N_("from RabbitMQ to the nodes"),
                   count_receipts(history, ROLE_REPLICA));
}

static void count_direct(const struct history *history, struct run_cost *cost)
{
    add_member_row(cost, N_("received by the nodes"), count_receipts(history, ROLE_REPLICA));
    if (count_lines(history, ROLE_AUXILIARY, EVENT_RECEIVE) > 0) {
        add_member_row(cost, N_("received by other processes"), count_receipts(history, ROLE_AUXILIARY));
    }
}

/* Adds rows for the messages without a command that a student's rule sends, such as acknowledgements. */
static void count_rule_messages(const struct history *history, struct run_cost *cost)
{
    int64_t sent = count_lines(history, ROLE_REPLICA, EVENT_RULE_SEND) +
                   count_lines(history, ROLE_AUXILIARY, EVENT_RULE_SEND);
    int64_t received = count_lines(history, ROLE_REPLICA, EVENT_RULE_RECEIVE) +
                       count_lines(history, ROLE_AUXILIARY, EVENT_RULE_RECEIVE);

    if (sent + received == 0) {
        return;
    }
    if (cost->transport == TRANSPORT_BROKER) {
        add_member_row(cost, N_("the rule's own messages, to RabbitMQ"), sent);
    }
    add_member_row(cost, N_("the rule's own messages, received by the nodes"),
                   received > 0 ? received : COST_UNLOGGED);
}

/* ---- a process of Paxos logs one count, when it stops ---- */

static int64_t sum_counts(const struct history *history, const char *role, struct run_cost *cost)
{
    int64_t sum = 0;
    bool is_logged = false;

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        if (process->role_name != NAMES_NONE && text_is(history_text(history, process->role_name), role)) {
            sum += (int64_t)process->counted_messages;
            is_logged |= process->counts_logged > 0;
            cost->is_partial |= process->counts_logged < process->starts;
        }
    }
    return is_logged ? sum : COST_UNLOGGED;
}

static void count_paxos(const struct history *history, struct run_cost *cost)
{
    add_member_row(cost, N_("the proposers' calls, and their answers"),
                   sum_counts(history, "proposer", cost));
    add_member_row(cost, N_("the acceptors' calls, and their answers"),
                   sum_counts(history, "acceptor", cost));
    add_member_row(cost, N_("the learners' calls, and their answers"), sum_counts(history, "learner", cost));
    int64_t of_stores = sum_counts(history, "store", cost);
    if (of_stores > 0) {
        add_member_row(cost, N_("the stores' calls, and their answers"), of_stores);
    }
}

/* ---- the chat logs each message that is not periodic, at its sender and at its receiver ---- */

static void count_chat(const struct history *history, struct run_cost *cost)
{
    int64_t between_servers = 0;
    int64_t of_clients = 0;
    int64_t publications = 0;
    bool is_logged = false;

    for (size_t i = 0; i < history->transfer_count; i++) {
        const struct transfer_record *transfer = &history->transfers[i];
        const struct event *line = &history->events[transfer->event];
        const struct process *process = &history->processes[line->process];
        is_logged |= process->is_server;
        if (process->subscribes) {
            publications += line->kind == EVENT_CHAT_RECEIVE;
        } else if (process->role == ROLE_CLIENT) {
            of_clients++;
        } else if (process->is_server && transfer->send != HISTORY_NONE) {
            uint32_t sender = history->events[history->transfers[transfer->send].event].process;
            between_servers += history->processes[sender].is_server;
        }
    }
    add_member_row(cost, N_("from server to server"), is_logged ? between_servers : COST_UNLOGGED);
    add_client_row(cost, N_("clients' requests and their answers"), of_clients);
    add_client_row(cost, N_("posts that reached a subscriber"), publications);
}

/* ---- any run ---- */

/* Returns nullptr if no process names a part of the lab. */
static const struct part_plan *find_plan(const struct history *history)
{
    for (const struct part_plan *plan = part_plans; plan->name != nullptr; plan++) {
        if (history_is_of(history, plan->name)) {
            return plan;
        }
    }
    return nullptr;
}

static enum transport transport_of(const struct part_plan *plan)
{
    if (plan == nullptr) {
        return TRANSPORT_UNKNOWN;
    }
    if (part_is_paxos(plan)) {
        return TRANSPORT_PAXOS;
    }
    if (part_is_chat(plan)) {
        return TRANSPORT_CHAT;
    }
    return plan->has_broker ? TRANSPORT_BROKER : TRANSPORT_DATAGRAMS;
}

/* Counts two messages for each request, or one if it timed out. Skips the reads that a node answered
 * locally. */
static int64_t count_requests_and_answers(const struct history *history)
{
    int64_t count = 0;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct command_record *command = &history->commands[history->operations[i].command];
        if (command->send_event != HISTORY_NONE || command->delivery != HISTORY_NONE) {
            count += history->operations[i].status == OPERATION_UNKNOWN ? 1 : 2;
        }
    }
    return count;
}

struct run_cost run_cost_of(const struct history *history)
{
    const struct part_plan *plan = find_plan(history);
    struct run_cost cost = {.transport = transport_of(plan)};

    if (cost.transport == TRANSPORT_CHAT) {
        count_chat(history, &cost);
        return cost;
    }
    if (cost.transport == TRANSPORT_PAXOS) {
        count_paxos(history, &cost);
    } else if (plan != nullptr && plan->has_broker) {
        count_with_broker(history, plan, &cost);
    } else {
        count_direct(history, &cost);
    }
    count_rule_messages(history, &cost);
    add_client_row(&cost, N_("clients' requests and their answers"), count_requests_and_answers(history));
    return cost;
}

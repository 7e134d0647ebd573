/* Finds the path of each write in the logs of the chat: the request, the copies, their acknowledgements, the
 * answer and the publication.
 *
 * The sender and the receiver of a message log its id and their Lamport time, but not its commands. The
 * neighbouring lines name these. For example, a backup receives a copy, delivers its changes, and then sends
 * the acknowledgement. */
#include "lab/report/drawn_run.h"

#include "common/memory.h"
#include "lab/judge/logs/log_message.h"

#include <stdlib.h>

struct tracer {
    struct drawn_run *run;
    const struct history *history;
    uint32_t *transfers;   /* by event: its index in `history->transfers` */
    struct batch *batches; /* by message */
};

static struct batch *batch_of(const struct tracer *tracer, uint32_t event)
{
    return &tracer->batches[tracer->history->transfers[tracer->transfers[event]].message];
}

/* True if the event is about a message of one of these steps. Accepts HISTORY_NONE. */
static bool is_step(const struct tracer *tracer, uint32_t event, const char *steps)
{
    const char *step = event != HISTORY_NONE ? tracer->run->drawn[event].step : nullptr;

    return step != nullptr && text_is_one_of(text_of(step), steps);
}

static void name_steps(struct tracer *tracer)
{
    const struct history *history = tracer->history;

    for (uint32_t i = 0; i < history->transfer_count; i++) {
        const struct transfer_record *transfer = &history->transfers[i];
        const struct event *line = &history->events[transfer->event];
        struct drawn_event *drawn = &tracer->run->drawn[transfer->event];
        bool is_to_server = history->processes[line->process].is_server == (line->kind == EVENT_CHAT_RECEIVE);

        tracer->transfers[transfer->event] = i;
        drawn->counter = transfer->clock;
        if (transfer->service != NAMES_NONE) {
            drawn->step = log_message_chat_step(history_text(history, transfer->service), is_to_server);
        }
    }
}

/* ---- the commands of each message ---- */

static struct batch carry(struct drawn_run *run, uint32_t command)
{
    *memory_add(run->carried, run->carried_count, run->carried_capacity) = command;
    return batch_since(run, run->carried_count - 1);
}

/* Finds the command of each message in a client's log. A client sends its request right after `invoke`. It
 * logs the effect of an answer or of a publication right after the receipt. */
static void trace_client(struct tracer *tracer, const struct process *client)
{
    for (size_t i = 1; i < client->event_count; i++) {
        uint32_t previous = client->events[i - 1];
        uint32_t number = client->events[i];
        const struct event *before = &tracer->history->events[previous];
        const struct event *line = &tracer->history->events[number];
        bool is_effect = line->kind == EVENT_COMPLETE || line->kind == EVENT_DELIVER;

        if (before->kind == EVENT_INVOKE && line->kind == EVENT_CHAT_SEND) {
            *batch_of(tracer, number) = carry(tracer->run, before->command);
        } else if (before->kind == EVENT_CHAT_RECEIVE && is_effect && line->command != HISTORY_NONE) {
            *batch_of(tracer, previous) = carry(tracer->run, line->command);
        }
    }
}

static void trace_server(struct tracer *tracer, const struct incarnation *incarnation)
{
    struct drawn_run *run = tracer->run;
    uint32_t receipt = HISTORY_NONE;          /* the latest one */
    size_t first_copied = run->carried_count; /* by that receipt */
    size_t first_unacked = run->carried_count;

    for (size_t i = 0; i < incarnation->event_count; i++) {
        uint32_t number = incarnation->events[i];
        const struct event *line = &tracer->history->events[number];

        if (line->kind == EVENT_CHAT_RECEIVE) {
            receipt = number;
            first_copied = run->carried_count;
        } else if (line->kind == EVENT_SEND && is_step(tracer, receipt, "request")) {
            *batch_of(tracer, receipt) = carry(run, line->command);
            first_unacked = run->carried_count; /* a primary owes no acknowledgement */
        } else if (line->kind == EVENT_DELIVER && is_step(tracer, receipt, "copy")) {
            carry(run, line->command);
            *batch_of(tracer, receipt) = batch_since(run, first_copied);
        } else if (is_step(tracer, number, "ack")) {
            *batch_of(tracer, number) = batch_since(run, first_unacked);
            first_unacked = run->carried_count;
        }
    }
}

/* ---- the start of each arrow ---- */

/* `latest` is the previous line about the same message, and `replies` has each command's last `reply`. */
static uint32_t find_departure(const struct tracer *tracer, uint32_t receipt, uint32_t latest,
                               const uint32_t *replies)
{
    const struct history *history = tracer->history;
    const struct drawn_event *drawn = tracer->run->drawn;
    uint32_t transfer = history->transfers[tracer->transfers[receipt]].send;

    if (transfer == HISTORY_NONE) {
        return HISTORY_NONE;
    }
    uint32_t send = history->transfers[transfer].event;

    /* A backup forwards a request unchanged, and logs only its receipt. */
    bool is_from_client = history->processes[history->events[send].process].role == ROLE_CLIENT;
    if (is_from_client && latest != HISTORY_NONE) {
        return latest;
    }
    /* A server logs an answer when it queues it. It logs `reply` when its disk has the change, and only then
     * does the answer leave. */
    if (is_step(tracer, receipt, "answer publication") && drawn[receipt].batch.count > 0) {
        uint32_t reply = replies[tracer->run->carried[drawn[receipt].batch.first]];
        bool has_waited = reply != HISTORY_NONE && drawn[reply].rank > drawn[send].rank &&
                          history_incarnation_of(history, reply) == history_incarnation_of(history, send);
        return has_waited ? reply : send;
    }
    return send;
}

static void link_messages(struct tracer *tracer)
{
    const struct history *history = tracer->history;
    uint32_t *latest = names_new_none(history->messages.count);
    uint32_t *replies = names_new_none(history->command_count);

    for (size_t rank = 0; rank < history->event_count; rank++) {
        uint32_t number = tracer->run->order[rank];
        const struct event *line = &history->events[number];
        struct drawn_event *drawn = &tracer->run->drawn[number];

        if (line->command != HISTORY_NONE) {
            drawn->cause = HISTORY_NONE; /* the arrows end at the receipts */
            if (line->kind == EVENT_REPLY) {
                replies[line->command] = number;
            }
        } else if (tracer->transfers[number] != HISTORY_NONE) {
            uint32_t message = history->transfers[tracer->transfers[number]].message;
            drawn->batch = tracer->batches[message];
            drawn->cause = find_departure(tracer, number, latest[message], replies);
            latest[message] = number;
        }
    }
    free(latest);
    free(replies);
}

void drawn_run_trace_chat(struct drawn_run *run)
{
    const struct history *history = run->history;
    struct tracer tracer = {.run = run,
                            .history = history,
                            .transfers = names_new_none(history->event_count),
                            .batches = memory_new_zeroed(history->messages.count, sizeof(struct batch))};

    name_steps(&tracer);
    for (size_t i = 0; i < history->incarnation_count; i++) {
        trace_server(&tracer, &history->incarnations[i]);
    }
    for (size_t p = 0; p < history->process_count; p++) {
        if (!history->processes[p].is_server) {
            trace_client(&tracer, &history->processes[p]);
        }
    }
    link_messages(&tracer);
    free(tracer.transfers);
    free(tracer.batches);
}

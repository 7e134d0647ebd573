/* Finds out whether the service stopped for the rest of a run, or a subscriber missed posts. A group that
 * does nothing violates no safety guarantee, so the verdicts alone would hide that.
 *
 * Only writes show that the service works: a follower without its leader still answers reads. */
#include "lab/judge/judge_parts.h"

/* ---- requests ---- */

static bool is_write(const struct history *history, const struct operation *operation)
{
    return !command_only_reads(history, operation->command);
}

/* True if the request succeeded. A write must also have been applied by a replica, because a node may
 * acknowledge it as soon as the broker has it. */
static bool is_served(const struct judging *judging, const struct operation *operation)
{
    const struct history *history = judging->history;
    bool shows_deliveries = history->trusted || (judging->judgement->deliveries > 0 && !history->incomplete);
    bool is_unapplied = shows_deliveries && is_write(history, operation) &&
                        history->commands[operation->command].delivery == HISTORY_NONE;

    return operation->status == OPERATION_OK && !is_unapplied;
}

/* Returns when the last served write began, or 0. In a run without writes, reads take their place. */
static int64_t find_last_service_us(const struct judging *judging)
{
    const struct history *history = judging->history;
    bool has_writes = false;
    int64_t last_us = 0;

    for (size_t i = 0; i < history->operation_count; i++) {
        has_writes |= is_write(history, &history->operations[i]);
    }
    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (is_served(judging, operation) && (is_write(history, operation) || !has_writes)) {
            last_us = MAX(last_us, history_time(history, operation->invoke));
        }
    }
    for (size_t c = 0; history->operation_count == 0 && c < history->command_count; c++) {
        uint32_t delivery = history->commands[c].delivery; /* Parte 1 has no requests */
        if (delivery != HISTORY_NONE) {
            last_us = MAX(last_us, history_time(history, delivery));
        }
    }
    return last_us;
}

/* Returns true if a client began a request in vain, or gave up, after `from_us`. */
static bool has_failure_after(const struct judging *judging, int64_t from_us)
{
    const struct history *history = judging->history;

    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *event = &history->events[i];
        bool fails =
            event->kind == EVENT_INVOKE && !is_served(judging, history_operation_of(history, event->command));
        if ((fails || event->kind == EVENT_GIVE_UP) && event->wall_us > from_us) {
            return true;
        }
    }
    return false;
}

static void count_failures(const struct judging *judging, int64_t from_us, struct outage *outage)
{
    const struct history *history = judging->history;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        bool ends_later =
            operation->complete == HISTORY_NONE || history_time(history, operation->complete) > from_us;
        outage->failed += operation->status != OPERATION_OK && ends_later;
        outage->unapplied += operation->status == OPERATION_OK && !is_served(judging, operation);
    }
}

/* ---- the faults ---- */

static const struct event *intervention_at(const struct history *history, size_t index)
{
    return &history->events[history->interventions[index].event];
}

/* True if this intervention begins a fault that can stop the whole service. The failure of an ordinary node
 * affects only its own clients, as long as another node is up. */
static bool can_stop_service(const struct history *history, size_t index)
{
    uint32_t target = history->interventions[index].process;
    uint32_t role = target != HISTORY_NONE ? history->processes[target].role_name : NAMES_NONE; /* RabbitMQ */
    bool is_ordinary =
        history_has_datagrams(history) || text_is_one_of(history_text(history, role), "node follower");

    for (uint32_t p = 0; is_ordinary && p < history->process_count; p++) {
        if (p != target && process_is_up(&history->processes[p])) {
            return false;
        }
    }
    return event_begins_fault(intervention_at(history, index));
}

/* Returns the first fault that can have stopped a service which still worked at `served_us`, or the number of
 * interventions. A fault may take effect a moment after the lab's line about it. */
static size_t find_first_fault(const struct history *history, int64_t served_us)
{
    size_t first = history->intervention_count;

    for (size_t i = history->intervention_count; i > 0; i--) {
        const struct event *event = intervention_at(history, i - 1);
        int64_t lag_us = event_begins_fault(event) ? HISTORY_TRANSIT_US : 0;
        if (event->wall_us + lag_us < served_us) {
            break;
        }
        if (can_stop_service(history, i - 1)) {
            first = i - 1;
        }
    }
    return first;
}

/* Returns when the lab ended the fault, or INT64_MAX. */
static int64_t find_end_us(const struct history *history, size_t index)
{
    static const enum event_kind ends[] = {[EVENT_KILL] = EVENT_RESTART,
                                           [EVENT_PAUSE] = EVENT_RESUME,
                                           [EVENT_PARTITION] = EVENT_HEAL};
    const struct event *fault = intervention_at(history, index);

    for (size_t i = index + 1; i < history->intervention_count; i++) {
        const struct event *event = intervention_at(history, i);
        if (event->kind == ends[fault->kind] && event->target == fault->target) {
            return event->wall_us;
        }
    }
    return INT64_MAX;
}

/* The outage lasts from the last served write to the end of the run. It names each fault that was in effect
 * during that time: the logs cannot tell which of them the service would have survived. */
static void find_breakdown(const struct judging *judging, struct outage *outage)
{
    const struct history *history = judging->history;
    int64_t served_us = find_last_service_us(judging);
    size_t first = find_first_fault(history, served_us);

    if (first == history->intervention_count ||
        !has_failure_after(judging, MAX(intervention_at(history, first)->wall_us, served_us))) {
        return;
    }
    outage->causes = memory_new(history->intervention_count * sizeof *outage->causes);
    for (size_t i = 0; i < history->intervention_count; i++) {
        if (event_begins_fault(intervention_at(history, i)) && find_end_us(history, i) >= served_us) {
            outage->causes[outage->count++] = i;
        }
    }
    if (outage->count > 0) {
        count_failures(judging, intervention_at(history, outage->causes[0])->wall_us, outage);
    }
}

/* ---- subscribers ---- */

/* The lab's subscribers listen to every channel. Records this one if it has missed the most posts so far. */
static void count_missed_posts(const struct history *history, uint32_t subscriber, struct outage *outage)
{
    const struct process *log = &history->processes[subscriber];
    bool *has_received = memory_new_zeroed(history->command_count, sizeof *has_received);
    uint32_t publish = names_find(&history->texts, text_of("publish"));
    uint64_t missed = 0;

    for (size_t i = 0; i < log->event_count; i++) {
        uint32_t command = history->events[log->events[i]].command;
        if (command != HISTORY_NONE) {
            has_received[command] = true;
        }
    }
    outage->posts = 0;
    for (size_t i = 0; publish != NAMES_NONE && i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->status == OPERATION_OK && history->commands[operation->command].type_name == publish) {
            outage->posts++;
            missed += !has_received[operation->command];
        }
    }
    if (missed > outage->missed_posts) {
        outage->missed_posts = missed;
        outage->subscriber = subscriber;
    }
    free(has_received);
}

struct outage judging_find_outage(const struct judging *judging)
{
    const struct history *history = judging->history;
    struct outage outage = {};

    if (history->running || history->operations_unclear) {
        return outage;
    }
    if (history->intervention_count > 0) {
        find_breakdown(judging, &outage);
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].subscribes) {
            count_missed_posts(history, p, &outage);
        }
    }
    return outage;
}

/* ---- the headline ---- */

/* Appends "kill acceptor-1, kill acceptor-2". */
static void describe_faults(const struct history *history, const struct outage *outage, struct buffer *out)
{
    for (size_t i = 0; i < outage->count; i++) {
        const struct event *fault = intervention_at(history, outage->causes[i]);
        buffer_add_format(out, "%s%s ", i > 0 ? ", " : "", event_kind_name(fault->kind));
        describe_name(out, history, fault->target);
    }
}

/* Counts the clients' requests. Parte 1 has none, so there it counts the nodes' send lines. */
static uint64_t count_sent(const struct history *history)
{
    uint64_t sends = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        sends += history->processes[p].send_count;
    }
    return history->operation_count > 0 ? history->operation_count : sends;
}

bool outage_describe_missed_posts(const struct history *history, const struct outage *outage,
                                  const char *separator, struct buffer *out)
{
    if (outage->missed_posts > 0) {
        buffer_add_string(out, separator);
        sentence_add(out, history, _("{1} received only {2} of {3} acknowledged posts"),
                     the_process(outage->subscriber),
                     the_count((int64_t)(outage->posts - outage->missed_posts)),
                     the_count((int64_t)outage->posts));
    }
    return outage->missed_posts > 0;
}

bool outage_describe(const struct history *history, const struct outage *outage, struct buffer *sentence)
{
    if (outage->count > 0) {
        struct buffer faults = {};
        describe_faults(history, outage, &faults);
        buffer_add_format(sentence, _("The service stopped after \"%s\"."), buffer_string(&faults));
        buffer_free(&faults);
    }
    if (outage->unapplied > 0) {
        buffer_add_format(sentence,
                          ngettext(" %" PRIu64 " write was acknowledged, but never applied.",
                                   " %" PRIu64 " writes were acknowledged, but never applied.",
                                   outage->unapplied),
                          outage->unapplied);
    }
    if (outage->failed > 0) {
        buffer_add_format(sentence,
                          ngettext(" %" PRIu64 " request failed or got no answer.",
                                   " %" PRIu64 " requests failed or got no answer.", outage->failed),
                          outage->failed);
    }
    if (history->given_up > 0) {
        buffer_add_string(sentence, outage->count > 0 ? " " : "");
        buffer_add_format(sentence, _("The clients gave up %" PRIu64 " of their %" PRIu64 " commands."),
                          history->given_up, history->given_up + count_sent(history));
    }
    bool has_begun = outage->count > 0 || history->given_up > 0;
    if (outage_describe_missed_posts(history, outage, has_begun ? " " : "", sentence)) {
        buffer_add_char(sentence, '.');
        return true;
    }
    return has_begun;
}

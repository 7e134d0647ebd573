#include "lab/judge/failover.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "lab/judge/history/sentence.h"

#include <stdlib.h>

/* ---- requests ---- */

struct operation *failover_list_requests(const struct history *history, size_t *count)
{
    struct operation *requests = memory_new(history->command_count * sizeof *requests);

    *count = history->operation_count;
    if (history->operation_count > 0) {
        memcpy(requests, history->operations, history->operation_count * sizeof *requests);
        return requests;
    }
    for (uint32_t c = 0; c < history->command_count; c++) {
        uint32_t send = history->commands[c].send_event;
        if (send == HISTORY_NONE) {
            continue;
        }
        uint32_t delivery = history_delivery(history, history->commands[c].sender_process, c);
        struct operation request = {.command = c,
                                    .invoke = send,
                                    .complete = delivery,
                                    .status = OPERATION_UNKNOWN};
        if (delivery != HISTORY_NONE) {
            request.status = OPERATION_OK;
            request.latency_us = history_time(history, delivery) - history_time(history, send);
        }
        requests[(*count)++] = request;
    }
    return requests;
}

/* ---- the service while the member was down ---- */

/* The first kill of a run, and its consequences. */
struct failover {
    const struct history *history;
    struct operation *requests; /* owned */
    bool coordinator;           /* all clients depend on the killed process, so requests to it count too */
    uint32_t kill, restart;     /* events, or HISTORY_NONE */
    int64_t from_us, to_us;     /* the times of the kill and the restart */
    uint32_t process;           /* the killed process; HISTORY_NONE for a broker */
    struct text target;
    struct buffer others; /* further members that were killed before the restart: " (and acceptor-2)" */

    /* The commands that were sent between the kill and the restart: */
    uint64_t sent, answered;
    int64_t back_us;                /* the time after the kill from which all of them succeeded, or -1 */
    const struct operation *failed; /* the first of them that did not succeed, or nullptr */
    bool was_answering;             /* a command succeeded before the kill */
    bool served;                    /* the clients got the answers that the promise requires */

    /* The state in the end: */
    uint64_t missing; /* acknowledged commands that live replicas lack */
    const struct operation *first_missing;
    uint64_t losses;              /* `missing`, plus the violations of convergence and delivery */
    const struct verdict *broken; /* a violated verdict that counts for this test, or nullptr */
    const struct verdict *doubt;  /* an unknown verdict that counts for this test, or nullptr */
};

/* A command sent this shortly before the restart may be answered after it. A failover test that expects
 * answers delays the restart until it has them all. */
#define IN_TRANSIT_US 600000

static void find_kill(struct failover *failover)
{
    const struct history *history = failover->history;

    for (size_t i = 0; failover->restart == HISTORY_NONE && i < history->intervention_count; i++) {
        const struct intervention *intervention = &history->interventions[i];
        const struct event *event = &history->events[intervention->event];
        struct text name = history_text(history, event->target);
        if (event->kind == EVENT_KILL && failover->kill == HISTORY_NONE) {
            failover->kill = intervention->event;
            failover->from_us = event->wall_us;
            failover->process = intervention->process;
            failover->target = name;
        } else if (event->kind == EVENT_KILL) {
            buffer_add_format(&failover->others, _(" (and %.*s)"), (int)name.length, name.bytes);
        } else if (event->kind == EVENT_RESTART && text_equal(name, failover->target)) {
            failover->restart = intervention->event;
            failover->to_us = event->wall_us;
        }
    }
}

/* `back_us` is correct only if the requests are added in the order of their times. */
static void add_request(struct failover *failover, const struct operation *request)
{
    const struct history *history = failover->history;
    struct text asked = history_text(history, history->commands[request->command].sender);
    int64_t sent_us = history_time(history, request->invoke);
    bool in_time =
        request->complete != HISTORY_NONE && history_time(history, request->complete) <= failover->to_us;
    bool answered = in_time && request->status == OPERATION_OK;

    if (!failover->coordinator && text_equal(asked, failover->target)) {
        return;
    }
    failover->was_answering |= answered && history_time(history, request->complete) <= failover->from_us;
    bool was_sent_while_down = sent_us > failover->from_us && sent_us < failover->to_us;
    bool was_in_transit = !in_time && sent_us + IN_TRANSIT_US > failover->to_us;
    if (!was_sent_while_down || was_in_transit) {
        return;
    }
    failover->sent++;
    if (answered) {
        failover->answered++;
        if (failover->back_us < 0) {
            failover->back_us = sent_us - failover->from_us;
        }
        return;
    }
    failover->back_us = -1;
    if (failover->failed == nullptr || sent_us < history_time(history, failover->failed->invoke)) {
        failover->failed = request;
    }
}

/* ---- the losses in the end ---- */

/* Counts the acknowledged commands that a replica has neither delivered nor received in a snapshot, and that
 * no lost link explains. */
static void count_missing(struct failover *failover, uint32_t process)
{
    const struct history *history = failover->history;

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        const struct command_record *command = &history->commands[operation->command];
        bool acknowledged = operation->status == OPERATION_OK && command_overwrites(command);
        if (!acknowledged || command_is_in_state(command, history->processes[process].installed) ||
            history_delivery(history, process, operation->command) != HISTORY_NONE ||
            history_lost_link_of(history, process, operation->command) != nullptr) {
            continue;
        }
        if (failover->missing == 0) {
            failover->first_missing = operation;
        }
        failover->missing++;
    }
}

static void count_verdict(struct failover *failover, const struct verdict *verdict)
{
    if (verdict->outcome == OUTCOME_VIOLATED) {
        failover->losses += verdict->count;
        failover->broken = verdict;
    } else if (verdict->outcome == OUTCOME_UNKNOWN) {
        failover->doubt = verdict;
    }
}

static void find_losses(struct failover *failover, const struct verdict *verdicts)
{
    const struct history *history = failover->history;
    bool is_truncated = false;

    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        is_truncated |= process->truncated;
        if (process_is_up(process)) {
            count_missing(failover, p);
        }
    }
    failover->losses = failover->missing;
    /* Delivery matters only if there are no acknowledgements, or if a truncated log may hide a loss. */
    if (history->operation_count == 0 ||
        (is_truncated && verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_UNKNOWN)) {
        count_verdict(failover, &verdicts[GUARANTEE_DELIVERY]);
    }
    if (failover->process != HISTORY_NONE && history->processes[failover->process].role == ROLE_REPLICA) {
        count_verdict(failover, &verdicts[GUARANTEE_CONVERGENCE]);
    }
}

/* ---- the verdict ---- */

/* The explanation has three parts: the kill, the service meanwhile, and the data in the end. */
static void describe_kill(const struct failover *failover, const struct part_plan *plan,
                          struct buffer *explanation)
{
    bool is_first = plan->first_role != nullptr && text_is(failover->target, "node1");
    bool is_elected = plan->leader_alias != nullptr && failover->coordinator;
    char seconds[WORDS_NUMBER_MAX];

    buffer_add_text(explanation, failover->target);
    buffer_add_text(explanation, buffer_text(&failover->others));
    buffer_add_string(explanation, is_first || is_elected ? _(" (the leader)") : "");
    if (failover->restart == HISTORY_NONE) {
        buffer_add_string(explanation, _(" was killed, and not restarted. "));
        return;
    }
    buffer_add_format(explanation, _(" was killed, and restarted after %s s. "),
                      words_number(seconds, (double)(failover->to_us - failover->from_us) / 1e6, 1));
}

/* Returns how long the clients got no answer without their coordinator. If the group has served them
 * before the restart, the pause that the restart may cause does not count. */
static struct silence find_silence(const struct failover *failover, const struct judgement *judgement)
{
    if (!failover->coordinator || failover->restart == HISTORY_NONE) {
        return (struct silence){-1, HISTORY_NONE};
    }
    if (failover->served) {
        return history_find_silence(failover->history, failover->from_us, failover->to_us);
    }
    return judgement->clients.silence;
}

static void describe_service(const struct failover *failover, struct silence silence,
                             struct buffer *explanation)
{
    buffer_add_format(explanation,
                      failover->coordinator ? _("Meanwhile the group answered %u of %u commands. ")
                                            : _("Meanwhile the other nodes answered %u of %u commands. "),
                      (unsigned)failover->answered, (unsigned)failover->sent);
    if (silence.longest_us >= 0) {
        bool outlasts_clients = !failover->served && silence.after == HISTORY_NONE;
        buffer_add_format(explanation,
                          outlasts_clients ? _("No answer came for %.0f ms, and then the clients stopped. ")
                                           : _("The longest time without an answer was %.0f ms. "),
                          (double)silence.longest_us / 1000);
    }
}

static void describe_losses(const struct failover *failover, struct buffer *explanation)
{
    const struct verdict *verdict = failover->broken != nullptr ? failover->broken : failover->doubt;

    if (failover->missing > 0) {
        buffer_add_string(explanation, _("In the end, a replica lacks an acknowledged write: "));
        describe_command(explanation, failover->history, failover->first_missing->command);
    } else if (verdict != nullptr) {
        buffer_add_string(explanation, _("The result: "));
        buffer_add_text(explanation, buffer_text(verdict->explanation.length > 0 ? &verdict->explanation
                                                                                 : &verdict->finding));
    } else if (failover->history->operation_count > 0) {
        buffer_add_string(explanation, _("No acknowledged write was lost"));
    } else {
        buffer_add_string(explanation, _("No write was lost"));
    }
}

static void cite_failover(const struct failover *failover, struct verdict *verdict)
{
    verdict_cite(verdict, failover->kill);
    if (!failover->served && failover->failed != nullptr) {
        verdict_cite(verdict, failover->failed->invoke, failover->failed->complete);
    }
    verdict_cite(verdict, failover->restart);
    if (failover->missing > 0) {
        verdict_cite(verdict, failover->first_missing->complete);
    } else if (failover->broken != nullptr) {
        verdict_cite_lines(verdict, failover->broken->evidence, failover->broken->evidence_count);
    }
}

/* Missing answers break a promise only if the kill caused them. Returns the reason why the machine may be the
 * cause, or nullptr. */
static const char *suspect_machine(const struct failover *failover, const struct run_options *run)
{
    if (!failover->coordinator && !failover->was_answering) {
        return _("no command was answered before the kill either: run again");
    }
    if (run_expects_answers(run) && run->was_slow) {
        return _("some commands got no answer, but the machine delayed the members at that time");
    }
    return nullptr;
}

static bool incarnation_has_key(const struct history *history, const struct incarnation *incarnation,
                                uint32_t key)
{
    for (uint32_t position = 1; position <= incarnation->delivery_count; position++) {
        if (history->commands[incarnation_command(history, incarnation, position)].key == key) {
            return true;
        }
    }
    return false;
}

/* Returns true if the second incarnation delivered a command for each key of the first. */
static bool rewrites_all_keys(const struct history *history, const struct incarnation *first,
                              const struct incarnation *second)
{
    for (uint32_t position = 1; position <= first->delivery_count; position++) {
        if (!incarnation_has_key(history, second,
                                 history->commands[incarnation_command(history, first, position)].key)) {
            return false;
        }
    }
    return true;
}

/* Equal replicas show a recovery only if the killed replica had something to lose. On a busy machine, the
 * kill may come before its first delivery. Or the broker may still hold all that it delivered, because its
 * acknowledgements were late. Returns the reason why the replica may have survived by luck, or nullptr. */
static const char *suspect_luck(const struct failover *failover, const struct run_options *run)
{
    const struct history *history = failover->history;

    if (failover->coordinator || failover->process == HISTORY_NONE) {
        return nullptr;
    }
    const struct process *killed = &history->processes[failover->process];
    if (killed->role != ROLE_REPLICA) {
        return nullptr;
    }
    if (killed->incarnations[0].delivery_count == 0) {
        return _("the killed replica had delivered nothing yet, so it had nothing to lose: run again");
    }
    /* A part that promises to survive may recover by delivering all commands again. */
    if (!part_plan_keeps(part_plan_find(run->part), PROMISE_NODE) &&
        rewrites_all_keys(history, &killed->incarnations[0], killed->last_incarnation)) {
        return _("after its restart, the killed replica received a write for each key that it had lost, so "
                 "it had nothing to recover");
    }
    return nullptr;
}

/* Returns true if the end of the run left open whether all commands arrive. */
static bool ended_cut_off(const struct history *history, const struct judgement *judgement)
{
    return history->lost_link_count > 0 && judgement->verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_UNKNOWN;
}

/* Returns the reason why the failover test shows nothing, or nullptr. */
static const char *measure_failover(struct failover *failover, const struct run_options *run,
                                    const struct judgement *judgement)
{
    size_t count;

    find_kill(failover);
    if (failover->kill == HISTORY_NONE) {
        return _("the lab logged no kill");
    }
    if (!failover->coordinator && failover->restart == HISTORY_NONE) {
        return _("the member was not restarted");
    }
    failover->requests = failover_list_requests(failover->history, &count);
    for (size_t i = 0; i < count; i++) {
        add_request(failover, &failover->requests[i]);
    }
    failover->served = failover->coordinator ? failover->back_us >= 0 : failover->answered == failover->sent;
    find_losses(failover, judgement->verdicts);
    if (failover->sent == 0) {
        return _("no command was sent while the member was down");
    }
    if (failover->losses > 0) {
        return nullptr;
    }
    if (ended_cut_off(failover->history, judgement)) {
        return _("a member stopped while it was cut off from its broker or its peers: run again");
    }
    return failover->served ? suspect_luck(failover, run) : suspect_machine(failover, run);
}

const char *failover_judge(const struct run_options *run, const struct history *history,
                           const struct judgement *judgement, struct verdict *verdict)
{
    struct failover failover = {.history = history,
                                .coordinator = run_kind_of(run) == RUN_COORDINATOR,
                                .kill = HISTORY_NONE,
                                .restart = HISTORY_NONE,
                                .to_us = INT64_MAX,
                                .back_us = -1};
    const char *reason = measure_failover(&failover, run, judgement);

    *verdict = (struct verdict){.outcome = OUTCOME_UNKNOWN};
    if (reason == nullptr) {
        uint64_t unanswered = failover.served ? 0 : failover.sent - failover.answered;
        verdict->count = failover.losses + unanswered;
        if (verdict->count > 0) {
            verdict->outcome = OUTCOME_VIOLATED;
        } else if (failover.doubt == nullptr) {
            verdict->outcome = OUTCOME_HOLDS;
        }
        describe_kill(&failover, part_plan_find(run->part), &verdict->explanation);
        describe_service(&failover, find_silence(&failover, judgement), &verdict->explanation);
        describe_losses(&failover, &verdict->explanation);
        cite_failover(&failover, verdict);
    }
    free(failover.requests);
    buffer_free(&failover.others);
    return reason;
}

/* The log events that show the two phases at a proposer:
 *
 *     prepare    it asks the acceptors to promise its ballot
 *     promised   an acceptor has promised, and reported what it has accepted
 *     outbid     an acceptor has promised a higher ballot, so this attempt ends
 *     elect      a majority has promised: it leads
 *     follow     another proposer leads
 *     adopt      it proposes a reported value again, or fills a gap
 *     accept     it asks the acceptors to accept an instance
 *     vote       an acceptor has accepted it; a majority of votes decides it */
#include "common/base/words.h"
#include "common/system/clock.h"
#include "paxos/proposer/proposer_process.h"

#define ADOPTED_LINES_MAX 10 /* after a restart, a leader may adopt thousands of commands */

/* Returns false for bytes that are no command. */
static bool read_command(struct proposer_process *proposer, const struct client_command *command,
                         struct message *message)
{
    if (command_json_read(&proposer->reader, (struct text){command->bytes, command->length}, nullptr) != 0) {
        return false;
    }
    *message = command_json_message(&proposer->reader);
    return true;
}

/* ---- phase 1 ---- */

static void log_prepare(struct proposer_process *proposer, const struct paxos_message *prepare)
{
    struct log *log = &proposer->process.log;

    if (log_begin(log, LOG_INFO, "prepare")) {
        process_log_ballot(log, "proposal_number", prepare->ballot);
        log_int(log, "from_instance", (int64_t)proposer->rule.first);
        log_sentence(log, "tries to lead");
        log_end(log);
    }
}

/* A promise also reports the last decided instance, which the rule only checks. */
static void log_promised(struct proposer_process *proposer, const struct paxos_message *promise)
{
    struct log *log = &proposer->process.log;
    int64_t reported = 0;

    for (size_t i = 0; i < promise->count; i++) {
        reported += promise->proposals[i].instance >= proposer->rule.first;
    }
    if (log_begin(log, LOG_INFO, "promised")) {
        process_log_ballot(log, "proposal_number", promise->ballot);
        log_int(log, "acceptor", promise->from);
        log_int(log, "accepted", reported);
        log_end(log);
    }
}

void proposer_log_answer(struct proposer_process *proposer, const struct paxos_message *message)
{
    const struct proposer *rule = &proposer->rule;
    struct log *log = &proposer->process.log;
    int order = ballot_compare(message->ballot, rule->ballot);

    if (rule->phase == PROPOSER_LEADS && order == 0) {
        process_log_votes(&proposer->process, message, &rule->slots, rule->options.acceptors);
    }
    if (rule->phase != PROPOSER_PREPARES) {
        return;
    }
    if (message->type == PAXOS_PROMISE && order == 0) {
        log_promised(proposer, message);
    } else if (message->type == PAXOS_NACK && order > 0 && log_begin(log, LOG_INFO, "outbid")) {
        process_log_ballot(log, "proposal_number", message->ballot);
        log_sentence(log, "gives way to proposer-%u", message->ballot.proposer);
        log_end(log);
    }
}

/* `command` is nullptr for a no-op. */
static void log_adopt(struct proposer_process *proposer, uint64_t instance,
                      const struct client_command *command)
{
    struct log *log = &proposer->process.log;
    struct message message;

    if (!log_begin(log, LOG_INFO, "adopt")) {
        return;
    }
    log_int(log, "instance", (int64_t)instance);
    if (command == nullptr) {
        log_string(log, "reason", "gap");
    } else if (read_command(proposer, command, &message)) {
        event_add_command(log, &message);
    }
    log_end(log);
}

/* The slots of a new leader hold exactly what it has adopted. */
static void log_adopted(struct proposer_process *proposer)
{
    struct proposer *rule = &proposer->rule;
    size_t count = 0;

    for (uint64_t instance = rule->first; instance < rule->next; instance++) {
        const struct value *value = proposal_map_find(&rule->slots, instance)->value;
        for (size_t i = 0; i < (value != nullptr ? value->count : 1); i++) {
            if (++count <= ADOPTED_LINES_MAX) {
                log_adopt(proposer, instance, value != nullptr ? &value->commands[i] : nullptr);
            }
        }
    }
    if (count > ADOPTED_LINES_MAX) {
        log_say(&proposer->process.log, LOG_INFO, "adopt", "and %zu more", count - ADOPTED_LINES_MAX);
    }
}

/* ---- who leads ---- */

/* The line that names a leader also ends the wait for the acceptors. */
static void end_absence(struct proposer_status *status)
{
    status->has_seen_leader = true;
    status->silent_acceptors = (struct log_condition){};
}

static void log_leadership(struct proposer_process *proposer, enum log_level level, const char *event,
                           struct ballot ballot, const char *message)
{
    struct log *log = &proposer->process.log;

    if (log_begin(log, level, event)) {
        process_log_ballot(log, "epoch", ballot);
        log_int(log, "next_seq", (int64_t)proposer->rule.next);
        log_string(log, "message", message);
        log_end(log);
    }
}

void proposer_log_lead(struct proposer_process *proposer, struct ballot ballot)
{
    end_absence(&proposer->status);
    proposer->status.elected_ms = proposer->rule.now_ms;
    log_leadership(proposer, LOG_INFO, "elect", ballot, N_("leads: a majority has promised"));
    proposer->status.elected_wall_us = clock_wall_us();
    log_adopted(proposer);
}

/* The rule has three reasons to step down, and its highest ballot tells them apart. Two proposers may win
 * at almost the same time, even at a healthy start. The first one then steps down without a warning. */
void proposer_log_step_down(struct proposer_process *proposer, struct ballot ballot)
{
    struct ballot highest = proposer->rule.highest;
    const char *why = STRING_OF(N_("leads no more: proposer-%u has a higher ballot"), highest.proposer);
    bool was_duel = proposer->rule.now_ms - proposer->status.elected_ms < proposer->process.timeout_ms;

    if (ballot_compare(highest, ballot) == 0) {
        why = N_("leads no more: no majority of the acceptors answers");
    } else if (highest.proposer == ballot.proposer) {
        why = N_("leads no more: it repeats phase 1 for a learner that misses votes");
    }
    log_leadership(proposer, was_duel ? LOG_INFO : LOG_WARNING, "step_down", ballot, why);
}

/* Warns when the link to the leader works in one direction only. */
static void log_contact(struct proposer_process *proposer)
{
    struct paxos_process *process = &proposer->process;
    struct proposer_status *status = &proposer->status;

    if (contact_misses_leader(&proposer->contact)) {
        const struct peer *leader =
            &process->peers.of[ROLE_PROPOSER].items[proposer->contact.leader.proposer];
        log_condition_say(
            &process->log, &status->one_way_link, LOG_WARNING, "fault",
            "%s sends heartbeats, but cannot be reached at %s, so another proposer takes over: open that "
            "port in its firewall",
            leader->name, leader->client.target.authority);
    } else if (contact_is_unreachable(&proposer->contact, &proposer->rule) && status->twin != nullptr) {
        log_condition_say(
            &process->log, &status->one_way_link, LOG_WARNING, "fault",
            "the leader at %s also has NODE_ID=%u: give each proposer its position in PROPOSERS",
            status->twin->client.target.authority, process->id);
    } else if (contact_is_unreachable(&proposer->contact, &proposer->rule)) {
        log_condition_say(
            &process->log, &status->one_way_link, LOG_WARNING, "fault",
            "the leader cannot reach this proposer at %s: open that port in this machine's firewall, and "
            "check PROPOSERS",
            proposer->address.target->authority);
    } else if (proposer->rule.knows_leader && proposer->contact.fetched == 0) {
        log_condition_end(&process->log, &status->one_way_link, "connect",
                          "the link to the leader works in both directions");
    }
}

void proposer_log_status(struct proposer_process *proposer)
{
    const struct proposer *rule = &proposer->rule;
    struct proposer_status *status = &proposer->status;
    bool follows = rule->phase == PROPOSER_FOLLOWS && rule->knows_leader;

    log_contact(proposer);
    if (follows && ballot_compare(rule->highest, status->followed) != 0) {
        end_absence(status);
        status->followed = rule->highest;
        process_log_leader(&proposer->process, rule->highest);
    } else if (rule->checks_list && status->followed.proposer != 0) {
        log_say(&proposer->process.log, LOG_WARNING, "disconnect",
                "the leader, proposer-%u, is silent: an election begins", status->followed.proposer);
        status->followed = (struct ballot){};
    }
}

/* ---- phase 2 ---- */

/* Logs phase 2 of each instance once. Retransmissions would fill the log while no majority answers. */
static void log_accept(struct proposer_process *proposer, const struct paxos_message *accept)
{
    struct proposal *logged = &proposer->logged_accept;
    struct log *log = &proposer->process.log;

    for (size_t i = 0; i < accept->count; i++) {
        uint64_t instance = accept->proposals[i].instance;
        bool is_new = ballot_compare(accept->ballot, logged->ballot) != 0 || instance > logged->instance;
        if (is_new && log_begin(log, LOG_DEBUG, "accept")) {
            log_int(log, "instance", (int64_t)instance);
            process_log_ballot(log, "proposal_number", accept->ballot);
            log_end(log);
            *logged = (struct proposal){.instance = instance, .ballot = accept->ballot};
        }
    }
}

void proposer_log_request(struct proposer_process *proposer, const struct paxos_message *request)
{
    if (request->type == PAXOS_PREPARE) {
        log_prepare(proposer, request);
    } else if (request->type == PAXOS_ACCEPT) {
        log_accept(proposer, request);
    }
}

static void log_commands(struct proposer_process *proposer, const struct value *value)
{
    struct message message;

    for (size_t i = 0; value != nullptr && i < value->count; i++) {
        if (read_command(proposer, &value->commands[i], &message)) {
            event_send(&proposer->process.log, &message);
        }
    }
}

void proposer_log_sent(struct proposer_process *proposer)
{
    for (size_t i = 0; i < proposer->actions.count; i++) {
        const struct paxos_message *message = proposer->actions.items[i].message;
        for (size_t j = 0; message != nullptr && j < message->count; j++) {
            log_commands(proposer, message->proposals[j].value);
        }
    }
}

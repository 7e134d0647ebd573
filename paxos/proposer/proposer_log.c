/* The log events that show the two phases at a proposer:
 *
 *     prepare    it asks the acceptors to promise its ballot
 *     promised   an acceptor has promised, and reported what it has accepted
 *     outbid     an acceptor has promised a higher ballot, so this attempt ends
 *     elect      a majority has promised: it leads
 *     adopt      it proposes a reported value again, or fills a gap
 *     accept     it asks the acceptors to accept an instance
 *     vote       an acceptor has accepted it; a majority of votes decides it */
#include "paxos/proposer/proposer_process.h"

#define ADOPTED_LINES_MAX 10 /* after a restart, a leader may adopt thousands of commands */

static void add_ballot(struct log *log, struct ballot ballot)
{
    log_int(log, "proposal_number", (int64_t)ballot.round);
    log_int(log, "proposer_id", ballot.proposer);
}

/* Returns false for bytes that are no command. */
static bool read_command(struct proposer_process *proposer, const struct client_command *command,
                         struct message *message)
{
    if (command_json_read(&proposer->reader, (struct text){command->bytes, command->length}, NULL) != 0) {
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
        add_ballot(log, prepare->ballot);
        log_int(log, "from_instance", (int64_t)proposer->rule.first);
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
        add_ballot(log, promise->ballot);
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
        add_ballot(log, message->ballot);
        log_end(log);
    }
}

/* `command` is NULL for a no-op. */
static void log_adopt(struct proposer_process *proposer, uint64_t instance,
                      const struct client_command *command)
{
    struct log *log = &proposer->process.log;
    struct message message;

    if (!log_begin(log, LOG_INFO, "adopt")) {
        return;
    }
    log_int(log, "instance", (int64_t)instance);
    if (command == NULL) {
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
        for (size_t i = 0; i < (value != NULL ? value->count : 1); i++) {
            if (++count <= ADOPTED_LINES_MAX) {
                log_adopt(proposer, instance, value != NULL ? &value->commands[i] : NULL);
            }
        }
    }
    if (count > ADOPTED_LINES_MAX) {
        log_say(&proposer->process.log, LOG_INFO, "adopt", "and %zu more", count - ADOPTED_LINES_MAX);
    }
}

static void log_leadership(struct proposer_process *proposer, enum log_level level, const char *event,
                           struct ballot ballot)
{
    struct log *log = &proposer->process.log;

    if (log_begin(log, level, event)) {
        log_int(log, "epoch", (int64_t)ballot.round);
        log_int(log, "proposer_id", ballot.proposer);
        log_int(log, "next_seq", (int64_t)proposer->rule.next);
        log_end(log);
    }
}

void proposer_log_lead(struct proposer_process *proposer, struct ballot ballot)
{
    log_leadership(proposer, LOG_INFO, "elect", ballot);
    log_adopted(proposer);
}

void proposer_log_step_down(struct proposer_process *proposer, struct ballot ballot)
{
    log_leadership(proposer, LOG_WARNING, "step_down", ballot);
}

void proposer_log_contact(struct proposer_process *proposer)
{
    struct paxos_process *process = &proposer->process;
    bool misses_leader = contact_misses_leader(&proposer->contact);
    bool is_unreachable = contact_is_unreachable(&proposer->contact, &proposer->rule);

    if (misses_leader && !proposer->logged_missed_leader) {
        const struct peer *leader =
            &process->peers.of[ROLE_PROPOSER].items[proposer->contact.leader.proposer];
        log_say(&process->log, LOG_WARNING, "fault",
                "%s sends heartbeats, but cannot be reached at %s, so another proposer takes over: open that "
                "port in its firewall",
                leader->name, leader->client.target.authority);
    }
    if (is_unreachable && !proposer->logged_unreachable) {
        log_say(&process->log, LOG_WARNING, "fault",
                "the leader cannot reach this proposer at %s: open that port in this machine's firewall, and "
                "check PROPOSERS",
                proposer->address.target->authority);
    }
    proposer->logged_missed_leader = misses_leader;
    proposer->logged_unreachable = is_unreachable;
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
            add_ballot(log, accept->ballot);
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

    for (size_t i = 0; value != NULL && i < value->count; i++) {
        if (read_command(proposer, &value->commands[i], &message)) {
            event_send(&proposer->process.log, &message);
        }
    }
}

void proposer_log_sent(struct proposer_process *proposer)
{
    for (size_t i = 0; i < proposer->actions.count; i++) {
        const struct paxos_message *message = proposer->actions.items[i].message;
        for (size_t j = 0; message != NULL && j < message->count; j++) {
            log_commands(proposer, message->proposals[j].value);
        }
    }
}

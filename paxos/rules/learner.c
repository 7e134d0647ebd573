/* When is a value decided, and when is it applied?
 *
 * Rule: a value is chosen when a majority of acceptors has accepted it in one and the same ballot; it is
 * applied when everything before it was (Lamport 2001, sections 2.3 and 3).
 *
 * Guarantees: all learners apply the same commands in the same order, each once. Does not guarantee: that it
 * learns of a decision at once. It asks the acceptors for missed instances. If they have forgotten them, or
 * their votes make no majority, it needs a snapshot from another learner or a store. The last resort for such
 * votes is the leader, which must then run phase 1 again.
 *
 * See "Why a retry takes effect once" in paxos/how-it-works.md.
 *
 * To break it: in count_accepted, keep the first value, and count acceptors whatever `order` is. */
#include "paxos/rules/learner.h"

#include "common/invariant.h"

#define PATIENCE       8  /* fruitless rounds, before the learner also asks the leader */
#define BACKUP_TICKS   4  /* ticks without a snapshot, before the learner also asks the stores */
#define STRANDED_TICKS 10 /* ticks without a snapshot, before the learner reports that it is stranded */

void learner_init(struct learner *learner, uint32_t id, unsigned acceptors)
{
    *learner = (struct learner){.id = id, .acceptors = acceptors};
}

void learner_free(struct learner *learner)
{
    proposal_map_free(&learner->tallies);
    sessions_free(&learner->sessions);
}

/* ---- deciding ---- */

static bool is_decided(const struct learner *learner, const struct proposal *tally)
{
    return members_count(tally->accepted) >= members_majority(learner->acceptors);
}

/* Bounds memory. A dropped value stays at the acceptors, and is fetched later. */
static bool has_room(const struct learner *learner, const struct proposal *proposal)
{
    return proposal->instance <= learner->applied + PAXOS_FETCH_MAX ||
           learner->tallies.bytes + value_bytes(proposal->value) <= PAXOS_HELD_BYTES;
}

/* Section 2.1: a majority within one ballot. Votes of lower ballots are dropped: if they chose a value, the
 * higher ballot has the same value (P2b). */
static void count_accepted(struct learner *learner, uint32_t acceptor, const struct proposal *proposal)
{
    struct proposal *tally = proposal_map_reserve(&learner->tallies, proposal->instance);

    INVARIANT(acceptor >= 1 && acceptor <= learner->acceptors); /* only members vote */
    if (tally == NULL || !ballot_is_valid(proposal->ballot) || !has_room(learner, proposal)) {
        return;
    }
    const struct proposal before = *tally;
    int order = ballot_compare(proposal->ballot, tally->ballot);
    if (order > 0 && members_count(tally->accepted) < members_majority(learner->acceptors)) {
        proposal_map_put(&learner->tallies, proposal->instance, proposal->ballot, proposal->value);
        order = 0;
    }
    if (order == 0) {
        tally->accepted |= members_bit(acceptor);
    }
    /* A decided instance never changes. */
    INVARIANT(!is_decided(learner, &before) || (is_decided(learner, tally) && tally->value == before.value));
}

/* ---- applying ---- */

static void apply_value(struct learner *learner, uint64_t instance, struct value *value,
                        struct paxos_actions *out)
{
    for (size_t i = 0; value != NULL && i < value->count; i++) {
        const struct client_command *command = &value->commands[i];
        bool is_new = sessions_note(&learner->sessions, command->client, command->timestamp);
        paxos_actions_add(out, (struct paxos_action){.type = is_new ? PAXOS_APPLY : PAXOS_REPEATED,
                                                     .instance = instance,
                                                     .command = i,
                                                     .value = value_keep(value)});
    }
}

/* Leaves no gaps: a decided instance waits until all earlier ones are applied. */
static void apply_decided(struct learner *learner, struct paxos_actions *out)
{
    const struct proposal *tally;

    while ((tally = proposal_map_find(&learner->tallies, learner->applied + 1)) != NULL &&
           is_decided(learner, tally)) {
        INVARIANT(tally->instance == learner->applied + 1); /* all learners apply in this order */
        apply_value(learner, tally->instance, tally->value, out);
        learner->applied++;
        proposal_map_forget(&learner->tallies, learner->applied);
    }
    /* An applied instance gets no more votes, so it cannot be applied twice. */
    INVARIANT(learner->tallies.forgotten == learner->applied);
}

bool learner_holds_back(const struct learner *learner, uint64_t instance)
{
    const struct proposal *tally = proposal_map_find(&learner->tallies, instance);

    return tally != NULL && is_decided(learner, tally);
}

/* ---- incoming messages ---- */

/* Offers a snapshot to another learner, which needs instances that the acceptors have forgotten. */
static void receive_fetch(const struct learner *learner, const struct paxos_message *message,
                          struct paxos_actions *out)
{
    if (message->from != learner->id && message->instance <= learner->checkpoint) {
        paxos_actions_add(out, (struct paxos_action){.type = PAXOS_SNAPSHOT, .number = message->from});
    }
}

void learner_receive(struct learner *learner, const struct paxos_message *message, struct paxos_actions *out)
{
    if (message->from == 0 || message->from > PAXOS_MEMBERS_MAX || message->instance > PAXOS_INSTANCE_MAX) {
        return;
    }
    bool counts_others = message->number != 0 && message->number != learner->acceptors;
    if (message->type == PAXOS_ACCEPTED && message->from <= learner->acceptors && !counts_others) {
        for (size_t i = 0; i < message->count; i++) {
            count_accepted(learner, message->from, &message->proposals[i]);
            learner->next_was_reported |= message->proposals[i].instance == learner->applied + 1;
        }
        if (message->instance > learner->forgotten) {
            learner->forgotten = message->instance;
        }
        learner->answering |= members_bit(message->from);
        apply_decided(learner, out);
    } else if (message->type == PAXOS_HEARTBEAT && message->instance > learner->decided_below) {
        learner->decided_below = message->instance;
    } else if (message->type == PAXOS_FETCH) {
        receive_fetch(learner, message, out);
    }
}

/* ---- asking ---- */

static void fetch(const struct learner *learner, enum paxos_to to, struct paxos_actions *out)
{
    paxos_send(out, to, 0,
               paxos_message_create(PAXOS_FETCH, learner->id, (struct ballot){0}, learner->applied + 1));
}

/* Allows the acceptors to forget. They keep the instances after the stores' backup, so that backup and
 * acceptors together can replace the disks of all learners. The wait for a backup is limited, or the
 * acceptors would fill up. */
static void announce_checkpoint(const struct learner *learner, struct paxos_actions *out)
{
    bool waits = learner->backup < learner->checkpoint && learner->backup_ticks < learner->backup_patience;
    uint64_t instance = waits ? learner->backup : learner->checkpoint;

    /* Acceptors may forget only what this learner has applied and stored. */
    INVARIANT(instance <= learner->checkpoint && learner->checkpoint <= learner->applied);
    if (instance > 0) {
        paxos_send(out, TO_ACCEPTORS, 0,
                   paxos_message_create(PAXOS_CHECKPOINT, learner->id, (struct ballot){0}, instance));
    }
}

/* Counts a round of fetches that has left the next instance with too few votes, and returns true. A round
 * lasts until a majority has sent votes, among them one for that instance. Mere waiting does not count: an
 * election would not help a learner on a slow link, or behind a firewall. */
static bool count_fruitless_round(struct learner *learner)
{
    bool is_stuck = learner->stuck_ticks > 0;
    bool has_majority = members_count(learner->answering) >= members_majority(learner->acceptors);

    if (is_stuck && !(has_majority && learner->next_was_reported)) {
        return false;
    }
    learner->answering = 0;
    learner->next_was_reported = false;
    learner->fruitless = is_stuck ? learner->fruitless + 1 : 0;
    return is_stuck;
}

void learner_tick(struct learner *learner, struct paxos_actions *out)
{
    bool behind = learner->tallies.count > 0 || learner->decided_below > learner->applied + 1;
    bool moved = learner->applied != learner->applied_at_tick;

    learner->applied_at_tick = learner->applied;
    learner->stuck_ticks = behind && !moved ? learner->stuck_ticks + 1 : 0;
    if (learner->stuck_ticks > 0) {
        fetch(learner, TO_ACCEPTORS, out);
    }
    bool was_fruitless = count_fruitless_round(learner);
    if (learner_needs_snapshot(learner)) {
        fetch(learner, TO_LEARNERS, out);
    }
    bool is_forgotten = learner->forgotten > learner->applied; /* then no leader can propose it again */
    if (was_fruitless && learner->fruitless % PATIENCE == 0 && !is_forgotten) {
        fetch(learner, TO_PROPOSERS, out);
    }
    if (learner->backup < learner->checkpoint) {
        learner->backup_ticks++;
    }
    announce_checkpoint(learner, out);
}

bool learner_needs_backup(const struct learner *learner)
{
    return learner->forgotten > learner->applied && learner->stuck_ticks >= BACKUP_TICKS;
}

bool learner_is_stranded(const struct learner *learner)
{
    return learner->forgotten > learner->applied && learner->stuck_ticks >= STRANDED_TICKS;
}

/* ---- checkpoints ---- */

void learner_checkpointed(struct learner *learner, uint64_t instance, struct paxos_actions *out)
{
    if (instance > learner->checkpoint && instance <= learner->applied) {
        learner->checkpoint = instance;
        announce_checkpoint(learner, out);
    }
}

void learner_backed_up(struct learner *learner, uint64_t instance)
{
    if (instance > learner->backup) {
        learner->backup = instance;
        learner->backup_ticks = 0;
    }
}

bool learner_install(struct learner *learner, uint64_t instance, const struct sessions *sessions)
{
    if (instance <= learner->applied || instance > PAXOS_INSTANCE_MAX) {
        return false;
    }
    proposal_map_forget(&learner->tallies, instance);
    learner->applied = instance;
    learner->checkpoint = instance;
    sessions_copy(&learner->sessions, sessions);
    return true;
}

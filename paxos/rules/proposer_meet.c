/* Are these the acceptors that decide together?
 *
 * Rule: before phase 1, ask all acceptors for their identities and member lists. Use a list if a majority of
 * its members reports it, and one reports that it has begun. If there is none, propose the list of all
 * acceptors, and use it only when every one has stored it. Until then, a proposer with other addresses could
 * form another list from some of them.
 *
 * Guarantees: the majorities of all proposers intersect, whatever addresses they were given, and a lost disk
 * is no longer counted. Does not guarantee: that a new cluster starts while one acceptor is down. Disks from
 * before member lists are counted unchecked while a minority of them is down.
 *
 * See "Why acceptors have a member list" in paxos/how-it-works.md.
 *
 * To break it: let judge return VERDICT_AGREED at once. The list is then empty, and any acceptor counts. */
#include "common/invariant.h"
#include "paxos/rules/proposer_parts.h"

/* ---- evaluating the answers ---- */

enum verdict {
    VERDICT_AGREED,  /* these members decide */
    VERDICT_PROPOSE, /* the acceptors must store the member list first */
    VERDICT_NO,      /* phase 1 cannot start; `obstacle` gives the reason */
};

/* Counts the acceptors that have answered. */
struct answer_counts {
    unsigned all;
    unsigned old;             /* acceptors whose disks are from before member lists */
    unsigned with_history;    /* acceptors that have accepted a value */
    unsigned with_checkpoint; /* acceptors that have received a learner's checkpoint */
};

static struct answer_counts count_answers(const struct proposer *proposer)
{
    struct answer_counts counts = {0};

    for (uint32_t i = 1; i <= proposer->options.acceptors; i++) {
        const struct paxos_message *answer = proposer->answers[i];
        if (answer != NULL) {
            counts.all++;
            counts.old += answer->standing == STANDING_OLD;
            counts.with_history += answer->instance > 0;
            counts.with_checkpoint += answer->number > 0;
        }
    }
    return counts;
}

/* Counts the members of a list that have answered with that list. */
static unsigned count_reporters(const struct proposer *proposer, const struct membership *members)
{
    unsigned count = 0;

    for (uint32_t i = 1; i <= proposer->options.acceptors; i++) {
        const struct paxos_message *answer = proposer->answers[i];
        if (answer != NULL && membership_equal(&answer->members, members) &&
            membership_has(members, i, answer->identity)) {
            count++;
        }
    }
    return count;
}

/* Returns a list that has begun and that a majority of its members reports, or NULL. */
static const struct membership *find_begun(const struct proposer *proposer)
{
    for (uint32_t i = 1; i <= proposer->options.acceptors; i++) {
        const struct paxos_message *answer = proposer->answers[i];
        if (answer != NULL && answer->standing == STANDING_BEGUN &&
            answer->members.count == proposer->options.acceptors &&
            count_reporters(proposer, &answer->members) >= members_majority(answer->members.count)) {
            return &answer->members;
        }
    }
    return NULL;
}

/* True if the list has the right size and contains every acceptor that answered. */
static bool is_ours(const struct proposer *proposer, const struct membership *members)
{
    if (members->count != proposer->options.acceptors) {
        return false;
    }
    for (uint32_t i = 1; i <= members->count; i++) {
        if (proposer->answers[i] != NULL && !membership_has(members, i, proposer->answers[i]->identity)) {
            return false;
        }
    }
    return true;
}

const struct paxos_message *proposer_find_other(const struct proposer *proposer)
{
    for (uint32_t i = 1; i <= proposer->options.acceptors; i++) {
        const struct paxos_message *answer = proposer->answers[i];
        if (answer != NULL && answer->members.count > 0 && !is_ours(proposer, &answer->members)) {
            return answer;
        }
    }
    return NULL;
}

/* Some disks have a history and others are empty. The empty ones may have missed all proposals, or may have
 * been added to a smaller cluster. That is safe only if majorities of both sizes intersect. Disks from before
 * member lists do not record the size, so no new disk may join them. */
static enum obstacle find_gap(const struct proposer *proposer, struct answer_counts answers)
{
    if (answers.with_history == 0) {
        bool knows_decisions = proposer->resumed > 1 || answers.with_checkpoint > 0;
        return knows_decisions ? OBSTACLE_LOST : OBSTACLE_NONE;
    }
    if (answers.old > 0) {
        return answers.old == answers.all ? OBSTACLE_NONE : OBSTACLE_EMPTY;
    }
    bool intersect = members_majority(answers.all) + members_majority(answers.with_history) > answers.all;
    return intersect ? OBSTACLE_NONE : OBSTACLE_EMPTY;
}

/* Sets `members` for VERDICT_AGREED and VERDICT_PROPOSE. */
static enum verdict judge(struct proposer *proposer, struct membership *members)
{
    const struct membership *begun = find_begun(proposer);
    struct answer_counts answers = count_answers(proposer);
    uint32_t identities[PAXOS_MEMBERS_MAX];
    unsigned count = proposer->options.acceptors;

    proposer->obstacle = OBSTACLE_NONE;
    if (begun != NULL) {
        *members = *begun;
        return VERDICT_AGREED;
    }
    if (proposer_find_other(proposer) != NULL) {
        proposer->obstacle = OBSTACLE_OTHERS;
        return VERDICT_NO;
    }
    if (answers.all < count) {
        proposer->obstacle = OBSTACLE_SILENT;
        return VERDICT_NO;
    }
    for (uint32_t i = 1; i <= count; i++) {
        identities[i - 1] = proposer->answers[i]->identity;
    }
    *members = membership_of(1, identities, count);
    if (count_reporters(proposer, members) == count) {
        return VERDICT_AGREED;
    }
    proposer->obstacle = find_gap(proposer, answers);
    return proposer->obstacle == OBSTACLE_NONE ? VERDICT_PROPOSE : VERDICT_NO;
}

/* ---- asking ---- */

void list_check_ask(struct proposer *proposer, const struct membership *members, struct paxos_actions *out)
{
    struct paxos_message *request =
        paxos_message_create(PAXOS_LIST_REQUEST, proposer->options.id, (struct ballot){0}, 0);

    request->members = *members;
    proposer->proposed_list = members->count > 0;
    paxos_send(out, TO_ACCEPTORS, 0, request);
}

/* A learner's checkpoint covers only decided instances. Phase 1 skips them, or a proposer that was away would
 * fetch and propose again all that the acceptors keep for an absent learner. */
static void skip_checkpointed(struct proposer *proposer)
{
    for (uint32_t i = 1; i <= proposer->options.acceptors; i++) {
        const struct paxos_message *answer = proposer->answers[i];
        bool is_member = answer != NULL && membership_has(&proposer->members, i, answer->identity);
        if (is_member && answer->number >= proposer->first && answer->number <= answer->instance) {
            proposer->first = answer->number + 1;
            proposer->next = proposer->first;
        }
    }
}

static void begin(struct proposer *proposer, const struct membership *members, uint64_t draw,
                  struct paxos_actions *out)
{
    /* The proposer counts its majority among exactly the members of the list. */
    INVARIANT(members->count == 0 || members->count == proposer->options.acceptors);
    proposer->members = *members;
    proposer->checks_list = false;
    skip_checkpointed(proposer);
    proposer_prepare(proposer, draw, out);
}

/* Starts a new attempt after a time-out, and discards the answers to the last one. */
void list_check_begin(struct proposer *proposer, uint64_t draw, struct paxos_actions *out)
{
    struct answer_counts answers = count_answers(proposer);
    bool was_silent = proposer->checks_list && answers.all == 0;

    list_check_free(proposer);
    /* A cluster from before member lists runs without one until all its acceptors are up. */
    if (proposer->checks_list && answers.old == answers.all &&
        answers.all >= members_majority(proposer->options.acceptors)) {
        begin(proposer, &(struct membership){0}, draw, out);
        return;
    }
    proposer->phase = PROPOSER_FOLLOWS;
    proposer->knows_leader = false;
    proposer->checks_list = true;
    proposer->obstacle = was_silent ? OBSTACLE_SILENT : OBSTACLE_NONE;
    proposer_wait(proposer, draw);
    list_check_ask(proposer, &(struct membership){0}, out);
}

/* A leader without a list also handles the answers, so that the next ballot has one. */
void list_check_answered(struct proposer *proposer, struct paxos_message *message, uint64_t draw,
                         struct paxos_actions *out)
{
    struct membership members = {0};

    paxos_message_release(proposer->answers[message->from]);
    proposer->answers[message->from] = paxos_message_keep(message);
    bool leads_without_list = proposer->phase == PROPOSER_LEADS && proposer->members.count == 0;
    if (!proposer->checks_list && !leads_without_list) {
        return;
    }
    enum verdict verdict = judge(proposer, &members);
    if (verdict == VERDICT_PROPOSE && !proposer->proposed_list) {
        list_check_ask(proposer, &members, out);
    } else if (verdict == VERDICT_AGREED && proposer->checks_list) {
        begin(proposer, &members, draw, out);
    }
}

void list_check_free(struct proposer *proposer)
{
    for (uint32_t i = 1; i <= PAXOS_MEMBERS_MAX; i++) {
        paxos_message_release(proposer->answers[i]);
        proposer->answers[i] = NULL;
    }
}

struct paxos_message *proposer_message_create(const struct proposer *proposer, enum paxos_type type,
                                              uint64_t instance)
{
    struct paxos_message *message =
        paxos_message_create(type, proposer->options.id, proposer->ballot, instance);

    message->membership = proposer->members.name;
    return message;
}

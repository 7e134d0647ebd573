#include "lab/try/paxos/paxos_outcomes.h"

#include "lab/try/paxos/paxos_answers.h"
#include "lab/try/paxos/paxos_checks.h"

#define PAGE 3 /* sessions in one answer, so that copies are often partial */

void reuse_choose_id(struct world_operation *write)
{
    struct world_operation *last = nullptr;

    for (struct world_operation *earlier = world.operations; earlier < write; earlier++) {
        if (earlier->client == write->client && earlier->judged.is_write) {
            last = earlier;
        }
    }
    bool has_own_id = last != nullptr && last->timestamp == last->judged.value;
    if (has_own_id && last->owing == 0 && world.step % 2 == 0) {
        last->twin = write;
        write->timestamp = last->timestamp;
    }
}

/* ---- answers ---- */

static void answer(struct world_operation *write, const struct outcome *outcome)
{
    if (write == nullptr || write->asked == 0) {
        return;
    }
    if (!outcome_refuses(outcome, write->judged.value)) {
        write->decided = true;
        client_complete(write);
        return;
    }
    RECORD(RECORD_MAIN, _("client-%u gets a refusal for value %u"), write->client + 1, write->judged.value);
    write->has_clashed = true;
    world.counts.clashes++;
    check_refusal(write);
    if (world.current[write->client] == write) {
        world.current[write->client] = nullptr;
    }
}

static void settle(struct paxos_member *proposer)
{
    struct outcome outcome;

    while (outcomes_take(&proposer->outcomes, world_value_of, &outcome)) {
        struct world_operation *first = &world.operations[outcome.name.timestamp - 1];
        answer(first, &outcome);
        answer(first->twin, &outcome);
    }
}

void reuse_note_action(struct paxos_member *member, const struct paxos_action *action)
{
    if (action->type == PAXOS_LEAD) {
        outcomes_begin(&member->outcomes, member->proposer.first);
    } else if (action->type == PAXOS_DECIDED) {
        outcomes_add(&member->outcomes, action->instance, action->value);
        settle(member);
    } else if (action->type == PAXOS_APPLY) {
        const struct client_command *command = &action->value->commands[action->command];
        sessions_set_digest(&member->learner.sessions, (struct session){command->client, command->timestamp},
                            world_value_of(command));
    }
}

/* ---- copies ---- */

static void copy_page(struct outcomes *outcomes, const struct learner *learner)
{
    uint64_t last = world.healing ? UINT64_MAX : outcomes->sessions.noted + PAGE;

    for (uint64_t i = outcomes->sessions.noted + 1; i <= last && i <= learner->sessions.noted; i++) {
        struct session session = sessions_get(&learner->sessions, i);
        if (!sessions_note(&outcomes->sessions, session.client, session.timestamp)) {
            outcomes_drop_copy(outcomes);
            return;
        }
        sessions_set_digest(&outcomes->sessions, session, sessions_get_digest(&learner->sessions, session));
    }
    outcomes_copied(outcomes, learner->applied, learner->sessions.noted);
}

void reuse_copy_sessions(struct paxos_member *proposer)
{
    struct outcomes *outcomes = &proposer->outcomes;

    if (proposer->proposer.phase != PROPOSER_LEADS) {
        return;
    }
    if (world.options.variant == PAXOS_SKIPS_SESSIONS) {
        outcomes_copied(outcomes, outcomes->decided.forgotten, outcomes->sessions.noted);
    }
    for (unsigned i = 0; i < WORLD_LEARNERS && outcomes_need_copy(outcomes); i++) {
        if (world.learners[i].up && network_connects(proposer, &world.learners[i])) {
            copy_page(outcomes, &world.learners[i].learner);
        }
    }
    settle(proposer);
}

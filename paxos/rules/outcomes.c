/* Does a decided command take effect?
 *
 * Rule: only the first command of a client and timestamp does (sessions.h). So the leader notes its decided
 * commands in the order of the log, as a learner does. If other leaders have decided earlier instances, it
 * first copies a learner's sessions.
 *
 * Guarantees: a write gets OK only if it, or an equal one, takes effect, and it is refused only if a
 * different one does. Does not guarantee: an answer after a change of leader while no learner works.
 *
 * See "Why a reused id is refused" in paxos/how-it-works.md. */
#include "paxos/rules/outcomes.h"

#include "common/invariant.h"

/* ---- decided instances ---- */

void outcomes_begin(struct outcomes *outcomes, uint64_t first)
{
    proposal_map_free(&outcomes->decided);
    proposal_map_forget(&outcomes->decided, first - 1);
    outcomes->taken = 0;
}

void outcomes_add(struct outcomes *outcomes, uint64_t instance, struct value *value)
{
    /* The map requires a ballot; any one will do. */
    proposal_map_put(&outcomes->decided, instance, (struct ballot){1, 1}, value);
}

/* Returns the first instance that has commands left, or NULL if it is not decided yet. */
static const struct proposal *find_next(struct outcomes *outcomes)
{
    const struct proposal *next;

    while ((next = proposal_map_find(&outcomes->decided, outcomes->decided.forgotten + 1)) != NULL) {
        if (next->value != NULL && outcomes->taken < next->value->count) {
            return next;
        }
        if (next->instance > outcomes->known) {
            outcomes->known = next->instance;
        }
        proposal_map_forget(&outcomes->decided, next->instance);
        outcomes->taken = 0;
    }
    return NULL;
}

bool outcomes_take(struct outcomes *outcomes, outcomes_digest *digest_of, struct outcome *outcome)
{
    const struct proposal *next = outcomes_need_copy(outcomes) ? NULL : find_next(outcomes);

    if (next == NULL) {
        return false;
    }
    const struct client_command *command = &next->value->commands[outcomes->taken++];
    *outcome = (struct outcome){.name = {command->client, command->timestamp}, .instance = next->instance};
    /* A learner may have been ahead of the leader. The copy then has this instance already. */
    if (next->instance > outcomes->known) {
        INVARIANT(next->instance == outcomes->known + 1); /* the copy has no gap */
        outcome->repeated = !sessions_note(&outcomes->sessions, command->client, command->timestamp);
        if (!outcome->repeated) {
            sessions_set_digest(&outcomes->sessions, outcome->name, digest_of(command));
        }
    } else {
        /* Paxos decides one value for each instance, unless an acceptor's disk has gone back in time. */
        outcome->is_missing = !sessions_has(&outcomes->sessions, outcome->name);
    }
    outcome->digest = sessions_get_digest(&outcomes->sessions, outcome->name);
    return true;
}

bool outcome_refuses(const struct outcome *outcome, uint32_t digest)
{
    return outcome->digest != 0 && outcome->digest != digest;
}

/* ---- copying a learner's sessions ---- */

bool outcomes_need_copy(const struct outcomes *outcomes)
{
    return outcomes->is_partial || outcomes->known < outcomes->decided.forgotten;
}

/* All learners note the same commands in the same order, so any of them can continue the copy. */
void outcomes_copied(struct outcomes *outcomes, uint64_t instance, uint64_t noted)
{
    if (noted < outcomes->sessions.noted) {
        return; /* this learner is behind the copy */
    }
    outcomes->is_partial = outcomes->sessions.noted < noted;
    if (!outcomes->is_partial && instance > outcomes->known) {
        outcomes->known = instance;
    }
}

void outcomes_drop_copy(struct outcomes *outcomes)
{
    sessions_free(&outcomes->sessions);
    outcomes->known = 0;
    outcomes->is_partial = false;
}

void outcomes_free(struct outcomes *outcomes)
{
    sessions_free(&outcomes->sessions);
    proposal_map_free(&outcomes->decided);
    *outcomes = (struct outcomes){0};
}

/* A leader that has missed instances copies the learners' sessions (paxos/rules/outcomes.c). It asks all
 * learners, so that a silent one delays nothing, and continues with the one that has answered first. */
#include "paxos/proposer/proposer_process.h"

#include "paxos/wire/snapshot_json.h"

static bool needs_copy(const struct proposer_process *proposer)
{
    return proposer->rule.phase == PROPOSER_LEADS && outcomes_need_copy(&proposer->writes.outcomes);
}

/* Asks these learners for the next page. The tag is the number of sessions that the leader has. */
static void ask(struct proposer_process *proposer, uint32_t learners)
{
    struct proposer_writes *writes = &proposer->writes;
    uint64_t noted = writes->outcomes.sessions.noted;
    struct buffer *body = process_body(&proposer->process);

    json_add_int(body, "{\"noted\":", (int64_t)noted);
    buffer_add_char(body, '}');
    writes->asked |= peers_post(&proposer->process.peers, ROLE_LEARNER, learners & ~writes->asked,
                                "/sessions", body, noted);
}

void proposer_sessions_ask(struct proposer_process *proposer)
{
    if (needs_copy(proposer)) {
        ask(proposer, proposer->process.peers.of[ROLE_LEARNER].others);
    }
}

void proposer_sessions_answered(struct proposer_process *proposer, const struct peer_reply *reply)
{
    struct proposer_writes *writes = &proposer->writes;
    struct outcomes *outcomes = &writes->outcomes;
    uint32_t learner = members_bit(reply->peer->number);
    uint64_t instance, noted;
    struct error error;

    writes->asked &= ~learner;
    if (reply->status != HTTP_OK || !needs_copy(proposer) || reply->tag != outcomes->sessions.noted) {
        return; /* the next tick asks again, if necessary */
    }
    if (field_read_batch(&writes->page, reply->body, &error) != 0 ||
        snapshot_take_sessions(&outcomes->sessions, &writes->page, &instance, &noted, &error) != 0) {
        outcomes_drop_copy(outcomes); /* for example, the learner has forgotten the next session */
        return;
    }
    outcomes_copied(outcomes, instance, noted);
    if (outcomes->sessions.noted < noted) {
        ask(proposer, learner);
    }
    client_writes_settle(proposer);
}

/* A solution: the acceptor of Lamport 2001, section 2.2. */
#include "paxos/rules/acceptor.h"

/* Tells a proposer that a higher ballot has been promised. */
void refuse(const struct acceptor *acceptor, const struct paxos_message *request, struct paxos_actions *out)
{
    paxos_send(out, TO_PROPOSERS, request->ballot.proposer,
               paxos_message_create(PAXOS_NACK, acceptor->id, acceptor->promised, 0));
}

/* Sends a promise with the proposals in `acceptor->accepted` that the proposer asks for. */
void send_promise(const struct acceptor *acceptor, const struct paxos_message *prepare,
                  struct paxos_actions *out)
{
    struct paxos_message *promise =
        paxos_message_create(PAXOS_PROMISE, acceptor->id, prepare->ballot, acceptor->accepted.forgotten);

    promise->number = prepare->instance;
    for (uint64_t i = prepare->instance; i <= proposal_map_last(&acceptor->accepted); i++) {
        const struct proposal *proposal = proposal_map_find(&acceptor->accepted, i);
        if (proposal != NULL) {
            paxos_message_add(promise, i, proposal->ballot, proposal->value);
        }
    }
    paxos_send(out, TO_PROPOSERS, prepare->ballot.proposer, promise);
}

/* Tells the proposer and the learners that the proposals of `accept` are accepted. */
void send_accepted(const struct acceptor *acceptor, const struct paxos_message *accept,
                   struct paxos_actions *out)
{
    struct paxos_message *accepted =
        paxos_message_create(PAXOS_ACCEPTED, acceptor->id, accept->ballot, acceptor->accepted.forgotten);

    for (size_t i = 0; i < accept->count; i++) {
        if (accept->proposals[i].instance > acceptor->accepted.forgotten) {
            paxos_message_add(accepted, accept->proposals[i].instance, accept->ballot,
                              accept->proposals[i].value);
        }
    }
    paxos_send(out, TO_LEARNERS, 0, paxos_message_keep(accepted));
    paxos_send(out, TO_PROPOSERS, accept->ballot.proposer, accepted);
}

static void hold_promise(struct acceptor *acceptor, struct ballot ballot, struct paxos_actions *out)
{
    acceptor->promised = ballot;
    paxos_record(out, RECORD_PROMISE, ballot, 0, NULL);
}

/* Phase 1: a proposer asks for a promise for `prepare->ballot`. */
void receive_prepare(struct acceptor *acceptor, const struct paxos_message *prepare,
                     struct paxos_actions *out)
{
    if (ballot_compare(prepare->ballot, acceptor->promised) <= 0) {
        refuse(acceptor, prepare, out);
        return;
    }
    hold_promise(acceptor, prepare->ballot, out);
    send_promise(acceptor, prepare, out);
}

/* Phase 2: a proposer asks to accept `accept->proposals[0]` to `[accept->count - 1]` in `accept->ballot`. */
void receive_accept(struct acceptor *acceptor, const struct paxos_message *accept, struct paxos_actions *out)
{
    if (ballot_compare(accept->ballot, acceptor->promised) < 0) {
        refuse(acceptor, accept, out);
        return;
    }
    hold_promise(acceptor, accept->ballot, out);
    for (size_t i = 0; i < accept->count; i++) {
        const struct proposal *proposal = &accept->proposals[i];
        proposal_map_put(&acceptor->accepted, proposal->instance, accept->ballot, proposal->value);
        paxos_record(out, RECORD_ACCEPTED, accept->ballot, proposal->instance, proposal->value);
    }
    send_accepted(acceptor, accept, out);
}

/* The question: which process decides the order, and what must it remember?
 *
 * The rule: each command gets the next number, once ("fixed sequencer": Défago, Schiper and Urbán 2004). A
 * sequencer that starts first reads the last numbered commands. So it reuses no number, and recognises
 * commands that the broker delivers again.
 *
 * It guarantees: numbers without gaps, one for each command.
 *
 * It does not guarantee: recognising a command that is repeated after RECENT_MAX others.
 *
 * To break it: in sequencer_receive, remove the `if` that calls ids_find. After a crash the broker
 * delivers commands again, and they get a second number: `build/lab try parte3 --rule
 * parte3-sequencer/sequencer.c`. To undo the edit: `git restore parte3-sequencer/sequencer.c`. */
#include "sequencer.h"

#include "common/invariant.h"
#include "common/replica/ids.h"

void sequencer_init(struct sequencer *sequencer)
{
    *sequencer = (struct sequencer){.next_seq = 1};
}

void sequencer_remember(struct sequencer *sequencer, const struct message *message)
{
    if (message->seq >= sequencer->next_seq) {
        sequencer->next_seq = message->seq + 1;
    }
    ids_add(&sequencer->ordered, message, message->seq);
    INVARIANT(sequencer->next_seq > message->seq); /* a number that was given out is never given out again */
}

void sequencer_receive(struct sequencer *sequencer, struct message *command, struct actions *out)
{
    if (ids_find(&sequencer->ordered, command, NULL)) {
        actions_add(out, ACTION_DISCARD, command);
        return;
    }
    struct message *ordered = message_number(command, sequencer->next_seq, MESSAGE_NO_EPOCH);
    sequencer_remember(sequencer, ordered);
    INVARIANT(sequencer->next_seq == ordered->seq + 1); /* the numbers have no gaps */
    actions_add(out, ACTION_SEND, ordered);
    message_unref(ordered);
}

void sequencer_free(struct sequencer *sequencer)
{
    recent_free(&sequencer->ordered);
}

/* FIFO order and causal order, as docs/guarantees.md defines them: a SET gets its causes when it is first
 * sent.
 *
 * The causes of a cause need no bit, because the delivery of that cause is judged, too. */
#include "lab/try/short/stores/stores.h"

/* Returns the causes of a SET that this process sends now. */
static struct set_mask causes_at(unsigned process)
{
    const bool is_causal = world.level->order == LEVEL_CAUSAL_ORDER;
    struct set_mask causes = {};

    for (unsigned set = 0; set < stores.set_count; set++) {
        bool was_sent = stores.sets[set].typist == process && stores.sets[set].is_sent;

        if ((was_sent && world.level->order == LEVEL_FIFO_ORDER) ||
            (is_causal && (was_sent || has_delivered(process, set)))) {
            mask_add(&causes, set);
        }
    }
    return causes;
}

/* Returns the first cause of a SET that is not among `earlier`, or set_count. */
static unsigned find_missing_cause(unsigned set, struct set_mask earlier)
{
    for (unsigned cause = 0; cause < stores.set_count; cause++) {
        if (cause != set && mask_has(stores.sets[set].causes, cause) && !mask_has(earlier, cause)) {
            return cause;
        }
    }
    return stores.set_count;
}

/* `earlier` has the SETs that the process has delivered before this one, which it did at `moment`. */
static void check_causes(unsigned process, unsigned set, struct set_mask earlier, size_t moment)
{
    const unsigned cause = find_missing_cause(set, earlier);
    const unsigned sender = stores.sets[set].typist;

    if (cause == stores.set_count) {
        return;
    }
    const bool has_same_sender = stores.sets[cause].typist == sender && stores.sets[cause].is_sent;

    recorder_cite(has_same_sender ? stores.sets[cause].sending : stores.sets[cause].deliveries[sender]);
    recorder_cite(stores.sets[set].sending);
    recorder_cite(moment);
    if (has_same_sender) {
        recorder_violation(FAILURE_DISAGREEMENT,
                           _("%s delivers %s before %s, but %s sent them in the other order"),
                           name_of(process), WORDS_OF(set), WORDS_OF(cause), name_of(sender));
    } else {
        recorder_violation(FAILURE_DISAGREEMENT,
                           _("%s delivers %s before %s, which %s had delivered before it sent %s"),
                           name_of(process), WORDS_OF(set), WORDS_OF(cause), name_of(sender), WORDS_OF(set));
    }
}

void causes_note_send(unsigned set)
{
    struct set *sent = &stores.sets[set];

    sent->causes = causes_at(sent->typist);
    sent->sending = recorder_now();
    sent->is_sent = true;
    if (has_delivered(sent->typist, set)) {
        check_causes(sent->typist, set, sent->own_earlier, sent->deliveries[sent->typist]);
    }
}

/* SECOND_SET has no cause that a node could lack, and its sends look like those of its original. */
void causes_judge_delivery(unsigned process, unsigned set)
{
    struct set *delivered = &stores.sets[set];

    if (process == delivered->typist) {
        delivered->own_earlier = stores.delivered[process];
    } else if (!delivered->is_sent && delivered->id != SECOND_SET) {
        recorder_cite(delivered->typing);
        recorder_cite(recorder_now());
        recorder_violation(FAILURE_DISAGREEMENT, _("%s delivers %s, which %s has not sent in any message"),
                           name_of(process), WORDS_OF(set), name_of(delivered->typist));
    }
    check_causes(process, set, stores.delivered[process], recorder_now());
}

/* Answers one question from the log: has this replica dealt with this write, or may it still deliver it?
 *
 * The guide needs that to tell a replica that is behind from one that has diverged. The terms are:
 *
 *     write    one command that may change its key; its `rank` identifies it at all replicas
 *     form     a write with one `seq` and one `stamp`; a rule may send a write in several forms
 *     step     a line `deliver`, `hold` or `discard` about a write
 *     fate     what this replica has done with a form so far; see the table at fate_after
 *     settled  the replica has delivered the write, or has discarded this form of it
 *     origin   the replica's start, its latest copy of a store, or the latest gap in its log
 *
 * Each line `receive` and each step changes the fate of one form. The log does not show what happened before
 * the origin, so a write from that time never counts as lacking. */
#include "lab/compose/guide/watched_replica.h"

#include "common/base/random.h"

#include <sys/param.h>

/* Whether a replica has received, and then delivered or discarded, one form of a write. */
enum fate {
    FATE_OPEN,     /* the replica has not received it, or has discarded it as too early */
    FATE_WAITING,  /* the replica has received it, and holds it back with or without a `hold` line */
    FATE_REPEATED, /* the replica holds it back, and has just received a second copy */
    FATE_SETTLED   /* the replica has delivered it, or has discarded it for another reason */
};

/* ---- what a replica has ---- */

const struct logged_write *watched_held_write(const struct watched_replica *replica, size_t key)
{
    const struct held_value *value = &replica->store.values[key];

    return value->state == VALUE_KNOWN ? &value->write : nullptr;
}

const char *watched_value(const struct watched_replica *replica, size_t key)
{
    const struct held_value *value = &replica->store.values[key];

    if (value->state == VALUE_KNOWN) {
        return value->json;
    }
    return value->state == VALUE_NOT_SET ? "" : nullptr;
}

static enum fate fate_of(const struct watched_replica *replica, struct recent_key form)
{
    int64_t fate;

    return recent_get(&replica->memory.fates, form, &fate) ? (enum fate)fate : FATE_OPEN;
}

static bool remembers_delivery(const struct watched_replica *replica, const struct logged_write *write)
{
    int64_t is_delivered;

    return recent_get(&replica->memory.writes, write->id, &is_delivered) && is_delivered;
}

/* If a key is rarely written, its latest steps outlast the entries in `writes` and `fates`. */
static bool has_delivered(const struct watched_replica *replica, size_t key, const struct logged_write *write)
{
    const struct steps *latest = &replica->steps[key];

    for (const struct step *step = latest->items; step < latest->items + latest->count; step++) {
        if (step->kind == EVENT_DELIVER && step->write.rank == write->rank) {
            return true;
        }
    }
    return remembers_delivery(replica, write);
}

bool watched_has_settled(const struct watched_replica *replica, size_t key, const struct logged_write *write)
{
    const struct steps *latest = &replica->steps[key];

    for (const struct step *step = latest->items; step < latest->items + latest->count; step++) {
        if (step->settles && logged_write_has_form_of(&step->write, write)) {
            return true;
        }
    }
    return has_delivered(replica, key, write) || fate_of(replica, write->form) == FATE_SETTLED;
}

bool watched_has_discarded(const struct watched_replica *replica, size_t key,
                           const struct logged_write *write)
{
    return watched_has_settled(replica, key, write) && !has_delivered(replica, key, write);
}

/* A write without a number may be in any store that did not begin empty. */
static bool may_be_in_origin(const struct watched_replica *replica, const struct logged_write *write)
{
    bool began_empty = replica->origin_seq <= 0;

    return !began_empty && (write->seq == LOG_RECORD_NO_NUMBER || write->seq <= replica->origin_seq);
}

bool watched_lacks(const struct watched_replica *replica, size_t key, const struct logged_write *write)
{
    return !may_be_in_origin(replica, write) && !watched_has_settled(replica, key, write);
}

/* ---- positions in the total order ---- */

static struct recent_key position_of(int64_t epoch, int64_t seq)
{
    return (struct recent_key){.hashes = {random_mix((uint64_t)epoch, (uint64_t)seq), (uint64_t)seq}};
}

bool watched_has_filled_position(const struct watched_replica *replica, const struct logged_write *write)
{
    return recent_get(&replica->memory.positions, position_of(write->epoch, write->seq), nullptr);
}

void watched_fill_position(struct watched_replica *replica, const struct log_record *line)
{
    recent_put(&replica->memory.positions, position_of(line->epoch, line->seq), 0, 0);
}

/* ---- arrivals and steps ---- */

void watched_add_arrival(struct watched_replica *replica, const struct log_record *line)
{
    const struct recent_key form = logged_write_form_of(line);
    enum fate before = fate_of(replica, form);

    if (line_is_about_write(line) && before != FATE_SETTLED) {
        recent_put(&replica->memory.fates, form, before == FATE_OPEN ? FATE_WAITING : FATE_REPEATED, 0);
    }
}

/* The fate of a form after each event. watched_add_arrival has the first column.
 *
 *     before     receive    hold      deliver   discard
 *     OPEN       WAITING    WAITING   SETTLED   SETTLED, or OPEN if the form is early
 *     WAITING    REPEATED   WAITING   SETTLED   SETTLED, or OPEN if the form is early
 *     REPEATED   REPEATED   WAITING   SETTLED   WAITING, because the first copy still waits
 *     SETTLED    SETTLED    SETTLED   SETTLED   SETTLED
 *
 * A form is early if the replica's store has not reached its number or its epoch. */
static enum fate fate_after(const struct watched_replica *replica, enum event_kind kind, enum fate before,
                            const struct log_record *line)
{
    bool is_early = line->seq > replica->highest_seq || line->epoch > MAX(replica->store.epoch, 0);

    if (kind == EVENT_DELIVER || before == FATE_SETTLED) {
        return FATE_SETTLED;
    }
    if (kind == EVENT_HOLD || before == FATE_REPEATED) {
        return FATE_WAITING;
    }
    return is_early ? FATE_OPEN : FATE_SETTLED;
}

/* A later discard of a write still counts if it settles a form on which a verdict may depend. */
static bool discards_further_copy(const struct watched_replica *replica, const struct step *discard,
                                  enum fate before, bool is_compared)
{
    if (discard->is_repeat || before == FATE_REPEATED || before == FATE_SETTLED) {
        return true;
    }
    bool is_first_step = !recent_get(&replica->memory.writes, discard->write.id, nullptr);
    return !is_first_step && !(discard->settles && is_compared);
}

bool watched_take_step(struct watched_replica *replica, struct step *step, const struct log_record *line,
                       bool is_compared)
{
    enum fate before = fate_of(replica, step->write.form);
    enum fate fate = fate_after(replica, step->kind, before, line);

    step->settles = fate == FATE_SETTLED;
    step->is_repeat = remembers_delivery(replica, &step->write);
    recent_put(&replica->memory.fates, step->write.form, fate, 0);
    if (step->kind == EVENT_DISCARD && discards_further_copy(replica, step, before, is_compared)) {
        return false;
    }
    recent_put(&replica->memory.writes, step->write.id, step->is_repeat || step->kind == EVENT_DELIVER, 0);
    return true;
}

void watched_forget_writes(struct watched_replica *replica)
{
    recent_free(&replica->memory.writes);
    recent_free(&replica->memory.fates);
    recent_free(&replica->memory.positions);
}

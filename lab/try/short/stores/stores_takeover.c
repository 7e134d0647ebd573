/* The level `takeover`: one node may die, and stays dead.
 *
 * A timeout can tell a dead node from a slow one only in a synchronous system. So here each message arrives
 * within TAKEOVER_DELAY_MS, and each timer expires on time.
 *
 * The survivors must deliver one sequence. What only the dead node had delivered may vanish, and so may a SET
 * that is typed during the takeover. After TAKEOVER_SECONDS, at least one survivor must accept SETs. */
#include "lab/try/short/stores/stores.h"

#include <sys/param.h> /* MIN */

#define PATIENT_SHARE 8 /* one in this many runs waits all of TAKEOVER_SECONDS */

static struct takeover {
    unsigned dead;                      /* or NO_PROCESS */
    uint64_t sent_kinds[PROCESSES_MAX]; /* a bit for the hash of each kind of message */
    bool has_new_kind;
} takeover;

void takeover_begin(void)
{
    takeover = (struct takeover){.dead = NO_PROCESS};
}

/* ---- time ---- */

void takeover_note_send(unsigned process, struct text message)
{
    cJSON *fields = content_parse(message);
    uint64_t bit = UINT64_C(1) << random_hash(text_of(content_kind(fields))) % 64;

    cJSON_Delete(fields);
    takeover.has_new_kind |= (takeover.sent_kinds[process] & bit) == 0;
    takeover.sent_kinds[process] |= bit;
}

bool takeover_allows_timer(unsigned process)
{
    uint64_t due_us = world.processes[process].timer_due_us;
    size_t oldest = world_oldest_offered();
    bool is_first = due_us == world.processes[world_next_timer()].timer_due_us;

    return is_first &&
           (oldest == world.packet_count || due_us <= world.packets[oldest].sent_us + TAKEOVER_DELAY_MS * MS);
}

static bool has_new_kind(void)
{
    return takeover.has_new_kind;
}

void takeover_wait(unsigned ms)
{
    takeover.has_new_kind = false;
    time_pass(
        (struct passage){.least_us = MIN(ms * MS, TAKEOVER_SECONDS * SECOND), .ends_early = has_new_kind});
}

static void pass_time(uint64_t until_us)
{
    time_pass((struct passage){.least_us = until_us - MIN(until_us, mailbox->now_us)});
}

/* ---- the death ---- */

static bool is_from(const struct packet *packet, unsigned process)
{
    return packet->from == process;
}

/* Shortens the common sequence to that of the survivor which has delivered most. */
static void forget_deliveries_of(unsigned dead)
{
    unsigned ahead = 0;

    stores.delivered[dead] = (struct set_mask){};
    for (unsigned process = 0; process < world.count; process++) {
        if (deliveries_of(process) > deliveries_of(ahead)) {
            ahead = process;
        }
    }
    while (stores.sequence_length > deliveries_of(ahead)) {
        stores.sets[stores.sequence[--stores.sequence_length]].place = 0;
    }
    for (unsigned set = 0; set < stores.set_count; set++) {
        stores.sets[set].first_node = ahead;
    }
}

/* The loss is staged: a real broker passes on what it has accepted. It makes one survivor lack a message that
 * the other has, as a crash in the middle of a multicast would. */
bool takeover_kill(unsigned process)
{
    if (takeover.dead != NO_PROCESS) {
        return false;
    }
    takeover.dead = process;
    TELL(name_of(process), _("%s is killed, and stays dead"), name_of(process));
    world_kill(process);
    if (world_lose(is_from, process) > 0) {
        TELL("", _("(the lab stages the loss of the messages from %s)"), name_of(process));
    }
    forget_deliveries_of(process);
    return true;
}

/* ---- the ending ---- */

/* Types a SET at each node that runs. After a death, each of them may refuse, and no earlier SET is owed.
 * In some runs, the nodes must first agree without the help of these SETs. */
static void type_at_all(void)
{
    if (takeover.dead != NO_PROCESS) {
        stores.first_owed = stores.set_count;
        memset(stores.accepts_sets, 0, sizeof stores.accepts_sets);
    }
    if (condition_holds(CONDITION_NO_LAST_SET)) {
        stores_receive_all();
        stores.last_progress_us = mailbox->now_us;
        stores_await_deliveries();
    }
    for (unsigned process = 0; process < world.count; process++) {
        stores_take((struct cluster_step){DO_SET, LAST_SET - process, .to = process});
    }
    stores_receive_all();
}

static bool accepts_any_node(void)
{
    for (unsigned process = 0; process < world.count; process++) {
        if (stores.accepts_sets[process]) {
            return true;
        }
    }
    return false;
}

/* Heartbeats make a long wait costly, so most runs end as soon as the group works again. The patient runs
 * find a node that takes over although the group has a leader. */
void takeover_await_leader(void)
{
    static const unsigned early_seconds[] = {1, 3, 7};
    const uint64_t start_us = mailbox->now_us;
    const bool is_patient = random_mix(world.run->seed, LAST_SET) % PATIENT_SHARE == 0;

    for (size_t i = 0; !is_patient && i < COUNT_OF(early_seconds); i++) {
        pass_time(start_us + early_seconds[i] * SECOND);
        type_at_all();
        if (accepts_any_node() && stores_are_complete()) {
            return;
        }
    }
    pass_time(start_us + TAKEOVER_SECONDS * SECOND);
    type_at_all();
    if (!accepts_any_node()) {
        stores_await_followers();
    }
    if (!recorder.failed && !accepts_any_node()) {
        recorder_cite(stores.sets[stores.set_count - 1].typing);
        recorder_violation(FAILURE_STALL, _("No node accepts a SET, %u s after the death of %s"),
                           TAKEOVER_SECONDS, name_of(takeover.dead));
    }
}

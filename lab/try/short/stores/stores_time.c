/* Time passes: while a fault lasts, and while the lab waits for the group.
 *
 * No statement bounds these times, except that of the takeover. A run can bound only its cost, which is the
 * number of steps. So each wait lasts a fixed time, and then goes on while its budget of steps lasts. */
#include "lab/try/short/stores/stores.h"

#include <sys/param.h> /* MAX, MIN */

#define LONGEST_WAIT (24 * LONGEST_FAULT) /* a program with a backoff needs longer than the fault took */
#define WAIT_BUDGET  5000 /* steps, and further ones for each step that the faults have taken: */
#define WAIT_FACTOR  4

/* Processing takes some microseconds, so this keeps each message within the bound of the statement. */
#define SLOW_LINK_MS (TAKEOVER_DELAY_MS - 1)

uint64_t time_of_next_timer(void)
{
    const unsigned next = world_next_timer();

    return next != NO_PROCESS ? world.processes[next].timer_due_us : NO_TIMER;
}

/* ---- while a fault lasts ---- */

/* The jitter depends on the time of sending, which changes little when the search removes a step. */
static uint64_t arrival_time_of(const struct packet *packet)
{
    const unsigned link = LINK_BIT(packet->from, world_receiver(packet));

    if ((stores.slow_links & link) == 0) {
        return packet->sent_us;
    }
    const uint64_t chance = random_mix(random_mix(world.run->seed, link), packet->sent_us / (10 * MS));
    const uint64_t jitters_ms[] = {0, SLOW_LINK_MS, chance / 3 % SLOW_LINK_MS};

    return packet->sent_us + (stores.has_jitter ? jitters_ms[chance % 3] : SLOW_LINK_MS) * MS;
}

/* Returns the packet that arrives first, or packet_count. Writes the time of its arrival, or NO_TIMER. */
static size_t find_next_arrival(uint64_t *time_us)
{
    size_t first = world.packet_count;

    *time_us = NO_TIMER;
    for (size_t i = 0; i < world.packet_count && *time_us > mailbox->now_us; i++) {
        const struct packet *packet = &world.packets[i];

        if (!packet->is_delayed && world_is_offered(i) && arrival_time_of(packet) < *time_us) {
            first = i;
            *time_us = arrival_time_of(packet);
        }
    }
    return first;
}

static bool is_for(const struct packet *packet, unsigned process)
{
    return packet->to == process;
}

/* All messages for `deaf` are lost; it may be NO_PROCESS. Behind a delayed message, later ones may pile up.
 * They end the passage long before they could look like a storm. */
static void pass(struct passage passage, unsigned deaf)
{
    const uint64_t start_us = mailbox->now_us;
    const uint64_t first_step = world.steps;
    const bool was_folding = trace_fold_repetitions(true);
    unsigned arrivals = 0; /* since the last timer */

    while (!recorder.failed && !(passage.ends_early != nullptr && passage.ends_early())) {
        if (deaf != NO_PROCESS) {
            world_lose(is_for, deaf);
        }
        const uint64_t steps = world.steps - first_step;
        const bool has_budget = steps < passage.budget && world.packet_count < CROWD_OF_PACKETS;
        const uint64_t until_us = start_us + MAX(passage.least_us, has_budget ? passage.most_us : 0);
        const bool may_run_timer = steps < TIMERS_MAX || world.level->kills_for_good;
        const uint64_t timer_us = may_run_timer ? time_of_next_timer() : NO_TIMER;
        uint64_t arrival_us;
        const size_t packet = find_next_arrival(&arrival_us);

        if (arrivals == PACKETS_MAX) {
            world_fail_with_storm();
        } else if (arrival_us <= MAX(mailbox->now_us, MIN(timer_us, until_us))) {
            arrivals++;
            mailbox->now_us = MAX(mailbox->now_us, arrival_us);
            world_receive(packet);
        } else if (timer_us <= until_us) {
            arrivals = 0;
            world_run_timer(world_next_timer());
        } else {
            mailbox->now_us = MAX(mailbox->now_us, until_us);
            break;
        }
    }
    stores.timed_steps += world.steps - first_step;
    trace_fold_repetitions(was_folding);
}

void time_pass(struct passage passage)
{
    pass(passage, NO_PROCESS);
}

void time_pass_in_outage(unsigned process, uint64_t least_us, unsigned budget)
{
    const char *name = name_of(process);

    trace_tell_input(name, STRING_OF(_("%s loses all messages from now on"), name));
    recorder_mark(name, DIAGRAM_CUT);
    pass((struct passage){least_us, LONGEST_FAULT, budget}, process);
    trace_tell_input(name, STRING_OF(_("%s gets messages again"), name));
    recorder_mark(name, DIAGRAM_HEAL);
}

/* ---- while the lab waits ---- */

struct patience patience_begin(void)
{
    return (struct patience){.last_step = world.steps + WAIT_BUDGET + WAIT_FACTOR * stores.timed_steps};
}

bool patience_allows_timer(struct patience *patience, uint64_t progress_us)
{
    const uint64_t due_us = time_of_next_timer();

    if (due_us > progress_us + LONGEST_WAIT || patience->timers++ == TIMERS_MAX) {
        return false;
    }
    return due_us <= progress_us + STALL_TIMEOUT ||
           (!recorder_hurries() && world.steps < patience->last_step);
}

uint64_t patience_give_up(uint64_t progress_us)
{
    const unsigned next = world_next_timer();
    const uint64_t due_us = time_of_next_timer();
    const uint64_t until_us = MAX(mailbox->now_us, MIN(due_us - 1, progress_us + STALL_TIMEOUT));

    trace_tell_unread_queue();
    if (next != NO_PROCESS) {
        trace_omit_pause(); /* the line itself says how much has passed */
        TELL("", _("the lab gives up after %s; the next timer of %s is due in %s"),
             DURATION_OF(until_us - progress_us), name_of(next),
             DURATION_OF(MAX(due_us, until_us + MS) - until_us));
    }
    return until_us - progress_us;
}

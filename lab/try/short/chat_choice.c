/* Chooses the steps of a run of the chat: one to three episodes, each with one fault. */
#include "lab/try/short/chat.h"

static struct random chance;

static unsigned below(unsigned bound)
{
    return (unsigned)random_below(&chance, bound);
}

/* Chooses the server that a fault hits: mostly the primary. */
static unsigned draw_victim(void)
{
    return clients_next_server() != NO_PROCESS && below(4) != 0 ? clients_next_server() : below(world.count);
}

static void take_whole_posts(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        chat_take((struct cluster_step){DO_POST, .from = below(CLIENTS)});
        chat_take((struct cluster_step){DO_AWAIT});
    }
}

/* Begins a post, and lets only some of its messages arrive. Returns true if a server dies at one of these
 * steps. */
static bool take_half_post(void)
{
    struct cluster_step step = {DO_POST, .from = below(CLIENTS)};
    bool is_dangerous = below(2) == 0;

    for (unsigned left = below(7);; left--) {
        if (is_dangerous && (left == 0 || below(4) == 0)) {
            unsigned first_point = below(3) == 0 ? AFTER_FILE_CALL + 1 : 1;

            chat_take((struct cluster_step){DO_SCHEDULE_KILL, first_point + below(below(2) == 0 ? 2 : 4)});
        }
        bool has_killed = chat_take(step);
        if (has_killed || left == 0 || world.packet_count == 0) {
            return has_killed;
        }
        step = (struct cluster_step){DO_RECEIVE, .to = world.packets[below((unsigned)world.packet_count)].to};
    }
}

static void take_wait(void)
{
    static const unsigned waits_ms[] = {400, 1500, 3200, 4500};

    chat_take((struct cluster_step){DO_WAIT, waits_ms[below(COUNT_OF(waits_ms))]});
}

/* An episode has one fault: some posts before it, the fault, something while it lasts, and its end. */
static void take_episode(void)
{
    if (world.level->killed != 0 && !chat_may_kill()) {
        chat_take((struct cluster_step){DO_WAIT, SETTLED / MS});
    }
    take_whole_posts(below(3));
    bool has_killed = below(3) != 0 && take_half_post();
    if (!has_killed) {
        chat_take((struct cluster_step){world.level->cuts ? DO_CUT : DO_KILL, .to = draw_victim()});
    }
    for (unsigned i = below(4); i > 0; i--) {
        if (below(2) == 0) {
            chat_take((struct cluster_step){DO_POST, .from = below(CLIENTS)});
        }
        if (below(2) == 0) {
            take_wait();
        } else {
            chat_take((struct cluster_step){DO_AWAIT});
        }
    }
    chat_take((struct cluster_step){DO_HEAL});
    if (below(2) == 0) {
        take_wait();
    }
}

void chat_choose(void)
{
    const size_t episode_steps_max = 40;

    chance = (struct random){world.run->seed};
    if (condition_holds(CONDITION_SAME_TEXT) && below(2) == 0) { /* then it precedes the faults */
        take_whole_posts(1);
        chat_take((struct cluster_step){DO_POST_AGAIN});
        chat_take((struct cluster_step){DO_AWAIT});
    }
    for (unsigned i = 1 + below(3); i > 0 && world.run->count + episode_steps_max < CLUSTER_STEPS; i--) {
        take_episode();
    }
}

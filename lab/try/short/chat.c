/* A run of the short chat. Its three servers are real; chat_clients.c is the broker and the clients.
 *
 * The chat relies on time, so no server is slow: messages take no time, and timers expire when they are due.
 * Only the answers are judged, so a repair may use any messages and any files:
 *
 *   - While at most one server is dead or cut off, a post is acknowledged within a minute.
 *   - In the end, the history has each acknowledged post once, and after those that were acknowledged before
 *     it was typed.
 *   - A post with the text of an earlier one is a new post. */
#include "lab/try/short/chat.h"

#include <sys/param.h> /* MAX, MIN */

#define EXITS_MAX          60
#define LATE_START         (4500 * MS) /* enough for the other servers to elect a primary */
#define FIRST_LEVEL_ONE_IN 6

static struct chat {
    unsigned exits;
    uint64_t settled_at_us;
    struct cluster_step scheduled_kill; /* waits for the next step, if its `message` is not 0 */
    bool has_killed;
} chat;

/* ---- the servers ---- */

/* The servers start at slightly different times, so their heartbeats have different orders. `except` may
 * be NO_PROCESS. */
static void start_dead_servers(unsigned except)
{
    uint64_t bits = random_mix(world.run->seed, world.processes[0].incarnations);

    for (unsigned i = 0; i < world.count; i++) {
        unsigned server = (unsigned)((bits + i) % world.count);

        if (!is_running(server) && server != except) {
            mailbox->now_us += random_mix(bits, server) % (100 * MS);
            if (!world_try_restart(server)) {
                world_start(server);
            }
            chat.settled_at_us = mailbox->now_us + SETTLED;
        }
    }
}

static void kill_all(void)
{
    for (unsigned server = 0; server < world.count; server++) {
        if (is_running(server)) {
            world_kill(server);
        }
    }
    mailbox->now_us += 500 * MS;
}

/* A server that exits is started again at once, as its user would do. */
void chat_after_step(unsigned server, enum step_end end)
{
    if (end == STEP_KILLED) {
        chat.has_killed = true;
    }
    if (end == STEP_KILLED && world.level->kills_all) {
        TELL("", _("the other servers are killed at the same moment"));
        kill_all();
        start_dead_servers(NO_PROCESS);
    } else if (end == STEP_ENDED && ++chat.exits == EXITS_MAX) {
        recorder_violation(FAILURE_STALL, _("%s keeps exiting"), name_of(server));
    } else if (end == STEP_ENDED) {
        world_start(server);
    }
}

static void receive(size_t packet)
{
    unsigned server = world.packets[packet].to;

    chat_after_step(server, world_receive(packet));
}

/* ---- time ---- */

/* Takes the next message, timer or repeated request. Returns false if none is due until then. */
static bool take_next_event(uint64_t until_us)
{
    unsigned server = world_next_timer();
    uint64_t timer_us = server != NO_PROCESS ? world.processes[server].timer_due_us : NO_TIMER;
    uint64_t asking_us = clients_next_asking_us();

    if (world.packet_count > 0) {
        receive(0);
    } else if (timer_us <= asking_us && timer_us <= until_us) {
        chat_after_step(server, world_run_timer(server));
    } else if (asking_us <= until_us) {
        mailbox->now_us = MAX(mailbox->now_us, asking_us);
        clients_ask_again();
    } else {
        mailbox->now_us = MAX(mailbox->now_us, until_us);
        return false;
    }
    return true;
}

/* Lets time pass, until it is over or `is_done` is true. That may be nullptr. */
static void pass_time(uint64_t us, bool (*is_done)(void))
{
    uint64_t until_us = mailbox->now_us + us;
    unsigned in_a_row = 0;

    while (!recorder.failed && (is_done == nullptr || !is_done()) && take_next_event(until_us)) {
        in_a_row = world.packet_count > 0 ? in_a_row + 1 : 0;
        if (in_a_row == PACKETS_MAX) {
            world_fail_with_storm();
        }
    }
}

static bool is_all_answered(void)
{
    return clients_next_asking_us() == NO_TIMER;
}

static void await_answers(void)
{
    pass_time(STALL_TIMEOUT, is_all_answered);
    if (!is_all_answered()) {
        clients_fail_with_stall();
    }
}

/* ---- steps ---- */

static bool are_all_running(void)
{
    for (unsigned server = 0; server < world.count; server++) {
        if (!is_running(server)) {
            return false;
        }
    }
    return true;
}

/* A level that kills a single server waits until all servers run, and have had time to get all posts. */
bool chat_may_kill(void)
{
    bool is_settled = are_all_running() && mailbox->now_us >= chat.settled_at_us;

    return world.level->kills_all || (world.level->killed != 0 && is_settled);
}

/* Kills and restarts all servers. `last_server` may start late, but only if all copies are equal: otherwise
 * the task assumes that they return together. */
static void restart_all(unsigned last_server)
{
    bool are_copies_equal = is_all_answered() && mailbox->now_us >= chat.settled_at_us;

    TELL("", _("all servers are killed"));
    kill_all();
    if (condition_holds(CONDITION_LATE_SERVER) && are_copies_equal) {
        start_dead_servers(last_server);
        pass_time(LATE_START, nullptr);
    }
    start_dead_servers(NO_PROCESS);
}

static void kill_server(unsigned server)
{
    if (world.level->kills_all) {
        restart_all(server);
    } else {
        TELL(name_of(server), _("%s is killed"), name_of(server));
        world_kill(server);
    }
}

static bool crosses_cut(const struct packet *packet, unsigned server)
{
    return packet->from == server || packet->to == server;
}

static void cut_off(unsigned server)
{
    TELL(name_of(server), _("%s is cut off from the other servers"), name_of(server));
    recorder_mark(name_of(server), DIAGRAM_CUT);
    world.cut_off = server;
    world_lose(crosses_cut, server);
}

static bool is_whole(void)
{
    return are_all_running() && world.cut_off == NO_PROCESS;
}

static void heal(void)
{
    if (world.cut_off != NO_PROCESS) {
        TELL(name_of(world.cut_off), _("%s reaches the other servers again"), name_of(world.cut_off));
        recorder_mark(name_of(world.cut_off), DIAGRAM_HEAL);
        trace_note_change(world.cut_off);
        world.cut_off = NO_PROCESS;
    }
    start_dead_servers(NO_PROCESS);
}

static size_t oldest_for(unsigned server)
{
    size_t packet = 0;

    while (packet < world.packet_count && world.packets[packet].to != server) {
        packet++;
    }
    return packet;
}

/* Takes a step, or returns false if it is impossible. Only the level `cut` lets two clients post at once. */
static bool try_step(struct cluster_step step)
{
    unsigned server = step.to % world.count;
    bool has_two_users = world.level->cuts || condition_holds(CONDITION_SEVERAL_NAMES);
    unsigned client = has_two_users ? step.from % CLIENTS : 0;
    bool may_post = clients_can_post(client) && (world.level->cuts || is_all_answered());

    if (step.kind == DO_POST && may_post) {
        clients_post(client);
    } else if (step.kind == DO_POST_AGAIN && clients_can_post_again()) {
        clients_post_again(REPEAT_FIRST);
    } else if (step.kind == DO_RECEIVE && oldest_for(server) < world.packet_count) {
        receive(oldest_for(server));
    } else if (step.kind == DO_WAIT) {
        pass_time(MIN(step.message * MS, STALL_TIMEOUT), nullptr);
    } else if (step.kind == DO_AWAIT && !is_all_answered()) {
        await_answers();
    } else if (step.kind == DO_KILL && chat_may_kill()) {
        kill_server(server);
    } else if (step.kind == DO_CUT && world.level->cuts && is_whole()) {
        cut_off(server);
    } else if (step.kind == DO_HEAL && !is_whole()) {
        heal();
    } else {
        return false;
    }
    return true;
}

/* Records a scheduled kill only if it happened. */
bool chat_take(struct cluster_step step)
{
    struct cluster_step scheduled_kill = chat.scheduled_kill;
    bool is_single = step.kind == DO_POST || step.kind == DO_RECEIVE;

    chat.scheduled_kill = step.kind == DO_SCHEDULE_KILL ? step : (struct cluster_step){};
    chat.has_killed = false;
    world.dies_at = is_single && chat_may_kill() ? scheduled_kill.message : 0;
    if (!recorder.failed && try_step(step)) {
        if (chat.has_killed) {
            world_note(scheduled_kill);
        }
        world_note(step);
    }
    world.dies_at = 0;
    return chat.has_killed;
}

/* ---- the run ---- */

static bool has_primary(void)
{
    return clients_next_server() != NO_PROCESS;
}

/* Starts the servers, and waits for a primary. The trace omits those steps. If none is elected, the first
 * post will report the stall. */
static void begin(void)
{
    trace_fold_repetitions(true);
    trace_mute(true);
    start_dead_servers(NO_PROCESS);
    pass_time(STALL_TIMEOUT, has_primary);
    pass_time(500 * MS, nullptr);
    trace_mute(false);
    chat.settled_at_us = 0;
    for (unsigned server = 0; server < world.count; server++) {
        if (world_listener(server, ADDRESS_REQUESTS) != nullptr) {
            TELL(name_of(server), _("%s is connected to the broker and takes requests"), name_of(server));
        }
    }
}

static void read_history(const char *channel)
{
    if (!recorder.failed) {
        clients_ask_for_history(channel);
        await_answers();
    }
}

/* A server that recognizes a repeated request by its text, and not by its id, loses this post. The first post
 * may be older than a restart, and a server may compare a request only with the last one. */
static void post_same_text(void)
{
    const uint64_t salt = 20; /* saved runs depend on it */
    bool takes_first = random_mix(world.run->seed, salt) % 2 == 0;
    const char *channel = clients_post_again(takes_first ? REPEAT_FIRST : REPEAT_LAST);

    await_answers();
    pass_time(1000 * MS, nullptr);
    read_history(channel);
}

/* Heals all faults, reads the history and posts once more. It waits a second before the read, so that of two
 * primaries only one remains. */
static void end_calmly(void)
{
    if (recorder.failed) {
        return;
    }
    heal();
    await_answers();
    pass_time(1000 * MS, nullptr);
    read_history(USUAL_CHANNEL);
    if (condition_holds(CONDITION_SEVERAL_NAMES)) {
        read_history(OTHER_CHANNEL);
    }
    if (!recorder.failed) {
        clients_post(0);
        await_answers();
    }
    if (!recorder.failed && condition_holds(CONDITION_SAME_TEXT) && clients_can_post_again()) {
        post_same_text();
    }
}

/* Some runs of each level have the faults of the first level instead. Otherwise a chat that never elects a
 * second primary would pass the level with cuts, and with one file also that with restarts. */
void chat_run(const struct short_part *part, struct cluster_run *run)
{
    const struct cluster_run script = *run;

    chat = (struct chat){};
    clients_begin();
    world_begin(part, run, clients_on_act);
    if (random_mix(run->seed, 0) % FIRST_LEVEL_ONE_IN == 0) {
        world.level = &part->levels[0];
    }
    begin();
    for (size_t i = 0; script.replays && i < script.count; i++) {
        chat_take(script.steps[i]);
    }
    if (!script.replays) {
        chat_choose();
    }
    end_calmly();
    world_end();
}

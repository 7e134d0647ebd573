/* The specification of the replicated chat, checked over every short sequence of steps and over long walks.
 *
 * 1. An acknowledged write is lost only if clients wrote on both sides of a partition. With QUORUM=majority
 * it is never lost.
 * 2. A write succeeds as long as some server has always been running. After a total outage, it succeeds once
 *    all servers are back that ran since the last write or change of primary. With QUORUM=majority, it
 *    succeeds whenever a majority is running.
 * 3. When nothing changes, elections stop, and every server that reaches the primary gets its log.
 * 4. A restart of all servers with the other QUORUM loses nothing. Writes may then need all servers once.
 *    Promise 1 applies to each write by the QUORUM under which it was acknowledged.
 * 5. Every primary refuses a different write with the id of an acknowledged one.
 * 6. Servers with empty disks begin no new chat while another server is missing.
 * 7. With QUORUM=majority, promise 1 also holds if servers lose their disks, as long as only a minority is
 *    recovering. With QUORUM=none, it holds while one disk has the write. Writes may then need all servers
 *    once. A server that starts in another folder, or returns to an earlier one, counts as recovering.
 *    If it leaves a folder during its recovery, its next recovery may begin only at a later takeover.
 * 8. With QUORUM=majority, a recovering server does not keep a majority of other servers from writing.
 * 9. With QUORUM=majority, promise 1 also holds if all servers restart with other SERVERS, as long as one
 *    server stays, and none is replaced by another before a write is acknowledged. A server may refuse a list
 *    that lacks two servers of an earlier one, unless a write was acknowledged in between. It then still
 *    accepts the earlier list. Writes may need all listed servers once.
 *
 * In promise 2, a server does not count as running while a fault separates it from the primary and its
 * clients. After such a fault, the end of a total outage may need all servers. So may steps in quick
 * succession, and so may any write if a second partition begins before all servers have met again. A long
 * pause counts as a stop and a start. A short one that loses messages is a partition.
 *
 * SIM_DEEPER=2 adds two steps to the sequences; each step also brings eight times as many walks. SIM_COUNT=1
 * counts the failures instead of stopping at the first. SIM_SCOPE=3 runs one row of `scopes`. A failure
 * prints the value of SIM_STEPS that repeats it. SIM_STORY=restart tells one of the design page's `stories`.
 */
#include "lab/try/chat/chat_world.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#define STEPS_MAX 32
#define STAYER    2  /* the server that is in every list of SERVERS */
#define TIMINGS   40 /* the seeds under which one sequence is tried */

/* ---- sequences ---- */

enum step_kind {
    STOP = '-',
    START = '+',
    WRITE = 'w',
    WRITE_AND_STOP = 'x',
    PAUSE = 'z',
    RESUME = 'c',
    RESUME_EMPTY = 'e',
    SWITCH_QUORUM = 'q',
    ERASE = 'd',
    SWAP_FOLDERS = 'f',
    CHANGE_SERVERS = 'n',

    /* There is one of these faults at a time. */
    ISOLATE = 'i',
    ISOLATE_MACHINE = 'm',
    CUT_PEERS = 'p',
    CUT_REFERENCE = 'r',
    SLOW_DOWN = 's',
    STOP_BROKER = 'b',
    CUT_BROKER = 'l', /* only in a story */
    HEAL = 'h',
};

/* A sentence that begins with a space is about the step's server. */
static const char *const sentences[] = {
    [STOP] = " stops",
    [START] = " starts",
    [WRITE] = "a client writes",
    [WRITE_AND_STOP] = " gets a write, and stops before its copies arrive",
    [PAUSE] = " is paused",
    [RESUME] = " resumes",
    [RESUME_EMPTY] = " resumes, and the messages that waited for it are lost",
    [SWITCH_QUORUM] = "all servers stop, and get the other QUORUM",
    [ERASE] = " stops, and loses its disk",
    [SWAP_FOLDERS] = " stops, and will start in its other folder",
    [CHANGE_SERVERS] = " leaves or joins SERVERS, and all servers stop",
    [ISOLATE] = " loses all its links",
    [ISOLATE_MACHINE] = " is cut off, together with the broker and the reference server",
    [CUT_PEERS] = " loses its peers",
    [CUT_REFERENCE] = " loses its peers and the reference server",
    [SLOW_DOWN] = " gets its messages later than its peers will wait",
    [STOP_BROKER] = "the broker stops",
    [CUT_BROKER] = " loses the broker",
    [HEAL] = "the fault ends",
};

#define UNTIL_TAKEOVER 9999 /* as a `wait_ms`: until the instant at which a server becomes the primary */

struct step {
    enum step_kind kind;
    unsigned server;
    unsigned wait_ms; /* the time until the next step; 0: until the chat has settled */
};

struct scope {
    unsigned servers;
    unsigned steps;
    const char *faults; /* the kinds of its faults */
    size_t fetch_max;   /* see struct replication_options */
    unsigned walks;     /* 0: every sequence */
    unsigned tolerated; /* a bit for each property whose violation would end a story too early */
    bool majority;      /* at the start */
    bool switches;      /* QUORUM may change */
    bool is_hasty;      /* most steps do not wait until the chat has settled */
    bool uneven_timeouts;
    bool pauses;
    bool erases;   /* servers may lose their disks */
    bool swaps;    /* servers may change between two folders */
    bool resizes;  /* SERVERS may change */
    bool is_story; /* not even a split brain may lose a write */
};

static const struct scope scopes[] = {
    {.servers = 2, .steps = 5, .faults = ""},
    {.servers = 3, .steps = 4, .faults = ""},
    {.servers = 2, .steps = 3, .faults = "ib"},
    {.servers = 2, .steps = 3, .faults = "pr"},
    {.servers = 3, .steps = 2, .faults = "imb"},
    {.servers = 3, .steps = 2, .faults = "prs"},
    {.servers = 3, .steps = 3, .faults = "", .majority = true},
    {.servers = 3, .steps = 2, .faults = "iprs", .majority = true},

    {.servers = 3, .steps = 12, .faults = "", .walks = 20},
    {.servers = 4, .steps = 12, .faults = "", .walks = 20},
    {.servers = 3, .steps = 12, .faults = "imprsb", .walks = 40},
    {.servers = 3, .steps = 12, .faults = "", .walks = 10, .uneven_timeouts = true},
    {.servers = 3, .steps = 12, .faults = "imprsb", .walks = 20, .majority = true},

    {.servers = 2, .steps = 8, .faults = "", .walks = 200, .is_hasty = true},
    {.servers = 3, .steps = 10, .faults = "", .walks = 100, .is_hasty = true},
    {.servers = 4, .steps = 10, .faults = "", .walks = 60, .is_hasty = true},
    {.servers = 3, .steps = 12, .faults = "imprb", .walks = 100, .is_hasty = true},
    {.servers = 3, .steps = 12, .faults = "", .walks = 20, .is_hasty = true, .uneven_timeouts = true},
    {.servers = 3, .steps = 12, .faults = "imprsb", .walks = 20, .is_hasty = true, .majority = true},

    {.servers = 2, .steps = 4, .faults = "", .pauses = true},
    {.servers = 3, .steps = 3, .faults = "", .pauses = true},
    {.servers = 3, .steps = 12, .faults = "", .walks = 40, .pauses = true},
    {.servers = 3, .steps = 12, .faults = "", .walks = 10, .majority = true, .pauses = true},
    {.servers = 2, .steps = 8, .faults = "", .walks = 100, .is_hasty = true, .pauses = true},
    {.servers = 3, .steps = 10, .faults = "", .walks = 100, .is_hasty = true, .pauses = true},

    {.servers = 3, .steps = 16, .faults = "", .walks = 40, .switches = true},
    {.servers = 4, .steps = 16, .faults = "", .walks = 20, .switches = true, .majority = true},
    {.servers = 3, .steps = 16, .faults = "ipr", .walks = 40, .switches = true},
    {.servers = 3, .steps = 16, .faults = "", .walks = 100, .switches = true, .is_hasty = true},

    {.servers = 3, .steps = 4, .faults = "", .majority = true, .erases = true},
    {.servers = 3, .steps = 16, .faults = "ip", .walks = 40, .majority = true, .erases = true},
    {3, 20, "ip", .fetch_max = 1, .walks = 100, .majority = true, .is_hasty = true, .erases = true},
    {3, 16, "", .walks = 60, .majority = true, .is_hasty = true, .pauses = true, .erases = true},
    {5, 24, "ip", .fetch_max = 1, .walks = 30, .majority = true, .is_hasty = true, .erases = true},
    {5, 20, "", .walks = 20, .majority = true, .erases = true},

    {3, 24, "", .walks = 60, .majority = true, .swaps = true},
    {3, 24, "ip", .fetch_max = 1, .walks = 100, .majority = true, .is_hasty = true, .swaps = true},
    {5, 24, "ip", .walks = 10, .majority = true, .swaps = true},

    {3, 24, "", .walks = 80, .majority = true, .resizes = true},
    {4, 28, "", .walks = 40, .majority = true, .resizes = true},
};

struct sequence {
    const struct scope *scope;
    uint64_t seed; /* chooses the timing */
    unsigned count;
    struct step steps[STEPS_MAX];
};

static struct sequence followed_by(struct sequence sequence, struct step step)
{
    assert_true(sequence.count < STEPS_MAX);
    sequence.steps[sequence.count++] = step;
    sequence.seed = (uint32_t)random_mix(sequence.seed, (uint64_t)step.kind * SERVERS_MAX + step.server);
    return sequence;
}

/* ---- promise 2, which reads nothing of the servers' state ---- */

struct model {
    uint64_t all;                         /* the servers in SERVERS */
    uint64_t known[CHAT_SERVERS_MAX + 1]; /* by number: the servers that its stored list may have */
    uint64_t lists;           /* a bit for each earlier value of `all` since all listed servers have met */
    uint64_t running, paused; /* a paused server does not count as running */
    uint64_t carriers;        /* the running servers that carry the chat on; none during an outage */
    uint64_t needed;          /* the servers that end an outage */
    uint64_t away;            /* the server that the fault separates from its peers */
    uint64_t unserved;        /* the servers that the fault separates from the clients */
    uint64_t recovering;      /* the servers that have lost their disks, and may not have caught up */
    uint64_t recovering_late; /* the servers whose latest generation the primary may not know */
    bool had_fault;
    bool is_divided; /* the servers have not all met since a partition began */
    bool majority;   /* the current QUORUM */
    bool needs_all;  /* writes may wait until all servers have met */
};

static uint64_t lowest(uint64_t servers)
{
    return servers & -servers;
}

static void model_begin_fault(struct model *model, struct step step)
{
    model->had_fault = true;
    model->away = step.kind == STOP_BROKER || step.kind == CUT_BROKER ? 0 : SERVER_BIT(step.server);
    if (step.kind == ISOLATE || step.kind == SLOW_DOWN || step.kind == CUT_BROKER) {
        model->unserved = SERVER_BIT(step.server);
    } else if (step.kind == ISOLATE_MACHINE || step.kind == STOP_BROKER) {
        model->unserved = model->all & ~model->away;
    }
    if (model->away != 0 && !model->majority) {
        model->needs_all |= model->is_divided;
        model->is_divided = true;
    }
}

static uint64_t model_healthy(const struct model *model)
{
    return model->running & ~model->away & ~model->unserved;
}

static bool model_has_majority(const struct model *model)
{
    uint64_t voters = model_healthy(model) & ~model->recovering & ~model->recovering_late;

    return 2 * __builtin_popcountll(voters) > __builtin_popcountll(model->all);
}

/* True if a listed server may refuse to start. */
static bool model_may_refuse(const struct model *model)
{
    bool may_refuse = false;

    for (unsigned i = 1; i <= CHAT_SERVERS_MAX; i++) {
        may_refuse |= (model->all & SERVER_BIT(i)) && __builtin_popcountll(model->known[i] & ~model->all) > 1;
    }
    return may_refuse;
}

/* True if `list` both adds a server to one of the earlier lists, and removes one from it. */
static bool model_replaces_a_server(const struct model *model, uint64_t list)
{
    bool replaces = false;

    for (uint64_t earlier = 0; earlier < SERVER_BIT(CHAT_SERVERS_MAX + 1); earlier++) {
        replaces |= (model->lists >> earlier & 1) && (list & ~earlier) && (earlier & ~list);
    }
    return replaces;
}

static void model_switch_quorum(struct model *model)
{
    model->majority = !model->majority;
    model->running = model->paused = 0;
    model->needed = model->all;
    model->needs_all = model->majority;
}

static void model_leave_folder(struct model *model, struct step step)
{
    if (step.kind == SWAP_FOLDERS) {
        model->recovering_late |= model->recovering & SERVER_BIT(step.server);
    }
    model->recovering |= SERVER_BIT(step.server);
    model->needs_all |= !model->majority;
}

static void model_change_servers(struct model *model, unsigned server)
{
    for (unsigned i = 1; i <= CHAT_SERVERS_MAX; i++) {
        model->known[i] |= model->all;
    }
    model->lists |= UINT64_C(1) << model->all;
    model->all ^= SERVER_BIT(server);
    model->running = model->paused = 0;
    model->needs_all = true;
}

static void model_settle(struct model *model, bool wrote, bool is_hasty)
{
    uint64_t old_primary = lowest(model->carriers);
    bool all_are_back = (model->needed & (~model->running | model->away)) == 0;

    model->carriers = all_are_back ? model->running : model->carriers & model->running;
    uint64_t primary = lowest(model->carriers & ~model->unserved);
    if (primary != 0) {
        model->carriers = model->running & (primary & model->away ? model->away : ~model->away);
        bool starts_anew = wrote || lowest(model->carriers) != old_primary;
        model->needed = model->carriers | (starts_anew ? 0 : model->needed);
    }
    if (model->had_fault) {
        model->needed = model->all;
    }
    if (model_healthy(model) == model->all && !model_may_refuse(model)) {
        for (unsigned i = 1; i <= CHAT_SERVERS_MAX; i++) {
            model->known[i] &= model->all & SERVER_BIT(i) ? model->all : UINT64_MAX;
        }
        model->needs_all = model->is_divided = false;
        model->lists = 0;
        model->recovering = is_hasty ? model->recovering : 0;
    }
}

static bool leaves_folder(struct step step)
{
    return step.kind == ERASE || step.kind == SWAP_FOLDERS;
}

/* Returns the model after the first `count` steps. */
static struct model model_after(const struct sequence *sequence, unsigned count)
{
    uint64_t all = SERVER_BIT(sequence->scope->servers + 1) - SERVER_BIT(1);
    struct model model = {
        .all = all, .running = all, .carriers = all, .needed = all, .majority = sequence->scope->majority};

    for (const struct step *step = sequence->steps; step < sequence->steps + count; step++) {
        if (step->kind == STOP || step->kind == WRITE_AND_STOP || leaves_folder(*step)) {
            model.running &= ~SERVER_BIT(step->server);
            model.paused &= ~SERVER_BIT(step->server);
        } else if (step->kind == PAUSE) {
            model.running &= ~SERVER_BIT(step->server);
            model.paused |= SERVER_BIT(step->server);
        } else if (step->kind == START || step->kind == RESUME || step->kind == RESUME_EMPTY) {
            model.running |= SERVER_BIT(step->server);
            model.paused &= ~SERVER_BIT(step->server);
        } else if (step->kind == HEAL) {
            model.away = model.unserved = 0;
        } else if (step->kind == SWITCH_QUORUM) {
            model_switch_quorum(&model);
        } else if (step->kind == CHANGE_SERVERS) {
            model_change_servers(&model, step->server);
        } else if (step->kind != WRITE) {
            model_begin_fault(&model, *step);
        }
        if (leaves_folder(*step)) {
            model_leave_folder(&model, *step);
        }
        model_settle(&model, step->kind == WRITE, sequence->scope->is_hasty);
    }
    return model;
}

static bool write_must_succeed(const struct model *model, const struct scope *scope)
{
    if (scope->is_hasty) {
        return false; /* chat_world_finish requires a primary once all servers are back */
    }
    if (model->needs_all) {
        return false;
    }
    if (model->majority) {
        return model_has_majority(model);
    }
    return (model->carriers & ~model->unserved) != 0;
}

/* True if the step may follow. A step that concerns no server names the last one. */
static bool is_possible(const struct sequence *sequence, struct step step)
{
    const struct scope *scope = sequence->scope;
    struct model model = model_after(sequence, sequence->count);
    bool runs = model.running & SERVER_BIT(step.server);
    bool is_paused = model.paused & SERVER_BIT(step.server);
    bool is_last = step.server == scope->servers;
    bool has_fault = (model.away | model.unserved) != 0;
    bool may_begin = !has_fault && strchr(scope->faults, (int)step.kind) != nullptr;

    switch (step.kind) {
    case STOP:
        return runs || is_paused;
    case ERASE:
    case SWAP_FOLDERS:
        return runs &&
               2 * __builtin_popcountll(model.recovering | SERVER_BIT(step.server)) < (int)scope->servers;
    case START:
        return !runs && !is_paused && (model.all & SERVER_BIT(step.server));
    case PAUSE:
        return runs && scope->pauses;
    case RESUME:
    case RESUME_EMPTY:
        return is_paused;
    case WRITE:
        return is_last && model.running != 0;
    case WRITE_AND_STOP:
        return scope->faults[0] == '\0' && SERVER_BIT(step.server) == lowest(model.carriers);
    case SWITCH_QUORUM:
        return is_last && scope->switches;
    case CHANGE_SERVERS:
        return step.server != STAYER && !model_replaces_a_server(&model, model.all ^ SERVER_BIT(step.server));
    case HEAL:
        return is_last && has_fault;
    case SLOW_DOWN:
    case STOP_BROKER:
        return is_last && may_begin;
    default:
        return may_begin;
    }
}

/* ---- promises 1, 3 and 5 ---- */

static struct chat_world world;
static bool tolerates_split_brain;
static unsigned unsafe_requests; /* with a majority: the requests from before the last change of QUORUM */

static uint64_t settle_ms(void)
{
    return CHAT_SETTLE_MS * (world.options.uneven_timeouts ? 4 : 1);
}

static bool is_acknowledged(const struct change *change)
{
    struct chat_request request;

    return chat_request_of(change, &request) && world.acknowledged[0][request.number];
}

static bool some_disk_has_all_writes(void)
{
    unsigned acknowledged = 0;
    bool found = false;

    for (unsigned number = 0; number < CHAT_REQUESTS; number++) {
        acknowledged += world.acknowledged[0][number];
    }
    for (unsigned i = 1; i <= world.options.servers; i++) {
        const struct change_list *disk = &world.servers[i].folder.changes;
        unsigned stored = 0;
        for (size_t at = 0; at < disk->count; at++) {
            stored += is_acknowledged(disk->items[at]);
        }
        found |= stored == acknowledged;
    }
    return found;
}

/* True if `other` lacks an acknowledged write of `disk`, and has a client's write of a later epoch instead.
 */
static bool has_rival_write(const struct change_list *disk, const struct change_list *other)
{
    size_t shared = 0;
    bool found = false;

    while (shared < disk->count && shared < other->count && disk->items[shared] == other->items[shared]) {
        shared++;
    }
    for (size_t i = shared; i < disk->count; i++) {
        for (size_t j = shared; j < other->count && is_acknowledged(disk->items[i]); j++) {
            found |=
                other->items[j]->type != CHANGE_IN_SYNC_SET && other->items[j]->epoch > disk->items[i]->epoch;
        }
    }
    return found;
}

static bool clients_wrote_on_both_sides(void)
{
    bool found = false;

    for (unsigned i = 1; i <= world.options.servers; i++) {
        for (unsigned j = 1; j <= world.options.servers; j++) {
            found |= has_rival_write(&world.servers[i].folder.changes, &world.servers[j].folder.changes);
        }
    }
    return found;
}

/* A split brain may cost the writes that QUORUM=none acknowledged, and none that a majority did. */
static void tolerate_split_brain(void)
{
    if (world.options.majority) {
        memset(world.acknowledged[0], 0, unsafe_requests * sizeof world.acknowledged[0][0]);
        recorder.tolerated &= ~(1U << CHAT_KEPT);
    } else {
        recorder.tolerated |= 1U << CHAT_KEPT;
    }
}

/* Lets time pass, and checks promise 1. After a partition it looks at the disks often, because the servers
 * soon set one side's writes aside. */
static void run_for(uint64_t time_ms)
{
    uint64_t end_ms = world.now_ms + time_ms;
    bool may_split = world.away != 0 && tolerates_split_brain;

    while (world.now_ms < end_ms && world.events != nullptr && !recorder.failed) {
        chat_run_for(&world, may_split ? 1 : time_ms);
        if (may_split && clients_wrote_on_both_sides()) {
            tolerate_split_brain();
        }
    }
    if (!some_disk_has_all_writes()) {
        recorder_violation(CHAT_KEPT, "an acknowledged write is lost");
    }
}

static int64_t sum_of_epochs(void)
{
    int64_t sum = 0;

    for (unsigned i = 1; i <= world.options.servers; i++) {
        sum += world.servers[i].folder.promised;
    }
    return sum;
}

static void check_elections_stop(void)
{
    int64_t before = sum_of_epochs();

    chat_run_for(&world, settle_ms());
    if (sum_of_epochs() != before) {
        recorder_violation(CHAT_ONE_LEADER, "the elections do not stop");
    }
}

static void check_reused_ids(void)
{
    const struct chat_server *primary = chat_sole_primary(&world);

    for (size_t i = 0; primary != nullptr && i < primary->chat.changes.count; i++) {
        const struct change *known = primary->chat.changes.items[i];
        struct change other = *known;
        struct replication_actions actions = {};
        other.body = text_of("another text");
        if (is_acknowledged(known) &&
            replication_submit(&world.servers[primary->number].replication, &other, &actions, nullptr) == 0) {
            recorder_violation(CHAT_KEPT, "a different write with a known id is accepted");
        }
        replication_actions_free(&actions);
    }
}

/* ---- a run ---- */

/* The client asks this server first, and gives up after `patience_ms`. Returns true if it got OK. */
static bool ask(unsigned server, uint64_t patience_ms)
{
    struct chat_client *client = &world.clients[0];
    unsigned number = client->requests++;

    client->server = server - 1;
    chat_client_ask(&world, 0);
    run_for(patience_ms);
    bool is_answered = client->number > number;
    client->number = client->requests;
    return is_answered && world.acknowledged[0][number];
}

static void cut(uint64_t these, uint64_t those)
{
    chat_drop(&world, these, those, UINT64_MAX);
    chat_drop(&world, those, these, UINT64_MAX);
}

static void cut_links(const struct model *model, enum step_kind kind)
{
    uint64_t others = model->all & ~model->away;

    world.parted_ms = world.now_ms;
    world.away |= model->away;
    cut(model->away, others);
    cut(SERVER_BIT(CHAT_BROKER), model->unserved);
    if (kind == ISOLATE || kind == CUT_REFERENCE) {
        cut(SERVER_BIT(CHAT_REFERENCE), model->away);
    } else if (kind == ISOLATE_MACHINE) {
        cut(SERVER_BIT(CHAT_REFERENCE), others);
    }
}

/* Each link returns at a time of its own. */
static void heal(void)
{
    for (unsigned from = 1; from <= CHAT_BROKER; from++) {
        for (unsigned to = 1; to <= CHAT_BROKER; to++) {
            if (chat_link_is_down(&world, from, to)) {
                uint64_t delay_ms = random_below(&world.random, CHAT_RECONNECT_MS / 2);
                world.down_until_ms[from][to] = world.now_ms + delay_ms;
            }
        }
    }
    for (unsigned i = 1; i <= world.options.servers; i++) {
        world.servers[i].late_ms = 0;
    }
}

static struct pause {
    uint64_t since_ms;
    uint64_t starters; /* the servers that have started since */
} pauses[CHAT_SERVERS_MAX + 1];

/* A paused server accepts no connection, so a server that starts meanwhile cannot reach it. */
static void start(struct chat_server *server)
{
    for (unsigned i = 1; i <= world.options.servers; i++) {
        if (world.servers[i].paused) {
            pauses[i].starters |= SERVER_BIT(server->number);
            chat_drop(&world, SERVER_BIT(server->number), SERVER_BIT(i), UINT64_MAX);
        }
    }
    chat_bring_back(&world, server);
}

/* Only a pause that outlasts the connections can lose the messages that have arrived. */
static void end_pause(struct chat_server *server, bool loses_backlog)
{
    const struct pause *pause = &pauses[server->number];
    uint64_t length_ms = world.now_ms - pause->since_ms;
    bool is_short = length_ms < CHAT_RECONNECT_MS * 9 / 8; /* the server's clock may be slow */

    loses_backlog &= length_ms >= CHAT_OUTAGE_MS;
    if (is_short && (loses_backlog || pause->starters != 0)) {
        world.parted_ms = world.now_ms;
        world.away |= SERVER_BIT(server->number);
    }
    for (struct chat_event *event = server->inbox, *next; event != nullptr && loses_backlog; event = next) {
        next = event->next;
        if (event->kind != EVENT_TICK) {
            DL_DELETE(server->inbox, event);
            event->next = nullptr;
            chat_free_events(event);
        }
    }
    chat_drop(&world, pause->starters, SERVER_BIT(server->number), 0);
}

static void stop_all(void)
{
    for (unsigned i = 1; i <= world.options.servers; i++) {
        chat_server_crash(&world.servers[i]);
    }
}

static void change_servers(uint64_t listed)
{
    if (listed != world.listed) {
        stop_all();
        world.listed = listed;
    }
}

static void switch_quorum(void)
{
    stop_all();
    world.options.majority = !world.options.majority;
    unsafe_requests = world.clients[0].requests;
    tolerates_split_brain = true;
    if (recorder.tolerated & 1U << CHAT_KEPT) {
        tolerate_split_brain();
    }
}

static void run_until_takeover(void)
{
    uint64_t end_ms = world.now_ms + settle_ms();
    unsigned takeovers = world.takeovers;

    while (world.takeovers == takeovers && world.now_ms < end_ms && world.events != nullptr &&
           !recorder.failed) {
        run_for(1);
    }
}

static const char *sentence_of(struct step step)
{
    static char text[100];
    const char *sentence = sentences[step.kind];

    snprintf(text, sizeof text, "%s%s", sentence[0] == ' ' ? STRING_OF("server%u", step.server) : "",
             sentence);
    return text;
}

static void take_step(const struct sequence *sequence, unsigned index)
{
    struct step step = sequence->steps[index];
    struct model model = model_after(sequence, index + 1);
    struct chat_server *server = &world.servers[step.server];
    uint64_t wait_ms = step.wait_ms;

    if (wait_ms == 0) {
        wait_ms = settle_ms() + (model.had_fault ? CHAT_RECONNECT_MS : 0);
    }
    /* The world itself records the steps that are not faults of the network. */
    RECORD(strchr("-+xzce", (int)step.kind) != nullptr ? RECORD_DETAIL : RECORD_MAIN, "%s",
           sentence_of(step));
    if (step.kind == WRITE) {
        unsigned first = 1 + (unsigned)(random_mix(sequence->seed, index) % world.options.servers);
        if (!ask(first, wait_ms) && write_must_succeed(&model, sequence->scope)) {
            recorder_violation(CHAT_LIVENESS, "a write fails that must succeed");
        }
        wait_ms = CHAT_DELAY_MS; /* the client's last attempt must not reach into the next step */
    } else if (step.kind == WRITE_AND_STOP) {
        world.loses_copies = true;
        (void)ask(step.server, 3 * CHAT_DELAY_MS);
        world.loses_copies = false;
        chat_server_crash(server);
    } else if (step.kind == STOP) {
        if (server->paused) {
            end_pause(server, false);
        }
        chat_server_crash(server);
    } else if (step.kind == ERASE) {
        chat_erase(server);
    } else if (step.kind == SWAP_FOLDERS) {
        chat_swap_folders(server);
    } else if (step.kind == CHANGE_SERVERS) {
        change_servers(model.all);
    } else if (step.kind == START) {
        start(server);
    } else if (step.kind == PAUSE) {
        pauses[step.server] = (struct pause){world.now_ms};
        chat_pause(server);
    } else if (step.kind == RESUME || step.kind == RESUME_EMPTY) {
        end_pause(server, step.kind == RESUME_EMPTY);
        chat_bring_back(&world, server);
    } else if (step.kind == SWITCH_QUORUM) {
        switch_quorum();
    } else if (step.kind == SLOW_DOWN) {
        server->late_ms = CHAT_PATIENCE_MS + CHAT_TICK_MS;
    } else if (step.kind == HEAL) {
        heal();
    } else {
        cut_links(&model, step.kind);
    }
    if (wait_ms == UNTIL_TAKEOVER) {
        run_until_takeover();
    } else {
        if (model.paused != 0) { /* time passes even if no server runs */
            chat_later(&world, wait_ms, &(struct chat_event){.kind = EVENT_FAULT});
        }
        run_for(wait_ms);
    }
}

/* Returns true if the run broke a promise. All servers return only at its end, for chat_checks.c. */
static bool fails(const struct sequence *sequence)
{
    const struct scope *scope = sequence->scope;
    const struct chat_options options = {.seed = sequence->seed,
                                         .servers = scope->servers,
                                         .majority = scope->majority,
                                         .uneven_timeouts = scope->uneven_timeouts,
                                         .fetch_max = scope->fetch_max,
                                         .calm = true,
                                         .scripted = true};

    /* A write that the client has given up may take effect after its next one. */
    recorder = (struct recorder){.echo = scope->is_story ? nullptr : stderr,
                                 .invariants_end_run = !scope->is_story,
                                 .tolerated = 1U << CHAT_IN_ORDER | scope->tolerated};
    recorder_begin(getenv("SIM_STEPS") != nullptr);
    tolerates_split_brain = !scope->majority && !scope->is_story;
    chat_world_begin(&world, &options);
    world.clients[0].requests = 2; /* the client logs in, and creates the channel */
    chat_client_ask(&world, 0);
    chat_run_for(&world, settle_ms());
    recorder.on |= scope->is_story;
    for (unsigned i = 0; i < sequence->count && !recorder.failed; i++) {
        take_step(sequence, i);
    }
    if (scope->is_hasty) {
        run_for(settle_ms() + CHAT_RECONNECT_MS);
    }
    check_elections_stop();
    check_reused_ids();
    heal();
    change_servers(chat_all_servers(&world));
    chat_world_finish(&world, 0);
    return recorder.failed;
}

/* ---- a failure ---- */

/* Removes one step if the rest, under some timing, breaks the same promise. Returns true if it has. */
static bool remove_step(struct sequence *sequence, unsigned index, unsigned property)
{
    struct sequence shorter = {sequence->scope};

    for (unsigned i = 0; i < sequence->count; i++) {
        if (i != index && is_possible(&shorter, sequence->steps[i])) {
            shorter = followed_by(shorter, sequence->steps[i]);
        }
    }
    for (shorter.seed = sequence->seed; shorter.seed < sequence->seed + TIMINGS; shorter.seed++) {
        if (fails(&shorter) && recorder.property == property) {
            *sequence = shorter;
            return true;
        }
    }
    return false;
}

static void print_step(const struct step *step)
{
    print_message("#     %s", sentence_of(*step));
    if (step->wait_ms == UNTIL_TAKEOVER) {
        print_message(", and just as a takeover ends,");
    } else if (step->wait_ms > 0) {
        print_message(", and %u ms later,", step->wait_ms);
    }
    print_message("\n");
}

static void report(struct sequence sequence)
{
    unsigned property = recorder.property;

    for (unsigned i = 0; i < sequence.count;) {
        i = remove_step(&sequence, i, property) ? 0 : i + 1;
    }
    (void)fails(&sequence);
    print_message("# With %u servers, %s:\n", sequence.scope->servers, recorder.finding);
    for (const struct step *step = sequence.steps; step < sequence.steps + sequence.count; step++) {
        print_step(step);
    }
    print_message("# All events: SIM_STEPS='%td %llu", sequence.scope - scopes,
                  (unsigned long long)sequence.seed);
    for (const struct step *step = sequence.steps; step < sequence.steps + sequence.count; step++) {
        print_message(" %c%u:%u", step->kind, step->server, step->wait_ms);
    }
    print_message("' %s\n", program_invocation_name);
}

/* Reads steps as `report` prints them: each has a space, its kind, its server and perhaps ":" and its wait.
 */
static struct sequence read_steps(const struct scope *scope, const char *text)
{
    char *rest;
    struct sequence sequence = {scope};

    for (; text[0] == ' ' && text[1] != '\0'; text = rest) {
        struct step step = {(enum step_kind)text[1]};
        step.server = (unsigned)strtoul(text + 2, &rest, 10);
        step.wait_ms = rest[0] == ':' ? (unsigned)strtoul(rest + 1, &rest, 10) : 0;
        assert_in_range(step.server, 1, sequence.scope->servers);
        sequence = followed_by(sequence, step);
    }
    return sequence;
}

/* ---- the search ---- */

static const char *kinds_of(const struct scope *scope)
{
    if (scope->erases && scope->walks == 0) {
        return "-+wd";
    }
    if (scope->erases) {
        return scope->pauses ? "-++wwdzce" : "-++wwdiph";
    }
    if (scope->swaps) {
        return "-+++wwfiph";
    }
    if (scope->resizes) {
        return "-++++wwn";
    }
    if (scope->switches) {
        return "-+++wwiprhq"; /* after a switch, all servers must start again */
    }
    return scope->pauses ? "-+wxzce" : "-+wximprsbh";
}

static struct tally {
    unsigned runs, failures, split_brains;
    unsigned broken[CLUSTER_PROPERTIES + 1];
} tally;

static void check(const struct sequence *sequence)
{
    tally.runs++;
    if (!fails(sequence)) {
        tally.split_brains += (recorder.violated & 1U << CHAT_KEPT) != 0;
        return;
    }
    tally.failures++;
    if (tally.broken[recorder.property]++ == 0) {
        report(*sequence);
    }
    if (getenv("SIM_COUNT") == nullptr) {
        fail_msg("%s", recorder.finding);
    }
}

/* Checks each continuation by exactly `steps` steps: as it is, and with a last write. */
static void check_continuations(const struct sequence *start, unsigned steps)
{
    if (steps == 0) {
        struct sequence with_write = followed_by(*start, (struct step){WRITE, start->scope->servers});
        if (start->steps[start->count - 1].kind != WRITE) {
            check(start);
        }
        check(&with_write);
        return;
    }
    for (const char *kind = kinds_of(start->scope); *kind != '\0'; kind++) {
        for (struct step step = {(enum step_kind)kind[0], 1}; step.server <= start->scope->servers;
             step.server++) {
            if (is_possible(start, step)) {
                struct sequence longer = followed_by(*start, step);
                check_continuations(&longer, steps - 1);
            }
        }
    }
}

/* Ends a walk with the steps that reveal an outdated disk: a client writes, all servers stop, and each gets
 * the chance to continue alone. */
static struct sequence followed_by_outage(struct sequence walk)
{
    const struct step write = {WRITE, walk.scope->servers};

    walk = followed_by(walk, write);
    for (struct step stop = {STOP, 1, .wait_ms = 1}; stop.server <= walk.scope->servers; stop.server++) {
        if (is_possible(&walk, stop)) {
            walk = followed_by(walk, stop);
        }
    }
    for (unsigned server = 1; server <= walk.scope->servers; server++) {
        walk = followed_by(walk, (struct step){START, server, .wait_ms = 1});
        walk = followed_by(walk, write);
        walk = followed_by(walk, (struct step){STOP, server, .wait_ms = 1});
    }
    return walk;
}

static void check_walk(const struct scope *scope, uint64_t seed)
{
    /* A hasty step falls into the exchange of messages, the takeover, or the election of the one before. */
    static const unsigned waits_ms[] = {CHAT_DELAY_MS, 4 * CHAT_DELAY_MS, 2 * CHAT_PATIENCE_MS,
                                        2 * CHAT_TIMEOUT_MS};
    struct random random = {random_mix(seed, (uint64_t)(scope - scopes))};
    struct sequence walk = {scope, seed};
    const char *kinds = kinds_of(scope);

    while (walk.count < scope->steps) {
        struct step step = {(enum step_kind)kinds[random_below(&random, strlen(kinds))]};
        step.server = 1 + (unsigned)random_below(&random, scope->servers);
        size_t pace = random_below(&random, COUNT_OF(waits_ms) + 1);
        if (scope->is_hasty && pace < COUNT_OF(waits_ms)) {
            step.wait_ms = 1 + (unsigned)random_below(&random, waits_ms[pace]);
        }
        if (scope->is_hasty && step.kind == START && random_below(&random, 2) == 0) {
            step.wait_ms = UNTIL_TAKEOVER;
        }
        if (is_possible(&walk, step)) {
            walk = followed_by(walk, step);
        }
    }
    if (scope->is_hasty && scope->faults[0] == '\0') {
        walk = followed_by_outage(walk);
    }
    check(&walk);
}

static void check_scope(const struct scope *scope)
{
    const char *setting = getenv("SIM_DEEPER");
    unsigned deeper = setting != nullptr ? (unsigned)strtoul(setting, nullptr, 10) : 0;
    unsigned walks = scope->walks << 3 * deeper;

    tally = (struct tally){};
    for (unsigned steps = 1; scope->walks == 0 && steps <= scope->steps + deeper; steps++) {
        check_continuations(&(struct sequence){scope}, steps);
    }
    for (unsigned seed = 0; seed < walks; seed++) {
        check_walk(scope, seed);
    }
    print_message("# scope %td: %u runs, %u failed (%u lost, %u refused, %u endless); %u split brains\n",
                  scope - scopes, tally.runs, tally.failures, tally.broken[CHAT_KEPT],
                  tally.broken[CHAT_LIVENESS], tally.broken[CHAT_ONE_LEADER], tally.split_brains);
}

/* These are too long or too rare for the search at its usual depth. Each runs under several timings. */
static void check_known_sequences(void)
{
    static const struct {
        unsigned servers;
        bool is_hasty;
        bool majority; /* at the start */
        const char *steps;
        size_t fetch_max;
    } known[] = {
        /* A backup returns while no client writes, and takes over. The others must then wait for it. */
        {3, false, false, "-3 w3 -1 +3 -2 w3 -3 +1 +2 w3"},
        {3, false, false, "-3 w3 -1 +1 x1 +3 -2 +1 w3"},
        /* A server answers a waiting candidate, and stops again. */
        {4, false, false, "-4 -1 -2 w4 -3 +1 -1 +1 -1 +1 +2 -2 +3 -3 -1 +1 +3 w4"},
        /* A witness stops before it has stored the new set. */
        {2, true, false, "-1 w2 +1:9999 -2:1 -1:1 +1:1 +2:9999 -2:1 w2 -1:1 +2 w2"},
        {3, true, false, "-1 -3 w3 -2 +1 +3 +2:9999 -2:200 -1 w3 -3 +2 w3"},
        /* A server leads beyond a partition, but no client writes there. */
        {2, false, false, "i1 -2 h2 w2 +2"},
        {3, false, false, "r2 w3 -3 h3 w3"},
        {3, false, false, "-1 m3 +1 -2 h3 w3"},
        /* The primaries of two partitions have dropped each other, so the chat may wait for the third server.
         */
        {3, false, false, "r2 -1 +1 -2 h3 i1 +2 -3 h3 w3 +3 w3"},
        /* The server with the better log returns, and is slow. */
        {3, false, false, "r3 -1 w3 -3 h3 s3 +3"},
        /* The lowest rank restarts while it is cut off. */
        {3, false, false, "-1 p1 +1 -2 w3"},
        /* The others continue without a paused backup or primary, and no message tells it so. */
        {3, true, false, "z3 -1:1 +1 -1:1 -2 c3 w3 -3 +1 +2 w3"},
        {3, false, false, "-1 z3 +1 w3 -2 -1 c3 w3"},
        {3, false, false, "z3 w3 -1 -2 e3 w3"},
        {3, true, false, "-1 w3 z2:1 +1 w3 -3 -1 c2 w3"},
        {2, false, false, "z1 w2 -2 e1 w2"},
        /* One server has acknowledged a write alone, and the others start first with a majority. */
        {3, false, false, "-2 -3 w3 q3 +2 +3 w3 +1 w3"},
        /* The same, but only its idle set names that server. */
        {3, false, false, "-3 w3 -1 +3 -2 w3 q3 +1 +2 w3 +3 w3"},
        /* The same, but beyond a partition, so that no set of the others names that server. */
        {3, false, false, "r3 -1 -2 w3 -3 h3 q3 +1 +2 w3 +3 w3"},
        /* A server has led alone in later epochs, and returns after a majority has stored a write. */
        {3, false, false, "r3 -3 w3 -1 -2 +3 -3 +3 -3 +3 w3 q3 h3 +1 +2 w3 +3 w3"},
        /* A server acknowledges a write beyond a partition, before one change of QUORUM or after two. The
         * others take over with a majority, but no client writes there. */
        {3, false, false, "r3 -1 -2 +2 -2 w3 q3 +1 +2 h3 +3 w3"},
        {3, false, false, "r3 -1 q3 +1 +2 q3 +3 w3"},
        /* The last in-sync server answers the first takeover with a majority, and stops at once. */
        {3, true, false, "-1 -2 w3 q3 +1 +2 +3:9999 -3:1 w3 q3 +3 w3"},
        /* A primary drops both backups, which continue as a majority. It starts first with QUORUM=none. */
        {3, false, false, "q3 +1 +2 +3 -2 -3 w3 -1 +2 +3 w3 q3 +1 w3 +2 +3 w3"},
        /* A majority starts with empty disks, before the server that has the chat. */
        {3, true, false, "q3 +1 +2 +3 w3 -1 d2 d3 +2 +3 w3 +1 w3"},
        /* One of the two servers with a post loses its disk, and the other one stops. */
        {3, false, false, "q3 +1 +2 +3 w3 -3 w3 -1 d2 +2 +3 w3 +1 w3"},
        {3, false, false, "-1 w3 -3 +1 w3 -1 d2 +2 +3 w3 +1 w3"},
        /* The primary loses its disk, and starts with the server that lacks a post. */
        {3, false, true, "-3 w3 -2 d1 +1 +3 w3 +2 w3"},
        /* A server forgets its promise, and meets the primary that it has helped to replace. */
        {3, false, false, "q3 +1 +2 +3 w3 i1 w3 -2 d3 h3 +3 w3 +2 w3"},
        /* One of the two servers with a post returns to an earlier folder, as a candidate and as a backup. */
        {3, false, true, "f2 +2 -3 w3 -1 f2 +2 +3 w3 +1 w3"},
        {3, false, true, "f3 +3 -2 w3 -1 f3 +3 +2 w3 +1 w3"},
        /* It then returns to the second folder, which the first has superseded in turn. */
        {3, false, true, "f2 +2 f2 +2 -3 w3 -1 f2 +2 +3 w3 +1 w3"},
        /* Only a backup has stored the generation of a folder that server2 then leaves. */
        {3, false, true, "f2 -3 +2 -1 +3 f2 -3 +1 +3 +2 -1 w3 +1 w3"},
        /* The lowest rank returns without its folder while three of five servers write. */
        {5, false, true, "-5 d1 w5 +1 w5"},
        /* A server that lacks a post starts with ever shorter lists, and no write is acknowledged in
           between. */
        {3, false, true, "-2 w3 n3 +2 w3 n1 +2 w3"},
        /* The chat shrinks to one server. The others then start first, with the old list. */
        {3, false, true, "n3 +1 +2 w3 n1 +2 w3 n1 n3 +1 +3 w3 +2 w3"},
        /* A replaced primary returns with changes of its own, and has two FETCH messages under way. */
        {3, true, true, "w3:284 i1:30 -1:289 h3:443 i2:1194 +1:9999 w3", .fetch_max = 1},
    };

    tally = (struct tally){};
    for (size_t i = 0; i < COUNT_OF(known); i++) {
        const struct scope *scope = scopes;
        while (scope->servers != known[i].servers || scope->is_hasty != known[i].is_hasty ||
               scope->majority != known[i].majority || scope->fetch_max != known[i].fetch_max) {
            scope++;
        }
        struct sequence sequence = read_steps(scope, STRING_OF(" %s", known[i].steps));
        for (sequence.seed = 0; sequence.seed < TIMINGS; sequence.seed++) {
            check(&sequence);
        }
    }
}

/* ---- the stories of parte5-chat/how-it-works.md and without-a-majority.md ---- */

/* Each breaks a promise if the mechanism of its section is removed. */
static const struct story {
    const char *name;
    struct scope scope;
    const char *steps;
} stories[] = {
    {"backups", {.servers = 2, .tolerated = 1U << CHAT_FRESH_READS}, " x1"},
    {"takeover", {.servers = 2}, " -1 w2 +1"},
    {"repair", {.servers = 2, .fetch_max = 2}, " x1 w2 +1 w2"},
    {"majority", {.servers = 3, .majority = true}, " -3 w3 -1 -2 +3 w3"},
    {"lost-disk", {.servers = 3, .majority = true}, " -2 w3 -1 d3 +2 +3"},
    {"earlier-folder", {.servers = 3, .majority = true}, " f2 +2 -3 w3 -1 f2 +2 +3"},
    {"servers", {.servers = 3, .majority = true}, " -2 w3 n3 +2 n1 +2"},
    {"switch", {.servers = 3}, " -2 -3 w3 q3 +2 +3"},
    {"restart", {.servers = 3}, " -2 -3 w3 -1 +3"},
    {"failover", {.servers = 3}, " -1 w3"},
    {"pause", {.servers = 3}, " z3 -1:1 +1 w3 -2 -1 c3"},
    {"witness", {.servers = 2, .is_hasty = true}, " -1 w2 +1:9999 -2:1 w2 -1:1 +2"},
    {"reads", {.servers = 2}, " z2 w2 c2"},
    {"idle", {.servers = 2}, " i1 -2 h2 w2 +2"},
    {"idle-set", {.servers = 2}, " -1 -2 +2 w2"},
    {"broker", {.servers = 2, .is_hasty = true}, " i2 w2 h2:250 w2"},
    {"fitness", {.servers = 2}, " l1 w2"},
};

/* Prints the recorded events, without immediate repetitions, and the verdict. */
static void print_story(void)
{
    struct buffer story = {};
    struct text previous = {};

    recorder_add_trace(&story, (struct trace_style){SIZE_MAX});
    for (struct text rest = buffer_text(&story); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        if (!text_equal(line, previous)) {
            printf("%.*s\n", (int)line.length, line.bytes);
        }
        previous = line;
    }
    printf("%s %s\n", recorder.failed ? "✗" : "✓",
           recorder.failed ? recorder.finding : "no promise is broken");
    buffer_free(&story);
}

/* Tries the story under several timings, and prints the first run that fails, or else the last one. */
static void check_story(const struct story *story, bool always_prints)
{
    struct scope scope = story->scope;

    scope.is_story = true;
    struct sequence sequence = read_steps(&scope, story->steps);
    sequence.seed = 0;
    while (!fails(&sequence) && sequence.seed + 1 < TIMINGS) {
        sequence.seed++;
    }
    if (recorder.failed || always_prints) {
        print_story();
    }
    if (recorder.failed) {
        fail_msg("the story %s breaks a promise", story->name);
    }
}

static void every_story_keeps_the_promises(void **)
{
    const char *only = getenv("SIM_STORY");
    unsigned told = 0;

    if (getenv("SIM_STEPS") != nullptr) {
        return;
    }
    for (const struct story *story = stories; story < stories + COUNT_OF(stories); story++) {
        if (only == nullptr || strcmp(only, story->name) == 0) {
            check_story(story, only != nullptr);
            told++;
        }
    }
    if (told == 0) {
        fail_msg("SIM_STORY is \"%s\", but the chat's pages have no such story", only);
    }
}

/* ---- the tests ---- */

static void repeat(const char *text)
{
    char *rest;
    const struct scope *scope = &scopes[strtoul(text, &rest, 10) % COUNT_OF(scopes)];
    uint64_t seed = strtoull(rest, &rest, 10);
    struct sequence sequence = read_steps(scope, rest);

    sequence.seed = seed;
    if (fails(&sequence)) {
        fail_msg("%s", recorder.finding);
    }
}

static void every_sequence_keeps_the_promises(void **)
{
    const char *steps = getenv("SIM_STEPS");
    const char *only = getenv("SIM_SCOPE");
    unsigned failures = 0;

    if (getenv("SIM_STORY") != nullptr) {
        return;
    }
    if (steps != nullptr) {
        repeat(steps);
        return;
    }
    for (size_t i = 0; i < COUNT_OF(scopes); i++) {
        if (only == nullptr || strtoul(only, nullptr, 10) == i) {
            check_scope(&scopes[i]);
            failures += tally.failures;
        }
    }
    check_known_sequences();
    assert_int_equal(failures + tally.failures, 0);
}

UNIT_MAIN(cmocka_unit_test(every_sequence_keeps_the_promises),
          cmocka_unit_test(every_story_keeps_the_promises))

/* The question: which server accepts writes after the primary has died?
 *
 * The rule: the strongest live server, which is the one with the lowest rank. The reference server lists the
 * live servers. While it is down, a server that misses its leader asks all stronger servers, and leads if
 * none answers ("bully algorithm": Garcia-Molina 1982). In that election, the lowest number is the strongest.
 * Every leader starts an epoch above all that it knows.
 *
 * It guarantees: a leader within a few time-outs after the last failure; and that no two servers use the same
 * epoch.
 *
 * It does not guarantee a single leader. A leader that is cut off from the reference server and from the next
 * in rank continues, while the next in rank takes over. When they meet again, the lower epoch steps down. If
 * clients wrote on both sides, it loses its writes. Without the reference server, any partition has this
 * effect. No time-out prevents it: that needs a majority (replication_sets.c, Paxos) or a shared lock
 * (lease.c).
 *
 * To break it: in begin_epoch, leave the epoch as it is. The servers reject a successor with a used epoch, so
 * the service ends when the primary dies. */
#include "parte5-chat/rules/bully.h"

#include "common/invariant.h"

#include <sys/param.h>

void bully_init(struct bully *bully, const struct bully_options *options, uint64_t now_ms)
{
    *bully = (struct bully){.options = *options, .epoch = options->epoch, .last_tick_ms = now_ms};
}

/* Without the reference server, no server has a new rank. */
static uint64_t stronger_than(unsigned server)
{
    return stronger_servers(server, 0);
}

static bool is_another(const struct bully *bully, unsigned server)
{
    return server <= SERVERS_MAX && server != bully->options.self &&
           (bully->options.servers & SERVER_BIT(server));
}

static void send(struct coordinations *out, enum coordination_message_type type, unsigned to,
                 const struct bully *bully)
{
    struct coordination_message message = {.type = type, .from = bully->options.self, .epoch = bully->epoch};

    INVARIANT(is_another(bully, to));
    coordination_add(out, (struct coordination){.type = COORDINATION_SEND, .to = to, .message = message});
}

static void begin_epoch(struct bully *bully, struct coordinations *out)
{
    INVARIANT(!bully->leading); /* a leader keeps its epoch */
    bully->epoch = (bully->epoch / EPOCHS_APART + 1) * EPOCHS_APART + bully->options.self;
    bully->leading = true;
    bully->electing = false;
    coordination_add(out, (struct coordination){.type = COORDINATION_LEAD, .epoch = bully->epoch});
}

static void step_down(struct bully *bully, struct coordinations *out)
{
    if (bully->leading) {
        bully->leading = false;
        coordination_add(out, (struct coordination){.type = COORDINATION_STEP_DOWN});
    }
}

/* Garcia-Molina's election: a server asks all stronger servers whether they are alive. */
static void begin_election(struct bully *bully, struct coordinations *out)
{
    uint64_t stronger = bully->options.servers & stronger_than(bully->options.self);

    INVARIANT(!bully->leading);
    bully->electing = true;
    bully->answered = false;
    bully->electing_ms = 0;
    for (unsigned server = 1; server < bully->options.self; server++) {
        if (stronger & SERVER_BIT(server)) {
            send(out, MESSAGE_ELECTION, server, bully);
        }
    }
    if (stronger == 0) {
        begin_epoch(bully, out);
    }
}

/* A stronger server answers the election of a weaker one, and starts an election itself. */
static void hear_election(struct bully *bully, unsigned from, struct coordinations *out)
{
    send(out, MESSAGE_ELECTION_OK, from, bully);
    if (bully->leading) {
        send(out, MESSAGE_COORDINATOR, from, bully);
    } else if (!bully->electing && bully->reference_quiet_ms >= bully->options.timeout_ms) {
        begin_election(bully, out);
    }
}

/* Of two leaders, the one with the later epoch wins. */
static void hear_coordinator(struct bully *bully, const struct coordination_message *message,
                             struct coordinations *out)
{
    if (message->epoch < bully->epoch || !epoch_is_credible(bully->epoch, message->epoch) ||
        !is_another(bully, message->from)) {
        return;
    }
    bully->epoch = message->epoch;
    bully->coordinator = message->from;
    bully->coordinator_quiet_ms = 0;
    step_down(bully, out);
}

/* The server that began the later epoch is alive, even if the last list lacks it. Otherwise a deposed leader
 * would take over again at its next tick, and a returning stronger server would do the same, until the next
 * list arrives. */
static void hear_deposed(struct bully *bully, int64_t epoch, struct coordinations *out)
{
    if (epoch > bully->epoch && epoch <= EPOCH_MAX) {
        bully->epoch = epoch;
        bully->alive |= SERVER_BIT(epoch % EPOCHS_APART) & bully->options.servers;
    }
    step_down(bully, out);
}

void bully_hear(struct bully *bully, const struct coordination_message *message, uint64_t now_ms,
                struct coordinations *out)
{
    int64_t known_epoch = bully->epoch;

    (void)now_ms;
    switch (message->type) {
    case MESSAGE_LIST:
        bully->alive = message->servers;
        bully->swapped = message->swapped;
        bully->reference_quiet_ms = 0;
        break;
    case MESSAGE_ELECTION:
        if (message->from > bully->options.self && is_another(bully, message->from)) {
            hear_election(bully, message->from, out);
        }
        break;
    case MESSAGE_ELECTION_OK:
        if (message->from < bully->options.self && is_another(bully, message->from)) {
            bully->answered = true;
            bully->electing_ms = 0;
        }
        break;
    case MESSAGE_COORDINATOR:
        hear_coordinator(bully, message, out);
        break;
    case MESSAGE_DEPOSED:
        hear_deposed(bully, message->epoch, out);
        break;
    default: /* MESSAGE_LOCK is for lease.c */
        break;
    }
    INVARIANT(bully->epoch >= known_epoch); /* no message makes a server forget an epoch */
}

static void count_time(struct bully *bully, uint64_t now_ms)
{
    uint64_t passed = MIN(now_ms - bully->last_tick_ms, TICK_MAX_MS);

    bully->last_tick_ms = now_ms;
    bully->reference_quiet_ms += passed;
    bully->coordinator_quiet_ms += passed;
    bully->electing_ms += passed;
}

static bool has_leader_among(const struct bully *bully, uint64_t servers)
{
    return bully->coordinator != NO_SERVER && (servers & SERVER_BIT(bully->coordinator)) &&
           bully->coordinator_quiet_ms < bully->options.timeout_ms;
}

/* While the reference server is up, the lowest live rank leads. A stronger leader that has just started may
 * be missing from the last list. */
static void follow_reference(struct bully *bully, struct coordinations *out)
{
    bool alive = bully->alive & SERVER_BIT(bully->options.self);
    uint64_t stronger = stronger_servers(bully->options.self, bully->swapped);

    bully->electing = false;
    if (alive && !(bully->alive & stronger) && !has_leader_among(bully, stronger)) {
        begin_epoch(bully, out);
    }
}

/* While the reference server is down, a server without a stronger leader holds elections until one leads. */
static void elect(struct bully *bully, struct coordinations *out)
{
    const struct bully_options *options = &bully->options;

    if (has_leader_among(bully, stronger_than(options->self))) {
        bully->electing = false;
    } else if (!bully->electing || (bully->answered && bully->electing_ms >= options->timeout_ms)) {
        begin_election(bully, out);
    } else if (!bully->answered && bully->electing_ms >= options->answer_ms) {
        begin_epoch(bully, out);
    }
}

void bully_tick(struct bully *bully, uint64_t now_ms, struct coordinations *out)
{
    count_time(bully, now_ms);
    if (bully->leading) {
        return;
    }
    if (bully->reference_quiet_ms < bully->options.timeout_ms) {
        follow_reference(bully, out);
    } else {
        elect(bully, out);
    }
}

bool bully_may_serve(const struct bully *bully, uint64_t now_ms)
{
    (void)now_ms;
    return bully->leading;
}

void bully_leave(struct bully *bully, uint64_t now_ms, struct coordinations *out)
{
    (void)now_ms;
    step_down(bully, out);
}

/* The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   ambush        raft/figure-8+mute at new-leader
 *   duplicate     consensus/counts-an-acceptor-twice at twice
 *   eager         raft/a-late-heartbeat-truncates at restarts
 *   halfway       quorum-store/writes-back-in-the-background at write-back
 *   held-scripts  mutual-exclusion/keeps-the-deferred at again
 *   last-request  raft/figure-8+mute at new-leader
 *   opening       reliable-broadcast/broadcast_hidden_round.py at relays
 *   phase-crash   consensus/accepted-value-is-not-saved at disk
 *   regroup       consensus/paxos-accept-keeps-promise.py at restarts
 *   revival       election/believes-a-late-announcement at overlap
 *   stale-reply   consensus/paxos-stale-promise.py at twice
 *   timer-turn    eventual-store/counts-only-its-own-writes at versions
 */
#include "course/engine/nemesis/nemesis.h"

#include "course/engine/nemesis/crash_point.h"

#define CHANCE_OF_LAST_REQUEST 0.6 /* in an ambush */
#define CHANCE_OF_TIMER_TURN   0.3
#define BACKLOG_MAX            4 /* messages */

static bool chance(struct nemesis *nemesis, const char *tactic, double probability)
{
    return tactic_chance(tactic, nemesis->phase.random, probability);
}

static int draw(struct nemesis *nemesis, int bound)
{
    return (int)random_below(nemesis->phase.random, (uint64_t)bound);
}

static void begin_stale_replies(struct nemesis *nemesis, int node, uint64_t question, uint32_t packets_before)
{
    if (chance(nemesis, "stale-reply", nemesis->phase.swarm.stale_reply)) {
        nemesis->stale = (struct stale_replies){~0U, node, question, packets_before};
    }
}

void nemesis_begin(struct nemesis *nemesis, struct random *random, const struct world *world, bool is_busy)
{
    const struct trace *trace = &world->trace;
    bool follows_lull = trace->count > 0 && trace->moves[trace->count - 1].kind == MOVE_LULL;

    *nemesis = (struct nemesis){.previous.kind = MOVE_WAIT,
                                .observed = world->observations.count,
                                .is_busy = is_busy};
    phase_first(&nemesis->phase, random, world, is_busy);
    nemesis->seen_phase = nemesis->phase.number;
    if (trace->count == 0 || follows_lull) {
        nemesis->phase.packets_before = 0; /* the messages under way are fresh */
    }
    if (follows_lull && tactic_is_on("opening")) {
        nemesis->opening = (enum opening)draw(nemesis, OPENINGS);
    }
}

/* ---- finding offers ---- */

/* The offer of the same message or timer, or nullptr. */
static const struct move *find_same(const struct world *world, const struct move *move)
{
    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (offer->kind == move->kind && offer->node == move->node && offer->name == move->name &&
            offer->message == move->message) {
            return offer;
        }
    }
    return nullptr;
}

/* True if the message was sent in reaction to a message of this type from its receiver. */
static bool is_answer(const struct world *world, const struct move *delivery, uint64_t question)
{
    const struct packet *packet = world_find_packet(world, delivery->message);

    if (packet->step == 0) {
        return false;
    }
    const struct move *cause = &world->trace.moves[packet->step - 1];
    return cause->kind == MOVE_DELIVER && cause->peer == delivery->node && cause->name == question;
}

/* ---- tactics: each returns the next step, or nullptr ---- */

static const struct move *open_storm(struct nemesis *nemesis, const struct world *world)
{
    const struct move *request = nullptr;

    if (nemesis->opening == OPENING_FREE) {
        return nullptr;
    }
    if (nemesis->opening == OPENING_REQUEST) {
        request = phase_find_offer(&nemesis->phase, world, MOVE_REQUEST, world->due.node);
    }
    nemesis->opening = request != nullptr ? OPENING_DUE : OPENING_FREE;
    nemesis->ends_wait = request == nullptr;
    return request != nullptr ? request : find_same(world, &world->due);
}

static const struct move *continue_stale_replies(struct nemesis *nemesis, const struct world *world)
{
    struct stale_replies *stale = &nemesis->stale;
    const struct move *found = nullptr;
    int count = 0;

    for (size_t i = 0; stale->senders != 0 && i < world->offer_count; i++) {
        const struct move *offer = &world->offers[i];
        bool is_old = offer->kind == MOVE_DELIVER && offer->message <= stale->packets_before;
        if (is_old && offer->node == stale->node && has_bit(stale->senders, offer->peer) &&
            is_answer(world, offer, stale->question) && draw(nemesis, ++count) == 0) {
            found = offer;
        }
    }
    stale->senders = found != nullptr ? stale->senders & ~BIT_OF(found->peer) : 0;
    return found;
}

static bool is_on_link(const struct move *move, int sender, int receiver)
{
    return move->kind == MOVE_DELIVER && move->peer == sender && move->node == receiver;
}

/* The message with which the previous step has answered a message, or nullptr. */
static const struct move *find_reply(const struct nemesis *nemesis, const struct world *world)
{
    const struct move *previous = &nemesis->previous;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (previous->kind == MOVE_DELIVER && is_on_link(offer, previous->node, previous->peer) &&
            world_find_packet(world, offer->message)->step == world->trace.count) {
            return offer;
        }
    }
    return nullptr;
}

/* Begins with any message of the driver that its opponent has not received. */
static const struct move *begin_backlog(struct nemesis *nemesis, const struct world *world)
{
    const struct phase *phase = &nemesis->phase;
    const struct move *found = nullptr;
    int count = 0;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (is_on_link(offer, phase->driver, phase->opponent) && !offer->is_again &&
            draw(nemesis, ++count) == 0) {
            found = offer;
        }
    }
    if (found != nullptr) {
        nemesis->backlog = (struct backlog){BACKLOG_MAX, *found};
    }
    return found;
}

static const struct move *continue_backlog(struct nemesis *nemesis, const struct world *world)
{
    struct backlog *backlog = &nemesis->backlog;
    const struct move *found = backlog->left > 0 ? find_reply(nemesis, world) : nullptr;

    if (found != nullptr || backlog->left == 0 || --backlog->left == 0) {
        return found;
    }
    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        bool is_older = is_on_link(offer, backlog->last.peer, backlog->last.node) &&
                        offer->message < backlog->last.message;
        if (is_older && (found == nullptr || offer->message > found->message)) {
            found = offer;
        }
    }
    *backlog = found != nullptr ? (struct backlog){backlog->left, *found} : (struct backlog){};
    return found;
}

/* The node that has output something since the last call, or -1. */
static int find_speaker(struct nemesis *nemesis, const struct world *world)
{
    int speaker = -1;

    for (; nemesis->observed < world->observations.count; nemesis->observed++) {
        const struct observation *item = &world->observations.items[nemesis->observed];
        if (item->kind == OBSERVED_OUTPUT && !exercise_is_optional(world->harness->exercise, item->type)) {
            speaker = item->node;
        }
    }
    return speaker;
}

/* Each driver gets a request after its first output. The opponent is then cut off at once. The first driver
 * goes on until its next output, which a backlog follows in each later phase. */
static const struct move *answer_in_comeback(struct nemesis *nemesis, const struct world *world, int speaker)
{
    struct phase *phase = &nemesis->phase;
    bool is_opponent = phase->number % 2 == 0;

    if (speaker != phase->driver) {
        return nullptr;
    }
    if (is_opponent) {
        nemesis->steps_left = 1;
        return phase_find_offer(phase, world, MOVE_REQUEST, speaker);
    }
    if (nemesis->asked_phase != phase->number) {
        nemesis->asked_phase = phase->number;
        return phase_find_offer(phase, world, MOVE_REQUEST, speaker);
    }
    nemesis->steps_left = world->trace.size; /* for the messages that are under way */
    return phase->number > 1 ? begin_backlog(nemesis, world) : nullptr;
}

static const struct move *answer_output(struct nemesis *nemesis, const struct world *world)
{
    const struct swarm *swarm = &nemesis->phase.swarm;
    int speaker = find_speaker(nemesis, world);

    if (speaker < 0) {
        return nullptr;
    }
    if (swarm->is_comeback) {
        return answer_in_comeback(nemesis, world, speaker);
    }
    bool is_ambush = chance(nemesis, "ambush", swarm->ambush);
    bool is_asked = is_ambush ? chance(nemesis, "last-request", CHANCE_OF_LAST_REQUEST)
                              : chance(nemesis, "eager", swarm->eager);
    const struct move *request =
        is_asked ? phase_find_offer(&nemesis->phase, world, MOVE_REQUEST, speaker) : nullptr;
    if (request != nullptr) {
        nemesis->steps_left = is_ambush ? 1 : 0;
        return request;
    }
    if (is_ambush) {
        phase_next(&nemesis->phase, world);
    }
    return nullptr;
}

static const struct move *crash_between_phases(struct nemesis *nemesis, const struct world *world)
{
    struct phase *phase = &nemesis->phase;

    if (phase->number == nemesis->seen_phase || !chance(nemesis, "phase-crash", phase->swarm.phase_crash)) {
        return nullptr;
    }
    return phase_find_offer(phase, world, MOVE_CRASH, phase_draw_member(phase, world));
}

static const struct move *revive(struct nemesis *nemesis, const struct world *world)
{
    bool is_due =
        chance(nemesis, "revival", nemesis->phase.swarm.revival) && nemesis->previous.kind != MOVE_CRASH;

    for (size_t i = 0; is_due && i < world->offer_count; i++) {
        if (world->offers[i].kind == MOVE_START) {
            return &world->offers[i];
        }
    }
    return nullptr;
}

static const struct move *duplicate(struct nemesis *nemesis, const struct world *world)
{
    bool may_repeat = nemesis->previous.kind == MOVE_DELIVER && !nemesis->previous.is_again;

    return may_repeat && chance(nemesis, "duplicate", nemesis->phase.swarm.duplicate)
               ? find_same(world, &nemesis->previous)
               : nullptr;
}

/* ---- the order of the phases ---- */

/* The messages of the previous step, if it sent to all other nodes; else 0. */
static uint32_t count_round(const struct nemesis *nemesis, const struct world *world)
{
    size_t first = world->packet_count;

    while (first > 0 && world->packets[first - 1].step == world->trace.count) {
        first--;
    }
    uint32_t sent = (uint32_t)(world->packet_count - first);
    return nemesis->previous.kind != MOVE_WAIT && sent + 1 >= (uint32_t)world->trace.size ? sent : 0;
}

/* Decides how far a new round gets. */
static void steer_round(struct nemesis *nemesis, const struct world *world, uint32_t sent)
{
    struct phase *phase = &nemesis->phase;
    const struct move *previous = &nemesis->previous;
    const struct packet *last = &world->packets[world->packet_count - 1];
    uint32_t packets_before = world->packets_sent - sent;

    begin_stale_replies(nemesis, previous->node, symbol_hash(last->type), packets_before);
    if (previous->kind != MOVE_TIMER && chance(nemesis, "regroup", phase->swarm.regroup)) {
        phase->packets_before = packets_before;
        phase_regroup(phase, world, previous->node);
    }
    if (previous->kind == MOVE_DELIVER && random_chance(phase->random, phase->swarm.jam)) {
        phase_next(phase, world);
    }
}

static void steer(struct nemesis *nemesis, const struct world *world)
{
    struct phase *phase = &nemesis->phase;
    bool is_over = nemesis->steps_left > 0 && --nemesis->steps_left == 0;
    uint32_t round = count_round(nemesis, world);

    if (is_over) {
        phase_next(phase, world);
    } else if (round > 0) {
        steer_round(nemesis, world, round);
    }
}

/* A turn ends when its group has nothing left to do, or is broken off halfway. Returns the first
 * step of the next turn, or nullptr. */
static const struct move *begin_turn(struct nemesis *nemesis, const struct world *world)
{
    struct phase *phase = &nemesis->phase;
    bool is_broken_off = nemesis->steps_left > 0 && --nemesis->steps_left == 0;
    const struct move *offer = nullptr;

    if (!is_broken_off && phase_has_fresh_message(phase, world)) {
        return nullptr;
    }
    bool has_spoken = find_speaker(nemesis, world) == phase->driver && !is_broken_off;
    if (has_spoken && chance(nemesis, "eager", phase->swarm.eager)) { /* the group gets another request */
        offer = phase_find_offer(phase, world, MOVE_REQUEST, phase->driver);
    }
    if (offer == nullptr && has_spoken && chance(nemesis, "phase-crash", phase->swarm.phase_crash)) {
        offer = phase_find_offer(phase, world, MOVE_CRASH, phase_draw_member(phase, world));
    }
    if (offer != nullptr) {
        return offer;
    }
    phase_next(phase, world);
    nemesis->steps_left = 0;
    if (chance(nemesis, "timer-turn", CHANCE_OF_TIMER_TURN)) {
        offer = phase_find_offer(phase, world, MOVE_TIMER, phase->driver);
    }
    return offer != nullptr ? offer : phase_find_offer(phase, world, MOVE_REQUEST, phase->driver);
}

static const struct move *choose_in_turns(struct nemesis *nemesis, const struct world *world)
{
    uint32_t round = count_round(nemesis, world);

    if (round > 0) {
        uint64_t question = symbol_hash(world->packets[world->packet_count - 1].type);
        begin_stale_replies(nemesis, nemesis->previous.node, question, world->packets_sent - round);
    }
    bool is_later_round = round > 0 && nemesis->previous.kind == MOVE_DELIVER;
    if (is_later_round && chance(nemesis, "halfway", nemesis->phase.swarm.halfway)) {
        nemesis->steps_left = 1 + draw(nemesis, world->trace.size / 2 + 1);
    }
    const struct move *offer = continue_stale_replies(nemesis, world);
    if (offer == nullptr) {
        offer = begin_turn(nemesis, world);
    }
    return offer != nullptr ? offer : phase_choose(&nemesis->phase, world);
}

static const struct move *choose_offer(struct nemesis *nemesis, const struct world *world)
{
    static const struct {
        const struct move *(*choose)(struct nemesis *, const struct world *);
    } tactics[] = {{continue_backlog}, {continue_stale_replies},
                   {answer_output},    {crash_between_phases},
                   {revive},           {duplicate}};
    const struct move *offer = nullptr;

    steer(nemesis, world);
    for (size_t i = 0; offer == nullptr && i < COUNT_OF(tactics); i++) {
        offer = tactics[i].choose(nemesis, world);
    }
    return offer != nullptr ? offer : phase_choose(&nemesis->phase, world);
}

/* ---- the next step ---- */

static bool continues_script(const struct world *world, const struct move *offer)
{
    return offer->kind == MOVE_REQUEST && world->nodes[offer->node].script_at[offer->client] > 0;
}

/* With `requests spaced`, a new script must wait, but an open one need not, so few scripts would overlap.
 * This withdraws the offers that continue a script, while a message or a new script is on offer. */
static void hold_open_scripts(struct world *world)
{
    bool has_other = false;
    size_t kept = 0;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        has_other |=
            offer->kind == MOVE_DELIVER || (offer->kind == MOVE_REQUEST && !continues_script(world, offer));
    }
    for (size_t i = 0; i < world->offer_count; i++) {
        if (!has_other || !continues_script(world, &world->offers[i])) {
            world->offers[kept++] = world->offers[i];
        }
    }
    world->offer_count = kept;
}

bool nemesis_choose(struct nemesis *nemesis, struct world *world, struct move *move)
{
    struct phase *phase = &nemesis->phase;

    if (world_offer(world) == 0) {
        return false;
    }
    if (counting_continue(&nemesis->counting, world, move)) {
        return true;
    }
    if (nemesis->is_busy && world->level->requests == REQUESTS_SPACED && tactic_is_on("held-scripts")) {
        hold_open_scripts(world);
    }
    const struct move *offer = open_storm(nemesis, world);
    if (offer == nullptr) {
        offer = phase->swarm.has_turns ? choose_in_turns(nemesis, world) : choose_offer(nemesis, world);
    }
    if (offer == nullptr) {
        return false;
    }
    nemesis->seen_phase = phase->number;
    *move = *offer;
    return true;
}

void nemesis_refine(struct nemesis *nemesis, struct world *world, struct move *move)
{
    struct phase *phase = &nemesis->phase;

    counting_refine(&nemesis->counting, world, phase->random, move);
    move->crash_point = crash_point_choose(world, *move, &phase->swarm, phase->random, nemesis->ends_wait);
    nemesis->ends_wait = false;
    nemesis->previous = *move;
}

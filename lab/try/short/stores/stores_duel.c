/* Chooses the steps of a duel: some attempts of Paxos for the same number, with different commands.
 *
 * A mistake in Paxos needs about twenty steps in the right order, which chance hardly ever finds. So this
 * file reads the messages, and plays the adversary: each attempt reaches a bare majority or less, and avoids
 * the highest vote. It only chooses steps. The verdict still comes from the deliveries alone.
 *
 * Some mistakes need the same mishap in several attempts in a row, which separate draws hardly ever give. So
 * each duel first draws its style, as the other runs draw their profile. */
#include "lab/try/short/stores/stores.h"

#define NODES PAXOS_NODES

enum style {
    STYLE_MIXED,        /* each attempt draws its own fate */
    STYLE_FEW_PROMISES, /* the same, but before each attempt, some proposer gets a single promise */
    STYLE_FEW_VOTES,    /* each attempt gets a single vote, until the duel ends */
};

static struct duel {
    enum style style;
    unsigned kills;           /* that are left */
    unsigned typed_in[NODES]; /* the incarnation in which a node has got a SET, or 0 */
    unsigned restarted;       /* the node that has restarted in the last attempt, or NO_PROCESS */
    unsigned sets;
} duel;

static bool has_room(void)
{
    return !recorder.failed && world.run->count + 2 <= CLUSTER_STEPS;
}

/* ---- finding messages ---- */

static bool is_for(size_t packet, const char *kinds, unsigned node)
{
    return world.packets[packet].to == node && stores_has_kind(packet, kinds);
}

/* Returns the latest message of this kind from one node to another, or packet_count. */
static size_t find_latest(const char *kind, unsigned from, unsigned to)
{
    for (size_t i = world.packet_count; i-- > 0;) {
        if (world.packets[i].from == from && is_for(i, kind, to)) {
            return i;
        }
    }
    return world.packet_count;
}

/* True if the node has sent a message of this kind after the sending with this number. */
static bool has_sent(const char *kind, unsigned node, unsigned since)
{
    size_t packet = find_latest(kind, node, node);

    return packet < world.packet_count && world.packets[packet].sending > since;
}

/* Returns a node whose last vote has the highest ballot, or NO_PROCESS. No vote arrives during the duel, so
 * all are still in transit. */
static unsigned find_best_witness(void)
{
    unsigned witness = NO_PROCESS;
    int highest = 0;

    for (unsigned i = 0, first = stores_below(NODES); i < NODES; i++) {
        unsigned node = (first + i) % NODES;
        size_t vote = find_latest("vote", node, node);

        if (vote < world.packet_count && world.packets[vote].ballot > highest) {
            highest = world.packets[vote].ballot;
            witness = node;
        }
    }
    return witness;
}

/* ---- delivering them ---- */

/* Lets a packet arrive. With `may_die`, its receiver is sometimes killed just after it has answered, and so
 * forgets all that it did not store before the answer. */
static void arrive(size_t packet, bool may_die)
{
    if (packet == world.packet_count || !has_room()) {
        return;
    }
    struct cluster_step step = stores_arrival_of(packet);
    unsigned incarnations = world.processes[step.to].incarnations;

    if (may_die && duel.kills > 0 && stores_happens(30)) {
        stores_take((struct cluster_step){DO_SCHEDULE_KILL, 2, .to = step.to});
    }
    stores_take(step);
    if (world.processes[step.to].incarnations > incarnations) {
        duel.kills--;
        duel.restarted = step.to;
    }
}

/* Lets all requests for votes arrive that are still in transit to this node, the oldest first. */
static void release_accepts(unsigned node)
{
    for (size_t i = 0; i < world.packet_count && has_room();) {
        if (is_for(i, "accept", node)) {
            arrive(i, false);
            i = 0;
        } else {
            i++;
        }
    }
}

/* Lets the proposer get its answers, the oldest first, until it asks for votes. */
static void release_answers(unsigned proposer, unsigned since)
{
    for (size_t i = 0; i < world.packet_count && has_room() && !has_sent("accept", proposer, since);) {
        if (world.packets[i].cause == proposer && is_for(i, "promise refuse", proposer)) {
            arrive(i, false);
            i = 0;
        } else {
            i++;
        }
    }
}

/* ---- an attempt ---- */

/* Makes a node send `prepare`: types a SET if it has none, and then fires its timers. A repair may have
 * several. */
static void make_propose(unsigned proposer)
{
    const unsigned timers_max = 4;
    unsigned since = world.sendings;

    if (duel.typed_in[proposer] != world.processes[proposer].incarnations && has_room()) {
        duel.typed_in[proposer] = world.processes[proposer].incarnations;
        stores_take((struct cluster_step){DO_SET, ++duel.sets, .to = proposer});
    }
    for (unsigned i = 0; i < timers_max && has_room() && !has_sent("prepare", proposer, since); i++) {
        stores_take((struct cluster_step){DO_TIMER, .to = proposer});
    }
}

/* Lets `prepare` reach this many acceptors. Returns true if the proposer then asks for votes. */
static bool play_phase_1(unsigned proposer, unsigned acceptors)
{
    unsigned since = world.sendings;
    unsigned avoided = find_best_witness();
    unsigned direction = 1 + stores_below(2);

    if (avoided == NO_PROCESS || stores_happens(30)) {
        avoided = stores_below(NODES);
    }
    make_propose(proposer);
    for (unsigned i = 1; i <= acceptors; i++) {
        unsigned acceptor = (avoided + i * direction) % NODES;
        arrive(find_latest("prepare", proposer, acceptor), acceptor != proposer);
    }
    if (stores_happens(90)) { /* otherwise the promises arrive in a later attempt */
        release_answers(proposer, since);
    }
    return has_sent("accept", proposer, since);
}

static void play_phase_2(unsigned proposer, bool is_first)
{
    unsigned voters = is_first ? ONE_OF(0, 0, 1, 1, 1, 2, 2) : ONE_OF(0, 1, 2, 2, 2);
    unsigned first = stores_below(NODES);

    if (duel.style == STYLE_FEW_VOTES) {
        voters = 1;
    }
    for (unsigned i = 0; i < voters; i++) {
        unsigned acceptor = (first + i) % NODES;
        arrive(find_latest("accept", proposer, acceptor), true);
    }
    if (duel.kills > 0 && has_room() && stores_happens(20)) {
        stores_take((struct cluster_step){DO_RESTART, .to = proposer});
        duel.kills--;
        duel.restarted = proposer;
    }
}

/* Prefers a node that has just restarted, and may have forgotten its ballot; then one that has had no SET
 * yet. */
static unsigned draw_proposer(void)
{
    unsigned node = stores_below(NODES);

    if (duel.restarted != NO_PROCESS && stores_happens(60)) {
        return duel.restarted;
    }
    return duel.typed_in[node] == 0 ? node : stores_below(NODES);
}

/* Plays both phases for one proposer. Phase 1 usually gets two tries, because a first ballot is often too
 * low, and its refusal names a higher one. */
static void play_attempt(bool is_first)
{
    unsigned proposer = draw_proposer();
    bool has_promises = false;

    duel.restarted = NO_PROCESS;
    for (unsigned tries = 1 + stores_happens(85); tries > 0 && !has_promises; tries--) {
        has_promises = play_phase_1(proposer, NODES - 1);
    }
    if (has_promises) {
        play_phase_2(proposer, is_first);
    }
    for (unsigned node = 0; !is_first && duel.style != STYLE_FEW_VOTES && node < NODES; node++) {
        if (stores_happens(45)) {
            release_accepts(node);
        }
    }
}

/* ---- the votes ---- */

static bool are_votes_split(void)
{
    unsigned set = SETS_MAX; /* none so far */

    for (size_t i = 0; i < world.packet_count; i++) {
        if (stores_has_kind(i, "vote")) {
            if (set != SETS_MAX && set != world.packets[i].set) {
                return true;
            }
            set = world.packets[i].set;
        }
    }
    return false;
}

/* Returns a vote for this node, or packet_count. node1 gets the oldest, node2 the newest, and node3 any. */
static size_t draw_vote(unsigned node, unsigned until)
{
    size_t drawn = world.packet_count;
    unsigned count = 0;

    for (size_t i = 0; i < world.packet_count && world.packets[i].sending <= until; i++) {
        if (!is_for(i, "vote", node)) {
            continue;
        }
        count++;
        if (count == 1 || node == 1 || (node == 2 && stores_below(count) == 0)) {
            drawn = i;
        }
    }
    return drawn;
}

/* If two commands have a majority, a node delivers the one whose votes it gets first. So each node gets the
 * votes in an order of its own. */
static void release_votes(void)
{
    unsigned until = world.sendings;

    for (unsigned node = 0; node < NODES; node++) {
        size_t vote = draw_vote(node, until);

        while (vote < world.packet_count && has_room()) {
            arrive(vote, false);
            vote = draw_vote(node, until);
        }
    }
}

void stores_choose_duel(void)
{
    unsigned attempts = ONE_OF(2, 3, 3, 4, 5);

    duel = (struct duel){.restarted = NO_PROCESS};
    duel.kills = world.level->killed != 0 ? ONE_OF(1, 1, 2, 3) : 0;
    duel.style = ONE_OF(STYLE_MIXED, STYLE_MIXED, STYLE_MIXED, STYLE_FEW_PROMISES, STYLE_FEW_VOTES);
    if (duel.style != STYLE_MIXED) {
        attempts++; /* its mishaps use up the first ones */
    }
    for (unsigned i = 0; i < attempts; i++) {
        if (duel.style == STYLE_FEW_PROMISES) {
            play_phase_1(draw_proposer(), 1);
        }
        play_attempt(i == 0);
    }
    for (unsigned node = 0; node < NODES; node++) {
        release_accepts(node);
    }
    if (are_votes_split()) {
        release_votes();
    }
}

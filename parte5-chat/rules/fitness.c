/* The question: a server runs and sends its heartbeats, but some of its links are down. Should it serve?
 *
 * The rule: a server stands back while others can do its work better. If it has lost the broker and a peer
 * has not, it does not lead. If it is cut off from a live primary, it does not answer clients. If it is cut
 * off from the live servers that it needs, it does neither.
 *
 * It guarantees: such a server does not block all writes, or answer reads with stale data, for long.
 *
 * It needs the reference server to tell a lost link from a crash: a silent peer is alive if it stays on the
 * list for longer than a dead one can. */
#include "parte5-chat/rules/fitness.h"

#include <sys/param.h>

/* Assumed for a reference server that does not report its timeout: three heartbeats of 15 seconds. */
#define UNKNOWN_LIST_TIMEOUT_MS 45000

bool fitness_may_lead(const struct fitness *fitness)
{
    return fitness->verdict != FITNESS_NO_BROKER && fitness->verdict != FITNESS_NO_MAJORITY;
}

static bool is_cut_off(enum fitness_verdict verdict)
{
    return verdict == FITNESS_NO_PRIMARY || verdict == FITNESS_NO_MAJORITY;
}

bool fitness_may_answer(const struct fitness *fitness)
{
    return !is_cut_off(fitness->verdict);
}

bool fitness_hear(struct fitness *fitness, const struct coordination_message *message)
{
    if (message->type == MESSAGE_LIST) {
        fitness->alive = message->servers;
        fitness->stronger = stronger_servers(fitness->options.self, message->swapped);
        fitness->list_timeout_ms = message->timeout_ms > 0 ? message->timeout_ms : UNKNOWN_LIST_TIMEOUT_MS;
        fitness->list_age_ms = 0;
    }
    return fitness_may_lead(fitness) || message->type != MESSAGE_ELECTION;
}

static enum fitness_verdict judge_links(const struct fitness *fitness, const struct fitness_links *links)
{
    const struct fitness_options *options = &fitness->options;
    uint64_t self = SERVER_BIT(options->self);
    bool has_primary = (links->in_touch | self) & SERVER_BIT(links->primary);
    bool misses_stronger = fitness->unreachable & fitness->stronger;
    bool misses_majority = 2 * (unsigned)__builtin_popcountll(fitness->unreachable) > options->servers;
    /* Such a server would win the election against a weaker one, and never finish its takeover. */
    bool blocks_weaker =
        !links->is_in_sync && links->in_touch == 0 && (fitness->unreachable & ~fitness->stronger);

    if (!has_primary && (options->majority ? misses_majority : blocks_weaker)) {
        return FITNESS_NO_MAJORITY;
    }
    if (!has_primary && misses_stronger) {
        return FITNESS_NO_PRIMARY;
    }
    if (!(links->with_broker & self) && (links->with_broker & links->in_touch)) {
        return FITNESS_NO_BROKER;
    }
    return FITNESS_FIT;
}

/* Returns how long a suspicion must last. A crashed server has left the list by then. */
static uint64_t patience_ms(const struct fitness *fitness)
{
    uint64_t timeout_ms = fitness->options.timeout_ms;

    if (fitness->suspicion != FITNESS_NO_BROKER) {
        timeout_ms = MAX(timeout_ms, fitness->list_timeout_ms);
    }
    return timeout_ms + timeout_ms / 2;
}

void fitness_tick(struct fitness *fitness, const struct fitness_links *links, uint64_t now_ms)
{
    uint64_t passed_ms = MIN(now_ms - fitness->last_tick_ms, TICK_MAX_MS);
    uint64_t timeout_ms = fitness->options.timeout_ms;
    uint64_t was_unreachable = fitness->unreachable;

    fitness->last_tick_ms = now_ms;
    fitness->list_age_ms += passed_ms;
    if (fitness->list_age_ms >= timeout_ms) {
        fitness->alive = 0;
    }
    fitness->unreachable = fitness->alive & ~links->in_touch & ~SERVER_BIT(fitness->options.self);

    enum fitness_verdict verdict = judge_links(fitness, links);
    bool has_new_suspect = fitness->verdict == FITNESS_FIT && (fitness->unreachable & ~was_unreachable) != 0;
    if (is_cut_off(fitness->verdict) && is_cut_off(verdict)) {
        fitness->verdict = fitness->suspicion = verdict;
    } else if (verdict != fitness->suspicion || has_new_suspect) {
        fitness->suspicion = verdict;
        fitness->suspected_ms = 0;
        fitness->verdict = FITNESS_FIT;
    }
    bool has_fresh_list = fitness->list_age_ms < timeout_ms / 3; /* an old one proves no peer alive */
    if (has_fresh_list || verdict == FITNESS_NO_BROKER) {
        fitness->suspected_ms += passed_ms;
    }
    if (fitness->suspected_ms >= patience_ms(fitness)) {
        fitness->verdict = verdict;
    }
}

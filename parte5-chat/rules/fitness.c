/* The question: a server runs and sends its heartbeats, but some of its links are down. Should it serve?
 *
 * The rule: a server stands back while others can do its work better. If it has lost the broker and a peer
 * has not, it does not lead. If it is cut off from a live primary, it does not answer clients. If it is cut
 * off from a live majority that it needs, it does neither.
 *
 * It guarantees: such a server does not block all writes, or answer reads with stale data, for long.
 *
 * It needs the reference server to tell a lost link from a crash. */
#include "parte5-chat/rules/fitness.h"

#include <sys/param.h>

bool fitness_may_lead(const struct fitness *fitness)
{
    return fitness->verdict != FITNESS_NO_BROKER && fitness->verdict != FITNESS_NO_MAJORITY;
}

bool fitness_may_answer(const struct fitness *fitness)
{
    return fitness->verdict != FITNESS_NO_PRIMARY && fitness->verdict != FITNESS_NO_MAJORITY;
}

bool fitness_hear(struct fitness *fitness, const struct notice *notice)
{
    if (notice->type == NOTICE_LIST) {
        fitness->alive = notice->servers;
        fitness->stronger = (SERVER_BIT(fitness->options.self) - 1) ^ notice->swapped;
        fitness->list_age_ms = 0;
    }
    return fitness_may_lead(fitness) || notice->type != NOTICE_ELECTION;
}

static enum fitness_verdict judge_links(const struct fitness *fitness, const struct fitness_links *links)
{
    const struct fitness_options *options = &fitness->options;
    uint64_t self = SERVER_BIT(options->self);
    bool has_primary = (links->in_touch | self) & SERVER_BIT(links->primary);
    bool misses_stronger = fitness->unreachable & fitness->stronger;
    bool misses_majority = 2 * (unsigned)__builtin_popcountll(fitness->unreachable) > options->servers;

    if (!has_primary && options->majority && misses_majority) {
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

void fitness_tick(struct fitness *fitness, const struct fitness_links *links, uint64_t now_ms)
{
    uint64_t passed_ms = MIN(now_ms - fitness->last_tick_ms, TICK_MAX_MS);
    uint64_t timeout_ms = fitness->options.timeout_ms;
    uint64_t patience_ms = timeout_ms + timeout_ms / 2; /* a crashed server has left the list by then */

    fitness->last_tick_ms = now_ms;
    fitness->list_age_ms += passed_ms;
    if (fitness->list_age_ms >= timeout_ms) {
        fitness->alive = 0;
    }
    fitness->unreachable = fitness->alive & ~links->in_touch & ~SERVER_BIT(fitness->options.self);

    enum fitness_verdict verdict = judge_links(fitness, links);
    if (verdict != fitness->suspicion) {
        fitness->suspicion = verdict;
        fitness->suspected_ms = 0;
    }
    fitness->suspected_ms += passed_ms;
    fitness->verdict = fitness->suspected_ms >= patience_ms ? verdict : FITNESS_FIT;
}

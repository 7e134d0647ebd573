/* The steps that are possible in the current state of a run, and the ways to choose one of them. */
#include "lab/try/parts/simulation.h"

#define OFFERS_MAX 255

static struct {
    struct try_step steps[OFFERS_MAX];
    unsigned weights[OFFERS_MAX];
    unsigned count, total;
} offers;

void offers_clear(void)
{
    offers.count = 0;
    offers.total = 0;
}

void sim_offer(unsigned weight, enum sim_step kind, const struct sim_process *process, unsigned item)
{
    /* The exhaustive search has clients at the first two nodes only. */
    bool is_left_out = sim.trial->path != nullptr && kind == STEP_SUBMIT && process->number == SIM_NODES - 1;

    if (offers.count < OFFERS_MAX && !is_left_out) {
        offers.steps[offers.count] = (struct try_step){kind, process->number, item};
        offers.weights[offers.count++] = weight;
        offers.total += weight;
    }
}

bool offers_exist(void)
{
    return offers.count > 0;
}

/* ---- choosing one ---- */

const struct try_step *offers_choose_first(void)
{
    return &offers.steps[0];
}

const struct try_step *offers_choose_randomly(struct random *random)
{
    uint64_t lot = random_below(random, offers.total);
    unsigned i = 0;

    while (lot >= offers.weights[i]) {
        lot -= offers.weights[i++];
    }
    offers.steps[i].seed = random_next(random);
    return &offers.steps[i];
}

const struct try_step *offers_choose_recorded(const struct try_run *run, size_t *next)
{
    while (*next < run->count) {
        const struct try_step *step = &run->steps[(*next)++];
        for (const struct try_step *offer = offers.steps; offer < offers.steps + offers.count; offer++) {
            if (offer->kind == step->kind && offer->process == step->process && offer->item == step->item) {
                return step;
            }
        }
    }
    return nullptr;
}

/* The exhaustive search branches only at client steps and at receipts of the first two nodes. It takes all
 * other steps at once. */
const struct try_step *offers_choose_on_path(struct try_path *path)
{
    for (const struct try_step *offer = offers.steps; offer < offers.steps + offers.count; offer++) {
        bool is_fork = offer->kind <= STEP_RECEIVE && offer->process != SIM_NODES - 1 && offers.count > 1;
        if (!is_fork || path->at == TRY_FORKS_MAX) {
            return offer;
        }
    }
    if (path->at == path->count) {
        path->taken[path->count++] = 0;
    }
    path->of[path->at] = (unsigned char)offers.count;
    unsigned taken = path->taken[path->at++];
    /* A rule that is not deterministic changes the forks. */
    return &offers.steps[taken < offers.count ? taken : 0];
}

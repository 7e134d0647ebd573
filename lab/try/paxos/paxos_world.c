/* Runs a random schedule for the simulated Paxos cluster, and shrinks one that fails. */
#include "lab/try/paxos/paxos_world.h"

#include "lab/try/paxos/paxos_checks.h"
#include "lab/try/paxos/paxos_healing.h"
#include "lab/try/paxos/paxos_members.h"
#include "lab/try/paxos/paxos_steps.h"
#include "lab/try/paxos/paxos_stores.h"

#include "common/base/random.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

/* ---- a schedule ---- */

/* Most bugs need only short runs. Long ones reach many changes of leader, and checkpoints. */
struct world_options paxos_world_options_of(uint64_t seed, enum paxos_variant variant)
{
    static const unsigned steps[] = {600, 600, 600, 600, 600, 1500, 1500, 2500};
    uint64_t draw = random_mix(seed, WORLD_STEPS + 1);
    bool has_stores = draw % 3 == 0;
    bool has_three_acceptors = draw / 4 % 2 == 0;
    bool is_very_long = draw / 8 % 32 == 0;
    struct world_options options = {.seed = seed,
                                    .variant = variant,
                                    .steps = steps[draw / 256 % COUNT_OF(steps)]};

    options.acceptors = has_three_acceptors ? 3 : WORLD_ACCEPTORS;
    options.stores = has_stores ? WORLD_STORES : 0;
    if (is_very_long) {
        options.steps = 5000 + (unsigned)(draw / 256 % 1000);
    }
    return options;
}

/* Adds and starts the members of one role. Returns the first. */
static struct paxos_member *add_members(unsigned role, unsigned count)
{
    static const char *const roles[] = {"proposer", "acceptor", "learner", "store"};

    assert(world.count + count <= WORLD_MEMBERS);
    for (uint32_t id = 1; id <= count; id++) {
        struct paxos_member *member = &world.members[world.count];
        member->place = world.count++;
        member->role = role;
        member->id = member->identity = id;
        sprintf(member->name, "%s-%c", roles[role], '0' + id);
        if (role == TO_ACCEPTORS && !world.mix.bootstraps) {
            member_join_cluster(member);
        }
        member_start(member);
    }
    return &world.members[world.count - count];
}

void paxos_world_begin(const struct world_options *options)
{
    memset(&world, 0, offsetof(struct paxos_world, packets));
    recorder_begin(false);
    world.options = *options;
    world.mix = options->scripted ? (struct fault_mix){.again = 1, .resources = 1} : fault_mix_of(options);
    world.proposers = add_members(TO_PROPOSERS, WORLD_PROPOSERS);
    world.acceptors = add_members(TO_ACCEPTORS, options->acceptors);
    world.learners = add_members(TO_LEARNERS, WORLD_LEARNERS);
    world.stores = add_members(STORE_ROLE, options->stores);
    recorder.on = options->recorded;
}

void paxos_world_end(void)
{
    while (world.packets_count > 0) {
        paxos_message_release(world.packets[--world.packets_count].message);
    }
    for (unsigned i = 0; i < world.count; i++) {
        member_free(&world.members[i]);
    }
    paxos_actions_free(&world.actions);
    for (size_t i = 0; i < world.sent_count; i++) {
        value_release(world.sent[i].proposal.value);
    }
    free(world.sent);
}

int paxos_world_run(const struct world_options *options)
{
    assert(options->steps <= WORLD_STEPS);
    paxos_world_begin(options);
    for (; world.step < options->steps; world.step++) {
        world.work++;
        bool is_skipped = options->skipped != nullptr && options->skipped[world.step];
        world_step(random_mix(options->seed, world.step), is_skipped);
        stores_check_live();
        if (recorder.failed) {
            break;
        }
    }
    if (!recorder.failed) {
        world_heal();
        check_answers();
        check_linearizable();
    }
    paxos_world_end();
    return recorder.failed ? (int)world.step : -1;
}

/* ---- shrinking ---- */

/* Skips `size` more steps, unless the run then no longer violates the property. Returns true if it has
 * skipped any. */
static bool try_skipping(const struct world_options *options, bool *skipped, unsigned from, unsigned size,
                         unsigned property, uint64_t *work)
{
    bool before[WORLD_STEPS];

    memcpy(before, skipped, sizeof before);
    for (unsigned i = from; i < from + size && i < options->steps; i++) {
        skipped[i] = true;
    }
    if (memcmp(before, skipped, sizeof before) == 0) {
        return false;
    }
    bool still_fails = paxos_world_run(options) >= 0 && recorder.property == property;
    *work += world.work;
    if (!still_fails) {
        memcpy(skipped, before, sizeof before);
    }
    return still_fails;
}

/* Skips halves first and single steps last, until no step can be skipped or the budget is used up. */
unsigned paxos_world_shrink(struct world_options *options, bool *skipped, uint64_t budget)
{
    int found = paxos_world_run(options);
    unsigned property = recorder.property;
    unsigned left = 0;
    uint64_t work = 0;
    bool continues = true;

    options->skipped = skipped;
    for (unsigned i = (unsigned)found + 1; found >= 0 && i < options->steps; i++) {
        skipped[i] = true; /* this step comes after the violation */
    }
    for (unsigned size = options->steps / 2; size > 0 && continues && work < budget;
         size = MAX(size / 2, 1)) {
        continues = size > 1;
        for (unsigned from = 0; from < options->steps && work < budget; from += size) {
            continues |= try_skipping(options, skipped, from, size, property, &work);
        }
    }
    for (unsigned i = 0; i < options->steps; i++) {
        left += !skipped[i];
    }
    paxos_world_run(options);
    return left;
}

struct world_counts paxos_world_counts(void)
{
    struct world_counts counts = world.counts;

    counts.writes = world.writes_count;
    return counts;
}

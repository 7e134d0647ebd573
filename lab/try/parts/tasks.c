/* The main function of a simulation. It tries a part with an order.c, or one of two exercises on Parte 2. */
#include "common/system/file.h"
#include "lab/plan/part_plan.h"
#include "lab/try/harness/checks.h"
#include "lab/try/parts/simulation.h"

#define KEEPS(guarantee) TRY_BIT(GUARANTEE_##guarantee)
#define RELIABLE         (KEEPS(DELIVERY) | KEEPS(NO_DUPLICATES) | KEEPS(NO_CREATION))
#define CAUSAL           (RELIABLE | KEEPS(FIFO) | KEEPS(CAUSAL))
#define LINKS            TRY_BIT(TRY_LINKS)
#define EXERCISE(name)   name, "exercises/" name "/rule/order.c"

static const struct try_task exercises[] = {
    {EXERCISE("causal-order"), .promises = CAUSAL, .faults = LINKS},
    {EXERCISE("total-order"), .promises = CAUSAL | KEEPS(TOTAL) | KEEPS(CONVERGENCE), .faults = LINKS},
};

/* The options of `lab run` under which real processes show a mistake of this part's rule. */
static const char *telling_options(void)
{
    if (sim_has(HAS_LEADER)) {
        return "--kill leader@1s --restart-after 500ms";
    }
    if (sim_has(HAS_NUMBERS)) {
        return "--reorder 0.1";
    }
    return sim_has(HAS_DATAGRAMS) ? "--delay 0-30ms --loss 0.05" : "--delay 0-30ms";
}

static struct try_task task_of_part(const struct part_plan *plan)
{
    static char own_rule[PATH_MAX];
    static char processes[PATH_MAX];
    struct try_task task = {.name = plan->name,
                            .own_rule = path_format(own_rule, "%s/order.c", plan->folder),
                            .processes = path_format(processes, "run %s %s", plan->name, telling_options()),
                            .faults = LINKS};

    if (sim_has(HAS_NUMBERS)) {
        task.faults |= TRY_BIT(TRY_CRASHES) | TRY_BIT(TRY_GAP) | TRY_BIT(TRY_LIMITS);
        task.functions |= TRY_BIT(RULE_HEAR) | TRY_BIT(RULE_INSTALL);
    }
    if (sim_has(HAS_SEQUENCER)) {
        task.functions |= TRY_BIT(RULE_GIVE_UP);
    }
    if (sim_has(HAS_LEADER)) {
        task.faults |= TRY_BIT(TRY_TWO_LEADERS);
        task.functions |= TRY_BIT(RULE_LEAD);
    }
    return task;
}

/* inside.c has named the part that is linked. The program's name, try-NAME, may select an exercise. */
int main(int argc, char **argv)
{
    const struct part_plan *plan = part_plan_find(sim.part_name);

    sim.abilities = plan->abilities;
    struct try_task task = task_of_part(plan);
    for (size_t i = 0; i < COUNT_OF(exercises); i++) {
        if (strstr(basename(argv[0]), exercises[i].name) != nullptr) {
            task = exercises[i];
            sim.is_exercise = true;
        }
    }
    return try_main(&task, sim_run, argc, argv);
}

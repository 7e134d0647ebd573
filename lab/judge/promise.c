#include "lab/judge/promise.h"

#include "common/base/words.h"

const struct promise_column promise_columns[PROMISE_COUNT] = {
    [PROMISE_DELIVERY] = {RUN_NETWORK, GUARANTEE_DELIVERY},
    [PROMISE_NO_DUPLICATES] = {RUN_NETWORK, GUARANTEE_NO_DUPLICATES},
    [PROMISE_FIFO] = {RUN_NETWORK, GUARANTEE_FIFO},
    [PROMISE_CAUSAL] = {RUN_NETWORK, GUARANTEE_CAUSAL},
    [PROMISE_TOTAL] = {RUN_NETWORK, GUARANTEE_TOTAL},
    [PROMISE_CONVERGENCE] = {RUN_NETWORK, GUARANTEE_CONVERGENCE},
    [PROMISE_LINEARIZABLE] = {RUN_NETWORK, GUARANTEE_LINEARIZABLE},
    [PROMISE_NODE] = {RUN_NODE, GUARANTEE_COUNT, N_("survives a node"), "survives_node"},
    [PROMISE_COORDINATOR] = {RUN_COORDINATOR, GUARANTEE_COUNT, N_("survives the coordinator"),
                             "survives_coordinator"},
    [PROMISE_NO_CREATION] = {RUN_NETWORK, GUARANTEE_NO_CREATION},
    [PROMISE_GAP_FREE] = {RUN_NETWORK, GUARANTEE_GAP_FREE}};

const char *promise_title(enum promise promise)
{
    const struct promise_column *column = &promise_columns[promise];
    return column->title != nullptr ? column->title : guarantee_title(column->guarantee);
}

const char *promise_name(enum promise promise)
{
    const struct promise_column *column = &promise_columns[promise];
    return column->name != nullptr ? column->name : guarantee_name(column->guarantee);
}

enum promise promise_of(enum guarantee guarantee)
{
    enum promise promise = 0;

    while (promise < PROMISE_COUNT && promise_columns[promise].guarantee != guarantee) {
        promise++;
    }
    return promise;
}

bool part_promises(const struct part_plan *plan, enum guarantee guarantee)
{
    return part_plan_keeps(plan, promise_of(guarantee));
}

enum guarantee part_broken_promise(const struct part_plan *plan, const struct judgement *judgement,
                                   enum guarantee excused)
{
    enum guarantee broken = GUARANTEE_COUNT;

    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        bool is_promised = g != excused && (part_is_chat(plan) || part_promises(plan, g));
        /* Total order comes first: a rule that violates it also violates others. */
        bool comes_first = broken == GUARANTEE_COUNT || g == GUARANTEE_TOTAL;
        if (is_promised && comes_first && judgement->verdicts[g].outcome == OUTCOME_VIOLATED) {
            broken = g;
        }
    }
    return broken;
}

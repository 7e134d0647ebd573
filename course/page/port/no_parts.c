/* The parser of scenes looks up the parts and their guarantees. The page plays only exercises, so it finds
 * none. */
#include "lab/base/plan/part_plan.h"
#include "lab/judge/judge.h"

const struct part_plan *part_plan_find(const char *name)
{
    (void)name;
    return NULL;
}

bool part_plan_member(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], size_t index,
                      struct part_member *member)
{
    (void)plan;
    (void)counts;
    (void)index;
    (void)member;
    return false;
}

enum guarantee guarantee_find(struct text name)
{
    (void)name;
    return GUARANTEE_COUNT;
}

const char *guarantee_name(enum guarantee guarantee)
{
    (void)guarantee;
    return "";
}

unsigned part_plan_find_alias(const struct part_plan *plan, unsigned nodes, struct text name)
{
    (void)plan;
    (void)nodes;
    (void)name;
    return 0;
}

/* The parser of scenes looks up the parts and their guarantees. The page plays only exercises, so it finds
 * none. */
#include "lab/judge/judge.h"
#include "lab/plan/part_plan.h"

const struct part_plan *part_plan_find(const char *)
{
    return nullptr;
}

bool part_plan_member(const struct part_plan *, const unsigned counts[MEMBER_KINDS], size_t,
                      struct part_member *)
{
    (void)counts;
    return false;
}

enum guarantee guarantee_find(struct text)
{
    return GUARANTEE_COUNT;
}

const char *guarantee_name(enum guarantee)
{
    return "";
}

unsigned part_plan_find_alias(const struct part_plan *, unsigned, struct text)
{
    return 0;
}

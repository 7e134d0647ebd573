#include "course/engine/nemesis/tactic.h"

#include <string.h>

static const char *switched_off;

bool tactic_is_on(const char *name)
{
    return switched_off == nullptr || strcmp(name, switched_off) != 0;
}

void tactic_switch_off(const char *name)
{
    switched_off = name;
}

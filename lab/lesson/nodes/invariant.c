/* A module has no log. The browser reports the abort as an error. */
#include "common/invariant.h"

#include <stdlib.h>

void invariant_fail(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
    abort();
}

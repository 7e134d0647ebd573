#include "common/invariant.h"

#include "common/base/words.h"

#include <stdio.h>
#include <stdlib.h>

void (*invariant_handler)(const char *file, int line, const char *condition);

void invariant_fail(const char *file, int line, const char *condition)
{
    if (invariant_handler != nullptr) {
        invariant_handler(file, line, condition);
        return;
    }
    fprintf(stderr, _("%s:%d: invariant violated: %s\n"), file, line, condition);
    abort();
}

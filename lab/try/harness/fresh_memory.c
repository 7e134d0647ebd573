/* Fills the memory that malloc gives to a rule outside the simulated heap, so that a pointer that was never
 * set is not NULL by luck. Link with --wrap=malloc. glibc's own M_PERTURB skips the small blocks that it
 * reuses. */
#include "lab/try/harness/checks.h"

#include <string.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the linker generates the calls */

void *__real_malloc(size_t size);

void *__wrap_malloc(size_t size)
{
    void *block = __real_malloc(size);

    return block != NULL && size < CHECKS_LARGE_BLOCK ? memset(block, CHECKS_FRESH, size) : block;
}

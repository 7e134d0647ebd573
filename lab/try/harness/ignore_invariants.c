/* Linked into a real program that plays a scene with a student's rule. The scene shows what the broken rule
 * does to the clients, so a failed invariant must not end the process. */
#include "common/invariant.h"

static void ignore(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
}

__attribute__((constructor)) static void ignore_invariants(void)
{
    invariant_handler = ignore;
}

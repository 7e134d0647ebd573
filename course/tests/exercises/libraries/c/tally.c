#include "tally.h"

volatile long count;
static long *volatile nowhere;

void fail(void)
{
    *nowhere = count; /* exception */
}

/* processors.h on macOS, where a process may use all processors. */
#include "lab/base/processors.h"

#include "common/base/min_max.h"

#include <unistd.h>

int processors_available(int most)
{
    long count = sysconf(_SC_NPROCESSORS_ONLN);

    return (int)MAX(1, MIN(count, most));
}

#include "lab/base/processors.h"

#include "common/system/file.h"
#include "lab/base/encoding.h"

#include "common/base/min_max.h"
#include <sched.h>
#include <stdlib.h>

#define NO_QUOTA 1e9 /* processors */

/* Returns a file's first number, and its second in `second`. A missing number is 0. */
static double read_numbers(const char *path, double *second)
{
    char *text = utf8_from_file(path);
    char *end = nullptr;
    double first = text != nullptr ? strtod(text, &end) : 0;

    *second = text != nullptr ? strtod(end, nullptr) : 0;
    free(text);
    return first;
}

/* The quota of one control group, in processors. Version 2 has the quota and its period in one file, version
 * 1 in two. */
static double quota_of(const char *group)
{
    double period;
    double unused;
    double quota = read_numbers(PATH_OF("/sys/fs/cgroup%s/cpu.max", group), &period);

    if (quota <= 0) {
        quota = read_numbers(PATH_OF("/sys/fs/cgroup/cpu%s/cpu.cfs_quota_us", group), &unused);
        period = read_numbers(PATH_OF("/sys/fs/cgroup/cpu%s/cpu.cfs_period_us", group), &unused);
    }
    return quota > 0 && period > 0 ? quota / period : NO_QUOTA;
}

/* The lowest quota of a control group and its parents. `line` is from /proc/self/cgroup, such as "0::/a/b".
 * This function shortens it. */
static double lowest_quota(char *line)
{
    double lowest = NO_QUOTA;

    for (char *slash = strrchr(line, '/'); slash != nullptr; slash = strrchr(line, '/')) {
        lowest = MIN(lowest, quota_of(strchr(line, '/')));
        *slash = '\0';
    }
    return lowest;
}

int processors_available(int most)
{
    char *groups = utf8_from_file("/proc/self/cgroup");
    cpu_set_t allowed;
    double count = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : 1;

    count = MIN(count, quota_of(""));
    for (char *rest = groups, *line; (line = strsep(&rest, "\n")) != nullptr;) {
        count = MIN(count, lowest_quota(line));
    }
    free(groups);
    return (int)MAX(1, MIN(count, most));
}

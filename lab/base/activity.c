#include "lab/base/activity.h"

#include "common/system/file.h"

#include <dirent.h>
#include <time.h>
#include <unistd.h>

#define FILE_MAX (64 * 1024)

static int64_t own_time_ms(int pid)
{
    struct timespec time = {};
    clockid_t clock;

    if (clock_getcpuclockid(pid, &clock) == 0) {
        clock_gettime(clock, &time);
    }
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Returns a field of a file `stat` in /proc, by its number in proc(5). The second one may contain spaces. */
static struct text stat_field(struct text stat, int number)
{
    const char *name_end = text_find_last(stat, ')');
    struct text field = text_of("");

    if (name_end != nullptr) {
        struct text rest = {name_end, (size_t)(stat.bytes + stat.length - name_end)};
        for (int i = 2; i <= number; i++) {
            field = text_take(&rest, ' ');
        }
    }
    return field;
}

/* The processor time of the children that have ended. */
static int64_t ended_children_ms(struct text stat)
{
    enum { CUTIME = 16, CSTIME = 17 };
    int64_t user = 0;
    int64_t system = 0;

    text_to_int(stat_field(stat, CUTIME), 0, INT32_MAX, &user);
    text_to_int(stat_field(stat, CSTIME), 0, INT32_MAX, &system);
    return (user + system) * 1000 / sysconf(_SC_CLK_TCK);
}

/* Returns false if the thread has ended. */
static bool is_in_state(const char *stat_path, const char *states)
{
    enum { STATE = 3 };
    struct buffer stat = {};

    file_read(stat_path, FILE_MAX, &stat);
    bool is_in = text_is_one_of(stat_field(buffer_text(&stat), STATE), states);
    buffer_free(&stat);
    return is_in;
}

bool activity_is_in_state(int pid, const char *states)
{
    return is_in_state(PATH_OF("/proc/%d/stat", pid), states);
}

static bool has_runnable_thread(int pid)
{
    DIR *threads = opendir(PATH_OF("/proc/%d/task", pid));
    bool is_runnable = false;

    for (struct dirent *thread;
         threads != nullptr && !is_runnable && (thread = readdir(threads)) != nullptr;) {
        is_runnable = thread->d_name[0] != '.' &&
                      is_in_state(PATH_OF("/proc/%d/task/%s/stat", pid, thread->d_name), "R D");
    }
    if (threads != nullptr) {
        closedir(threads);
    }
    return is_runnable;
}

void activity_add(struct activity *activity, int pid)
{
    struct buffer stat = {};
    struct buffer children = {};
    int64_t child;

    file_read(PATH_OF("/proc/%d/stat", pid), FILE_MAX, &stat);
    activity->used_ms += own_time_ms(pid);
    activity->used_ms += ended_children_ms(buffer_text(&stat));
    activity->is_runnable = activity->is_runnable || has_runnable_thread(pid);

    file_read(PATH_OF("/proc/%d/task/%d/children", pid, pid), FILE_MAX, &children);
    for (struct text rest = buffer_text(&children); rest.length > 0;) {
        if (text_to_int(text_take(&rest, ' '), 1, INT32_MAX, &child)) {
            activity_add(activity, (int)child);
        }
    }
    buffer_free(&stat);
    buffer_free(&children);
}

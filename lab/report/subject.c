/* Finds out what a report judges: which part, which of its programs, and which run. */
#include "lab/report/report.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/judge/logs/log_time.h"
#include "lab/plan/run_description.h"

#include <libgen.h>

const struct part_plan *subject_find_part(const struct history *history)
{
    const struct part_plan *found = nullptr;

    for (const struct part_plan *plan = part_plans; plan->name != nullptr; plan++) {
        if (history_is_of(history, plan->name)) {
            if (found != nullptr) {
                return nullptr;
            }
            found = plan;
        }
    }
    return found;
}

/* Returns false unless all logs are in one folder. */
static bool find_folder(const struct log_sources *sources, char folder[PATH_MAX])
{
    for (size_t i = 0; i < sources->count; i++) {
        const char *own = dirname(PATH_OF("%s", sources->items[i].path));
        if (i > 0 && strcmp(own, folder) != 0) {
            return false;
        }
        path_format(folder, "%s", own);
    }
    return sources->count > 0;
}

bool subject_find_run(const struct report *report, struct run_options *run)
{
    char folder[PATH_MAX];
    struct error error;

    if (find_folder(&report->sources, folder) && run_read_description(folder, run, &error) == 0) {
        return true;
    }
    if (report->run != nullptr) {
        *run = *report->run;
    }
    return report->run != nullptr;
}

/* Returns nullptr unless all replicas have logged the same program. A short program that the lab has not
 * started logs no part. */
static const char *find_program(const struct history *history)
{
    size_t replicas = 0;
    size_t short_ones = 0;
    size_t full_ones = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        if (process->role == ROLE_REPLICA || process->is_server) {
            replicas++;
            short_ones += process->is_short;
            full_ones += !process->is_short && history_text(history, process->part).length > 0;
        }
    }
    if (replicas > 0 && short_ones == replicas) {
        return "short.c";
    }
    return replicas > 0 && full_ones == replicas ? _("full program") : nullptr;
}

bool subject_describe(const struct report *report, struct buffer *out)
{
    const struct history *history = &report->history;
    const struct part_plan *plan = subject_find_part(history);
    struct run_options run;

    if (report->short_part != nullptr) {
        buffer_add_format(out, "%s, short.c", report->short_part);
    } else if (plan == nullptr) {
        return false;
    } else if (subject_find_run(report, &run)) {
        buffer_add_format(out, "%s, %s", run.part, run_program_title(&run));
    } else if (find_program(history) != nullptr) {
        buffer_add_format(out, "%s, %s", plan->name, find_program(history));
    } else {
        buffer_add_string(out, plan->name);
    }
    if (history->event_count > 0 && !history->untimed) {
        buffer_add_string(out, _(", started at "));
        log_time_write(out, history->events[0].wall_us);
        buffer_add_string(out, " UTC");
    }
    return true;
}

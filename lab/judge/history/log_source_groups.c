/* Decides which files belong to one group. history_runs.c then divides the logs of each group into runs.
 *
 * All files are one group, unless each argument holds a whole group, as parte2.log and parte3.log do. That is
 * so if each starts several replicas, under names that the first one also uses, and none continues another's
 * data. One history would take those names for restarts, or for a clash if both groups ran at once. */
#include "common/memory.h"
#include "lab/judge/history/log_source.h"

#include <stdlib.h>

/* A *unit* is an argument, or each file of the only argument. Units are numbered from 1. */
static size_t count_units(const struct log_sources *sources)
{
    return sources->arguments > 1 ? sources->arguments : sources->count;
}

static size_t unit_of(const struct log_sources *sources, size_t source)
{
    return sources->arguments > 1 ? sources->items[source].argument : source + 1;
}

/* ---- what the history of all files shows ---- */

static bool has_clash(const struct history *history)
{
    for (size_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].source == HISTORY_NONE) {
            return true;
        }
    }
    return false;
}

static bool restarts_in_other_file(const struct history *history)
{
    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        if (process->incarnation_count > 1 &&
            history->events[process->events[0]].place.source != process->source) {
            return true;
        }
    }
    return false;
}

/* Avoids another pass over the usual logs, which have one file for each process. */
static bool may_be_groups(const struct log_sources *sources, const struct history *all)
{
    for (size_t unit = 1; unit <= count_units(sources); unit++) {
        size_t files = 0;
        bool has_several_nodes = false;
        for (size_t i = 0; i < sources->count; i++) {
            if (unit_of(sources, i) == unit) {
                files++;
                has_several_nodes |= sources->items[i].has_several_nodes;
            }
        }
        if (files < 2 && !has_several_nodes) {
            return false;
        }
    }
    return count_units(sources) > 1 && !all->rotated && (has_clash(all) || restarts_in_other_file(all));
}

/* ---- what the history of each unit shows ---- */

struct survey {
    struct names replicas; /* of the first unit */
    struct names parts, commands;
    bool has_fragment;  /* some unit has fewer than two replicas, or starts none of the first unit's */
    bool has_continued; /* some unit has a command of another one, or data of an earlier run */
};

static void survey_unit(struct survey *survey, const struct history *history, bool is_first)
{
    size_t known_commands = survey->commands.count;
    size_t replicas = 0;
    bool shares_replica = false;
    struct text part = text_of("");

    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        if (process->role != ROLE_REPLICA || process->starts == 0) {
            continue;
        }
        if (is_first) {
            names_number(&survey->replicas, history_process_name(history, p));
        }
        replicas++;
        shares_replica |= names_find(&survey->replicas, history_process_name(history, p)) != NAMES_NONE;
        survey->has_continued |= process->installed > 0;
        if (process->part != NAMES_NONE) {
            part = history_text(history, process->part);
        }
    }
    names_number(&survey->parts, part);
    for (uint32_t c = 0; c < history->command_count; c++) {
        names_number(&survey->commands, names_text(&history->uuids, c));
    }
    survey->has_fragment |= replicas < 2 || !shares_replica;
    survey->has_continued |= survey->commands.count < known_commands + history->command_count;
    survey->has_continued |= history->numbered_count > 0 && history->numbered[0].seq > 1;
}

static void keep_unit(const struct log_sources *sources, size_t unit, struct file_part *files)
{
    for (size_t i = 0; i < sources->count; i++) {
        if (unit_of(sources, i) != unit) {
            files[i] = (struct file_part){};
        }
    }
}

/* Reads one unit alone, and appends its runs. */
static int add_unit(struct log_sources *sources, size_t unit, struct survey *survey,
                    struct history_runs *runs, struct error *error)
{
    struct run_lines lines = {.files = memory_new(sources->count * sizeof *lines.files)};
    struct history history = {};
    size_t first_run = runs->count;

    for (size_t i = 0; i < sources->count; i++) {
        lines.files[i] = file_part_whole();
    }
    keep_unit(sources, unit, lines.files);
    int code = log_sources_read_run(sources, &lines, &history, error);
    survey_unit(survey, &history, unit == 1);
    history_find_runs(&history, sources->count, runs);
    for (size_t run = first_run; run < runs->count; run++) {
        keep_unit(sources, unit, runs->items[run].files);
    }
    history_free(&history);
    free(lines.files);
    return code;
}

/* Leaves `runs` empty if the units turn out to be parts of one group. */
static int find_runs_of_units(struct log_sources *sources, struct history_runs *runs, struct error *error)
{
    struct survey survey = {};
    int code = 0;

    for (size_t unit = 1; code == 0 && !survey.has_fragment && unit <= count_units(sources); unit++) {
        code = add_unit(sources, unit, &survey, runs, error);
    }
    bool are_groups = !survey.has_fragment && (survey.parts.count > 1 || !survey.has_continued);
    if (are_groups) {
        memory_sort(runs->items, runs->count, sizeof *runs->items);
    } else {
        history_runs_free(runs);
    }
    names_free(&survey.replicas);
    names_free(&survey.parts);
    names_free(&survey.commands);
    return code;
}

int log_sources_find_runs(struct log_sources *sources, const struct history *all, struct history_runs *runs,
                          struct error *error)
{
    if (may_be_groups(sources, all) && find_runs_of_units(sources, runs, error) != 0) {
        return error->code;
    }
    if (runs->count == 0) {
        history_find_runs(all, sources->count, runs);
    }
    return 0;
}

#include "course/grade/task/rubric_levels.h"

#include "common/base/words.h"
#include "common/system/directory.h"
#include "course/grade/base/files.h"
#include "lab/plan/short_program.h"
#include "lab/try/short/level_file.h"

#include <stdlib.h>

static struct criterion *add_level(struct rubric *rubric, const struct level *level)
{
    struct criterion *criterion = &rubric->criteria[rubric->count++];

    *criterion = (struct criterion){.name = symbol_of_string(level->name)->string,
                                    .title = STRING_KEPT("%s: %s", level->name, _(level->title)),
                                    .is_project = level->is_project};
    return criterion;
}

void rubric_init_short(struct rubric *rubric, const struct task *task)
{
    *rubric = (struct rubric){.short_part = short_part_find(short_model_of(task->name))};
    const struct level *levels = rubric->short_part->levels;
    bool has_tasks = levels[1].task != 0;

    for (const struct level *level = levels; level->name != nullptr; level++) {
        bool is_task = has_tasks ? level->task != 0 : level == levels; /* in parts 1 and 2, the first level */

        add_level(rubric, level)->points = is_task ? 1 : 0;
    }
}

struct criterion *rubric_find_level(struct rubric *rubric, const char *name)
{
    for (struct criterion *each = rubric->criteria; each < rubric->criteria + rubric->count; each++) {
        bool is_same = each->file != nullptr ? strcmp(basename(name), each->name) == 0
                                             : text_is_caseless(text_of(name), each->name);
        if (is_same) {
            return each;
        }
    }
    return nullptr;
}

static int refuse_name(const struct rubric *rubric, const char *name, struct error *error)
{
    struct buffer names = {};

    for (const struct level *level = rubric->short_part->levels; level->name != nullptr; level++) {
        buffer_add_format(&names, "%s%s", names.length > 0 ? ", " : "", level->name);
    }
    error_set(error, ERROR_CONFIG, "--level is \"%.40s\", but the short program has: %s", name,
              buffer_string(&names));
    buffer_free(&names);
    return ERROR_CONFIG;
}

int rubric_keep_levels(struct rubric *rubric, const char *const *names, struct error *error)
{
    bool is_kept[CRITERIA_MAX] = {};

    for (; *names != nullptr; names++) {
        const struct criterion *level = rubric_find_level(rubric, *names);
        if (level == nullptr) {
            return refuse_name(rubric, *names, error);
        }
        is_kept[level - rubric->criteria] = true;
    }
    for (size_t c = 0; c < rubric->count; c++) {
        double *points = &rubric->criteria[c].points;
        if (!is_kept[c]) {
            *points = 0;
        } else if (*points == 0) {
            *points = 1;
        }
    }
    return 0;
}

/* ---- files ---- */

/* The name becomes a column of grades.csv, and a line in a file of points. The dot keeps it apart from the
 * other columns, and from the built-in levels. */
static bool is_usable_name(const char *name)
{
    return strchr(name, '.') != nullptr && strpbrk(name, "#\t\r\n") == nullptr &&
           name[strlen(name) - 1] != ' ';
}

static int add_parsed(struct rubric *rubric, const char *path, struct text bytes, struct error *error)
{
    const struct criterion *namesake = rubric_find_level(rubric, path);
    struct level_file file;
    char absolute[PATH_MAX];

    if (!is_usable_name(basename(path))) {
        return error_set(error, ERROR_CONFIG, "rename %.200s: a level's file needs a name such as bank.level",
                         path);
    }
    if (namesake != nullptr && namesake->file != symbol_of(bytes)) {
        return error_set(error, ERROR_CONFIG, "two different levels are called %.100s: rename one file",
                         namesake->name);
    }
    if (namesake != nullptr) {
        return 0;
    }
    if (rubric->count == CRITERIA_MAX) {
        return error_set(error, ERROR_CONFIG, "there are more than %d levels", CRITERIA_MAX);
    }
    if (level_file_parse(&file, rubric->short_part, path, bytes, error) != 0) {
        return ERROR_CONFIG;
    }
    struct criterion *criterion = add_level(rubric, &file.level);
    criterion->file = symbol_of(bytes);
    criterion->path = symbol_of_string(realpath(path, absolute) != nullptr ? absolute : "")->string;
    level_file_free(&file);
    return 0;
}

int rubric_add_level_file(struct rubric *rubric, const char *path, struct error *error)
{
    const char *copy = rubric->copies != nullptr ? PATH_OF("%s/%s", rubric->copies, basename(path)) : path;
    struct buffer bytes = {};

    if (!path_exists(path) && path_exists(copy)) {
        path = copy;
    }
    int reason = file_read(path, LEVEL_FILE_BYTES_MAX, &bytes);
    int code = reason != 0 ? error_set_errno(error, ERROR_CONFIG, reason, "%s cannot be read", path)
                           : add_parsed(rubric, path, buffer_text(&bytes), error);

    buffer_free(&bytes);
    return code;
}

int rubric_copy_level_files(const struct rubric *rubric, const char *folder, struct error *error)
{
    for (const struct criterion *each = rubric->criteria; each < rubric->criteria + rubric->count; each++) {
        if (each->file == nullptr || each->points == 0) {
            continue;
        }
        const char *copy = PATH_OF("%s/%s", folder, each->name);
        if (directory_make_private(folder, "--out", error) != 0 ||
            path_write(copy, symbol_text(each->file), error) != 0) {
            return ERROR_FILE;
        }
    }
    return 0;
}

/* Tasks, and the points that a result earns. */
#include "common/lab/grade/grade.h"

#include "common/lab/try/try_build.h"
#include "common/words.h"

#include <errno.h>
#include <glob.h>
#include <math.h>
#include <stdlib.h>

static void describe_cluster_task(struct task *task, const struct cluster_task *cluster)
{
    const char *space = strrchr(cluster->functions, ' ');

    task->cluster = cluster;
    task->folder = cluster->rules;
    task->rule_file = cluster->file;
    task->function = space != NULL ? space + 1 : cluster->functions;
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        task->criteria[task->criterion_count++] = (struct criterion){.name = cluster->properties[p].name,
                                                                     .title = _(cluster->properties[p].title),
                                                                     .is_progress = p == PAXOS_LIVENESS};
    }
}

int task_find(struct task *task, const char *name, struct error *error)
{
    *task = (struct task){.name = name, .rule_file = "order.c", .function = "order_receive"};
    if (!try_find_parts(task->parts, sizeof task->parts)) {
        return error_set(error, ERROR_CONFIG,
                         "Ordem's files were not found: run this in its sources, or after make install");
    }
    task->is_exercise = strncmp(name, "parte", strlen("parte")) != 0;
    const struct cluster_task *cluster = cluster_task_find(name);
    if (cluster != NULL && cluster->file != NULL) {
        describe_cluster_task(task, cluster);
        return 0;
    }
    task->folder = try_part_folder(task->parts, name);
    if (task->folder == NULL) {
        return error_set(error, ERROR_CONFIG,
                         "unknown task \"%.60s\": use parte1 to parte4, or an exercise of docs/exercises",
                         name);
    }
    for (enum guarantee g = 0; g < GUARANTEE_STORE_END; g++) {
        task->criteria[task->criterion_count++] =
            (struct criterion){.name = guarantee_name(g),
                               .title = guarantee_title(g),
                               .is_progress = g == GUARANTEE_DELIVERY || g == GUARANTEE_ENTRY ||
                                              g == GUARANTEE_SAME_LEADER};
    }
    return 0;
}

/* Parts 1 to 4 share one skeleton. Appends the lines that its `#if PARTE` conditions select for one part. */
static void add_lines_of_part(struct buffer *out, const char *code, char part)
{
    bool selected = true;

    for (struct text rest = text_of(code); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        char relation;
        char number;
        if (sscanf(line.bytes, "#%*[elif] PARTE %c= %c", &relation, &number) == 2) {
            selected = part == number || (relation == '>' && part > number);
        } else if (text_is(line, "#endif")) {
            selected = true;
        } else if (selected) {
            buffer_add_format(out, "%.*s\n", (int)line.length, line.bytes);
        }
    }
}

char *task_skeleton(const struct task *task)
{
    char *code = utf8_from_file(
        task->is_exercise ? PATH_OF("%s/docs/exercises/%s/%s", task->parts, task->name, task->rule_file)
                          : PATH_OF("%s/common/lab/program/skeleton.c", task->parts));
    struct buffer out = {0};

    if (code != NULL && task->is_exercise) {
        return code;
    }
    add_lines_of_part(&out, code != NULL ? strstr(code, "#include") : NULL, task->name[strlen("parte")]);
    free(code);
    return buffer_string(&out);
}

bool task_find_solution(const struct task *task, char path[PATH_MAX])
{
    glob_t found = {0};
    bool exists = glob(task->is_exercise ? PATH_OF("%s/tests/exercises/%s/*.c", task->parts, task->name)
                                         : PATH_OF("%s/%s/order.c", task->parts, task->folder),
                       0, NULL, &found) == 0;

    path_format(path, "%s", exists ? found.gl_pathv[0] : "");
    globfree(&found);
    return exists;
}

/* ---- the file of --points ---- */

/* The number is the last word; the name before it may contain spaces. */
static bool read_points_line(struct task *task, struct text line)
{
    size_t start = line.length;
    char *end;

    while (start > 0 && strchr(" \t", line.bytes[start - 1]) == NULL) {
        start--;
    }
    double points = strtod(line.bytes + start, &end);
    struct text name = text_trim((struct text){line.bytes, start});
    if (start == 0 || end != line.bytes + line.length || !isfinite(points)) {
        return false;
    }
    if (text_is(name, "late")) {
        task->late_penalty = fabs(points);
        return true;
    }
    enum guarantee known = guarantee_find(name);
    for (size_t c = 0; c < task->criterion_count && points >= 0; c++) {
        struct criterion *criterion = &task->criteria[c];
        if (text_is(name, criterion->name) || text_is(name, criterion->title) ||
            (known < GUARANTEE_COUNT && strcmp(guarantee_name(known), criterion->name) == 0)) {
            criterion->points = points;
            return true;
        }
    }
    return false;
}

int task_read_points(struct task *task, const char *path, struct error *error)
{
    char *lines = utf8_from_file(path);
    int code = lines != NULL ? 0 : error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", path);
    struct text rest = text_of(lines);

    for (unsigned number = 1; code == 0 && rest.length > 0; number++) {
        struct text line = text_take(&rest, '\n');
        line = text_trim(text_take(&line, '#'));
        if (line.length > 0 && !read_points_line(task, line)) {
            code = error_set(
                error, ERROR_CONFIG,
                "%s, line %u: expected a guarantee and its points, such as total_order 2.5, or late -2", path,
                number);
        }
    }
    free(lines);
    return code;
}

int task_write_points(const struct task *task, const char *path, struct error *error)
{
    struct buffer lines = {0};

    for (size_t c = 0; c < task->criterion_count; c++) {
        if (task->criteria[c].points > 0) {
            buffer_add_format(&lines, "%s %.15g\n", task->criteria[c].name, task->criteria[c].points);
        }
    }
    if (task->late_penalty > 0) {
        buffer_add_format(&lines, "late -%.15g\n", task->late_penalty);
    }
    int code = path_write(path, buffer_text(&lines), error);
    buffer_free(&lines);
    return code;
}

/* ---- points ---- */

bool grade_is_final(const struct grade *grade)
{
    return grade->state != GRADE_PENDING && grade->state != GRADE_SLOW;
}

bool grade_is_late(const struct grading *grading, const struct grade *grade)
{
    return grading->due != 0 && grade->submitted > grading->due;
}

const char *grade_forfeit(const struct task *task, const struct grade *grade)
{
    bool can_improve = false; /* on the skeleton */
    bool improves = false;

    for (size_t c = 0; c < task->criterion_count; c++) {
        const struct criterion *criterion = &task->criteria[c];
        const struct grade_result *result = &grade->results[c];
        /* Parte 1 does not promise delivery, but a correct rule delivers everything in some runs. */
        bool is_idle = result->promised ? result->broken * 2 > result->runs
                                        : result->broken > 0 && result->broken >= result->runs;
        if (criterion->is_progress && is_idle) {
            return _("No points: the rule leaves its work unfinished in more than half of the runs. The "
                     "other guarantees do not count then, because doing nothing keeps them too.");
        }
        if (criterion->points > 0 && !criterion->given) {
            can_improve = true;
            improves = improves || result->holds;
        }
    }
    return improves || !can_improve
               ? NULL
               : _("No points: the rule keeps only guarantees that the skeleton already keeps. "
                   "They count as soon as it keeps one more.");
}

double grade_points_of(const struct task *task, const struct grade *grade, size_t criterion)
{
    bool earned =
        grade->state == GRADE_TRIED && grade->results[criterion].holds && grade_forfeit(task, grade) == NULL;

    return earned ? task->criteria[criterion].points : 0;
}

double grade_points(const struct grading *grading, const struct grade *grade)
{
    double points = 0;

    for (size_t c = 0; c < grading->task.criterion_count; c++) {
        points += grade_points_of(&grading->task, grade, c);
    }
    return fmax(0, points - (grade_is_late(grading, grade) ? grading->task.late_penalty : 0));
}

const char *grade_state_words(const struct grade *grade)
{
    static const char *const words[] = {[GRADE_PENDING] = N_("not graded"),
                                        [GRADE_SLOW] = N_("not graded: timed out"),
                                        [GRADE_MISSING] = N_("nothing was handed in"),
                                        [GRADE_NO_RULE] = N_("no rule found"),
                                        [GRADE_NO_PROGRAM] = N_("does not compile"),
                                        [GRADE_STOPPED] = N_("fails while running")};

    return grade->state != GRADE_TRIED ? _(words[grade->state]) : "";
}

#include "course/grade/task_choice.h"

#include "common/base/words.h"
#include "course/engine/exercise/algorithm.h"
#include "course/grade/results/class_record.h"
#include "course/grade/results/screen.h"
#include "course/grade/task/rubric_levels.h"
#include "course/grade/task/skeletons.h"

#define ARCHIVE_DEPTH 5

/* Marks the interfaces that the code in a file, a folder or an archive implements. */
static void find_interfaces(const char *path, bool found[INTERFACES])
{
    struct bundle files = {};

    if (path == nullptr || path[0] == '\0') {
        return;
    }
    bundle_read(&files, path, basename(path), ARCHIVE_DEPTH);
    struct codes codes = codes_read(&files);
    for (size_t i = 0; i < codes.count; i++) {
        for (enum interface interface = 0; interface < INTERFACES; interface++) {
            found[interface] = found[interface] || code_implements(&codes.items[i], interface);
        }
    }
    codes_free(&codes);
    bundle_free(&files);
}

/* The two forms of a task have different names for their guarantees. */
static bool has_points_of_rule(const struct grading *grading)
{
    struct rubric rubric;

    return grading->options.points != nullptr && rubric_init(&rubric, &grading->task, nullptr) == 0 &&
           rubric_read(&rubric, grading->options.points, nullptr) == 0;
}

static const char *choose_algorithm(const struct grade_options *options)
{
    bool asks_points_file = options->algorithm == nullptr && options->points != nullptr;

    return asks_points_file ? rubric_find_algorithm(options->points) : options->algorithm;
}

/* Returns INTERFACES if the submissions have both. */
static enum interface infer_interface(const struct grading *grading)
{
    const struct grade_options *options = &grading->options;
    bool given[INTERFACES] = {};
    bool submitted[INTERFACES] = {};

    if (options->up_to != nullptr || choose_algorithm(options) != nullptr) {
        return INTERFACE_NODE;
    }
    find_interfaces(options->solution, given);
    find_interfaces(options->skeleton, given);
    if (given[INTERFACE_RULE] != given[INTERFACE_NODE]) {
        return given[INTERFACE_RULE] ? INTERFACE_RULE : INTERFACE_NODE;
    }
    find_interfaces(grading->submissions, submitted);
    if (submitted[INTERFACE_RULE] != submitted[INTERFACE_NODE]) {
        return submitted[INTERFACE_RULE] ? INTERFACE_RULE : INTERFACE_NODE;
    }
    if (options->out != nullptr) {
        enum interface earlier = class_record_interface(options->out, grading->task.name);
        if (earlier != INTERFACES) {
            return earlier;
        }
    }
    if (has_points_of_rule(grading)) {
        return INTERFACE_RULE;
    }
    return submitted[INTERFACE_RULE] ? INTERFACES : INTERFACE_NODE;
}

/* A part has two tasks: its rule, and its short program. Paxos and the chat have only the second. */
static bool wants_short_program(const struct grading *grading)
{
    const struct grade_options *options = &grading->options;
    const struct task *task = &grading->task;
    bool submitted[INTERFACES] = {};

    if (options->interface != INTERFACES) {
        return options->interface == INTERFACE_SHORT;
    }
    if (task->is_exercise || task->folder == nullptr || grading->submissions[0] == '\0') {
        return false;
    }
    find_interfaces(grading->submissions, submitted);
    bool has_only_rules = submitted[INTERFACE_RULE] && !submitted[INTERFACE_SHORT];
    bool has_only_short = submitted[INTERFACE_SHORT] && !submitted[INTERFACE_RULE];
    bool was_short = class_record_interface(options->out, task->name) == INTERFACE_SHORT;
    if (task->cluster != nullptr || has_only_short || (was_short && !has_only_rules)) {
        screen_print_note(_("This is the task for short.c."));
        return true;
    }
    if (submitted[INTERFACE_SHORT]) {
        screen_print_note(_("This is the task for order.c. To grade the short programs, add --short."));
    }
    return false;
}

static int choose_interface(struct grading *grading, const char *name, struct error *error)
{
    bool is_rule = grading->task.folder != nullptr;
    bool is_node = exercise_exists(name) && (!is_rule || grading->task.is_exercise);
    enum interface wanted = grading->options.interface;

    if (wants_short_program(grading)) {
        grading->interface = INTERFACE_SHORT;
        return task_choose_short(&grading->task, error);
    }
    if (grading->options.levels[0] != nullptr) {
        return error_set(error, ERROR_CONFIG, "--level is for a short program, and this task is none");
    }
    grading->has_both_interfaces = is_rule && is_node;
    if (!grading->has_both_interfaces) {
        grading->interface = is_node ? INTERFACE_NODE : INTERFACE_RULE;
        if (wanted != INTERFACES && wanted != grading->interface && (is_rule || is_node)) {
            return error_set(error, ERROR_CONFIG, "%.60s has only the interface \"%s\"", name,
                             interface_name(grading->interface));
        }
        return 0;
    }
    grading->interface = wanted != INTERFACES ? wanted : infer_interface(grading);
    if (grading->interface == INTERFACES) {
        return error_set(error, ERROR_CONFIG,
                         "the submissions have both nodes and rules for order.h: add --interface node or "
                         "--interface rule");
    }
    if (wanted == INTERFACES && grading->interface == INTERFACE_RULE) {
        screen_print_note(_("This is the task for order.c."));
    } else if (wanted == INTERFACES) {
        screen_print_note(_("This is the exercise with nodes."));
    }
    return 0;
}

bool task_is_solved_in(const struct grading *grading, const char *path)
{
    bool found[INTERFACES] = {};

    find_interfaces(path, found);
    return found[grading->interface];
}

/* `name` may be nullptr. */
static int demand_algorithm(struct grading *grading, const char *name, struct error *error)
{
    if (name == nullptr) {
        return 0;
    }
    if (algorithm_apply(&grading->exercise, name, error) != 0) {
        return ERROR_CONFIG;
    }
    rubric_init_exercise(&grading->rubric, &grading->exercise);
    return 0;
}

int task_inherit_algorithm(struct grading *grading, const char *points, struct error *error)
{
    const char *own =
        grading->rubric.algorithm != nullptr ? grading->rubric.algorithm : grading->options.algorithm;
    const char *inherited = grading->interface == INTERFACE_NODE ? rubric_find_algorithm(points) : nullptr;

    if (own != nullptr && strcmp(inherited != nullptr ? inherited : ALGORITHM_ANY, own) != 0) {
        return error_set(error, ERROR_CONFIG,
                         "the class was not graded with the algorithm %.40s: grade the whole class again, or "
                         "choose another --out",
                         own);
    }
    return own == nullptr ? demand_algorithm(grading, inherited, error) : 0;
}

int task_demand_default_algorithm(struct grading *grading, struct error *error)
{
    bool is_chosen = grading->options.algorithm != nullptr || grading->options.points != nullptr;

    return is_chosen ? 0 : demand_algorithm(grading, grading->exercise.default_algorithm, error);
}

int task_choose(struct grading *grading, const char *name, struct error *error)
{
    struct task *task = &grading->task;

    if (task_find(task, name, error) != 0) {
        return ERROR_CONFIG;
    }
    /* A role of Paxos runs in the process that judges it, and needs the other role's solution. */
    if (task->cluster != nullptr && task->is_exercise) {
        return error_set(
            error, ERROR_CONFIG,
            "%.60s is only for practice with lab try, because a submission could forge its result. "
            "Hand out and grade the exercise consensus instead",
            name);
    }
    if (choose_interface(grading, name, error) != 0) {
        return ERROR_CONFIG;
    }
    if (grading->interface != INTERFACE_NODE && grading->options.algorithm != nullptr) {
        return error_set(error, ERROR_CONFIG, "--algorithm needs an exercise with nodes");
    }
    if (grading->interface == INTERFACE_RULE) {
        if (rubric_init(&grading->rubric, task, error) != 0) {
            return ERROR_CONFIG;
        }
    } else if (grading->interface == INTERFACE_SHORT) {
        rubric_init_short(&grading->rubric, task);
    } else {
        if (exercise_open(&grading->exercise, name, error) != 0 ||
            algorithm_apply(&grading->exercise, choose_algorithm(&grading->options), error) != 0) {
            return ERROR_CONFIG;
        }
        task->name = grading->exercise.name;
        task->is_exercise = true;
        rubric_init_exercise(&grading->rubric, &grading->exercise);
    }
    skeletons_load(grading);
    return 0;
}

#include "course/grade/handout_terms.h"

#include "common/base/words.h"
#include "course/engine/exercise/algorithm.h"
#include "course/grade/base/files.h"
#include "course/grade/results/screen.h"
#include "course/grade/task_choice.h"
#include "lab/base/encoding.h"

#include <glob.h>
#include <stdlib.h>

/* The lines of a file of points, without comments, as one symbol's string: "algorithm ring, default 100". */
static const char *summarize(struct text lines)
{
    struct buffer terms = {};

    while (lines.length > 0) {
        struct text line = text_take(&lines, '\n');
        line = text_trim(text_take(&line, '#'));
        if (line.length > 0) {
            buffer_add_format(&terms, "%s%.*s", terms.length > 0 ? ", " : "", (int)line.length, line.bytes);
        }
    }
    return symbol_take(&terms)->string;
}

static const char *terms_in(const char *path)
{
    char *lines = utf8_from_file(path);
    const char *terms = summarize(text_of(lines));

    free(lines);
    return terms;
}

/* The terms that apply without a handout. Those of a rule are known only after its solution was tried. */
static const char *terms_of_options(const struct grading *grading)
{
    const struct grade_options *options = &grading->options;
    struct rubric rubric = grading->rubric;
    struct buffer lines = {};

    if (options->points != nullptr) {
        rubric_read(&rubric, options->points, nullptr); /* the calibration reports an error */
    }
    if (options->up_to != nullptr) {
        rubric.last_level = options->up_to;
    }
    rubric_format(&rubric, &lines);
    const char *terms = summarize(buffer_text(&lines));
    buffer_free(&lines);
    return terms;
}

/* The two forms of a task have different names for their guarantees. */
static bool fits_interface(const struct grading *grading, const char *points)
{
    struct rubric rubric = grading->rubric;

    if (rubric_find_algorithm(points) != nullptr) {
        return grading->interface == INTERFACE_NODE;
    }
    return !grading->has_both_interfaces || rubric_read(&rubric, points, nullptr) == 0;
}

/* A student must not be able to set the terms, so no submission counts as a handout. */
static bool is_of_handout(const struct grading *grading, const char *points)
{
    const char *for_students = PATH_OF("%s/%s", FOLDER_OF(points), grading->task.name);
    char absolute[PATH_MAX];

    if (realpath(points, absolute) == nullptr || path_is_below(absolute, grading->submissions)) {
        return false;
    }
    bool has_task = path_is_folder(for_students) || path_exists(PATH_OF("%s.zip", for_students));
    return has_task && path_exists(PATH_OF("%s/seed", FOLDER_OF(points))) && fits_interface(grading, points);
}

/* Adds the path of each handout's points.txt. */
static void list_handouts(const struct grading *grading, struct arguments *handouts)
{
    glob_t files = {};

    glob("*/points.txt", 0, nullptr, &files);
    glob("./points.txt", GLOB_APPEND, nullptr, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        if (is_of_handout(grading, files.gl_pathv[i])) {
            arguments_add(handouts, LIST_OF(files.gl_pathv[i]));
        }
    }
    globfree(&files);
}

/* The handout may be in another folder. */
static void warn_of_any_algorithm(const struct grading *grading)
{
    struct arguments names = {};

    if (grading->interface == INTERFACE_NODE && grading->exercise.default_algorithm == nullptr) {
        algorithm_list(&grading->exercise, &names);
    }
    if (names.count > 0) {
        screen_print_note(
            _("No handout of this task is in this folder, so any algorithm is accepted. To grade "
              "by a handout's terms, pass its points.txt as --points."));
    }
    arguments_free(&names);
}

/* Options that repeat the terms of one handout need no remark, whatever the other handouts say. */
static void warn_of_other_terms(const struct grading *grading, const struct arguments *handouts)
{
    const char *own = terms_of_options(grading);

    for (size_t i = 0; i < handouts->count; i++) {
        if (terms_in(handouts->items[i]) == own) {
            return;
        }
    }
    for (size_t i = 0; i < handouts->count; i++) {
        screen_print_note(STRING_KEPT(_("Your options replace the terms of the handout in %s: %s."),
                                      handouts->items[i], terms_in(handouts->items[i])));
    }
}

static int adopt(struct grading *grading, const struct arguments *handouts, struct error *error)
{
    const char *points = symbol_of_string(handouts->items[0])->string;
    const char *terms = terms_in(points);

    for (size_t i = 1; i < handouts->count; i++) {
        if (terms_in(handouts->items[i]) != terms) {
            return error_set(error, ERROR_CONFIG,
                             "two handouts have different terms: add --points %.100s or --points %.100s",
                             points, handouts->items[i]);
        }
    }
    if (terms == terms_of_options(grading)) {
        return 0;
    }
    screen_print_note(STRING_KEPT(_("Grading by the terms of the handout in %s: %s."), points, terms));
    grading->options.points = points;
    return task_inherit_algorithm(grading, points, error);
}

static bool demands_default_algorithm(const struct grading *grading, const char *points)
{
    const char *name = grading->exercise.default_algorithm;

    return name != nullptr && text_is(text_of(rubric_find_algorithm(points)), name);
}

int handout_terms_adopt(struct grading *grading, bool had_no_algorithm, struct error *error)
{
    const struct grade_options *options = &grading->options;
    struct arguments handouts = {};
    int code = 0;

    if (grading->interface == INTERFACE_SHORT) {
        return 0; /* a part's handout is that of its rule */
    }
    list_handouts(grading, &handouts);
    if (handouts.count > 0) {
        had_no_algorithm = !demands_default_algorithm(grading, handouts.items[0]);
    }
    if (!had_no_algorithm && task_demand_default_algorithm(grading, error) != 0) {
        code = ERROR_CONFIG;
    } else if (options->points != nullptr || options->algorithm != nullptr || options->up_to != nullptr) {
        warn_of_other_terms(grading, &handouts);
    } else if (handouts.count == 0) {
        warn_of_any_algorithm(grading);
    } else {
        code = adopt(grading, &handouts, error);
    }
    arguments_free(&handouts);
    return code;
}

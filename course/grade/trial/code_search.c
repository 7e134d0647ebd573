#include "course/grade/trial/code_search.h"

#include "common/base/words.h"
#include "course/grade/base/files.h"
#include "course/grade/trial/code_copy.h"
#include "course/grade/trial/submission_time.h"

#include <stdio.h>

#define LISTED_MAX 30 /* files that a student's page lists when there is no solution */

/* Ordem's own solutions in a copy of the repository, of this version or an earlier one. */
#define NO_SOLUTIONS "*/scenes/programs/* */examples/languages/* */docs/languages/*"

#define SHORT_PROGRAMS "*/parte[1-5]-*/short.c */paxos/*short.c"

/* ---- choosing the solution ---- */

/* The signs that a file is the solution, from the strongest to the weakest. */
enum clue {
    CLUE_LOOKS_RIGHT,    /* it implements the task's interface, or has the expected name */
    CLUE_OWN_WORK,       /* it is no part of the handout, no test, and none of Ordem's own solutions */
    CLUE_IN_TASK_FOLDER, /* this identifies the solution in a copy of the whole repository */
    CLUE_NAMES_TASK,
    CLUE_CHANGED, /* it differs from the skeletons */
    CLUE_EXPECTED_NAME,
    CLUE_SOURCE_ENDING,
    CLUES
};

struct candidate {
    const struct code *code; /* nullptr for none */
    bool clues[CLUES];
    int depth; /* the number of folders above it */
};

static bool has_expected_name(const struct grading *grading, const char *path)
{
    for (size_t i = 0; i < grading->skeletons.count; i++) {
        const char *name = grading->skeletons.files[i].path;
        if (path_matches(basename(path), STRING_OF("%s %s.txt", name, name))) {
            return true;
        }
    }
    return false;
}

/* The file with the expected name may hold only the base class of the student's node. */
static bool is_base_class(const struct code *code)
{
    return source_defines_node(&code->source) && !code->source.is_main;
}

/* Only rules in C and nodes are tried even if they do not look right, so that the compiler explains why. */
static bool may_be_solution(const struct grading *grading, const struct code *code, bool looks_right)
{
    if (path_matches(code->file->path, "*.h *.h.txt")) {
        return false;
    }
    if (grading->interface != INTERFACE_NODE && code->source.language != LANGUAGE_C) {
        return looks_right;
    }
    return looks_right || code->has_ending;
}

/* True for a file in a folder of the task's own: "election/order.c", or "paxos/short/short.c". */
static bool is_in_task_folder(const struct grading *grading, const char *path)
{
    const struct task *task = &grading->task;
    const char *folder = task->is_exercise ? task->name : task->folder;
    const char *form = grading->interface == INTERFACE_SHORT ? "short" : "rule";

    return strstr(path, PATH_OF("/%s/%s", folder, basename(path))) != nullptr ||
           strstr(path, PATH_OF("/%s/%s/%s", folder, form, basename(path))) != nullptr;
}

/* A copy of the repository also has the starting points of all other tasks. */
static bool is_of_other_task(const struct grading *grading, const char *path)
{
    if (grading->interface == INTERFACE_SHORT) {
        return path_matches(path, SHORT_PROGRAMS) && !is_in_task_folder(grading, path);
    }
    return path_matches(path, "*/exercises/*/skeleton/*") && strstr(path, grading->task.name) == nullptr;
}

static struct candidate examine(const struct grading *grading, const struct code *code)
{
    const struct task *task = &grading->task;
    const char *path = code->file->path;
    const char *inside = path + strcspn(path, "/"); /* the student's name is no clue */
    bool is_changed = !grading_is_skeleton(grading, code_fingerprint(&code->source));
    bool is_in_handout = strstr(inside, PATH_OF("/%s.zip/", task->name)) != nullptr;
    /* A handout has skeletons in several languages. An unchanged one must not hide the student's file. */
    bool is_handout = !is_changed && (is_in_handout || grading->interface != INTERFACE_RULE ||
                                      code->source.language != LANGUAGE_C);
    bool is_other_skeleton = is_of_other_task(grading, inside);
    struct candidate candidate = {};

    candidate.clues[CLUE_LOOKS_RIGHT] = code_implements(code, grading->interface) ||
                                        (has_expected_name(grading, path) && !is_base_class(code));
    candidate.clues[CLUE_OWN_WORK] =
        !is_handout && !is_other_skeleton && !code->source.is_aside && !path_matches(inside, NO_SOLUTIONS);
    candidate.clues[CLUE_IN_TASK_FOLDER] = is_in_task_folder(grading, inside);
    candidate.clues[CLUE_NAMES_TASK] = strcasestr(inside, task->name) != nullptr;
    candidate.clues[CLUE_CHANGED] = is_changed;
    candidate.clues[CLUE_EXPECTED_NAME] = has_expected_name(grading, path);
    candidate.clues[CLUE_SOURCE_ENDING] = code->has_ending;
    candidate.code = may_be_solution(grading, code, candidate.clues[CLUE_LOOKS_RIGHT]) ? code : nullptr;
    for (; *inside != '\0'; inside++) {
        candidate.depth += *inside == '/';
    }
    return candidate;
}

/* Positive if `a` is the more likely solution. */
static int compare_candidates(const struct candidate *a, const struct candidate *b)
{
    for (enum clue clue = 0; clue < CLUES; clue++) {
        if (a->clues[clue] != b->clues[clue]) {
            return a->clues[clue] ? 1 : -1;
        }
    }
    return b->depth - a->depth;
}

/* Two changed solutions in different languages are rivals wherever they lie: a handout has the Java file in
 * src/, and the others above it. */
static bool are_rivals(const struct candidate *a, const struct candidate *b)
{
    if (a->code->source.language == b->code->source.language) {
        return compare_candidates(a, b) == 0 &&
               code_fingerprint(&a->code->source) != code_fingerprint(&b->code->source);
    }
    if (!a->clues[CLUE_LOOKS_RIGHT]) {
        return compare_candidates(a, b) == 0;
    }
    bool is_same_work = a->clues[CLUE_NAMES_TASK] == b->clues[CLUE_NAMES_TASK];
    return is_same_work && b->clues[CLUE_LOOKS_RIGHT] && b->clues[CLUE_OWN_WORK] && b->clues[CLUE_CHANGED];
}

/* Returns the most likely file. Sets `rival` to a different one that is as likely, or to nullptr. */
static struct candidate choose(const struct grading *grading, const struct codes *codes,
                               const struct code **rival)
{
    struct candidate best = {};

    for (size_t i = 0; i < codes->count; i++) {
        struct candidate candidate = examine(grading, &codes->items[i]);
        if (candidate.code != nullptr &&
            (best.code == nullptr || compare_candidates(&candidate, &best) > 0)) {
            best = candidate;
        }
    }
    *rival = nullptr;
    for (size_t i = 0; best.code != nullptr && i < codes->count; i++) {
        struct candidate candidate = examine(grading, &codes->items[i]);
        if (candidate.code == nullptr || !are_rivals(&best, &candidate)) {
            continue;
        }
        bool replaces_skeleton =
            !best.clues[CLUE_CHANGED] && candidate.code->source.language != best.code->source.language;
        if (replaces_skeleton) {
            best = candidate;
        } else {
            *rival = candidate.code;
        }
    }
    return best;
}

/* ---- a submission without a solution ---- */

static void list_files(const struct grading *grading, const struct result *result, const struct bundle *files)
{
    struct buffer expected = {};
    struct buffer text = {};

    for (size_t i = 0; i < grading->skeletons.count; i++) {
        buffer_add_format(&expected, "%s%s", i > 0 ? " / " : "", grading->skeletons.files[i].path);
    }
    if (files->count == 0) {
        buffer_add_format(&text, _("Expected %s. The submission is empty.\n"), buffer_string(&expected));
    } else {
        buffer_add_format(&text, _("Expected %s. The submission contains:\n"), buffer_string(&expected));
    }
    for (size_t i = 0; i < files->count && i < LISTED_MAX; i++) {
        const struct bundle_file *file = &files->files[i];
        text_make_printable(file->path);
        buffer_add_format(&text, "  %s%s\n", file->path,
                          file->bytes.bytes == nullptr ? _(" (unreadable: damaged, too large or a link)")
                                                       : "");
    }
    if (files->count > LISTED_MAX) {
        buffer_add_string(&text, "  …\n");
    }
    path_write(PATH_OF("%s/details", result->work), buffer_text(&text), nullptr);
    buffer_free(&expected);
    buffer_free(&text);
}

/* Returns a file that this machine cannot read and that may be, or contain, the solution; or nullptr. */
static const struct bundle_file *find_unsupported(const struct bundle *files, bool has_solution)
{
    for (size_t i = 0; i < files->count; i++) {
        const struct bundle_file *file = &files->files[i];
        if (file->is_unsupported &&
            (!has_solution || path_matches(file->path, "*.[ch] *.py *.java *.js *.[cm]js"))) {
            return file;
        }
    }
    return nullptr;
}

static enum interface other_interface(const struct grading *grading)
{
    return grading->interface == INTERFACE_RULE ? INTERFACE_NODE : INTERFACE_RULE;
}

static bool has_other_interface(const struct grading *grading, const struct codes *codes)
{
    bool has_other_form = grading->has_both_interfaces || grading->interface == INTERFACE_SHORT;
    bool has_other = false;

    for (size_t i = 0; has_other_form && i < codes->count; i++) {
        if (code_implements(&codes->items[i], grading->interface)) {
            return false;
        }
        has_other = has_other || code_implements(&codes->items[i], other_interface(grading));
    }
    return has_other;
}

/* Writes a reason if the files do not show what the student wrote. */
static void find_refusal(const struct grading *grading, const struct bundle *files, const struct codes *codes,
                         const struct candidate *best, const struct code *rival, struct result *result)
{
    bool has_solution = best->code != nullptr && best->clues[CLUE_LOOKS_RIGHT] && best->clues[CLUE_CHANGED];
    const struct bundle_file *unsupported = find_unsupported(files, has_solution);

    if (unsupported != nullptr) {
        snprintf(result->reason, sizeof result->reason,
                 _("%.150s has a password, an unknown format or no permission to read. Unpack it yourself"),
                 unsupported->path);
    } else if (files->is_full && !has_solution) {
        snprintf(result->reason, sizeof result->reason, "%s",
                 _("the submission has more than 1 GiB or 100000 files. Unpack its code yourself"));
    } else if (grading->interface != INTERFACE_SHORT && best->code != nullptr &&
               code_implements(best->code, INTERFACE_SHORT)) {
        snprintf(result->reason, sizeof result->reason,
                 _("%.150s is a short program. Grade it with its part, --short and another --out"),
                 best->code->file->path);
    } else if (has_solution && rival != nullptr) {
        snprintf(result->reason, sizeof result->reason,
                 _("both %.150s and %.150s look like the solution. Remove one"), best->code->file->path,
                 rival->file->path);
    } else if (has_other_interface(grading, codes)) {
        snprintf(
            result->reason, sizeof result->reason,
            _("the code solves the other form of this task. Grade it with --interface %s and another --out"),
            interface_name(other_interface(grading)));
    }
    text_make_printable(result->reason);
}

void code_collect(const struct grading *grading, struct result *result)
{
    struct bundle files = {};
    const struct code *rival;
    struct error error;

    submission_read_files(result->submission, &files);
    struct codes codes = codes_read(&files);
    struct candidate best = choose(grading, &codes, &rival);
    find_refusal(grading, &files, &codes, &best, rival, result);
    if (result->reason[0] != '\0') {
        result->state = GRADE_REFUSED;
    } else if (best.code == nullptr || (rival != nullptr && !best.clues[CLUE_LOOKS_RIGHT])) {
        list_files(grading, result, &files);
        result->state = GRADE_NO_RULE;
    } else if (code_copy(grading, &files, &codes, best.code, result, &error) != 0) {
        snprintf(result->reason, sizeof result->reason, _("the grader cannot copy the code: %.300s"),
                 error.words);
        text_make_printable(result->reason);
        result->state = GRADE_REFUSED;
    } else if (grading->due != 0) {
        result->submitted = submission_time_find(grading, result->submission, &codes, best.code);
    }
    codes_free(&codes);
    bundle_free(&files);
}

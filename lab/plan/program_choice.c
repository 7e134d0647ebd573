#include "lab/plan/program_choice.h"

#include "common/config.h"
#include "lab/plan/run_programs.h"
#include "lab/plan/short_program.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHORT_FOLDER "short"
#define SHORT_FILE   SHORT_FOLDER "/short.c"

/* ---- folders ---- */

/* A part's folder, or the folder short/ in it. */
struct place {
    const struct part_plan *plan; /* nullptr for any other folder */
    bool is_short;
    char part_folder[PATH_MAX]; /* absolute; "" if the user has only named the part */
};

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static struct place find_place(const char *folder)
{
    struct place place = {};

    /* A teacher's exercise may have the name of a part's folder. */
    if (realpath(PATH_OF("%s/.", folder), place.part_folder) == nullptr ||
        exists(PATH_OF("%s/exercise.txt", folder))) {
        return (struct place){};
    }
    place.is_short = strcmp(path_name(place.part_folder), SHORT_FOLDER) == 0;
    if (place.is_short) {
        *strrchr(place.part_folder, '/') = '\0';
    }
    for (place.plan = part_plans; place.plan->name != nullptr; place.plan++) {
        if (strcmp(part_plan_folder(place.plan), path_name(place.part_folder)) == 0) {
            return place;
        }
    }
    return (struct place){};
}

/* Reads "parte1-multicast/short" where it is not a path, because the user works in another folder. */
static struct place read_place(const char *word)
{
    struct text rest = text_of(word);
    struct text part = text_take(&rest, '/');

    if (!text_is_one_of(rest, SHORT_FOLDER " " SHORT_FOLDER "/ " SHORT_FILE)) {
        return (struct place){};
    }
    return (struct place){part_plan_find(PATH_OF("%.*s", (int)part.length, part.bytes)), .is_short = true};
}

/* ---- files ---- */

static bool is_same_file(const char *path, const char *other_path)
{
    struct stat one;
    struct stat other;

    return stat(path, &one) == 0 && stat(other_path, &other) == 0 && one.st_dev == other.st_dev &&
           one.st_ino == other.st_ino;
}

/* True for the file that the lab compiles if a command names none. */
static bool is_own_short_program(const struct part_plan *plan, const char *path)
{
    const char *relative = PATH_OF("%s/" SHORT_FILE, part_plan_folder(plan));
    char top[PATH_MAX];

    return (run_find_sources(top, sizeof top) || run_find_above(relative, top, sizeof top)) &&
           is_same_file(path, PATH_OF("%s/%s", top, relative));
}

static void choose_short_file(struct program_choice *choice, const char *path)
{
    if (!is_own_short_program(choice->plan, path)) {
        path_format(choice->file, "%s", run_relative_path(path));
    }
}

/* ---- the choice ---- */

/* A part's name leaves the choice between its programs to the user's folder. But only a full program can use
 * a rule. */
static struct place place_of_part(const struct part_plan *plan, struct program_request request,
                                  struct place here)
{
    bool has_rule = request.has_command || (request.rule != nullptr && !short_source_is(request.rule));

    if (here.plan != plan) {
        return (struct place){plan};
    }
    here.is_short &= strcmp(request.word, plan->name) == 0 && !has_rule;
    return here;
}

/* A short program's file belongs to the part in whose folder it lies, or else to that of the user's folder.
 */
static bool choose_by_file(const char *file, struct place here, struct program_choice *choice)
{
    const struct part_plan *plan = find_place(FOLDER_OF(file)).plan;

    *choice = (struct program_choice){plan != nullptr ? plan : here.plan, .is_short = true};
    if (choice->plan != nullptr) {
        choose_short_file(choice, file);
    }
    return choice->plan != nullptr;
}

static bool is_short_program(const char *path)
{
    return exists(path) && (strcmp(path_name(path), path_name(SHORT_FILE)) == 0 || short_source_is(path));
}

bool program_choose(struct program_request request, struct program_choice *choice)
{
    struct place place = find_place(config_text(USER_FOLDER_VARIABLE, "."));
    const char *word = request.word;

    if (word != nullptr) {
        const struct part_plan *named = part_plan_find(word);

        if (named != nullptr) {
            place = place_of_part(named, request, place);
        } else if (request.rule == nullptr && is_short_program(word)) {
            return choose_by_file(word, place, choice);
        } else {
            place = exists(word) ? find_place(word) : read_place(word);
        }
    }
    *choice = (struct program_choice){place.plan, .is_short = place.is_short || request.wants_short};
    if (request.rule != nullptr) {
        choice->is_short |= short_source_is(request.rule);
        path_format(choice->file, "%s", request.rule);
    } else if (choice->is_short && place.part_folder[0] != '\0') {
        choose_short_file(choice, PATH_OF("%s/" SHORT_FILE, place.part_folder));
    }
    return choice->plan != nullptr;
}

const char *program_choice_file(const struct program_choice *choice)
{
    return choice->file[0] != '\0' ? choice->file : nullptr;
}

/* ---- advice ---- */

static bool means(struct program_request request, const struct program_choice *wanted)
{
    struct program_choice choice;

    return program_choose(request, &choice) && choice.plan == wanted->plan &&
           choice.is_short == wanted->is_short && strcmp(choice.file, wanted->file) == 0;
}

void program_choice_add_words(const struct program_choice *choice, bool precedes_level, struct buffer *out)
{
    struct program_request request = {.wants_short = precedes_level};

    if (means(request, choice)) {
        return;
    }
    request.rule = program_choice_file(choice);
    if (!means(request, choice)) {
        request.word = choice->plan->name;
        if (means(request, choice)) {
            buffer_add_format(out, " %s", request.word);
        } else if (choice->is_short) {
            buffer_add_format(out, " %s --short", request.word);
        } else {
            buffer_add_string(out, " .."); /* the user works in this part's folder short/ */
        }
    }
    if (request.rule != nullptr) {
        buffer_add_string(out, " --rule ");
        argument_quote(request.rule, out);
    }
}

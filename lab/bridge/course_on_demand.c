/* course.h for a lab without the course: that of `make demo` and `make parts`, or of sources that lack the
 * folder course/. */
#include "lab/bridge/course.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/base/arguments.h"
#include "lab/base/program_image.h"
#include "lab/base/subprocess.h"
#include "lab/plan/run_programs.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <unistd.h>

#define EXIT_NO_COURSE 2

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static bool find_sources_with_course(char top[PATH_MAX])
{
    return run_find_sources(top, PATH_MAX) && exists(PATH_OF("%s/course/course.mk", top));
}

/* ---- which commands need the course ---- */

static bool is_source_file(const char *word)
{
    return fnmatch("*.@(py|java|js|cjs|mjs|c)", word, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* Only the course can list its exercises. So this function also accepts any word that is followed by a source
 * file. */
bool course_names_exercise(char *const *words, int count)
{
    char top[PATH_MAX];

    if (words[0][0] == '-') {
        return false;
    }
    return (count > 1 && is_source_file(words[1])) || exists(PATH_OF("%s/exercise.txt", words[0])) ||
           (find_sources_with_course(top) && exists(PATH_OF("%s/exercises/%s/exercise.txt", top, words[0])));
}

/* `lab try` always names its task, so a task that is no part belongs to the course. */
bool course_takes(int argc, char **argv)
{
    bool is_try = strcmp(argv[0], "try") == 0;
    bool takes = false;

    for (int i = 1; i < argc; i++) {
        if (part_plan_find(argv[i]) != nullptr) {
            return false;
        }
        takes |= is_try ? argv[i][0] != '-' : course_names_exercise(argv + i, argc - i);
    }
    return takes;
}

/* ---- building it ---- */

bool course_is_available(void)
{
    char top[PATH_MAX];
    struct error ignored;

    return find_sources_with_course(top) && !program_is_missing_in_image(_("exercises"), &ignored);
}

/* The lock keeps two commands from building at once. A file system without locks is no error. */
static bool build_whole_lab(const char *top)
{
    const struct subprocess make = {.arguments = LIST_OF("sh", "tools/progress", "make", "lab"),
                                    .environment = LIST_OF("MAKEFLAGS", "MAKELEVEL"),
                                    .folder = top,
                                    .output = STREAM_TO_ERRORS};
    int lock = open(PATH_OF("%s/build/course.lock", top), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);

    fputs(_("lab: this command needs the course. Building it now; this happens only once.\n"), stderr);
    (void)!lockf(lock, F_LOCK, 0);
    bool is_built = subprocess_run(&make) == 0;
    close(lock);
    return is_built;
}

int course_provide(char **argv, struct error *error)
{
    char top[PATH_MAX];
    struct arguments words = {};

    if (!find_sources_with_course(top)) {
        return error_set(error, ERROR_CONFIG,
                         "exercises, handouts and grading need the course, and this copy of Ordem has none");
    }
    /* A container would build it again for each command, and lacks the languages of the exercises. */
    if (program_is_missing_in_image(_("exercises"), error)) {
        return ERROR_PROCESS;
    }
    if (!build_whole_lab(top)) {
        return error_set(error, ERROR_PROCESS, "the course could not be built: see the output of make lab");
    }
    const char *lab = PATH_OF("%s/build/lab", top);
    arguments_add(&words, LIST_OF(program_invocation_name));
    arguments_add(&words, (const char *const *)argv);
    execv(lab, (char *const *)words.items);
    int number = errno;
    arguments_free(&words);
    return error_set_errno(error, ERROR_PROCESS, number, "%s", lab);
}

/* ---- the commands ---- */

int course_command(int, char **argv)
{
    struct error error;

    course_provide(argv, &error);
    fprintf(stderr, "lab: %s\n", error.words);
    return EXIT_NO_COURSE;
}

void course_print_help(const char *command)
{
    char top[PATH_MAX];

    if (find_sources_with_course(top)) {
        printf(_("For an exercise of the course, type lab %s EXERCISE --help.\n"), command);
    } else {
        puts(_("Exercises need the course, and this copy of Ordem has none."));
    }
}

const struct backend_kind *course_backend(void)
{
    return nullptr;
}

void course_confine_scene(struct scene *, struct arguments *)
{
}

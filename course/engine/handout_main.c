/* The lab of a handout: the program behind its ./lab, and its lab.exe. sources.txt lists its files.
 *
 * It completes the student's command from the handout's settings: `try Raft.java` becomes
 * `lab try raft src/Raft.java`. `run` works alike. Outside a handout, it takes the arguments of these two
 * commands. */
#include "common/system/program.h"
#include "course/engine/command/try_exercise.h"
#include "course/engine/exercise/exercise.h"
#include "course/engine/real/real_options.h"
#include "course/engine/real_command/real_command.h"
#include "course/engine/system/platform.h"
#include "course/engine/system/system.h"
#include "lab/base/encoding.h"

#include <stdlib.h>

#define SETTINGS_FILE    ".ordem/handout.txt"
#define HANDOUT_VARIABLE "ORDEM_HANDOUT"

/* The strings belong to symbols, and are nullptr for a missing line. */
struct handout {
    char folder[PATH_MAX];
    const char *task;
    const char *file; /* the default solution */
    const char *algorithm;
    const char *up_to;  /* the last level that counts */
    const char *points; /* the file with the teacher's own points */
};

/* ---- the settings ---- */

/* Finds the line "KEY VALUE". */
static const char *find_setting(const char *settings, const char *key)
{
    for (struct text rest = text_of(settings); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        if (text_is(text_take(&line, ' '), key)) {
            return symbol_of(text_trim(line))->string;
        }
    }
    return nullptr;
}

static bool read_settings(struct handout *handout, const char *folder)
{
    char *settings = utf8_from_file(PATH_OF("%s/" SETTINGS_FILE, folder));

    handout->task = find_setting(settings, "task");
    handout->file = find_setting(settings, "file");
    handout->algorithm = find_setting(settings, "algorithm");
    handout->up_to = find_setting(settings, "up-to");
    handout->points = find_setting(settings, "points");
    free(settings);
    return handout->task != nullptr && system_resolve(folder, handout->folder);
}

/* lab.exe lies at the top of its handout. The script ./lab names that folder in a variable instead. */
static bool find_handout(struct handout *handout)
{
    const char *named = getenv(HANDOUT_VARIABLE);
    char program[PATH_MAX];

    return (system_program_path(program) && read_settings(handout, FOLDER_OF(program))) ||
           (named != nullptr && read_settings(handout, named));
}

static void set_variables(const struct handout *handout)
{
    struct buffer command = {};

    system_set_variable(EXERCISES_VARIABLE, PATH_OF("%s/.ordem/exercises", handout->folder));
    system_set_variable("XDG_CACHE_HOME", PATH_OF("%s/.ordem/build/cache", handout->folder));
    if (handout->points != nullptr) {
        system_set_variable(EXERCISE_POINTS_VARIABLE, handout->points);
    }
    if (getenv(EXERCISE_COMMAND_VARIABLE) == nullptr) {
        argument_quote(system_program_name(), &command);
        buffer_add_string(&command, " try");
        system_set_variable(EXERCISE_COMMAND_VARIABLE, buffer_string(&command));
    }
    buffer_free(&command);
}

/* ---- the arguments ---- */

static bool exists(const char *path)
{
    return system_is_file(path) || system_is_folder(path);
}

/* Windows and macOS open Mutex.java also as mutex.java, but the lab would take these for two files. */
static void add_with_true_case(struct arguments *words, const char *path)
{
    const char *backslash = PLATFORM_IS_WINDOWS ? strrchr(path_name(path), '\\') : nullptr;
    const char *name = backslash != nullptr ? backslash + 1 : path_name(path);
    const char *true_name = name;
    struct arguments names = {};

    if (!PLATFORM_IS_LINUX && system_is_file(path)) {
        system_list(PATH_OF("%.*s.", (int)(name - path), path), &names);
    }
    for (size_t i = 0; i < names.count; i++) {
        if (text_is_caseless(text_of(names.items[i]), name)) {
            true_name = names.items[i];
        }
        if (strcmp(names.items[i], name) == 0) { /* a disk of macOS may have both */
            break;
        }
    }
    arguments_add(words, LIST_OF(PATH_OF("%.*s%s", (int)(name - path), path, true_name)));
    arguments_free(&names);
}

/* Adds an argument. If it names no file here but one in src/, where Java files are, adds that path. */
static void add_argument(struct arguments *words, const struct handout *handout, const char *argument)
{
    struct text in_sources = text_of(PATH_OF("%s/src/%s", handout->folder, argument));
    char here[PATH_MAX];

    if (exists(argument) || !exists(in_sources.bytes)) {
        add_with_true_case(words, argument);
        return;
    }
    if (system_resolve(".", here)) {
        text_skip(&in_sources, PATH_OF("%s/", here));
    }
    add_with_true_case(words, in_sources.bytes);
}

/* Takes the first of the arguments if it is this word. */
static bool take(char ***arguments, const char *word)
{
    bool matches = **arguments != nullptr && strcmp(**arguments, word) == 0;

    *arguments += matches;
    return matches;
}

/* `run --nodes 5` means the default solution. */
static bool lacks_solution(char **given, bool is_run)
{
    struct arguments words = {};
    bool has_program = false;

    arguments_add(&words, LIST_OF("run"));
    arguments_add(&words, (const char *const *)given);
    for (size_t i = 0; i < words.count; i++) {
        has_program |= strncmp(words.items[i], "--program", strlen("--program")) == 0;
    }
    bool has_file = real_options_subject((int)words.count, (char **)words.items) != nullptr;
    arguments_free(&words);
    return is_run ? !has_file && !has_program : *given == nullptr;
}

static void complete_command(struct arguments *words, const struct handout *handout, char **given,
                             bool is_run)
{
    take(&given, handout->task);
    arguments_add(words, LIST_OF(handout->task));
    if (handout->algorithm != nullptr) {
        arguments_add(words, LIST_OF("--algorithm", handout->algorithm));
    }
    if (handout->up_to != nullptr) {
        arguments_add(words, LIST_OF("--up-to", handout->up_to));
    }
    if (lacks_solution(given, is_run) && handout->file != nullptr) {
        add_argument(words, handout, handout->file);
    }
    for (; *given != nullptr; given++) {
        add_argument(words, handout, *given);
    }
}

/* ---- the command ---- */

/* The Explorer of Windows starts a program inside a zip file without its neighbours, and so without the
 * translations. */
static const char alone_in_both_languages[] =
    "lab: the folder .ordem is missing beside this program. Unpack the whole zip file first.\n"
    "lab: falta a pasta .ordem ao lado deste programa. Descompacte antes o arquivo zip inteiro.\n";

int main(int argc, char **argv)
{
    char **given = argv + (argc > 0);
    struct arguments words = {};
    struct handout handout;
    char home[PATH_MAX];

    program_start();
    bool is_run = !take(&given, "try") && take(&given, "run");
    arguments_add(&words, LIST_OF(is_run ? "run" : "try"));
    if (find_handout(&handout)) {
        set_variables(&handout);
        complete_command(&words, &handout, given, is_run);
    } else if (exercise_find_home(home, nullptr) == 0) {
        arguments_add(&words, (const char *const *)given);
    } else {
        arguments_free(&words);
        fputs(alone_in_both_languages, stderr);
        return EXERCISE_NO_VERDICT;
    }
    int status = (is_run ? real_command : exercise_command)((int)words.count, (char **)words.items);
    arguments_free(&words);
    return status;
}

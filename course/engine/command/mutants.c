/* exercises/lib/mutants/mutate.py makes the mutants. Each one in turn replaces the main file in a copy of the
 * solution. */
#include "course/engine/command/mutants.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/source_text.h"
#include "course/engine/command/answer.h"
#include "course/engine/system/cache.h"
#include "course/engine/system/system.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define HARMLESS_MAX (256 * 1024)
#define SEPARATOR    '\f' /* after each field that mutate.py prints */

struct mutant {
    struct text line, name, source;
    bool is_harmless;
};

struct mutation {
    const struct exercise *exercise;
    struct evaluation_options options;
    struct solution solution;
    struct buffer printed; /* by mutate.py; the mutants point into it */
    struct mutant *mutants;
    size_t count, capacity;
    struct fatal_error fatal_error;
};

/* ---- making the mutants ---- */

/* The requests and givens of the exercise, each with the first of its values. */
static void add_bodies(struct arguments *words, const struct exercise *exercise)
{
    for (const struct exercise_level *level = exercise->levels;
         level < exercise->levels + exercise->level_count; level++) {
        for (int i = 0; i < level->client_count; i++) {
            const struct exercise_client *client = &level->clients[i];
            for (const struct script_item *item = client->script; item < client->script + client->length;
                 item++) {
                if (item->awaited == nullptr) {
                    const struct symbol *body = request_make(&item->request, (struct request_variables){});
                    arguments_add(words, LIST_OF(body->string));
                }
            }
        }
        if (level->given_count > 0) {
            arguments_add(words, LIST_OF(level->givens[0]->string));
        }
    }
}

static bool make_mutants(struct mutation *mutation)
{
    const struct solution *solution = &mutation->solution;
    struct arguments words = {};

    arguments_add(&words,
                  LIST_OF("python3", "-S", "-B",
                          PATH_OF("%s/lib/mutants/mutate.py", mutation->exercise->home), solution->main));
    add_bodies(&words, mutation->exercise);
    int status = subprocess_run(&(struct subprocess){.arguments = words.items,
                                                     .folder = solution->folder,
                                                     .output = STREAM_CAPTURED,
                                                     .captured = &mutation->printed});
    arguments_free(&words);
    for (struct text rest = buffer_text(&mutation->printed); status == 0 && rest.length > 0;) {
        struct mutant *mutant = memory_add(mutation->mutants, mutation->count, mutation->capacity);
        *mutant = (struct mutant){text_take(&rest, SEPARATOR)};
        mutant->name = text_take(&rest, SEPARATOR);
        mutant->source = text_take(&rest, SEPARATOR);
    }
    if (mutation->count == 0) {
        error_set(fatal_error_blame(&mutation->fatal_error, BLAME_EXERCISE), ERROR_PROCESS,
                  "%.200s has no function that could be changed", solution->main);
    }
    return mutation->count > 0;
}

/* ---- the harmless ones ---- */

static bool mark_harmless(struct mutation *mutation, struct text name)
{
    for (size_t i = 0; i < mutation->count; i++) {
        if (text_equal(mutation->mutants[i].name, name)) {
            mutation->mutants[i].is_harmless = true;
            return true;
        }
    }
    return false;
}

/* A paragraph of the list is a reason, in lines that begin with "#", and then the names of mutants. */
static bool read_harmless(struct mutation *mutation, const char *path)
{
    struct fatal_error *fatal_error = &mutation->fatal_error;
    struct buffer content = {};
    int number = source_read(path, HARMLESS_MAX, &content);
    struct text rest = buffer_text(&content);
    bool has_reason = false;

    if (number != 0 && number != ENOENT) {
        error_set_errno(fatal_error_blame(fatal_error, BLAME_EXERCISE), ERROR_CONFIG, number,
                        "%s cannot be read", path);
    }
    for (int line_number = 1; rest.length > 0; line_number++) {
        struct text line = text_trim(text_take(&rest, '\n'));
        if (line.length == 0 || line.bytes[0] == '#') {
            has_reason = line.length > 0;
        } else if (!mark_harmless(mutation, line)) {
            error_set(fatal_error_blame(fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
                      "%.150s:%d: %.60s has no mutant of this name. If its code has changed, remove the line",
                      path, line_number, mutation->solution.main);
        } else if (!has_reason) {
            error_set(fatal_error_blame(fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
                      "%.150s:%d: say why this mutant is harmless, in a line above it that begins with #",
                      path, line_number);
        }
    }
    buffer_free(&content);
    return fatal_error->blame == BLAME_NONE;
}

/* ---- trying ---- */

/* Tries the source that the copy has now. A program that does not start, or has an endless loop, fails. */
static enum exercise_status try_copy(struct mutation *mutation)
{
    struct evaluation *evaluation = memory_new_zeroed(1, sizeof *evaluation);
    struct fatal_error *fatal_error = &evaluation->harness.fatal_error;
    enum exercise_status status = EXERCISE_FAILS;

    evaluation_run(evaluation, mutation->exercise, &mutation->solution, &mutation->options);
    if (fatal_error->blame == BLAME_NONE) {
        status = evaluation_first_failure(evaluation) < 0 ? EXERCISE_PASSES : EXERCISE_FAILS;
    } else if (fatal_error->blame != BLAME_STUDENT) {
        exercise_print_fatal_error(fatal_error);
        status = EXERCISE_NO_VERDICT;
    }
    evaluation_close(evaluation);
    free(evaluation);
    return status;
}

/* Otherwise every mutant would be refuted, and that would prove nothing. */
static bool passes_unchanged(struct mutation *mutation)
{
    bool passes = try_copy(mutation) == EXERCISE_PASSES;

    if (!passes) {
        error_set(fatal_error_blame(&mutation->fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
                  "%.200s does not pass as it is. To see why, run the command without --mutants",
                  mutation->solution.main);
    }
    return passes;
}

static enum exercise_status try_mutant(struct mutation *mutation, const struct mutant *mutant)
{
    const char *path = PATH_OF("%s/%s", mutation->solution.folder, mutation->solution.main);
    int number = file_replace(path, mutant->source, 0666);

    if (number != 0) {
        error_set_errno(fatal_error_blame(&mutation->fatal_error, BLAME_MACHINE), ERROR_FILE, number,
                        "%s cannot be written", path);
        return EXERCISE_NO_VERDICT;
    }
    enum exercise_status status = try_copy(mutation);
    if (status != EXERCISE_FAILS) {
        printf("%s %s:%s\n    %s\n", status == EXERCISE_PASSES ? "!" : "?", mutation->solution.main,
               symbol_of(mutant->line)->string, symbol_of(mutant->name)->string);
        fflush(stdout);
    }
    return status;
}

static enum exercise_status try_mutants(struct mutation *mutation, const char *harmless)
{
    size_t counts[EXERCISE_NO_VERDICT + 1] = {};
    size_t harmless_count = 0;

    for (size_t i = 0; i < mutation->count; i++) {
        if (mutation->mutants[i].is_harmless) {
            harmless_count++;
        } else {
            counts[try_mutant(mutation, &mutation->mutants[i])]++;
        }
    }
    printf(_("Mutants of %s: %zu. Refuted: %zu. Harmless: %zu. Survivors: %zu.\n"), mutation->solution.main,
           mutation->count, counts[EXERCISE_FAILS], harmless_count, counts[EXERCISE_PASSES]);
    if (counts[EXERCISE_PASSES] > 0) {
        printf(_("If a survivor is wrong, add a request, a fault or a guarantee that refutes it.\n"
                 "If it is harmless, copy its second line to this list, below the reason:\n  %s\n"),
               harmless);
        return EXERCISE_FAILS;
    }
    return counts[EXERCISE_NO_VERDICT] > 0 ? EXERCISE_NO_VERDICT : EXERCISE_PASSES;
}

enum exercise_status exercise_try_mutants(const struct exercise *exercise, const char *const *files,
                                          const char *harmless, struct evaluation_options options)
{
    struct mutation *mutation = memory_new_zeroed(1, sizeof *mutation);
    const char *folder = cache_folder(symbol_hash_of(text_of(PATH_OF("mutants of %s", exercise->folder))));
    enum exercise_status status = EXERCISE_NO_VERDICT;
    struct cache_entry entry;

    mutation->exercise = exercise;
    mutation->options = options;
    mutation->options.wants_only_verdict = true;
    cache_enter(&entry, folder, 0);
    if (solution_build(&mutation->solution, &(struct solution_options){exercise->home, files, folder},
                       &mutation->fatal_error) &&
        passes_unchanged(mutation) && make_mutants(mutation) && read_harmless(mutation, harmless)) {
        status = try_mutants(mutation, harmless);
    }
    cache_leave(&entry, false);
    if (mutation->fatal_error.blame != BLAME_NONE) {
        exercise_print_fatal_error(&mutation->fatal_error);
    }
    fatal_error_free(&mutation->fatal_error);
    solution_free(&mutation->solution);
    buffer_free(&mutation->printed);
    free(mutation->mutants);
    free(mutation);
    return status;
}

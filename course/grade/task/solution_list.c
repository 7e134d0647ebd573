#include "course/grade/task/solution_list.h"

#include "course/engine/base/source_text.h"
#include "course/engine/exercise/algorithm.h"
#include "course/grade/base/files.h"
#include "course/grade/task/code_structure.h"
#include "course/grade/task/code_text.h"
#include "lab/base/encoding.h"

#include <dirent.h>
#include <stdlib.h>

#define PYTHON_FENCE "```python\n"

/* A line such as "right at loss: a.py b.py". */
struct right_line {
    struct text level; /* empty if it names none */
    struct text files;
};

/* The repository keeps the solutions of its exercises among its tests. Any other exercise has them in its own
 * folder, or has none, as in an installation or a handout. */
static const char *folder_of(const struct exercise *exercise)
{
    const char *root = FOLDER_OF(exercise->home);
    const char *in_tests = PATH_OF("%s/course/tests/exercises/%s", root, exercise->name);
    bool is_in_repository = path_is_below(exercise->folder, exercise->home) && path_exists(in_tests);

    return is_in_repository ? symbol_of_string(in_tests)->string : exercise->folder;
}

static bool take_right_line(struct text *list, struct right_line *out)
{
    while (list->length > 0) {
        struct text line = text_take(list, '\n');
        line = text_take(&line, '#');
        struct text claim = text_trim(text_take(&line, ':'));
        if (source_take_if(&claim, "right")) {
            *out = (struct right_line){source_take_if(&claim, "at") ? claim : text_of(""), text_trim(line)};
            return true;
        }
    }
    return false;
}

static void read_files(const struct exercise *exercise, struct text names, struct bundle *out)
{
    while (names.length > 0) {
        const char *path = PATH_OF("%s/%s", folder_of(exercise), symbol_of(source_take_word(&names))->string);
        bundle_read(out, path, basename(path), 0);
    }
}

/* A solution that is right at a challenge is preferred, because it earns all possible points. One that is
 * right only at the first levels is of no use. */
void solution_list_read_best(const struct exercise *exercise, struct bundle *out)
{
    char *list = utf8_from_file(PATH_OF("%s/%s", folder_of(exercise), algorithm_solutions_file(exercise)));
    struct text rest = text_of(list);
    struct text chosen = {};

    for (struct right_line line; take_right_line(&rest, &line);) {
        bool names_level = line.level.length > 0;
        int next = exercise_find_level(exercise, line.level) + 1; /* 0 without one, and beyond --up-to */
        bool stops_early = next > 0 && next < exercise->level_count && !exercise->levels[next].is_challenge;
        if (!stops_early && (chosen.length == 0 || names_level)) {
            chosen = line.files;
        }
    }
    read_files(exercise, chosen, out);
    free(list);
}

/* Frees the files. */
static uint64_t structure_of_files(struct bundle *files)
{
    struct codes codes = codes_read(files);
    uint64_t structure = 0;

    for (size_t i = 0; i < codes.count; i++) {
        structure += code_structure(&codes.items[i].source);
    }
    codes_free(&codes);
    bundle_free(files);
    return structure;
}

static uint64_t structure_of(const struct exercise *exercise, struct text names)
{
    struct bundle files = {};

    read_files(exercise, names, &files);
    return structure_of_files(&files);
}

/* The last program in Python on a page of the tutorial is its solution. */
static bool is_solution_of_page(const char *path, uint64_t structure)
{
    char *page = utf8_from_file(path);
    const char *program = nullptr;
    struct bundle files = {};

    for (const char *at = page; at != nullptr && (at = strstr(at, PYTHON_FENCE)) != nullptr; at = program) {
        program = at + strlen(PYTHON_FENCE);
    }
    if (program != nullptr) {
        bundle_add(&files, "tutorial.py", (struct text){program, strcspn(program, "`")});
    }
    free(page);
    return files.count > 0 && structure_of_files(&files) == structure;
}

static const char *find_in_tutorial(const struct exercise *exercise, uint64_t structure)
{
    static const char *const pages[] = {"course/docs/tutorial.md", "course/docs/tutorial.pt-BR.md"};

    for (size_t i = 0; i < COUNT_OF(pages); i++) {
        if (is_solution_of_page(PATH_OF("%s/%s", FOLDER_OF(exercise->home), pages[i]), structure)) {
            return path_name(pages[i]);
        }
    }
    return nullptr;
}

static const char *find_in_list(const struct exercise *exercise, const char *path, uint64_t structure)
{
    char *list = utf8_from_file(path);
    struct text rest = text_of(list);
    const char *found = nullptr;

    for (struct right_line line; found == nullptr && take_right_line(&rest, &line);) {
        if (structure_of(exercise, line.files) == structure) {
            found = symbol_of(source_take_word(&line.files))->string;
        }
    }
    free(list);
    return found;
}

const char *solution_list_find(const struct exercise *exercise, uint64_t structure)
{
    const char *folder = folder_of(exercise);
    struct dirent **entries = nullptr;
    int count = scandir(folder, &entries, nullptr, alphasort);
    const char *found = nullptr;

    for (int i = 0; i < count; i++) {
        if (found == nullptr && path_matches(entries[i]->d_name, "solutions.txt solutions-*.txt")) {
            found = find_in_list(exercise, PATH_OF("%s/%s", folder, entries[i]->d_name), structure);
        }
        free(entries[i]);
    }
    free(entries);
    return found != nullptr ? found : find_in_tutorial(exercise, structure);
}

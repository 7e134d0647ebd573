#include "course/grade/trial/code_copy.h"

#include "course/engine/base/symbol.h"
#include "course/grade/base/files.h"
#include "course/grade/task/code_structure.h"
#include "course/grade/task/kit.h"
#include "course/grade/task/skeletons.h"

#include <errno.h>

#define SHARED_FOLDER "common/short/"

/* Returns the rest of the path if it lies below the folder, which is empty or ends with a slash; else
 * nullptr.
 */
static const char *find_below(struct text folder, const char *path)
{
    bool is_below = strncmp(path, folder.bytes, folder.length) == 0;

    return is_below && strstr(path + folder.length, "../") == nullptr ? path + folder.length : nullptr;
}

/* With its last slash. */
static struct text folder_of(const char *path)
{
    return (struct text){path, (size_t)(basename(path) - path)};
}

/* ---- WORK/rule ---- */

/* Java's compiler refuses a public class in a file of another name. */
static const char *name_java_rule(const struct chosen_source *main)
{
    const char *name = basename(main->name);
    struct text class = {name, strcspn(name, ".")};

    if (source_find_definition(main->source, class) == nullptr && main->source->definition_count > 0) {
        class = main->source->definitions[0].name;
    }
    const char *path =
        PATH_OF("%.*s%.*s.java", (int)(name - main->name), main->name, (int)class.length, class.bytes);
    return symbol_of_string(path)->string;
}

static const char *name_main(const struct grading *grading, const struct code *code,
                             const struct chosen_source *main)
{
    enum language language = code->source.language;
    bool is_rule = grading->interface == INTERFACE_RULE;

    if (language == LANGUAGE_JAVA) {
        return is_rule ? name_java_rule(main) : main->name;
    }
    if (language == LANGUAGE_C && grading->interface != INTERFACE_NODE) {
        return grading->task.rule_file;
    }
    bool is_named_after_author = strchr(code->file->path, '/') == nullptr;
    return code->has_ending && !is_named_after_author ? main->name : skeleton_name(grading, language);
}

/* The other files of a rule in C or of a short program are in WORK/clone. */
static void keep_own_headers(struct source_choice *choice)
{
    struct text folder = folder_of(choice->items[0].source->path);
    size_t count = 1;

    for (size_t i = 1; i < choice->count; i++) {
        const struct source *source = choice->items[i].source;
        const char *name = find_below(folder, source->path);
        if (name != nullptr && path_matches(name, "*.h")) {
            choice->items[count++] = (struct chosen_source){source, name};
        }
    }
    choice->count = count;
}

static bool is_built_in_clone(const struct grading *grading, const struct code *main)
{
    return grading->interface != INTERFACE_NODE && main->source.language == LANGUAGE_C;
}

static int copy_solution(const struct grading *grading, struct codes *codes, const struct code *main,
                         struct result *result, struct error *error)
{
    struct source_choice choice = {};

    source_choice_add(&choice, &main->source);
    source_choice_complete(&choice, &codes->pool);
    if (is_built_in_clone(grading, main)) {
        keep_own_headers(&choice);
    }
    choice.items[0].name = name_main(grading, main, &choice.items[0]);
    text_copy(result->main, sizeof result->main, text_of(choice.items[0].name));

    for (size_t i = choice.count; i-- > 0;) { /* the main file last, so that no other replaces it */
        const struct chosen_source *file = &choice.items[i];
        const char *path = PATH_OF("%s/rule/%s", result->work, file->name);
        if (path_write(path, buffer_text(&file->source->content), error) != 0) {
            return ERROR_FILE;
        }
        if (!path_matches(file->name, "*.h")) {
            result->fingerprint += code_fingerprint(file->source);
        }
        result->structure += code_structure(file->source);
    }
    return 0;
}

/* The submission's copies of ordem.py are not among its codes. But a rule may import one, as in
 * `from lib import ordem`. */
static int copy_libraries(const struct bundle *files, const struct code *main, const struct result *result,
                          struct error *error)
{
    for (const struct bundle_file *file = files->files; file < files->files + files->count; file++) {
        const char *name = find_below(folder_of(main->file->path), file->path);
        bool is_library = strcmp(basename(file->path), "ordem.py") == 0 && file != main->file;
        if (name != nullptr && is_library && file->bytes.bytes != nullptr &&
            path_write(PATH_OF("%s/rule/%s", result->work, name), file->bytes, error) != 0) {
            return ERROR_FILE;
        }
    }
    return 0;
}

/* ---- WORK/clone ---- */

/* A folder of the submission, and the folder of a clone that it stands for. Each is empty or ends with a
 * slash. */
struct placement {
    struct text from, to;
};

/* Returns false unless the main file lies in a clone that has common/short/. */
static bool find_clone(const struct codes *codes, const char *main, struct text *root)
{
    for (size_t i = 0; i < codes->count; i++) {
        const char *path = codes->items[i].source.path;
        const char *shared = strstr(path, "/" SHARED_FOLDER);
        if (shared == nullptr) {
            continue;
        }
        *root = (struct text){path, (size_t)(shared + 1 - path)};
        if (find_below(*root, main) != nullptr) {
            return true;
        }
    }
    return false;
}

/* A clone keeps its layout. Otherwise the main file's folder stands for `usual`, the task's folder. Where
 * these two have the same name, their parents correspond, too. */
static struct placement place_submission(const struct codes *codes, const char *main, const char *usual)
{
    struct placement placement = {folder_of(main), text_of(usual)};
    struct text root;

    if (find_clone(codes, main, &root)) {
        return (struct placement){root, text_of("")};
    }
    for (const char *tail = usual; *tail != '\0'; tail = strchr(tail, '/') + 1) {
        if (path_matches(PATH_OF("%.*s", (int)placement.from.length, main), PATH_OF("*/%s", tail))) {
            placement.from.length -= strlen(tail);
            placement.to.length -= strlen(tail);
            break;
        }
    }
    return placement;
}

/* Writes the path that a file has in the clone. Returns false if it lies outside. */
static bool place_file(struct placement placement, const char *path, char place[PATH_MAX])
{
    const char *below = find_below(placement.from, path);

    if (below != nullptr) {
        path_format(place, "%.*s%s", (int)placement.to.length, placement.to.bytes, below);
    }
    return below != nullptr;
}

/* Students edit the files beside the main file, and those of common/short/. The kit's other headers must
 * match its libraries, so they stay, even if the clone is of another version. */
static int add_to_clone(const struct grading *grading, const struct result *result,
                        struct placement placement, const char *path, struct text content,
                        struct error *error)
{
    char place[PATH_MAX];

    if (!place_file(placement, path, place)) {
        return 0;
    }
    bool may_be_edited = text_is(folder_of(place), result->home) || text_is(folder_of(place), SHARED_FOLDER);
    if (!may_be_edited && path_exists(PATH_OF("%s/%s", KIT_OF(grading), place))) {
        return 0;
    }
    return path_write(PATH_OF("%s/clone/%s", result->work, place), content, error);
}

/* Copies all files that C code may include, because only the compiler knows which ones it does. Scripts and
 * libraries are never among them, so a submission cannot change how it is built. */
static int copy_clone(const struct grading *grading, const struct bundle *files, const struct codes *codes,
                      const struct code *main, struct result *result, struct error *error)
{
    const char *usual =
        PATH_OF("%s/%s", grading->task.folder, grading->interface == INTERFACE_SHORT ? "short/" : "");
    struct placement placement = place_submission(codes, main->source.path, usual);
    char place[PATH_MAX];
    int code = 0;

    if (!place_file(placement, main->source.path, place)) {
        return error_set_errno(error, ERROR_FILE, EINVAL, "%s cannot be written", main->source.path);
    }
    text_copy(result->home, sizeof result->home, folder_of(place));
    for (const struct code *each = codes->items; code == 0 && each < codes->items + codes->count; each++) {
        if (each->has_ending && each->source.language == LANGUAGE_C && each != main) {
            code = add_to_clone(grading, result, placement, each->source.path,
                                buffer_text(&each->source.content), error);
        }
    }
    for (const struct bundle_file *each = files->files; code == 0 && each < files->files + files->count;
         each++) {
        if (path_matches(each->path, "*.inc *.inl *.def") && each->bytes.bytes != nullptr) {
            code = add_to_clone(grading, result, placement, each->path, each->bytes, error);
        }
    }
    if (code != 0) {
        return code;
    }
    return path_write(PATH_OF("%s/clone/%s%s", result->work, result->home, result->main),
                      buffer_text(&main->source.content), error);
}

/* ---- code_copy.h ---- */

int code_copy(const struct grading *grading, const struct bundle *files, struct codes *codes,
              const struct code *main, struct result *result, struct error *error)
{
    int code = copy_solution(grading, codes, main, result, error);

    result->language = main->source.language;
    if (code == 0 && is_built_in_clone(grading, main)) {
        code = copy_clone(grading, files, codes, main, result, error);
    }
    if (code == 0 && grading->interface == INTERFACE_RULE && result->language == LANGUAGE_PYTHON) {
        code = copy_libraries(files, main, result, error);
    }
    if (code == 0) {
        text_copy(result->file, sizeof result->file,
                  text_cut(text_of(main->file->path), sizeof result->file - 1));
        text_make_printable(result->file);
    }
    return code;
}

void code_copy_list(const struct result *result, const char *folder, struct arguments *out)
{
    const char *main = PATH_OF("%s/%s", folder, result->main);
    struct bundle files = {};

    bundle_read(&files, PATH_OF("%s/rule", result->work), folder, 0);
    arguments_add(out, LIST_OF(main));
    for (size_t i = 0; i < files.count; i++) {
        const struct bundle_file *file = &files.files[i];
        if (language_of(file->path) == result->language && strcmp(file->path, main) != 0) {
            arguments_add(out, LIST_OF(file->path));
        }
    }
    bundle_free(&files);
}

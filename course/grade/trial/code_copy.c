#include "course/grade/trial/code_copy.h"

#include "course/engine/base/symbol.h"
#include "course/grade/base/files.h"
#include "course/grade/task/code_structure.h"
#include "course/grade/task/skeletons.h"

/* Java's compiler refuses a public class in a file of another name. */
static const char *name_java_rule(const struct chosen_source *main)
{
    const char *name = basename(main->name);
    struct text class = {name, strcspn(name, ".")};

    if (source_find_definition(main->source, class) == NULL && main->source->definition_count > 0) {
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
    bool is_named_after_author = strchr(code->file->path, '/') == NULL;
    return code->has_ending && !is_named_after_author ? main->name : skeleton_name(grading, language);
}

/* A rule in C or a short program is one file, with the headers below its folder. */
static void keep_own_headers(struct source_choice *choice)
{
    const char *main = choice->items[0].source->path;
    size_t folder_length = (size_t)(basename(main) - main);
    size_t count = 1;

    for (size_t i = 1; i < choice->count; i++) {
        const struct source *source = choice->items[i].source;
        bool is_below = strncmp(source->path, main, folder_length) == 0 &&
                        strstr(source->path + folder_length, "../") == NULL;
        if (is_below && path_matches(source->path, "*.h")) {
            choice->items[count++] = (struct chosen_source){source, source->path + folder_length};
        }
    }
    choice->count = count;
}

static bool write_choice(const struct source_choice *choice, struct result *result)
{
    const char *folder = PATH_OF("%s/rule", result->work);
    const struct chosen_source *main = &choice->items[0];

    for (size_t i = choice->count; i-- > 0;) { /* the main file last, so that no other replaces it */
        const struct chosen_source *file = &choice->items[i];
        if (path_write(PATH_OF("%s/%s", folder, file->name), buffer_text(&file->source->content), NULL) !=
            0) {
            return false;
        }
        if (!path_matches(file->name, "*.h")) {
            result->fingerprint += code_fingerprint(file->source);
        }
        result->structure += code_structure(file->source);
    }
    text_copy(result->main, sizeof result->main, text_of(main->name));
    return true;
}

void code_copy(const struct grading *grading, struct codes *codes, const struct code *main,
               struct result *result)
{
    struct source_choice choice = {0};

    source_choice_add(&choice, &main->source);
    source_choice_complete(&choice, &codes->pool);
    if (grading->interface != INTERFACE_NODE && main->source.language == LANGUAGE_C) {
        keep_own_headers(&choice);
    }
    choice.items[0].name = name_main(grading, main, &choice.items[0]);
    result->language = main->source.language;
    if (write_choice(&choice, result)) {
        text_copy(result->file, sizeof result->file,
                  text_cut(text_of(main->file->path), sizeof result->file - 1));
        text_make_printable(result->file);
    }
}

void code_copy_libraries(const struct bundle *files, const struct code *main, const struct result *result)
{
    const char *home = main->file->path;
    size_t home_length = (size_t)(basename(home) - home);

    for (size_t i = 0; i < files->count; i++) {
        const struct bundle_file *file = &files->files[i];
        bool is_below =
            strncmp(file->path, home, home_length) == 0 && strstr(file->path + home_length, "../") == NULL;
        bool is_library = strcmp(basename(file->path), "ordem.py") == 0 && file != main->file;
        if (is_below && is_library && file->bytes.bytes != NULL) {
            path_write(PATH_OF("%s/rule/%s", result->work, file->path + home_length), file->bytes, NULL);
        }
    }
}

void code_copy_shared(const struct codes *codes, const struct code *main, const struct result *result)
{
    for (size_t i = 0; i < codes->count; i++) {
        const struct code *code = &codes->items[i];
        const char *path = code->file->path;
        const char *shared = strstr(path, "/common/short/");
        bool is_in_same_clone =
            shared != NULL && strncmp(path, main->file->path, (size_t)(shared - path) + 1) == 0;
        if (is_in_same_clone && code != main) {
            path_write(PATH_OF("%s/shared/common/short/%s", result->work, basename(path)),
                       buffer_text(&code->source.content), NULL);
        }
    }
}

void code_copy_list(const struct result *result, const char *folder, struct arguments *out)
{
    const char *main = PATH_OF("%s/%s", folder, result->main);
    struct bundle files = {0};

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

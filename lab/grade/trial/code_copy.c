#include "lab/grade/trial/code_copy.h"

#include "common/encoding.h"
#include "lab/grade/base/files.h"
#include "lab/grade/task/skeletons.h"

#include <stdlib.h>

#define PACKAGE      "^(\\s*)package\\s+([A-Za-z_][A-Za-z0-9_.]*)\\s*;"
#define PUBLIC_CLASS "^public\\s+(final\\s+|abstract\\s+)*class\\s+(\\w+)"

/* The files of one solution. All have the language of the first, which is the main file. */
struct selection {
    const struct code *codes[SOLUTION_FILES_MAX];
    size_t count;
    struct buffer defined; /* the classes or functions that they define, separated by spaces */
};

static bool is_selected(const struct selection *selection, const struct code *code)
{
    for (size_t i = 0; i < selection->count; i++) {
        if (selection->codes[i] == code) {
            return true;
        }
    }
    return false;
}

static void select_code(struct selection *selection, const struct code *code)
{
    selection->codes[selection->count++] = code;
    code_list_definitions(code, &selection->defined);
}

static const char *stem_of(char room[NAME_MAX + 1], const char *name)
{
    text_copy(room, NAME_MAX + 1, (struct text){name, strcspn(name, "./")});
    return room;
}

/* Returns the path from the main file's folder to the code, or NULL if the code is not below that folder. */
static const char *path_from(const struct code *main, const struct code *code)
{
    size_t length = (size_t)(basename(main->file->path) - main->file->path);
    const char *path = code->file->path;

    bool is_below = strncmp(path, main->file->path, length) == 0 && strstr(path + length, "..") == NULL;

    return is_below ? path + length : NULL;
}

/* ---- which files a solution uses ---- */

static bool uses_word(const struct selection *selection, const char *word)
{
    for (size_t i = 0; i < selection->count; i++) {
        if (code_has_word(selection->codes[i], word)) {
            return true;
        }
    }
    return false;
}

/* True if the code defines a class or a function that the selection uses but lacks. A file that defines one a
 * second time is another version of a selected file. */
static bool has_missing_definition(struct selection *selection, const struct code *code)
{
    struct buffer names = {0};
    bool is_used = false;
    bool is_other_version = false;

    code_list_definitions(code, &names);
    for (struct text rest = buffer_text(&names); rest.length > 0;) {
        char name[NAME_MAX + 1];
        text_copy(name, sizeof name, text_take(&rest, ' '));
        if (text_is_one_of(text_of(name), buffer_string(&selection->defined))) {
            is_other_version |= code->language == LANGUAGE_JAVA || path_matches(name, "on_*");
        } else if (!text_is_one_of(text_of(name), "Node Body Ordem main")) {
            is_used = is_used || uses_word(selection, name);
        }
    }
    buffer_free(&names);
    return is_used && !is_other_version;
}

static bool is_needed(const struct grading *grading, struct selection *selection, const struct code *code)
{
    const struct code *main = selection->codes[0];
    const char *path = path_from(main, code);
    char stem[NAME_MAX + 1];

    if (code->language != main->language || !code->has_ending || is_selected(selection, code)) {
        return false;
    }
    if (code->language == LANGUAGE_JAVA) {
        return !path_matches(code->file->path, "*/src/test/*") && has_missing_definition(selection, code);
    }
    if (path == NULL) {
        return false;
    }
    if (code->language != LANGUAGE_C) { /* a module, or a file of a package */
        return uses_word(selection, stem_of(stem, path));
    }
    if (path_matches(path, "*.h")) {
        return true;
    }
    return grading->interface == INTERFACE_NODE && has_missing_definition(selection, code);
}

static size_t common_length(const char *a, const char *b)
{
    size_t length = 0;

    while (a[length] != '\0' && a[length] == b[length]) {
        length++;
    }
    return length;
}

/* Returns the needed file that lies nearest to the main file, or NULL. */
static const struct code *find_needed(const struct grading *grading, struct selection *selection,
                                      const struct codes *codes)
{
    const char *main = selection->codes[0]->file->path;
    const struct code *nearest = NULL;

    for (size_t i = 0; i < codes->count; i++) {
        const struct code *code = &codes->items[i];
        bool is_nearer = nearest == NULL ||
                         common_length(main, code->file->path) > common_length(main, nearest->file->path);
        if (is_nearer && is_needed(grading, selection, code)) {
            nearest = code;
        }
    }
    return nearest;
}

/* The node may extend a class of the student, which extends Node. Returns the last class of that chain. */
static const struct code *find_last_subclass(const struct codes *codes, const struct code *base)
{
    char stem[NAME_MAX + 1];
    char parent[NAME_MAX + 1];
    const char *pattern = base->language == LANGUAGE_PYTHON ? "^class\\s+\\w+\\s*\\((\\w+\\.)*(\\w+)"
                                                            : "class\\s+\\w+\\s+extends\\s+(\\w+\\.)*(\\w+)";

    stem_of(stem, basename(base->file->path));
    for (size_t i = 0; i < codes->count; i++) {
        const struct code *code = &codes->items[i];
        bool is_other =
            code != base && code->language == base->language && !code_implements(code, INTERFACE_NODE);
        if (!is_other || path_matches(code->file->path, "*test*") || !code_has_word(code, stem)) {
            continue;
        }
        bool has_parent = code_matches(code, pattern, parent);
        if (has_parent && code_matches(base, STRING_OF("class\\s+%s\\b", parent), NULL)) {
            return code;
        }
    }
    return base;
}

/* ---- writing ---- */

/* A public class must be in a file of its name, but a download may be called "Mutex (1).java". */
static void name_java_copy(char name[PATH_MAX], const struct code *code)
{
    char package[NAME_MAX + 1] = "";
    char class[NAME_MAX + 1];
    struct buffer defined = {0};

    code_list_definitions(code, &defined);
    stem_of(class, basename(code->file->path));
    bool has_own_name = text_is_one_of(text_of(class), buffer_string(&defined));
    bool has_public_class = code_matches(code, PUBLIC_CLASS, class);
    if (!has_public_class && !has_own_name && defined.length > 0) {
        struct text names = buffer_text(&defined);
        text_copy(class, sizeof class, text_take(&names, ' '));
    }
    code_matches(code, PACKAGE, package);
    for (char *dot; (dot = strchr(package, '.')) != NULL;) {
        *dot = '/';
    }
    bool is_usable = strpbrk(class, "/.") == NULL && class[0] != '\0';
    const char *separator = package[0] != '\0' ? "/" : "";
    path_format(name, "%s%s%s.java", package, separator, is_usable ? class : "Solution");
    buffer_free(&defined);
}

static void name_copy(char name[PATH_MAX], const struct grading *grading, const struct code *main,
                      const struct code *code)
{
    const char *own_name = basename(code->file->path);

    if (code->language == LANGUAGE_JAVA) {
        name_java_copy(name, code);
    } else if (code != main) {
        path_format(name, "%s", path_from(main, code));
    } else if (code->language == LANGUAGE_C && grading->interface == INTERFACE_RULE) {
        path_format(name, "%s", grading->task.rule_file);
    } else if (language_of(own_name) == code->language && strchr(code->file->path, '/') != NULL) {
        path_format(name, "%s", own_name);
    } else { /* pasted code, or a file that is named after its author */
        path_format(name, "%s", skeleton_name(grading, code->language));
    }
}

/* A rule in Python or Java gets the lab's helper, whatever the student's copy has become. In Java it joins
 * the rule's package, because a package cannot use a class without one. */
static bool write_helper(const struct grading *grading, const struct code *main, const char *folder)
{
    const char *name = main->language == LANGUAGE_JAVA ? "Ordem.java" : "ordem.py";
    char *helper = utf8_from_file(skeleton_source_path(&grading->task, PATH_OF(RULE_HELPERS "/%s", name)));
    char package[NAME_MAX + 1];
    struct buffer text = {0};

    if (main->language == LANGUAGE_JAVA && code_matches(main, PACKAGE, package)) {
        buffer_add_format(&text, "package %s; ", package);
    }
    buffer_add_text(&text, text_of(helper));
    bool written =
        helper != NULL && path_write(PATH_OF("%s/%s", folder, name), buffer_text(&text), NULL) == 0;
    buffer_free(&text);
    free(helper);
    return written;
}

static bool write_selection(const struct grading *grading, const struct selection *selection,
                            struct result *result)
{
    const char *folder = PATH_OF("%s/rule", result->work);
    const struct code *main = selection->codes[0];
    char name[PATH_MAX];

    for (size_t i = selection->count; i-- > 0;) { /* the main file last, so that no other replaces it */
        const struct code *code = selection->codes[i];
        name_copy(name, grading, main, code);
        if (path_write(PATH_OF("%s/%s", folder, name), text_of(code->text), NULL) != 0) {
            return false;
        }
        if (!path_matches(name, "*.h")) {
            result->fingerprint += code_fingerprint(code);
        }
    }
    text_copy(result->main, sizeof result->main, text_of(name));
    if (grading->interface == INTERFACE_RULE && main->language != LANGUAGE_C) {
        return write_helper(grading, main, folder);
    }
    return true;
}

void code_copy(const struct grading *grading, const struct codes *codes, const struct code *solution,
               struct result *result)
{
    const struct code *main =
        grading->interface == INTERFACE_NODE ? find_last_subclass(codes, solution) : solution;
    struct selection selection = {0};

    select_code(&selection, main);
    while (selection.count < SOLUTION_FILES_MAX) {
        const struct code *next = find_needed(grading, &selection, codes);
        if (next == NULL) {
            break;
        }
        select_code(&selection, next);
    }
    result->language = main->language;
    if (write_selection(grading, &selection, result)) {
        text_copy(result->file, sizeof result->file,
                  text_cut(text_of(main->file->path), sizeof result->file - 1));
        text_make_printable(result->file);
    }
    buffer_free(&selection.defined);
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

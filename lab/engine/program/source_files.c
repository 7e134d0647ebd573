#include "lab/engine/program/source_files.h"

#include "lab/engine/base/source_text.h"
#include "lab/engine/base/symbol.h"

#include "lab/engine/system/system.h"
#include <errno.h>
#include <stdlib.h>

#define DEPTH_MAX 16 /* of folders */

#define SKIPPED_FOLDERS "target build out bin runs test tests node_modules __pycache__ __MACOSX venv"

struct collector {
    struct source_files *sources;
    const char *home;
    struct fatal_error *fatal_error;
    const char *prefix; /* for the names of the files in a folder that is being added */
};

/* ---- folders ---- */

/* The walk follows no link: a link could lead to files that are not the student's. */
static void walk(const char *folder, size_t top_length, int depth,
                 void (*visit)(void *, const char *, const char *), void *context)
{
    struct arguments names = {0};

    system_list(folder, &names);
    for (size_t i = 0; depth < DEPTH_MAX && i < names.count; i++) {
        const char *path = PATH_OF("%s/%s", folder, names.items[i]);
        if (system_is_link(path)) {
            continue;
        }
        if (system_is_file(path)) {
            visit(context, path, path + top_length + 1);
        } else if (!text_is_one_of(text_of(names.items[i]), SKIPPED_FOLDERS)) {
            walk(path, top_length, depth + 1, visit, context);
        }
    }
    arguments_free(&names);
}

void source_files_walk(const char *folder, void (*visit)(void *, const char *, const char *), void *context)
{
    walk(folder, strlen(folder), 0, visit, context);
}

/* The folder of a path with its slash, or "". */
static const char *folder_part(const char *path)
{
    return symbol_of((struct text){path, (size_t)(path_name(path) - path)})->string;
}

/* ---- adding files ---- */

/* The lab uses its own library, whatever a student's copy has become. */
static bool is_library(const struct collector *collector, const struct source *source)
{
    const char *name = path_name(source->file.name);
    struct text code = buffer_text(&source->code);
    const char *package = "";

    if (source->language != LANGUAGE_JAVA) {
        return system_is_file(
            PATH_OF("%s/lib/%s/%s", collector->home, language_folder(source->language), name));
    }
    if (text_is(source_take_identifier(&code, ""), "package")) {
        package = symbol_of(source_take_identifier(&code, "."))->string;
    }
    return strcmp(name, "module-info.java") == 0 ||
           system_is_file(PATH_OF("%s/lib/java/%s/%s", collector->home, package, name));
}

static bool has_name(const struct source_files *sources, const char *name)
{
    for (size_t i = 0; i < sources->count; i++) {
        if (strcmp(sources->items[i].file.name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void free_source(struct source *source)
{
    buffer_free(&source->content);
    buffer_free(&source->code);
}

static void add_file(struct collector *collector, const char *path, const char *name)
{
    struct source_files *sources = collector->sources;
    struct source source = {{symbol_of_string(path)->string, symbol_of_string(name)->string},
                            language_of(path)};

    if (has_name(sources, name)) {
        return;
    }
    int number = source_read(path, SOLUTION_FILE_MAX, &source.content);
    source_remove_comments(&source);
    if (number == EFBIG) {
        error_set(fatal_error_blame(collector->fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
                  "%.200s is larger than 1 MiB", path);
    } else if (number != 0) {
        error_set_errno(fatal_error_blame(collector->fatal_error, BLAME_STUDENT), ERROR_FILE, number,
                        "%s cannot be read", path);
    } else if (sources->count == SOLUTION_FILES_MAX) {
        error_set(fatal_error_blame(collector->fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
                  "a solution may have at most %d files", SOLUTION_FILES_MAX);
    } else if (!is_library(collector, &source)) {
        sources->items[sources->count++] = source;
        return;
    }
    free_source(&source);
}

static void visit_file(void *context, const char *path, const char *name)
{
    struct collector *collector = context;

    if (language_of(path) != LANGUAGE_UNKNOWN) {
        add_file(collector, path, PATH_OF("%s%s", collector->prefix, name));
    }
}

static void add_folder(struct collector *collector, const char *path, const char *prefix)
{
    collector->prefix = symbol_of_string(prefix)->string;
    source_files_walk(path, visit_file, collector);
}

/* A file keeps its path below the folder of the first file. */
static void add_argument(struct collector *collector, const char *path, const char *first)
{
    struct text below = text_of(path);

    if (system_is_folder(path)) {
        add_folder(collector, path, "");
    } else if (language_of(path) == LANGUAGE_UNKNOWN) {
        error_set(fatal_error_blame(collector->fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                  "%.200s is in no language that the lab knows: use .py, .java, .js or .c, or make it "
                  "executable with chmod +x",
                  path);
    } else if (text_skip(&below, folder_part(first)) && below.bytes[0] != '/' && !strstr(below.bytes, "..")) {
        add_file(collector, path, below.bytes);
    } else {
        add_file(collector, path, path_name(path));
    }
}

/* ---- neighbours ---- */

/* Adds the file of this name and ending beside `source`, if there is one. */
static bool add_beside(struct collector *collector, const struct source *source, const char *stem,
                       const char *ending)
{
    const char *path = PATH_OF("%s%s%s", folder_part(source->file.path), stem, ending);
    bool exists = system_is_file(path);

    if (exists) {
        add_file(collector, path, PATH_OF("%s%s%s", folder_part(source->file.name), stem, ending));
    }
    return exists;
}

static void add_module(struct collector *collector, const struct source *source, const char *stem,
                       const char *ending)
{
    const char *folder = PATH_OF("%s%s", folder_part(source->file.path), stem);

    if (!add_beside(collector, source, stem, ending) && system_is_folder(folder) &&
        strcmp(stem, "ordem") != 0) {
        add_folder(collector, folder, PATH_OF("%s%s/", folder_part(source->file.name), stem));
    }
}

/* A class of the same package needs no import, so any word of a Java source may name a file. */
static void add_named(struct collector *collector, const struct source *source, struct text word)
{
    const char *stem = symbol_of(word)->string;

    switch (source->language) {
    case LANGUAGE_JAVA:
        if (system_is_file(PATH_OF("%s%s.java", folder_part(source->file.path), stem)) &&
            !source_has_words(buffer_text(&source->code), "class record enum interface", 0, word)) {
            add_beside(collector, source, stem, ".java");
        }
        break;
    case LANGUAGE_C:
        if (add_beside(collector, source, stem, ".h")) {
            add_beside(collector, source, stem, ".c");
        }
        break;
    default:
        add_module(collector, source, stem, source->language == LANGUAGE_PYTHON ? ".py" : ".js");
    }
}

static bool may_import(struct text line, enum language language)
{
    static const char *const signs[] = {[LANGUAGE_PYTHON] = "import ",
                                        [LANGUAGE_JAVA] = "",
                                        [LANGUAGE_JAVASCRIPT] = "./",
                                        [LANGUAGE_C] = ".h\""};

    return text_contains(line, text_of(signs[language]));
}

static void add_neighbours(struct collector *collector, const struct source *source)
{
    bool has_hyphens = source->language == LANGUAGE_C || source->language == LANGUAGE_JAVASCRIPT;

    for (struct text code = buffer_text(&source->code); code.length > 0;) {
        struct text line = text_take(&code, '\n');
        if (!may_import(line, source->language)) {
            continue;
        }
        for (struct text word; (word = source_take_identifier(&line, has_hyphens ? "-" : "")).length > 0;) {
            add_named(collector, source, word);
        }
    }
}

/* ---- the main file ---- */

/* The class of the node may extend another class of the student, which extends Node. */
static struct source *find_heir(struct source_files *sources, struct source *base)
{
    struct text name = text_of(path_name(base->file.name));
    struct text stem = text_take(&name, '.');

    for (struct source *source = sources->items; source < sources->items + sources->count; source++) {
        if (source != base && source->language == base->language && source_extends(source, stem)) {
            return source;
        }
    }
    return base;
}

static struct source *find_main(struct source_files *sources, const char *const *files,
                                struct fatal_error *fatal_error)
{
    struct source *first = &sources->items[0];
    struct source *found = NULL;

    if (!system_is_folder(files[0]) && (files[1] == NULL || source_defines_node(first))) {
        return first;
    }
    for (struct source *source = first; source < first + sources->count; source++) {
        if (!source_defines_node(source)) {
            continue;
        }
        if (found == NULL) {
            found = source;
        } else if (found->language != LANGUAGE_C || source->language != LANGUAGE_C) {
            error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                      "both %.100s and %.100s define a node: give only one of them", found->file.name,
                      source->file.name);
        }
    }
    return found != NULL ? find_heir(sources, found) : first;
}

/* Moves the main file to the front, and drops the files in other languages. */
static void keep_language(struct source_files *sources, struct source *main)
{
    struct source first = *main;
    size_t count = 0;

    *main = sources->items[0];
    sources->items[0] = first;
    for (size_t i = 0; i < sources->count; i++) {
        if (sources->items[i].language == first.language) {
            sources->items[count++] = sources->items[i];
        } else {
            free_source(&sources->items[i]);
        }
    }
    sources->count = count;
    sources->main = &sources->items[0];
}

bool source_files_collect(struct source_files *sources, const struct solution_options *options,
                          struct fatal_error *fatal_error)
{
    struct collector collector = {sources, options->home, fatal_error};

    for (const char *const *file = options->files; *file != NULL; file++) {
        add_argument(&collector, *file, options->files[0]);
    }
    if (sources->count == 0) {
        error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                  "%.200s has no solution: no .py, .java, .js or .c file besides the lab's library",
                  options->files[0]);
        return false;
    }
    for (size_t i = 0; !system_is_folder(options->files[0]) && i < sources->count; i++) {
        add_neighbours(&collector, &sources->items[i]);
    }
    keep_language(sources, find_main(sources, options->files, fatal_error));
    return fatal_error->blame == BLAME_NONE;
}

void source_files_free(struct source_files *sources)
{
    for (size_t i = 0; i < sources->count; i++) {
        free_source(&sources->items[i]);
    }
    sources->count = 0;
}

/* Knows how each language is compiled and started. */
#include "lab/engine/program/solution.h"

#include "common/memory.h"
#include "common/program.h"
#include "lab/engine/base/relative_path.h"
#include "lab/engine/base/symbol.h"
#include "lab/engine/base/table.h"
#include "lab/engine/exercise/installation.h"
#include "lab/engine/program/source_files.h"
#include "lab/engine/system/cache.h"
#include "lab/engine/system/system.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define COMPILER_OUTPUT_MAX (16 * 1024)
#define JAVA_VERSION_MIN    17
#define C_PROGRAM           "./ordem-node"
#define C_REAL_SOURCE       "real/ordem_real.c" /* a program of its own, which starts C_PROGRAM */

/* On Windows and macOS, Java takes these from the system's settings, and not from LC_ALL and TZ. */
#define JAVA_SAME_EVERYWHERE(prefix)                                                                         \
    prefix "-Dfile.encoding=UTF-8", prefix "-Dstdout.encoding=UTF-8", prefix "-Dstderr.encoding=UTF-8",      \
        prefix "-Duser.language=en", prefix "-Duser.country=", prefix "-Duser.timezone=UTC"

/* A virtual machine that starts fast, and reserves little memory: a sandbox may limit the address space. */
#define JAVA_FLAGS(prefix)                                                                                   \
    prefix "-XX:+UseSerialGC", prefix "-XX:TieredStopAtLevel=1", prefix "-XX:-UsePerfData",                  \
        prefix "-Xms16m", prefix "-Xmx128m", prefix "-XX:CompressedClassSpaceSize=32m",                      \
        prefix "-XX:ReservedCodeCacheSize=32m", JAVA_SAME_EVERYWHERE(prefix)

/* Gives all plain objects and enums one hash code, so that a HashSet of them has the same order each time. */
#define JAVA_REPEATABLE_HASHES "-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=2"

/* The library reads the fields of these packages' objects, to return to an earlier state of a node. */
#define JAVA_OPEN(package) "--add-opens=java.base/" package "=ALL-UNNAMED"
#define JAVA_OPEN_PACKAGES                                                                                   \
    JAVA_OPEN("java.util"), JAVA_OPEN("java.util.concurrent"), JAVA_OPEN("java.util.concurrent.atomic"),     \
        JAVA_OPEN("java.util.concurrent.locks")

static const struct {
    const char *title, *folder, *endings;
    const char *programs[3]; /* that must be installed */
    const char *installation;
} languages[] = {
    [LANGUAGE_PYTHON] = {"Python", "python", "py", {"python3"}, PLATFORM_INSTALL_PYTHON},
    [LANGUAGE_JAVA] = {"Java", "java", "java", {"javac", "java"}, PLATFORM_INSTALL_JAVA},
    [LANGUAGE_JAVASCRIPT] = {"JavaScript", "javascript", "js cjs mjs", {"node"}, PLATFORM_INSTALL_JAVASCRIPT},
    [LANGUAGE_C] = {"C", "c", "c h", {"cc"}, PLATFORM_INSTALL_C},
    [LANGUAGE_UNKNOWN] = {"?", "other"},
};

enum language language_of(const char *path)
{
    const char *point = strrchr(path, '.');

    for (size_t language = 0; point != NULL && language < LANGUAGE_UNKNOWN; language++) {
        if (text_is_one_of(text_of(point + 1), languages[language].endings)) {
            return language;
        }
    }
    return LANGUAGE_UNKNOWN;
}

const char *language_title(enum language language)
{
    return languages[language].title;
}

const char *language_folder(enum language language)
{
    return languages[language].folder;
}

static void refuse_missing(enum language language, const char *program, struct fatal_error *fatal_error)
{
    struct error *error = fatal_error_blame(fatal_error, BLAME_MACHINE);

    if (!program_is_missing_in_image(program, error)) {
        error_set(error, ERROR_PROCESS, "a solution in %s needs the program %s, which is not installed",
                  languages[language].title, program);
        installation_advise(error, languages[language].installation);
    }
}

static bool is_installed(enum language language, struct fatal_error *fatal_error)
{
    if (language == LANGUAGE_C && !PLATFORM_IS_LINUX) {
        error_set(fatal_error_blame(fatal_error, BLAME_MACHINE), ERROR_PROCESS,
                  "a solution in C needs Linux: use Docker or WSL, as README.md describes");
        return false;
    }
    for (const char *const *program = languages[language].programs; *program != NULL; program++) {
        if (!system_has_command(*program)) {
            refuse_missing(language, *program, fatal_error);
            return false;
        }
    }
    return true;
}

/* Returns 17 for "javac 17.0.2", 1 for "javac 1.8.0", and 0 if javac fails. */
static int64_t find_java_version(void)
{
    struct buffer output = {0};
    int64_t version = 0;
    int status =
        subprocess_run(&(struct subprocess){.arguments = LIST_OF("javac", JAVA_FLAGS("-J"), "-version"),
                                            .output = STREAM_CAPTURED,
                                            .errors = STREAM_CAPTURED,
                                            .captured = &output});
    const char *line = strstr(buffer_string(&output), "javac ");

    if (status == 0 && line != NULL) {
        version = strtol(line + strlen("javac "), NULL, 10);
    }
    buffer_free(&output);
    return version;
}

/* Replaces the compiler's errors about the library if the JDK is their cause. macOS has a javac that only
 * says that Java is missing. */
static void explain_unusable_java(struct fatal_error *fatal_error)
{
    int64_t version = find_java_version();
    bool is_placeholder = version == 0 && PLATFORM_IS_MACOS;

    if (is_placeholder || (version > 0 && version < JAVA_VERSION_MIN)) {
        fatal_error_free(fatal_error);
        struct error *error = fatal_error_blame(fatal_error, BLAME_MACHINE);
        error_set(error, ERROR_PROCESS, "a solution in Java needs a JDK of version %d or newer",
                  JAVA_VERSION_MIN);
        installation_advise(error, PLATFORM_INSTALL_JAVA);
    }
}

/* ---- commands ---- */

/* A compiler must not take a file's name for an option. */
static void add_file(struct arguments *words, const char *name)
{
    arguments_add(words, LIST_OF(PATH_OF("%s%s", name[0] == '-' || name[0] == '@' ? "./" : "", name)));
}

struct builder {
    struct solution *solution;
    const struct solution_options *options;
    struct fatal_error *fatal_error;
    const struct source_choice *sources;
    const char *library;            /* the sources of the language's library */
    struct arguments library_files; /* those that a compiler gets */
    uint64_t library_version;
    const char *library_classes;
};

static bool is_compiled(const char *path)
{
    const char *point = strrchr(path, '.');

    return point != NULL && text_is_one_of(text_of(point), ".c .java");
}

static void visit_library(void *context, const char *path, const char *name)
{
    struct builder *builder = context;
    struct buffer content = {0};

    (void)name;
    file_read(path, SOLUTION_FILE_MAX, &content);
    builder->library_version = hash_add(builder->library_version, symbol_hash_of(buffer_text(&content)));
    if (is_compiled(path) && strcmp(path_name(path), path_name(C_REAL_SOURCE)) != 0) {
        add_file(&builder->library_files, path);
    }
    buffer_free(&content);
}

/* Runs a compiler, and frees the words. `what` is the file that a message names. */
static bool compile(struct builder *builder, struct arguments *words, const char *folder, const char *what,
                    enum blame blame)
{
    struct buffer output = {0};
    int status = subprocess_run(&(struct subprocess){
        .arguments = words->items,
        .environment = LIST_OF("MALLOC_ARENA_MAX=1", "LC_ALL=C.UTF-8", "JAVA_TOOL_OPTIONS", "CLASSPATH"),
        .folder = folder,
        .output = STREAM_CAPTURED,
        .errors = STREAM_CAPTURED,
        .captured = &output,
        .captured_max = COMPILER_OUTPUT_MAX,
    });

    if (status < 0) {
        error_set_errno(fatal_error_blame(builder->fatal_error, BLAME_MACHINE), ERROR_PROCESS, -status,
                        "%.200s cannot be started", words->items[0]);
    } else if (status != 0) {
        error_set(fatal_error_blame(builder->fatal_error, blame), ERROR_PROCESS, "%.200s does not compile",
                  what);
        fatal_error_quote(builder->fatal_error, buffer_text(&output));
    }
    buffer_free(&output);
    arguments_free(words);
    return status == 0;
}

/* Java on Windows reads its arguments in the system's code page, which lacks many letters. A relative path
 * leaves out the user's name and the other folders above the handout. */
static const char *path_for_java(const char *folder, const char *path)
{
    return PLATFORM_IS_WINDOWS ? relative_path(folder, path) : path;
}

/* By default, the first "+" between strings costs each start of Java 30 ms. */
static void add_javac(struct arguments *words, const char *classes)
{
    arguments_add(words, LIST_OF("javac", JAVA_FLAGS("-J"), "-encoding", "UTF-8", "-g", "-proc:none",
                                 "-XDstringConcat=inline", "-nowarn", "-Xmaxerrs", "5", "-d", classes));
}

static bool compile_java_library(struct builder *builder)
{
    const struct solution_options *options = builder->options;
    struct cache_entry entry;
    struct arguments words = {0};

    if (options->library_folder != NULL) {
        builder->library_classes = options->library_folder;
    } else if (options->build_folder != NULL) {
        builder->library_classes =
            symbol_of_string(PATH_OF("%s/ordem-library", options->build_folder))->string;
    } else {
        builder->library_classes = cache_folder(builder->library_version);
    }
    bool is_complete = cache_enter(&entry, builder->library_classes, builder->library_version);
    if (!is_complete) {
        add_javac(&words, path_for_java(builder->library, builder->library_classes));
        for (size_t i = 0; i < builder->library_files.count; i++) {
            add_file(&words, path_for_java(builder->library, builder->library_files.items[i]));
        }
        is_complete = compile(builder, &words, builder->library, builder->library, BLAME_MACHINE);
    }
    cache_leave(&entry, is_complete);
    if (!is_complete) {
        explain_unusable_java(builder->fatal_error);
    }
    return is_complete;
}

/* `option` may be NULL. */
static bool compile_with(struct builder *builder, const char *option)
{
    const struct solution *solution = builder->solution;
    struct arguments words = {0};

    arguments_add(&words, builder->options->prefix);
    if (solution->language == LANGUAGE_JAVA) {
        directory_make(PATH_OF("%s/classes", solution->folder), "HOME", NULL);
        add_javac(&words, "classes");
        arguments_add(&words, LIST_OF("-cp", path_for_java(solution->folder, builder->library_classes)));
    } else {
        arguments_add(&words, LIST_OF("cc", "-std=gnu11", "-O1", "-g", "-fno-optimize-sibling-calls",
                                      "-Werror=implicit-function-declaration", "-I", builder->library, "-o",
                                      C_PROGRAM));
    }
    arguments_add(&words, LIST_OF(option));
    for (size_t i = 0; i < solution->file_count; i++) {
        if (is_compiled(solution->files[i].name)) {
            add_file(&words, solution->files[i].name);
        }
    }
    if (solution->language == LANGUAGE_C) {
        arguments_add(&words, builder->library_files.items);
        arguments_add(&words, LIST_OF("-lm"));
    }
    return compile(builder, &words, solution->folder, solution->main, BLAME_STUDENT);
}

/* A node in C may have its own now() or random(), as it could before the library had them. */
static bool has_own_names(const struct source_choice *sources)
{
    for (const struct chosen_source *file = sources->items; file < sources->items + sources->count; file++) {
        if (source_find_definition(file->source, text_of("now")) != NULL ||
            source_find_definition(file->source, text_of("random")) != NULL) {
            return true;
        }
    }
    return false;
}

static bool compile_sources(struct builder *builder)
{
    if (builder->solution->language == LANGUAGE_C) {
        return compile_with(builder, has_own_names(builder->sources) ? "-DORDEM_OWN_NAMES" : NULL);
    }
    return builder->solution->language != LANGUAGE_JAVA || compile_with(builder, NULL);
}

static void set_command(struct builder *builder)
{
    struct solution *solution = builder->solution;
    struct arguments words = {0};

    arguments_add(&words, builder->options->prefix);
    if (solution->language == LANGUAGE_PYTHON) {
        arguments_add(&words, LIST_OF("python3", "-S", "-B", PATH_OF("%s/ordem.py", builder->library)));
    } else if (solution->language == LANGUAGE_JAVASCRIPT) {
        arguments_add(&words, LIST_OF("node", PATH_OF("%s/ordem.js", builder->library)));
    } else if (solution->language == LANGUAGE_JAVA) {
        const char *library = path_for_java(solution->folder, builder->library_classes);
        arguments_add(&words, LIST_OF("java", JAVA_FLAGS(""), JAVA_REPEATABLE_HASHES, JAVA_OPEN_PACKAGES,
                                      "-cp", PATH_OF("%s" PLATFORM_PATH_LIST_SEPARATOR "classes", library),
                                      "ordem.Host", "classes"));
    }
    arguments_add(&words, LIST_OF(solution->language == LANGUAGE_C ? C_PROGRAM : solution->main));
    solution->command = words;
}

/* ---- the build folder ---- */

static int write_copy(const char *path, struct text content)
{
    directory_make(FOLDER_OF(path), "HOME", NULL);
    FILE *file = fopen(path, "wb");
    if (file == NULL) {
        return errno;
    }
    bool is_written = content.length == 0 || fwrite(content.bytes, content.length, 1, file) == 1;
    return fclose(file) == 0 && is_written ? 0 : errno;
}

static bool fill_folder(struct builder *builder)
{
    const struct source_choice *sources = builder->sources;

    for (const struct chosen_source *file = sources->items; file < sources->items + sources->count; file++) {
        const char *path = PATH_OF("%s/%s", builder->solution->folder, file->name);
        int number = write_copy(path, buffer_text(&file->source->content));
        if (number != 0) {
            error_set_errno(fatal_error_blame(builder->fatal_error, BLAME_MACHINE), ERROR_FILE, number,
                            "%s cannot be written", path);
            return false;
        }
    }
    return compile_sources(builder);
}

/* Each main file has one folder in the cache, which each change replaces. */
static bool fill_cache(struct builder *builder)
{
    const struct source_choice *sources = builder->sources;
    uint64_t version = builder->library_version;
    char path[PATH_MAX] = "";
    struct cache_entry entry;

    for (const struct chosen_source *file = sources->items; file < sources->items + sources->count; file++) {
        version = hash_add(version, symbol_hash_of(text_of(file->name)));
        version = hash_add(version, symbol_hash_of(buffer_text(&file->source->content)));
    }
    system_resolve(sources->items[0].source->path, path);
    builder->solution->folder = cache_folder(symbol_hash_of(text_of(path)));
    bool is_complete = cache_enter(&entry, builder->solution->folder, version) || fill_folder(builder);
    cache_leave(&entry, is_complete);
    return is_complete;
}

static bool build(struct builder *builder)
{
    struct solution *solution = builder->solution;
    const struct source_choice *sources = builder->sources;

    solution->language = sources->items[0].source->language;
    solution->main = sources->items[0].name;
    solution->folder = builder->options->build_folder;
    for (; solution->file_count < sources->count; solution->file_count++) {
        const struct chosen_source *file = &sources->items[solution->file_count];
        solution->files[solution->file_count] = (struct solution_file){file->source->path, file->name};
    }
    if (!is_installed(solution->language, builder->fatal_error)) {
        return false;
    }
    builder->library =
        symbol_of_string(PATH_OF("%s/lib/%s", builder->options->home, language_folder(solution->language)))
            ->string;
    source_files_walk(builder->library, visit_library, builder);
    if (solution->language == LANGUAGE_JAVA && !compile_java_library(builder)) {
        return false;
    }
    if (!(solution->folder != NULL ? fill_folder(builder) : fill_cache(builder))) {
        return false;
    }
    set_command(builder);
    return true;
}

/* An executable file in another language runs where it is. A sandbox gets only sources. */
static bool use_executable(struct solution *solution, const struct solution_options *options)
{
    const char *file = options->files[0];
    char path[PATH_MAX];

    if (options->files[1] != NULL || options->prefix != NULL || language_of(file) != LANGUAGE_UNKNOWN ||
        !system_resolve(file, path) || !system_is_program(path)) {
        return false;
    }
    const char *program = symbol_of_string(path)->string;
    arguments_add(&solution->command, LIST_OF(program));
    solution->main = path_name(program);
    solution->folder = symbol_of_string(FOLDER_OF(program))->string;
    solution->files[solution->file_count++] = (struct solution_file){program, solution->main};
    return true;
}

/* ---- a node on real sockets ---- */

static bool add_real_c_program(struct builder *builder, struct arguments *words)
{
    const char *folder = cache_folder(hash_add(builder->library_version, 0));
    const char *program = PATH_OF("%s/ordem-real", folder);
    struct arguments compiler = {0};
    struct cache_entry entry;
    bool is_complete = cache_enter(&entry, folder, builder->library_version);

    if (!is_complete) {
        arguments_add(&compiler, LIST_OF("cc", "-o", program, C_REAL_SOURCE, "ordem_json.c"));
        is_complete = compile(builder, &compiler, builder->library, C_REAL_SOURCE, BLAME_MACHINE);
    }
    cache_leave(&entry, is_complete);
    arguments_add(words, LIST_OF(program));
    return is_complete;
}

/* The command stays that of the simulation's host, but with the library's other main file. */
static bool make_real(struct builder *builder)
{
    static const char *const main_files[LANGUAGE_UNKNOWN][2] = {
        [LANGUAGE_PYTHON] = {"ordem.py", "ordem_real.py"},
        [LANGUAGE_JAVA] = {"ordem.Host", "ordem.Real"},
        [LANGUAGE_JAVASCRIPT] = {"ordem.js", "ordem_real.js"},
        [LANGUAGE_C] = {"", ""},
    };
    struct solution *solution = builder->solution;
    struct arguments words = {0};

    if (solution->language == LANGUAGE_UNKNOWN) {
        error_set(fatal_error_blame(builder->fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                  "%.100s is not in Python, Java, JavaScript or C. If it has its own sockets, use --program",
                  solution->main);
        return false;
    }
    bool is_built = solution->language != LANGUAGE_C || add_real_c_program(builder, &words);
    for (const char *const *word = solution->command.items; *word != NULL; word++) {
        const char *name = path_name(*word);
        const char *const *names = main_files[solution->language];
        const char *real_name = strcmp(name, names[0]) == 0 ? names[1] : name;
        arguments_add(&words, LIST_OF(PATH_OF("%.*s%s", (int)(name - *word), *word, real_name)));
    }
    arguments_free(&solution->command);
    solution->command = words;
    return is_built;
}

bool solution_build(struct solution *solution, const struct solution_options *options,
                    struct fatal_error *fatal_error)
{
    struct source_files *sources = memory_new_zeroed(1, sizeof *sources);
    struct builder builder = {solution, options, fatal_error, &sources->choice};

    *solution = (struct solution){.language = LANGUAGE_UNKNOWN};
    bool is_built = use_executable(solution, options) ||
                    (source_files_collect(sources, options, fatal_error) && build(&builder));
    is_built = is_built && (!options->is_real || make_real(&builder));
    arguments_free(&builder.library_files);
    source_files_free(sources);
    free(sources);
    return is_built;
}

void solution_free(struct solution *solution)
{
    arguments_free(&solution->command);
}

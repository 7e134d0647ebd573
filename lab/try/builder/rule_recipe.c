#include "lab/try/builder/rule_recipe.h"

#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/base/encoding.h"
#include "lab/base/source_paths.h"
#include "lab/plan/rule_source.h"
#include "lab/try/rule/rule_program.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>

#define OWN_FOLDER "ordem-lab" /* in the build; no package or module can have this name */
#define LIBRARIES  "examples/languages"

struct build {
    struct rule_recipe *recipe;
    const char *top, *path, *folder;
    struct error *error;
};

/* Writes a file of the build, with `first_words` before the content of `source`. ERROR_FILE. */
static int copy(const struct build *build, const char *source, const char *first_words, const char *name)
{
    const char *target = PATH_OF("%s/%s", build->folder, name);
    char folder[PATH_MAX];
    struct buffer content = {};
    char *text = utf8_from_file(source);

    if (text == nullptr) {
        return error_set_errno(build->error, ERROR_FILE, errno, "%s cannot be read", source);
    }
    buffer_add_format(&content, "%s%s", first_words, text);
    directory_make(path_folder(folder, target), "--out", nullptr);
    int number = file_replace(target, buffer_text(&content), 0666);
    buffer_free(&content);
    free(text);
    return number == 0 ? 0
                       : error_set_errno(build->error, ERROR_FILE, number, "%s cannot be written", target);
}

static int copy_from_top(const struct build *build, const char *relative, const char *first_words)
{
    return copy(build, PATH_OF("%s/%s", build->top, relative), first_words,
                PATH_OF(OWN_FOLDER "/%s", basename(relative)));
}

/* ---- Python ---- */

/* Fixes PYTHONHASHSEED, so that a set has the same order at each node and in each run. */
static int prepare_python(const struct build *build)
{
    const char *host = PATH_OF("%s/" OWN_FOLDER "/rule_main.py", build->folder);
    const char *rule = PATH_OF("%s/%s", build->folder, basename(build->path));
    char home[PATH_MAX];

    path_folder(home, build->path);
    build->recipe->package = "python3";
    arguments_add(&build->recipe->compile, LIST_OF("python3", "-B", host, "check", rule, home));
    arguments_add(&build->recipe->start,
                  LIST_OF("env", "PYTHONHASHSEED=0", "python3", "-B", host, "run", rule, home));
    bool is_copied = copy(build, build->path, "", basename(build->path)) == 0 &&
                     copy_from_top(build, LIBRARIES "/ordem.py", "") == 0 &&
                     copy_from_top(build, HOSTS_FOLDER "/rule_main.py", "") == 0;
    return is_copied ? 0 : ERROR_FILE;
}

/* ---- Java ----
 *
 * The compiler gets copies, because it cannot mix encodings, and would obey a module-info.java. */

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_$."

/* A demo starts dozens of virtual machines, so each starts fast, and fits into a sandbox's address space. */
#define JAVA_FLAGS(prefix)                                                                                   \
    prefix "-XX:+UseSerialGC", prefix "-XX:TieredStopAtLevel=1", prefix "-XX:-UsePerfData",                  \
        prefix "-Xmx256m", prefix "-XX:CompressedClassSpaceSize=32m", prefix "-XX:ReservedCodeCacheSize=32m"

struct project {
    const struct build *build;
    char home[PATH_MAX];            /* the rule's folder */
    char root[PATH_MAX];            /* the folder of the unnamed package */
    struct arguments folders;       /* that have been copied */
    char library_package[NAME_MAX]; /* that of the user's copy of Ordem.java, or else that of the rule */
};

/* Writes "a.b" for the line "package a.b;", or "". */
static void read_package(const char *source, char package[NAME_MAX])
{
    package[0] = '\0';
    for (struct text rest = text_of(source); rest.length > 0 && package[0] == '\0';) {
        struct text line = text_trim(text_take(&rest, '\n'));
        if (text_skip(&line, "package ") && text_contains(line, text_of(";"))) {
            struct text name = text_trim(text_take(&line, ';'));
            if (text_is_name(name, NAME_MAX - 1, "_$.")) {
                text_copy(package, NAME_MAX, name);
            }
        }
    }
}

/* Writes "./a/b" for "a.b", and "./" for "". */
static const char *folder_of(struct text package, char folder[PATH_MAX])
{
    path_format(folder, "./%.*s", (int)package.length, package.bytes);
    for (char *dot = folder + 1; (dot = strchr(dot, '.')) != nullptr;) {
        *dot = '/';
    }
    return folder;
}

/* The path of a source in the build: in the folder of its package, wherever the original lies. */
static const char *place_of(const char *package, const char *path, char place[PATH_MAX])
{
    char folder[PATH_MAX];

    return path_format(place, "%s%s%s", folder_of(text_of(package), folder), package[0] != '\0' ? "/" : "",
                       basename(path));
}

static void copy_folder(struct project *project, const char *folder);

/* Copies the folder of each package that the source may name: util/ for a word such as util.Clock. */
static void copy_named_packages(struct project *project, const char *source)
{
    char folder[PATH_MAX];

    while (*source != '\0') {
        struct text word = {source, strspn(source, NAME_LETTERS)};
        for (size_t length = 1; word.bytes[0] != '.' && length < word.length; length++) {
            if (word.bytes[length] == '.') {
                folder_of((struct text){word.bytes, length}, folder);
                copy_folder(project, PATH_OF("%s/%s", project->root, folder + strlen("./")));
            }
        }
        source += word.length > 0 ? word.length : 1;
    }
}

/* True if the file lies beside the rule or, as javac requires, in the folder of its package. */
static bool is_in_project(const struct project *project, const char *path, const char *place)
{
    bool is_beside = strcmp(path, PATH_OF("%s/%s", project->home, basename(path))) == 0;

    return is_beside || strcmp(path, PATH_OF("%s/%s", project->root, place + strlen("./"))) == 0;
}

/* Copies another source of the project, and the packages that it names. Ignores a failure, because the
 * compiler will name the missing class. */
static void copy_neighbour(struct project *project, const char *path)
{
    char package[NAME_MAX];
    char place[PATH_MAX];
    char *source = utf8_from_file(path);

    if (source == nullptr) {
        return;
    }
    read_package(source, package);
    if (!is_in_project(project, path, place_of(package, path, place))) {
        free(source);
        return;
    }
    if (strcmp(basename(path), "Ordem.java") == 0) { /* an IDE needs it, but it may be of an old version */
        if (package[0] != '\0') {
            memcpy(project->library_package, package, sizeof package);
        }
    } else if (copy(project->build, path, "", place) == 0) {
        arguments_add(&project->build->recipe->others, LIST_OF(place));
        copy_named_packages(project, source);
    }
    free(source);
}

static void copy_folder(struct project *project, const char *folder)
{
    for (size_t i = 0; i < project->folders.count; i++) {
        if (strcmp(project->folders.items[i], folder) == 0) {
            return;
        }
    }
    struct dirent **entries = nullptr;
    int count = scandir(folder, &entries, nullptr, alphasort);
    if (count >= 0) {
        arguments_add(&project->folders, LIST_OF(folder));
    }
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        const char *path = PATH_OF("%s/%s", folder, name);
        bool is_source = rule_source_language(name) == RULE_IN_JAVA && name[0] != '.';
        if (is_source && strcmp(name, "module-info.java") != 0 && strcmp(path, project->build->path) != 0) {
            copy_neighbour(project, path);
        }
        free(entries[i]);
    }
    free(entries);
}

/* Finds the folder of the unnamed package: `home` without the folders of `package`, as in an IDE. If `home`
 * does not end with them, it is the root itself. */
static void find_root(const char *home, const char *package, char root[PATH_MAX])
{
    char folder[PATH_MAX];
    const char *ending = folder_of(text_of(package), folder) + strlen(".");
    size_t length = strlen(home);

    if (length >= strlen(ending) && strcmp(home + length - strlen(ending), ending) == 0) {
        length -= strlen(ending);
    }
    text_copy(root, PATH_MAX, (struct text){home, length});
}

/* Copies the sources that the rule may use, and writes its own place. The rule comes last, so that no
 * neighbour replaces it. ERROR_FILE. */
static int copy_project(struct project *project, char place[PATH_MAX])
{
    const char *path = project->build->path;
    char *source = utf8_from_file(path);
    char package[NAME_MAX];

    read_package(source != nullptr ? source : "", package);
    place_of(package, path, place);
    find_root(path_folder(project->home, path), package, project->root);
    /* This is the default. copy_neighbour replaces it if it finds the user's Ordem.java in a package. */
    text_copy(project->library_package, sizeof project->library_package, text_of(package));
    copy_folder(project, project->home);
    copy_named_packages(project, source != nullptr ? source : "");
    arguments_free(&project->folders);
    free(source);
    return copy(project->build, path, "", place);
}

/* Puts the library into a package of the user, if there is one: a class in a package cannot use a class
 * outside of all packages. */
static int prepare_java(const struct build *build)
{
    struct project project = {.build = build};
    struct rule_recipe *recipe = build->recipe;
    const char *classes = PATH_OF("%s/" OWN_FOLDER "/classes", build->folder);
    char place[PATH_MAX];

    if (copy_project(&project, place) != 0) {
        return ERROR_FILE;
    }
    recipe->package = "default-jdk-headless";
    arguments_add(&recipe->compile,
                  LIST_OF("javac", JAVA_FLAGS("-J"), "-XDstringConcat=inline", "-XDsuppressNotes",
                          "-proc:none", "-nowarn", "-Xmaxerrs", "5", "-encoding", "UTF-8", "-sourcepath", ".",
                          "-d", classes, place, OWN_FOLDER "/Ordem.java", OWN_FOLDER "/RuleMain.java"));
    arguments_add(&recipe->start, LIST_OF("java", JAVA_FLAGS(""), "-XX:+DisplayVMOutputToStderr", "-cp",
                                          classes, "ordem.host.RuleMain", basename(place), classes));
    const char *package = project.library_package;
    const char *package_line = package[0] != '\0' ? PATH_OF("package %s; ", package) : "";
    bool is_copied = copy_from_top(build, LIBRARIES "/Ordem.java", package_line) == 0 &&
                     copy_from_top(build, HOSTS_FOLDER "/RuleMain.java", "") == 0;
    return is_copied ? 0 : ERROR_FILE;
}

/* ---- either language ---- */

/* Starts the host in a shell loop, so that it can ask for a new process. Only an exit ends the threads that
 * simulated runs leave behind. */
int rule_recipe_prepare(struct rule_recipe *recipe, const char *top, const char *path, const char *folder,
                        struct error *error)
{
    const struct build build = {recipe, top, path, folder, error};
    const char *loop = STRING_OF("while :; do \"$@\"; status=$?; [ $status = %d ] || exit $status; done",
                                 RULE_PROGRAM_RENEW);

    *recipe = (struct rule_recipe){};
    arguments_add(&recipe->start, LIST_OF("sh", "-c", loop, "sh"));
    return rule_source_language(path) == RULE_IN_JAVA ? prepare_java(&build) : prepare_python(&build);
}

void rule_recipe_free(struct rule_recipe *recipe)
{
    arguments_free(&recipe->compile);
    arguments_free(&recipe->others);
    arguments_free(&recipe->start);
}

#include "lab/run/options/program_notice.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "common/system/program.h"
#include "lab/base/arguments.h"
#include "lab/plan/run_programs.h"
#include "lab/plan/short_program.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIST_MAX (64 * 1024) /* bytes of a .d file, or of a command line */

/* False if a file is missing. */
static bool is_newer(const char *path, const char *other_path)
{
    struct stat one;
    struct stat other;

    if (stat(path, &one) != 0 || stat(other_path, &other) != 0) {
        return false;
    }
    if (one.st_mtim.tv_sec != other.st_mtim.tv_sec) {
        return one.st_mtim.tv_sec > other.st_mtim.tv_sec;
    }
    return one.st_mtim.tv_nsec > other.st_mtim.tv_nsec;
}

/* ---- a program that is older than its sources ---- */

/* Returns the first source that is newer than `product`, or nullptr. `list` is the content of the compiler's
 * dependency file at `path`: "build/obj/x.o: x.c x.h …". */
static const char *find_newer_source(const char *path, char *list, const char *product)
{
    static const char separators[] = " :\\\n";
    char *rest = nullptr;

    /* The names in the list are relative to the top of the sources. `path` is that folder followed by the
     * object's name, with "d" in place of its final "o". */
    const char *object_name = strtok_r(list, separators, &rest);
    if (object_name == nullptr || strlen(object_name) > strlen(path)) {
        return nullptr;
    }
    int top_length = (int)(strlen(path) - strlen(object_name));

    const char *c_file = strtok_r(nullptr, separators, &rest);
    for (const char *name = c_file; name != nullptr; name = strtok_r(nullptr, separators, &rest)) {
        const char *source = PATH_OF("%.*s%s", top_length, path, name);
        if (name == c_file && access(source, F_OK) != 0) {
            return nullptr; /* the source was deleted, so the object is unused */
        }
        /* A failed compilation removes the object. */
        if (is_newer(source, product) || (access(product, F_OK) != 0 && is_newer(source, path))) {
            return name;
        }
    }
    return nullptr;
}

/* Checks the dependency files in these folders of build/obj. Their sources must be older than `program`, or,
 * if that is nullptr, than their own object. `target` is the goal of make that renews them. */
static bool warn_of_sources(const char *folders, const char *program, const char *target)
{
    const char *source = nullptr;
    struct buffer list = {};
    glob_t found = {};

    (void)glob(PATH_OF("%s/*.d", folders), GLOB_BRACE, nullptr, &found);
    for (size_t i = 0; source == nullptr && i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        const char *object = PATH_OF("%.*so", (int)strlen(path) - 1, path);
        if (strcmp(basename(path), "short.d") != 0 && file_read(path, LIST_MAX, &list) == 0) {
            source = find_newer_source(path, buffer_string(&list), program != nullptr ? program : object);
        }
    }
    if (source != nullptr) {
        fprintf(stderr, _("lab: the program is older than %s. To renew it: make %s\n"), source, target);
    }
    globfree(&found);
    buffer_free(&list);
    return source != nullptr;
}

/* Compares the sources of the part's folder with its program. Those of common/ are compared with their
 * objects, because a program links only some of them. */
static bool warn_of_old_program(const struct part_plan *plan, const char *build)
{
    const char *name = part_plan_program(plan);

    return warn_of_sources(PATH_OF("%s/obj/%s{,/*}", build, part_plan_folder(plan)),
                           PATH_OF("%s/%s", build, name), name) ||
           warn_of_sources(
               PATH_OF("%s/obj/common{,/base,/json,/log,/loop,/net,/net/*,/replica,/system,/term}", build),
               nullptr, "parts");
}

/* ---- an edit of short.c ---- */

static bool has_edited_short_program(const struct part_plan *plan)
{
    char top[PATH_MAX];

    return run_find_sources(top, sizeof top) &&
           short_source_is_edited(PATH_OF("%s/%s/short/short.c", top, part_plan_folder(plan)),
                                  part_plan_program(plan));
}

/* Appends the command line as the user typed it. It comes from the kernel, because getopt_long has reordered
 * argv. */
static void add_command_line(struct buffer *command)
{
    struct buffer words = {};

    file_read("/proc/self/cmdline", LIST_MAX, &words);
    struct text rest = buffer_text(&words);
    /* In a container, the lab's own name is a command of several words. */
    buffer_add_format(command, "%s ", text_take(&rest, '\0').bytes);
    while (rest.length > 0) {
        argument_quote(text_take(&rest, '\0').bytes, command);
        buffer_add_char(command, ' ');
    }
    buffer_free(&words);
}

static void warn_of_short_program(const struct program_use *use)
{
    struct buffer command = {};

    if (use->takes_short) {
        add_command_line(&command);
    } else {
        buffer_add_format(&command, "%s play %s ", program_command(), part_plan_program(use->plan));
    }
    buffer_add_string(&command, "--short");
    fprintf(stderr, _("lab: this is the full program, and not %s/short/short.c. For that:\n     %s\n"),
            part_plan_folder(use->plan), buffer_string(&command));
    buffer_free(&command);
}

/* ---- both ---- */

bool program_notice_print(const struct program_use *use)
{
    char build[PATH_MAX];

    if (run_program_folder(build, sizeof build, nullptr) != 0) {
        return false;
    }
    fflush(stdout);
    bool is_old = !use->is_rebuilt && warn_of_old_program(use->plan, build);
    bool means_short = !use->names_rule && has_edited_short_program(use->plan);
    if (means_short) {
        warn_of_short_program(use);
    }
    return is_old || means_short;
}

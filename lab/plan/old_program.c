#include "lab/plan/old_program.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/plan/run_programs.h"

#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>

#define LIST_MAX (64 * 1024) /* bytes of a .d file */

static bool is_newer(const struct timespec *a, const struct timespec *b)
{
    if (a->tv_sec != b->tv_sec) {
        return a->tv_sec > b->tv_sec;
    }
    return a->tv_nsec > b->tv_nsec;
}

/* Returns the first source that is newer than its object, or NULL. `list` is the content of the dependency
 * file at `path`: "build/obj/x.o: x.c x.h …". Some of its headers may no longer exist. */
static const char *find_newer_source(const char *path, char *list)
{
    static const char separators[] = " :\\\n";
    char *rest = NULL;
    struct stat object;
    struct stat source;

    /* The names in the list are relative to the top of the sources. `path` is that folder followed by the
     * object's name, with "d" in place of its final "o". */
    const char *object_name = strtok_r(list, separators, &rest);
    if (object_name == NULL || strlen(object_name) > strlen(path)) {
        return NULL;
    }
    int top_length = (int)(strlen(path) - strlen(object_name));
    bool has_object = stat(PATH_OF("%.*so", (int)strlen(path) - 1, path), &object) == 0;

    const char *c_file = strtok_r(NULL, separators, &rest);
    for (const char *name = c_file; name != NULL; name = strtok_r(NULL, separators, &rest)) {
        bool exists = stat(PATH_OF("%.*s%s", top_length, path, name), &source) == 0;
        if (!exists && name == c_file) {
            return NULL; /* the source was deleted, so the object is unused */
        }
        if (exists && (!has_object || is_newer(&source.st_mtim, &object.st_mtim))) {
            return name;
        }
    }
    return NULL;
}

static bool is_built_after(const char *program, const struct stat *source)
{
    struct stat built;

    return stat(program, &built) == 0 && !is_newer(&source->st_mtim, &built.st_mtim);
}

/* `folder` has the programs. The warning ends with the next build of the short program, or of the full one.
 */
static void warn_of_short_program(const struct part_plan *plan, const char *folder)
{
    const char *name = part_plan_program(plan);
    const char *source = PATH_OF("%s/short.c", part_plan_folder(plan));
    struct stat edited;

    if (stat(PATH_OF("%s/../%s", folder, source), &edited) == 0 &&
        !is_built_after(PATH_OF("%s/%s", folder, name), &edited) &&
        !is_built_after(PATH_OF("%s/%s-short", folder, name), &edited)) {
        fprintf(stderr,
                _("lab: this was the full program, without your edit of %s.\n"
                  "     To run that: make short && build/%s-short\n"),
                source, name);
    }
}

void run_warn_of_old_program(const struct run_options *options)
{
    const char *program = part_plan_program(part_plan_find(options->part));
    const char *source = NULL;
    struct buffer list = {0};
    char folder[PATH_MAX];
    glob_t found = {0};

    if (run_program_folder(folder, sizeof folder, NULL) != 0) {
        return;
    }
    /* Checks the objects of the part and of common/. It skips obj/parteN, because `make all` does not build
     * those. */
    const char *pattern =
        PATH_OF("%s/obj/{%s%s{,/*},common{,/base,/json,/log,/loop,/net,/net/*,/replica,/system,/term}}/*.d",
                folder, program, strcmp(program, "paxos") == 0 ? "" : "-*");
    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; source == NULL && i < found.gl_pathc; i++) {
        bool is_short_program = strcmp(basename(found.gl_pathv[i]), "short.d") == 0;
        if (!is_short_program && file_read(found.gl_pathv[i], LIST_MAX, &list) == 0) {
            source = find_newer_source(found.gl_pathv[i], buffer_string(&list));
        }
    }
    if (source != NULL) {
        fprintf(stderr, _("lab: %s has changed since the program was built: run make all\n"), source);
    }
    warn_of_short_program(part_plan_find(options->part), folder);
    globfree(&found);
    buffer_free(&list);
}

#include "course/grade/results/authorship.h"

#include "common/base/words.h"
#include "common/system/directory.h"
#include "course/grade/base/files.h"
#include "course/grade/base/html.h"
#include "course/grade/task/skeletons.h"
#include "lab/base/encoding.h"

#include <stdlib.h>
#include <unistd.h>

static const char *defence_of(char path[PATH_MAX], const struct grading *grading, const char *name)
{
    return path_format(path, "%s/defence/%s.html", grading->out, name);
}

static int write_defence(const struct grading *grading, const struct grade *grade, struct error *error)
{
    char *questions =
        grade->state == GRADE_TRIED ? utf8_from_file(PATH_OF("%s/defence", grade->result->work)) : nullptr;
    struct buffer page = {};
    char path[PATH_MAX];

    if (questions == nullptr) {
        return 0;
    }
    html_start(&page, STRING_OF(_("Oral defence: %s"), roster_shown_name(grade->row)));
    buffer_add_string(&page, questions);
    int code = path_write_inert(defence_of(path, grading, grade->row->name), buffer_text(&page), error);
    buffer_free(&page);
    free(questions);
    return code;
}

static const char *sources_of(char path[PATH_MAX], const struct grading *grading, enum language language,
                              const char *name)
{
    return path_format(path, "%s/sources/%s/%s", grading->out, language_folder(language), name);
}

/* The copy of a rule also has the lab's helper, which is the same for all students. */
static bool is_helper(const struct grading *grading, const char *path)
{
    return grading->interface == INTERFACE_RULE && path_matches(basename(path), "ordem.py Ordem.java");
}

/* MOSS and Dolos take lists of files, which are easier to write without subfolders. */
static int write_flat(const char *folder, const struct bundle_file *file, struct error *error)
{
    char name[PATH_MAX];

    path_format(name, "%s", file->path + strspn(file->path, "/"));
    for (char *slash; (slash = strchr(name, '/')) != nullptr;) {
        *slash = '.';
    }
    text_make_printable(name);
    return path_write_inert(PATH_OF("%s/%s", folder, name), file->bytes, error);
}

static int write_sources(const struct grading *grading, const struct grade *grade, struct error *error)
{
    enum language language = grade->result->language;
    const struct bundle_file *skeleton = skeleton_in(&grading->skeletons, language);
    struct bundle files = {};
    char folder[PATH_MAX];
    int code = 0;

    sources_of(folder, grading, language, grade->row->name);
    bundle_read(&files, PATH_OF("%s/rule", grade->result->work), "", 0);
    for (size_t i = 0; code == 0 && i < files.count; i++) {
        if (files.files[i].bytes.bytes != nullptr && !is_helper(grading, files.files[i].path)) {
            code = write_flat(folder, &files.files[i], error);
        }
    }
    bundle_free(&files);
    if (code != 0 || skeleton == nullptr) {
        return code;
    }
    return write_flat(PATH_OF("%s/sources/skeleton/%s", grading->out, language_folder(language)), skeleton,
                      error);
}

int authorship_remove(const struct grading *grading, const char *name, struct error *error)
{
    char path[PATH_MAX];

    for (enum language language = 0; language < LANGUAGE_UNKNOWN; language++) {
        if (directory_remove(sources_of(path, grading, language, name), error) != 0) {
            return ERROR_FILE;
        }
    }
    unlink(defence_of(path, grading, name));
    return 0;
}

int authorship_write(const struct grading *grading, const struct grade *grade, bool has_sources,
                     struct error *error)
{
    if (authorship_remove(grading, grade->row->name, error) != 0) {
        return ERROR_FILE;
    }
    if (has_sources && grade->result->file[0] != '\0' && write_sources(grading, grade, error) != 0) {
        return ERROR_FILE;
    }
    return write_defence(grading, grade, error);
}

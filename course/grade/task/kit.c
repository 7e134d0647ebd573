#include "course/grade/task/kit.h"

#include "common/system/directory.h"
#include "course/grade/base/files.h"

#include <glob.h>
#include <sys/stat.h>

/* Appends the matching paths, relative to `top`. */
static void add_matches(struct arguments *out, const char *top, struct text pattern)
{
    struct buffer escaped = {};
    glob_t found = {};

    for (const char *at = top; *at != '\0'; at++) {
        if (strchr("*?[\\", *at) != nullptr) {
            buffer_add_char(&escaped, '\\');
        }
        buffer_add_char(&escaped, *at);
    }
    buffer_add_format(&escaped, "/%.*s", (int)pattern.length, pattern.bytes);
    glob(buffer_string(&escaped), 0, nullptr, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        arguments_add(out, LIST_OF(found.gl_pathv[i] + strlen(top) + 1));
    }
    globfree(&found);
    buffer_free(&escaped);
}

int kit_add(const struct grading *grading, const char *top, const char *patterns, const char *place,
            struct error *error)
{
    const char *target = PATH_OF("%s/%s", KIT_OF(grading), place);
    struct arguments copy = {};

    arguments_add(&copy,
                  LIST_OF("cp", "--recursive", "--dereference", "--parents", "--target-directory", target));
    for (struct text rest = text_of(patterns); rest.length > 0;) {
        add_matches(&copy, top, text_take(&rest, ' '));
    }
    struct subprocess cp = {copy.items, .folder = top, .errors = STREAM_DISCARDED};
    struct subprocess make_readable = {LIST_OF("chmod", "-R", "a+rX", KIT_OF(grading))};
    bool is_copied = directory_make(target, "--out", nullptr) == 0 && subprocess_run(&cp) == 0 &&
                     subprocess_run(&make_readable) == 0;

    arguments_free(&copy);
    if (!is_copied) {
        return error_set(error, ERROR_PROCESS, "the simulation could not be built");
    }
    return 0;
}

static bool copy_folder(const char *from, const char *to, const char *option)
{
    return subprocess_run(&(struct subprocess){LIST_OF("cp", "-R", option, "--", PATH_OF("%s/.", from), to),
                                               .errors = STREAM_DISCARDED}) == 0;
}

bool kit_lay_out_clone(const struct grading *grading, const struct result *result)
{
    directory_remove(BUILD_OF(result), nullptr);
    bool is_complete =
        directory_make(BUILD_OF(result), "--out", nullptr) == 0 &&
        copy_folder(KIT_OF(grading), CLONE_OF(result), "--symbolic-link") &&
        copy_folder(PATH_OF("%s/clone", result->work), CLONE_OF(result), "--remove-destination");
    kit_share_folder(grading, result, BUILD_OF(result));
    return is_complete;
}

void kit_share_folder(const struct grading *grading, const struct result *result, const char *folder)
{
    if (grading->sandbox.as_other_user) {
        chmod(result->work, 0711);
        subprocess_run(&(struct subprocess){LIST_OF("chmod", "-R", "a+rwX", folder)});
    }
}

bool kit_blames_machine(const char *messages)
{
    return messages[0] == '\0' ||
           path_matches(messages, "bwrap:* prlimit:* setpriv:* *No?space?left?on?device* *Killed?signal* "
                                  "*Resource?temporarily?unavailable* *Cannot?fork*");
}

#include "course/grade/trial/submission_time.h"

#include "course/grade/base/files.h"

#include <stdlib.h>
#include <sys/stat.h>

#define COPY_SECONDS 300 /* files whose times are this close were probably copied together */

/* The time of the last commit that changed this file or another source file beside or below it; 0 if git
 * fails. A repository's configuration can name programs to run, so git gets the sandbox too. */
static time_t commit_time(const struct grading *grading, const char *repository, const char *file)
{
    int folder = (int)(basename(file) - file);
    struct buffer answer = {0};
    const char *const *arguments =
        LIST_OF("git", "-C", repository, "--git-dir=.git", "log", "-1", "--no-show-signature", "--format=%ct",
                "--", PATH_OF(":(literal)%s", file), "*.h", PATH_OF("%.*s*.py", folder, file),
                PATH_OF("%.*s*.java", folder, file), PATH_OF("%.*s*.js", folder, file));
    struct subprocess git = {arguments, .output = STREAM_CAPTURED, .errors = STREAM_DISCARDED,
                             .captured = &answer, .captured_max = 32};
    int status;

    if (grading->sandbox.is_off) {
        status = subprocess_run(&git);
    } else {
        status = sandbox_run(&grading->sandbox, (struct sandbox_access){LIST_OF(repository)}, git);
    }
    time_t time = status == 0 ? (time_t)strtoll(buffer_string(&answer), NULL, 10) : 0;

    buffer_free(&answer);
    return time;
}

void submission_time_find(const struct grading *grading, struct result *result, const char *file)
{
    const struct submission *submission = result->submission;
    struct stat status;

    if (!submission->has_file_times) {
        result->submitted = submission->submitted;
        return;
    }
    /* `git clone` gives every file the current time. */
    for (const char *slash = file + strlen(submission->folder); (slash = strchr(slash + 1, '/')) != NULL;) {
        const char *repository = PATH_OF("%.*s", (int)(slash - file), file);
        if (path_exists(PATH_OF("%s/.git", repository))) {
            result->submitted = commit_time(grading, repository, slash + 1);
            return;
        }
    }
    if (lstat(file, &status) == 0) {
        result->is_file_time = true;
        result->submitted = status.st_mtime;
    }
}

bool submission_times_look_copied(const struct result *results, size_t count, time_t due)
{
    time_t first = 0;
    time_t last = 0;
    size_t files = 0;

    for (const struct result *result = results; result < results + count; result++) {
        if (!result->is_file_time) {
            continue;
        }
        if (files == 0 || result->submitted < first) {
            first = result->submitted;
        }
        if (result->submitted > last) {
            last = result->submitted;
        }
        files++;
    }
    return files > 1 && first > due && last - first < COPY_SECONDS;
}

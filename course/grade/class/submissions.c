#include "course/grade/class/submissions.h"

#include "common/base/text.h"
#include "common/memory.h"
#include "course/grade/base/dates.h"
#include "course/grade/base/files.h"
#include "lab/base/encoding.h"

#include <ctype.h>
#include <dirent.h>
#include <stdlib.h>

#define ARCHIVE_DEPTH 4 /* archives in archives */
#define WRAPPERS_MAX  2 /* folders around the entries of a class */
#define MOODLE_MARK   "_assignsubmission_"
#define CODE_FILES    "*.c *.c.txt *.py *.java *.js"

/* Entries of a project or of a copy of Ordem. They are never students. */
#define PROJECT_ENTRIES                                                                                      \
    "src pom.xml build.gradle* package.json Makefile "                                                       \
    "parte1-multicast parte2-multipub parte3-sequencer parte4-leader"

/* Lists a folder in sorted order, as a bundle without bytes. `origin` is the name on disk. */
static struct bundle list_folder(const char *folder)
{
    struct bundle list = {};
    struct dirent **entries = nullptr;
    int count = scandir(folder, &entries, nullptr, alphasort);

    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (name[0] != '.' && !path_matches(name, "__MACOSX Thumbs.db desktop.ini")) {
            bundle_add(&list, name, (struct text){})->origin = memory_copy_text(name, strlen(name));
        }
        free(entries[i]);
    }
    free(entries);
    return list;
}

/* ---- one entry ---- */

/* The length of "Ana Souza" in "Ana Souza_100207_assignsubmission_file_". The default group has no number. */
static size_t moodle_name_length(const char *entry)
{
    const char *mark = strstr(entry, MOODLE_MARK);
    const char *digits = mark;

    while (digits > entry && isdigit((unsigned char)digits[-1])) {
        digits--;
    }
    bool has_number = digits < mark && digits > entry && digits[-1] == '_';
    return (size_t)((has_number ? digits - 1 : mark) - entry);
}

unsigned long moodle_id_of(const char *entry)
{
    if (strstr(entry, MOODLE_MARK) == nullptr) {
        return 0;
    }
    return strtoul(entry + moodle_name_length(entry) + 1, nullptr, 10);
}

static bool is_same_moodle_submission(const char *entry, const char *other)
{
    const char *mark = strstr(entry, MOODLE_MARK);

    return mark != nullptr && strncmp(entry, other, (size_t)(mark - entry) + strlen(MOODLE_MARK)) == 0;
}

size_t submission_name_length(const char *entry)
{
    static const char *const endings[] = {".c",    ".c.txt",    ".py", ".py.txt",
                                          ".java", ".java.txt", ".js", ".js.txt"};
    size_t length = path_without_archive(entry);

    for (size_t i = 0; i < COUNT_OF(endings); i++) {
        size_t end = strlen(endings[i]);
        if (length > end && strncasecmp(entry + length - end, endings[i], end) == 0) {
            return length - end;
        }
    }
    return length;
}

/* VPL's download has a folder for each attempt, named after its time. */
static void find_newest_attempt(struct submission *submission, const char *path)
{
    struct bundle attempts = list_folder(path);

    for (size_t i = 0; i < attempts.count; i++) {
        const char *name = attempts.files[i].origin;
        if (strlen(name) >= sizeof submission->attempt) {
            continue;
        }
        time_t time = date_parse_format(name, "%Y-%m-%d-%H-%M-%S");
        if (time > submission->submitted) {
            submission->layout = LAYOUT_VPL;
            submission->submitted = time;
            text_copy(submission->attempt, sizeof submission->attempt, text_of(name));
        }
    }
    bundle_free(&attempts);
}

void submissions_add(struct submissions *list, const char *path)
{
    const char *entry = basename(path);
    struct text name = {entry, submission_name_length(entry)};

    for (size_t i = 0; i < list->count; i++) {
        if (is_same_moodle_submission(entry, list->items[i].entry)) {
            return;
        }
    }
    struct submission *submission = memory_add(list->items, list->count, list->capacity);
    *submission = (struct submission){.folder = memory_copy_text(path, (size_t)(entry - 1 - path))};
    text_copy(submission->entry, sizeof submission->entry, text_of(entry));
    if (strstr(entry, MOODLE_MARK) != nullptr) {
        submission->layout = LAYOUT_MOODLE;
        submission->moodle_id = moodle_id_of(entry);
        name.length = moodle_name_length(entry);
    } else {
        find_newest_attempt(submission, path);
    }
    submission->may_have_commits = submission->layout == LAYOUT_PLAIN;
    char *converted = utf8_from(name);
    text_copy(submission->name, sizeof submission->name, text_cut(text_of(converted), NAME_MAX));
    text_make_printable(submission->name);
    free(converted);
}

void submissions_free(struct submissions *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i].folder);
    }
    free(list->items);
    *list = (struct submissions){};
}

/* ---- a class ---- */

static size_t count_layout(const struct submissions *list, enum layout layout)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        count += list->items[i].layout == layout;
    }
    return count;
}

static bool is_download(const struct submissions *list)
{
    return count_layout(list, LAYOUT_PLAIN) < list->count;
}

/* A file such as mutex.py may lie loose among the submissions of a class. */
static bool has_several_students(const struct submissions *list, const struct class_hints *hints)
{
    size_t students = 0;

    for (size_t i = 0; students < 2 && i < list->count; i++) {
        const struct submission *entry = &list->items[i];
        bool is_part =
            path_matches(entry->entry, hints->own_files) || path_matches(entry->entry, PROJECT_ENTRIES);
        students += !is_part && hints->stands_alone(entry, hints->context);
    }
    return students >= 2;
}

/* Adds each entry of the folder, unless the folder is one student's work. */
static void add_entries(struct submissions *list, const char *folder, const struct class_hints *hints)
{
    struct bundle entries = list_folder(folder);
    bool has_own_file = false;

    for (size_t i = 0; i < entries.count; i++) {
        const char *name = entries.files[i].origin;
        const char *path = PATH_OF("%s/%s", folder, name);
        has_own_file = has_own_file || path_matches(name, hints->own_files);
        if (strcmp(path, hints->out) != 0 && strcmp(name, "Report.txt") != 0) { /* VPL adds this report */
            submissions_add(list, path);
        }
    }
    list->is_class = !has_own_file || is_download(list) || has_several_students(list, hints);
    bundle_free(&entries);
}

static bool has_code(const struct submission *submission)
{
    struct bundle files = {};
    bool found = false;

    submission_read_files(submission, &files);
    for (size_t i = 0; i < files.count; i++) {
        found = found || path_matches(files.files[i].path, CODE_FILES);
    }
    bundle_free(&files);
    return found;
}

/* An archive with plain entries may also be the project of one student. */
static bool looks_like_class(const struct submissions *list)
{
    size_t with_code = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (path_matches(list->items[i].entry, PROJECT_ENTRIES)) {
            return false;
        }
        with_code += has_code(&list->items[i]);
    }
    return with_code >= 2;
}

/* Lists a class, also if it lies in one or two further folders. Leaves the list empty for other content. */
static void add_wrapped_class(struct submissions *list, const char *top, bool accepts_plain,
                              const struct class_hints *hints)
{
    char folder[PATH_MAX];

    path_format(folder, "%s", top);
    for (int level = 0; level <= WRAPPERS_MAX; level++) {
        add_entries(list, folder, hints);
        if (is_download(list) || (accepts_plain && list->is_class && looks_like_class(list))) {
            return;
        }
        bool is_wrapper = list->count == 1;
        if (is_wrapper) {
            path_format(folder, "%s/%s", list->items[0].folder, list->items[0].entry);
        }
        submissions_free(list);
        if (!is_wrapper) {
            return;
        }
    }
}

static int check_class_archive(const struct bundle *files, const char *path, struct error *error)
{
    if (files->is_full) {
        return error_set(error, ERROR_FILE, "%s is too large: unpack it and grade the folder", path);
    }
    for (size_t i = 0; i < files->count; i++) {
        if (files->files[i].is_unsupported) {
            return error_set(error, ERROR_FILE,
                             "%s has a password or an unknown compression: unpack it and grade the folder",
                             path);
        }
    }
    if (files->is_damaged) {
        return error_set(error, ERROR_FILE, "%s is damaged or incomplete: download it again", path);
    }
    return 0;
}

/* Leaves the list empty if the file is not the archive of a class. */
static int add_archive(struct submissions *list, const char *path, const struct class_hints *hints,
                       struct error *error)
{
    const char *folder = PATH_OF("%s/class", hints->scratch);
    struct bundle files = {.keeps_large_files = true};
    bool is_written = true;
    bool has_unread_file = false;

    bundle_read(&files, path, "archive", 1);
    for (size_t i = 0; i < files.count; i++) {
        const struct bundle_file *file = &files.files[i];
        const char *inside = strchr(file->path, '/');
        has_unread_file = has_unread_file || (inside != nullptr && file->is_unsupported);
        bool stays_inside = inside != nullptr && strstr(inside, "/../") == nullptr;
        if (stays_inside && path_write(PATH_OF("%s%s", folder, inside), file->bytes, error) != 0) {
            is_written = false;
        }
    }
    add_wrapped_class(list, folder, true, hints);
    for (size_t i = 0; i < list->count; i++) {
        list->items[i].may_have_commits = false;
    }
    int code = 0;
    if (list->is_class || has_unread_file) {
        code = check_class_archive(&files, path, error);
    }
    if (list->is_class && !is_written) {
        code = ERROR_FILE;
    }
    bundle_free(&files);
    return code;
}

static void add_folder(struct submissions *list, const char *path, const struct class_hints *hints)
{
    add_wrapped_class(list, path, false, hints);
    if (!list->is_class) {
        add_entries(list, path, hints);
    }
    for (size_t i = 0; i < list->count && !is_download(list); i++) {
        if (path_matches(list->items[i].entry, "src pom.xml build.gradle* package.json")) {
            list->is_class = false;
        }
    }
}

int submissions_read(struct submissions *list, const char *path, const struct class_hints *hints,
                     struct error *error)
{
    /* A path inside the earlier class means the whole submission that contains it. */
    if (hints->class_folder != nullptr && path_is_below(path, hints->class_folder)) {
        const char *end = strchrnul(path + strlen(hints->class_folder) + 1, '/');
        submissions_add(list, PATH_OF("%.*s", (int)(end - path), path));
        return 0;
    }
    /* The name alone may show that it is one submission. */
    submissions_add(list, path);
    if (is_download(list) || hints->is_named_after_student) {
        return 0;
    }
    /* Otherwise the content decides. */
    submissions_free(list);
    if (path_is_folder(path)) {
        add_folder(list, path, hints);
    } else if (add_archive(list, path, hints, error) != 0) {
        return ERROR_FILE;
    }
    if (!list->is_class) {
        submissions_free(list);
        submissions_add(list, path);
    }
    return 0;
}

/* ---- the files of a submission ---- */

struct bundle submission_entries(const struct submission *submission)
{
    struct bundle all = list_folder(submission->folder);
    struct bundle own = {};

    for (size_t i = 0; i < all.count; i++) {
        const char *entry = all.files[i].origin;
        if (strcmp(entry, submission->entry) == 0 || is_same_moodle_submission(entry, submission->entry)) {
            bundle_add(&own, entry, (struct text){})->origin = memory_copy_text(entry, strlen(entry));
        }
    }
    bundle_free(&all);
    return own;
}

static void read_moodle_files(const struct submission *submission, struct bundle *files)
{
    struct bundle entries = submission_entries(submission);

    for (size_t i = 0; i < entries.count; i++) {
        const char *entry = entries.files[i].origin;
        const char *plugin = strstr(entry, MOODLE_MARK) + strlen(MOODLE_MARK);
        const char *file = strchrnul(plugin, '_'); /* "_order.c" in a download without folders */
        const char *path = strlen(file) > 1 ? PATH_OF("%s/%s", submission->name, file + 1) : submission->name;
        bundle_read(files, PATH_OF("%s/%s", submission->folder, entry), path, ARCHIVE_DEPTH);
    }
    bundle_free(&entries);
}

void submission_read_files(const struct submission *submission, struct bundle *files)
{
    const char *entry = submission->entry;

    if (submission->layout == LAYOUT_MOODLE) {
        read_moodle_files(submission, files);
    } else if (submission->layout == LAYOUT_VPL) {
        const char *attempt = PATH_OF("%s/%s", entry, submission->attempt);
        bundle_read(files, PATH_OF("%s/%s", submission->folder, attempt), attempt, ARCHIVE_DEPTH);
    } else {
        bundle_read(files, PATH_OF("%s/%s", submission->folder, entry), entry, ARCHIVE_DEPTH);
    }
}

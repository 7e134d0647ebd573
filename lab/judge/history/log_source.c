/* Finds and opens the log files. log_source_read.c reads them into a history. */
#include "lab/judge/history/log_source.h"

#include "common/memory.h"
#include "common/system/file.h"
#include "lab/judge/logs/log_pattern.h"
#include "lab/judge/logs/log_plain.h"
#include "lab/judge/logs/screen_line.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_MAX  3    /* levels of subfolders that are searched */
#define LINE_BLOCK 4096 /* bytes of a quoted line that are read at a time */

/* ---- files ---- */

static int refuse_file(const char *path, struct error *error)
{
    return error_set_errno(error, ERROR_FILE, errno, "%s", path);
}

/* Overlapping arguments may name a file twice. */
static bool is_known(const struct log_sources *sources, const struct stat *status)
{
    for (size_t i = 0; i < sources->count; i++) {
        if (sources->items[i].device == status->st_dev && sources->items[i].inode == status->st_ino) {
            return true;
        }
    }
    return false;
}

/* Takes ownership of `descriptor`. */
static int add_source(struct log_sources *sources, const char *path, int descriptor, bool optional,
                      struct error *error)
{
    struct stat status;
    int code = 0;

    if (fstat(descriptor, &status) != 0) {
        code = refuse_file(path, error);
    }
    if (code != 0 || is_known(sources, &status)) {
        close(descriptor);
        return code;
    }
    char *shown = memory_copy_text(path, strlen(path));
    text_make_printable(shown);
    *memory_add(sources->items, sources->count, sources->capacity) =
        (struct log_source){shown,         descriptor,    optional,
                            status.st_dev, status.st_ino, .argument = sources->arguments};
    return log_make_plain(descriptor, shown, error);
}

/* Returns true if the file continues a rotated log, FILE.1. */
static bool is_rotated(const struct log_source *source)
{
    char start[400];
    struct text text = log_read_beginning(source->descriptor, start, sizeof start);

    return text_contains(text, text_of("\"event\":\"rotate\""));
}

static int add_file(struct log_sources *sources, const char *path, bool optional, struct error *error)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    size_t count = sources->count;

    if (descriptor < 0) {
        return refuse_file(path, error);
    }
    int code = add_source(sources, path, descriptor, optional, error);
    if (code == 0 && sources->count > count && is_rotated(&sources->items[count])) {
        const char *before = PATH_OF("%s.1", path);
        descriptor = open(before, O_RDONLY | O_CLOEXEC);
        if (descriptor >= 0) { /* otherwise the history reports the gap */
            code = add_source(sources, before, descriptor, optional, error);
        }
    }
    return code;
}

/* ---- folders ---- */

static bool is_json_lines(const char *name)
{
    return fnmatch("*.jsonl?(.gz)", name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static int is_log(const struct dirent *entry)
{
    const char *pattern = "[!.]*.@(jsonl|ndjson|json|log|txt)?(.gz)";

    return entry->d_type != DT_DIR && fnmatch(pattern, entry->d_name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static int is_folder(const struct dirent *entry)
{
    return entry->d_type == DT_DIR && entry->d_name[0] != '.';
}

/* True if the folder has the same log as JSON, as node1.jsonl is for node1.screen.txt. */
static bool has_json_twin(struct dirent *const *entries, int count, const char *name)
{
    size_t stem = strcspn(name, ".");

    for (int i = 0; i < count; i++) {
        const char *other = entries[i]->d_name;
        if (strcspn(other, ".") == stem && strncmp(other, name, stem) == 0 && is_json_lines(other)) {
            return !is_json_lines(name);
        }
    }
    return false;
}

/* Adds the logs of a folder, and counts them in `*found`. If it has none, adds those of its subfolders. */
static int add_folder(struct log_sources *sources, const char *folder, unsigned depth, size_t *found,
                      struct error *error)
{
    struct dirent **entries;
    int count = scandir(folder, &entries, is_log, alphasort);
    bool descends = count == 0 && depth < DEPTH_MAX;
    int code = 0;

    if (descends) {
        free(entries);
        count = scandir(folder, &entries, is_folder, alphasort);
    }
    if (count < 0) {
        return refuse_file(folder, error);
    }
    for (int i = 0; code == 0 && i < count; i++) {
        const char *name = entries[i]->d_name;
        const char *path = PATH_OF("%s%s%s", folder, folder[strlen(folder) - 1] == '/' ? "" : "/", name);
        if (path[0] == '\0') {
            code = error_set(error, ERROR_FILE, "%.60s…: the path is too long", folder);
        } else if (descends) {
            code = add_folder(sources, path, depth + 1, found, error);
        } else if (!has_json_twin(entries, count, name)) {
            ++*found;
            code = add_file(sources, path, !is_json_lines(name), error);
        }
    }
    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
    return code;
}

/* ---- patterns ---- */

/* If the pattern matches nothing, its brackets are taken literally, as in the folder name "Turma [A]". */
static int add_pattern(struct log_sources *sources, const char *pattern, struct error *error)
{
    struct buffer escaped = {};
    glob_t found = {};
    int code = 0;

    for (const char *c = pattern; *c != '\0'; c++) {
        if (*c == '[' || *c == ']') {
            buffer_add_char(&escaped, '\\');
        }
        buffer_add_char(&escaped, *c);
    }
    if (glob(pattern, 0, nullptr, &found) != 0 && glob(buffer_string(&escaped), 0, nullptr, &found) != 0) {
        code = error_set(error, ERROR_FILE, "%s: no such file", pattern);
    }
    buffer_free(&escaped);
    for (size_t i = 0; code == 0 && i < found.gl_pathc; i++) {
        code = add_file(sources, found.gl_pathv[i], false, error);
    }
    globfree(&found);
    return code;
}

int log_sources_add(struct log_sources *sources, const char *argument, struct error *error)
{
    struct stat status;
    size_t found = 0;

    sources->arguments++;
    if (strcmp(argument, "-") == 0) {
        int descriptor = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
        if (descriptor < 0) {
            return refuse_file("standard input", error);
        }
        return add_source(sources, argument, descriptor, false, error);
    }
    if (stat(argument, &status) != 0) {
        return add_pattern(sources, argument, error);
    }
    if (!S_ISDIR(status.st_mode)) {
        return add_file(sources, argument, false, error);
    }
    int code = add_folder(sources, argument, 0, &found, error);
    if (code == 0 && found == 0) {
        return error_set(error, ERROR_FILE, "%s holds no log: no file is named *.jsonl, *.log or *.txt",
                         argument);
    }
    return code;
}

/* ---- quoting ---- */

/* Returns the last `parts` components of a path. */
static const char *end_of_path(const char *path, size_t parts)
{
    const char *end = path + strlen(path);

    for (; end > path; end--) {
        if (end[-1] == '/' && --parts == 0) {
            break;
        }
    }
    return end;
}

void log_sources_line(const struct log_sources *sources, struct line_place place, struct buffer *out)
{
    buffer_clear(out);
    for (bool more = true; more && out->length <= LOG_LINE_MAX;) {
        char *room = buffer_reserve(out, LINE_BLOCK);
        ssize_t length = pread(sources->items[place.source].descriptor, room, LINE_BLOCK,
                               (off_t)(place.offset + out->length));
        struct text rest = {room, length > 0 ? (size_t)length : 0};
        size_t taken = text_take(&rest, '\n').length;
        out->length += taken;
        more = length > 0 && taken == (size_t)length;
    }
    if (!text_is_utf8(buffer_text(out))) { /* a prefix may contain any bytes */
        text_make_printable(buffer_string(out));
        out->length = strlen(out->bytes);
    }
}

const char *log_sources_name(const struct log_sources *sources, uint32_t source)
{
    const char *path = sources->items[source].path;
    const char *name = end_of_path(path, 1);

    if (strcmp(path, "-") == 0) {
        return "standard input";
    }
    for (size_t parts = 1, i = 0; i < sources->count; i++) {
        while (i != source && name > path && strcmp(end_of_path(sources->items[i].path, parts), name) == 0) {
            name = end_of_path(path, ++parts);
        }
    }
    return name[0] != '\0' ? name : path;
}

void file_findings_free(struct file_findings *findings)
{
    names_free(&findings->recording);
    names_free(&findings->delivering);
    names_free(&findings->containers);
    names_free(&findings->nodes);
    *findings = (struct file_findings){};
}

void log_sources_free(struct log_sources *sources)
{
    screen_lines_free(&sources->dialect.screen);
    short_ids_free(&sources->short_ids);
    for (size_t i = 0; i < sources->count; i++) {
        file_findings_free(&sources->items[i].findings);
        free(sources->items[i].path);
        close(sources->items[i].descriptor);
    }
    free(sources->items);
    log_patterns_free(sources->patterns);
    *sources = (struct log_sources){};
}

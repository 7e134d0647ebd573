#include "lab/try/short/level_file.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/base/encoding.h"

#include <errno.h>
#include <stdlib.h>

#define RUNS 400

struct reader {
    struct level_file *file;
    const struct short_part *part;
    const char *path;
    unsigned number; /* of the current line */
    unsigned dead;   /* a bit for each process that is dead at that line */
    struct error *error;
};

bool level_file_is_named(const char *level)
{
    return strpbrk(level, "./") != nullptr;
}

static int refuse(const struct reader *reader, const char *problem)
{
    return error_set_because(reader->error, ERROR_CONFIG, problem, "%.120s, line %u", reader->path,
                             reader->number);
}

/* ---- the checks that need the part, or the earlier lines ---- */

static int find_process(const struct reader *reader, struct numbered_line *numbered)
{
    const struct short_member *members = reader->part->members;
    const char *name = numbered->line.process;
    struct buffer names = {};

    for (unsigned i = 0; members[i].name != nullptr; i++) {
        if (text_is_caseless(text_of(name), members[i].name)) {
            numbered->process = i;
            buffer_free(&names);
            return 0;
        }
        buffer_add_format(&names, "%s%s", i > 0 ? ", " : "", members[i].name);
    }
    if (numbered->line.kind == LINE_COMMAND) {
        error_set(reader->error, ERROR_CONFIG,
                  "%.120s, line %u: \"%.40s\" is not expect, kill, restart, or a process of this part (%s)",
                  reader->path, reader->number, name, buffer_string(&names));
    } else {
        error_set(reader->error, ERROR_CONFIG,
                  "%.120s, line %u: \"%.40s\" is not a process of this part (%s)", reader->path,
                  reader->number, name, buffer_string(&names));
    }
    buffer_free(&names);
    return ERROR_CONFIG;
}

static const char *choose_unreliable_network(const struct reader *reader)
{
    bool is_possible = false;

    for (const struct level *level = reader->part->levels; level->name != nullptr; level++) {
        is_possible |= level->loses_and_duplicates;
    }
    if (!is_possible) {
        return N_("only the network of parte1 can be unreliable");
    }
    reader->file->level.loses_and_duplicates = true;
    return reader->file->count == 0 ? nullptr : N_("network unreliable must come before all other lines");
}

static bool has_living_node(const struct reader *reader)
{
    for (unsigned i = 0; reader->part->members[i].name != nullptr; i++) {
        if (reader->part->members[i].is_replica && (reader->dead & 1U << i) == 0) {
            return true;
        }
    }
    return false;
}

/* Follows the deaths. Returns why the line is impossible here, or nullptr. */
static const char *follow_line(struct reader *reader, const struct numbered_line *numbered)
{
    const enum level_line_kind kind = numbered->line.kind;
    const unsigned bit = 1U << numbered->process;

    if (kind == LINE_EXPECT) {
        return has_living_node(reader) ? nullptr : N_("all nodes are dead here");
    }
    if (kind == LINE_RESTART) {
        reader->dead &= ~bit;
        return nullptr;
    }
    if ((reader->dead & bit) != 0) {
        return N_("that process is dead here");
    }
    if (kind == LINE_KILL) {
        reader->dead |= bit;
        return nullptr;
    }
    return reader->part->members[numbered->process].is_replica ? nullptr : N_("that process has no keyboard");
}

/* ---- the file ---- */

/* Moves the line into the file, if it belongs there. An unknown first word explains the rest of a line, so
 * that error comes first. */
static int add_line(struct reader *reader, struct numbered_line *numbered, const char *problem)
{
    const enum level_line_kind kind = numbered->line.kind;
    bool names_process = kind == LINE_COMMAND || (problem == nullptr && numbered->line.process != nullptr);

    if (names_process && find_process(reader, numbered) != 0) {
        return ERROR_CONFIG;
    }
    if (problem == nullptr && kind == LINE_UNRELIABLE) {
        problem = choose_unreliable_network(reader);
    } else if (problem == nullptr && kind != LINE_BLANK) {
        bool is_full = reader->file->count == LEVEL_FILE_LINES_MAX;

        problem = is_full ? N_("a level has at most 100 lines, not counting comments")
                          : follow_line(reader, numbered);
        if (problem == nullptr) {
            reader->file->lines[reader->file->count++] = *numbered;
            numbered->line = (struct level_line){LINE_BLANK};
        }
    }
    return problem != nullptr ? refuse(reader, problem) : 0;
}

/* A line ends with LF, CRLF or CR. */
static int read_lines(struct reader *reader, const char *rest)
{
    int code = 0;

    for (reader->number = 1; code == 0 && *rest != '\0'; reader->number++) {
        const struct text text = {rest, strcspn(rest, "\r\n")};
        struct numbered_line numbered = {.number = reader->number};

        code = add_line(reader, &numbered, level_line_read(&numbered.line, text));
        level_line_free(&numbered.line);
        rest += text.length;
        rest += rest[0] == '\r';
        rest += rest[0] == '\n';
    }
    return code;
}

static int check_ending(struct reader *reader)
{
    const struct level_file *file = reader->file;

    if (file->count == 0) {
        return error_set(reader->error, ERROR_CONFIG, "%.120s has no command and no expect", reader->path);
    }
    reader->number = file->lines[file->count - 1].number;
    if (file->lines[file->count - 1].line.kind != LINE_EXPECT) {
        return refuse(reader, N_("an expect must follow, because it is the last line of a level"));
    }
    return 0;
}

int level_file_parse(struct level_file *file, const struct short_part *part, const char *path,
                     struct text bytes, struct error *error)
{
    struct reader reader = {file, part, path, .error = error};

    *file = (struct level_file){.level = {basename(path), N_("the values that its file expects"),
                                          .runs = RUNS, .is_project = true, .file = file}};
    if (part->is_chat || part->is_paxos) {
        return error_set(error, ERROR_CONFIG, "a level can be a file only in parts 1 to 4");
    }
    char *text = utf8_from(bytes);
    bool is_valid = read_lines(&reader, text) == 0 && check_ending(&reader) == 0;

    free(text);
    if (!is_valid) {
        level_file_free(file);
    }
    return is_valid ? 0 : ERROR_CONFIG;
}

int level_file_read(struct level_file *file, const struct short_part *part, const char *path,
                    struct error *error)
{
    struct buffer bytes = {};
    int number = file_read(path, LEVEL_FILE_BYTES_MAX, &bytes);
    int code;

    if (number == EFBIG) {
        code = error_set(error, ERROR_CONFIG, "%.200s is too large for a level: the limit is %d KiB", path,
                         LEVEL_FILE_BYTES_MAX / 1024);
    } else if (number != 0) {
        code = error_set_errno(error, ERROR_CONFIG, number, "%s cannot be read", path);
    } else {
        code = level_file_parse(file, part, path, buffer_text(&bytes), error);
    }
    buffer_free(&bytes);
    return code;
}

void level_file_free(struct level_file *file)
{
    for (unsigned i = 0; i < file->count; i++) {
        level_line_free(&file->lines[i].line);
    }
    file->count = 0;
}

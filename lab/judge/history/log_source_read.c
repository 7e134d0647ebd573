/* Reads the lines of the log files into a history, and reports the files that are damaged or no logs.
 *
 * Only a later line may show what an earlier one means, as 13/05 shows that 01/05 also begins with the day.
 * So the first pass learns the logs' dialect, and a second pass applies it if some line depends on it.
 *
 * The groups of a pattern may then still fail to identify the commands. One more pass ignores `seq` if each
 * sender counts for itself, and one ignores the send lines if no delivery can be matched with them. */
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/base/encoding.h"
#include "lab/judge/history/log_source.h"
#include "lab/judge/logs/log_pattern.h"
#include "lab/judge/logs/log_plain.h"
#include "lab/judge/logs/screen_line.h"

#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define BLOCK         (1024 * 1024) /* bytes read at a time */
#define LINE_REST     4096          /* the same, to complete the last line of a part */
#define BEGINNING_MAX (64 * 1024)   /* bytes that are searched for the first record */
#define AUTHORS_MAX   4096          /* in one file */
#define AUTHOR_MAX    200           /* bytes of a name */

/* ---- one file ---- */

struct file_scan {
    struct history *history;
    struct short_ids *ids;
    struct log_source *source;
    const struct run_lines *only; /* the run to read, if the file mixes several; else nullptr */
    struct log_line_reader reader;
    const char *name;
    struct line_place place; /* `number` is that of the last line read, `offset` that of the next */
    struct file_findings found;
    int64_t last_us;         /* the time of the last record; 0 before the first */
    uint64_t later, earlier; /* records that are later, or earlier, than the one before */
    bool torn;               /* the previous line is truncated, which is normal before a restart */
};

static void count_damaged(struct file_scan *scan)
{
    if (scan->found.damaged++ == 0) {
        scan->found.first_damaged = scan->place.number;
    }
}

/* Returns true if the record is a second or later start of its process. */
static bool is_restart(const struct history *history, const struct log_record *record)
{
    uint32_t process = names_find(&history->process_names, record->node);

    return process != NAMES_NONE && history->processes[process].starts > 0 && text_is(record->event, "start");
}

/* Notes who wrote a line, so that a process without any record can be named. `record` may be nullptr. */
static void note_author(struct file_scan *scan, struct text line, const struct log_record *record)
{
    bool delivers = record != nullptr && text_is(record->event, "deliver");
    struct text container = log_line_find_container(&scan->reader, line);

    if (record != nullptr) {
        scan->found.has_deliveries |= delivers;
        if (container.length > 0) {
            names_number(delivers ? &scan->found.delivering : &scan->found.recording, container);
        }
        return;
    }
    struct names *authors = container.length > 0 ? &scan->found.containers : &scan->found.nodes;
    struct text name = container.length > 0 ? container : log_line_find_node(&scan->reader, line);
    bool is_name =
        name.length > 0 && name.length <= AUTHOR_MAX && text_is_utf8(name) && !text_has_control(name);
    if (is_name && authors->count < AUTHORS_MAX) {
        names_number(authors, name);
    }
}

/* log_make_plain has converted a file that begins with the mark of UTF-16. */
static bool is_in_utf16(struct text line)
{
    return memchr(line.bytes, '\0', line.length) != nullptr && encoding_has_utf16(line);
}

static void add_record(struct file_scan *scan, struct log_record *record)
{
    struct log_dialect *dialect = &scan->reader.dialect;

    scan->later += scan->last_us != 0 && record->wall_us > scan->last_us;
    scan->earlier += record->wall_us < scan->last_us;
    scan->last_us = record->wall_us;
    scan->found.has_records = true;
    if (!scan->source->has_several_nodes) {
        scan->source->has_several_nodes = !text_is(record->node, scan->source->node);
    }
    dialect->is_needed |=
        record->is_from_screen || record->format == RECORD_BY_PATTERN || record->format == RECORD_ORIGINAL;
    if (!record->is_from_screen) { /* a screen may need this line's date */
        dialect->screen.near_us = record->wall_us;
    }
    if (scan->only == nullptr || run_lines_include(scan->only, record->node, scan->place)) {
        short_ids_apply(scan->ids, record);
        history_add(scan->history, record, scan->place);
    }
}

static void scan_line(struct file_scan *scan, struct text line)
{
    struct log_record record;
    enum log_line_kind kind = log_line_read(&scan->reader, line, &record);

    if (kind != LOG_LINE_RECORD && is_in_utf16(line)) {
        kind = LOG_LINE_DAMAGED;
    }
    if (scan->torn && !(kind == LOG_LINE_RECORD && is_restart(scan->history, &record))) {
        count_damaged(scan);
    }
    scan->torn = kind == LOG_LINE_DAMAGED;
    scan->place.number++;
    if (kind == LOG_LINE_RECORD) {
        add_record(scan, &record);
    } else if (scan->found.flaw == nullptr || (scan->torn && !scan->found.flaw_damages)) {
        scan->found.flaw = scan->reader.flaw;
        if (is_in_utf16(line)) {
            scan->found.flaw =
                N_("is in UTF-16, as PowerShell's >> writes it, but the file does not begin with the "
                   "mark of that encoding: save each part in a file of its own, as UTF-8");
        } else if (scan->torn && !text_is_utf8(line)) {
            scan->found.flaw = N_("is not UTF-8: save the file in that encoding");
        }
        scan->found.flawed_line = scan->place.number;
        scan->found.flaw_damages = scan->torn;
    }
    if (kind != LOG_LINE_DAMAGED) {
        note_author(scan, line, kind == LOG_LINE_RECORD ? &record : nullptr);
    }
    scan->place.offset += line.length + 1;
}

/* Reads a last line that lacks its line break. If it does not parse, a kill may have truncated it. */
static void scan_last_line(struct file_scan *scan, struct text line)
{
    scan_line(scan, line);
    if (scan->torn && scan->reader.flaw == nullptr) {
        scan->torn = false;
        scan->found.tear = scan->place;
    }
}

/* `journalctl -r` and some web pages list the newest lines first. Then nine in ten steps go back in time. */
static bool is_reversed(const struct file_scan *scan)
{
    return scan->earlier > 3 + 9 * scan->later;
}

static bool wants_line(const struct file_scan *scan, struct file_part part)
{
    return scan->reader.pattern_error == 0 && scan->place.offset < part.end;
}

/* Reads the lines of the part that lie after `scan->place`. */
static int scan_part(struct file_scan *scan, struct file_part part, struct error *error)
{
    const struct log_source *source = scan->source;
    struct buffer pending = {};
    ssize_t length = 0;

    if (part.first.offset > scan->place.offset) {
        scan->place.number = part.first.number - 1;
        scan->place.offset = part.first.offset;
    }
    for (uint64_t offset = scan->place.offset; wants_line(scan, part);) {
        size_t wanted = offset < part.end ? MIN(part.end - offset, BLOCK) : LINE_REST;
        length = pread(source->descriptor, buffer_reserve(&pending, wanted), wanted, (off_t)offset);
        if (length < 0 && errno == EINTR) {
            continue;
        }
        if (length <= 0) {
            break;
        }
        offset += (uint64_t)length;
        pending.length += (size_t)length;
        struct text rest = buffer_text(&pending);
        for (struct text line; wants_line(scan, part) && log_take_line(&rest, &line);) {
            scan_line(scan, line);
        }
        pending.length = rest.length;
        memmove(pending.bytes, rest.bytes, rest.length);
        if (pending.length > LOG_LINE_MAX && wants_line(scan, part)) {
            buffer_free(&pending);
            return error_set(error, ERROR_FILE,
                             "%s: line %" PRIu32 " is longer than %d MiB, which is the limit", source->path,
                             scan->place.number + 1, LOG_LINE_MAX / (1024 * 1024));
        }
    }
    if (length == 0 && pending.length > 0) {
        scan_last_line(scan, buffer_text(&pending));
    }
    if (scan->torn) {
        count_damaged(scan);
    }
    buffer_free(&pending);
    if (scan->reader.pattern_error != 0) {
        return log_patterns_refuse(&scan->reader, scan->name, scan->place.number, error);
    }
    if (length < 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", source->path);
    }
    return 0;
}

/* Reads only where the run has logged. Otherwise each run would cost as much as the whole file. */
static int scan_mixed_file(struct file_scan *scan, struct error *error)
{
    struct line_place from = scan->place;

    for (;;) {
        struct file_part stretch = run_lines_find_stretch(scan->only, from);
        if (file_part_is_empty(stretch)) {
            return 0;
        }
        if (scan_part(scan, stretch, error) != 0) {
            return error->code;
        }
        from.offset = stretch.end;
    }
}

static int scan_file(struct file_scan *scan, struct file_part part, struct error *error)
{
    if (part.is_mixed) {
        return scan_mixed_file(scan, error);
    }
    int code = scan_part(scan, part, error);
    if (code == 0 && is_reversed(scan)) {
        return error_set(error, ERROR_FILE, "%s has its newest lines first: reverse it with tac", scan->name);
    }
    return code;
}

/* The short chat prints "clock 89    deliver  #1 [geral] ana: …". */
static bool shows_short_chat(struct text lines)
{
    for (struct text line; log_take_line(&lines, &line);) {
        if (fnmatch("*clock [0-9]* #[0-9]* [[]*] *",
                    STRING_OF("%.*s", text_precision(line, AUTHOR_MAX), line.bytes), 0) == 0) {
            return true;
        }
    }
    return false;
}

/* Reports a file without any record, with the cause that its beginning suggests. */
static void explain_foreign(const struct file_scan *scan)
{
    char start[16 * 1024];
    struct text lines = log_read_beginning(scan->source->descriptor, start, sizeof start);
    struct text text = text_trim(lines);
    const char *why = N_("start each node with LOG_FILE=NAME.jsonl, and pass those files; for another "
                         "format, use --lines REGEX");

    if (text.length == 0) {
        why = N_("it is empty; nodes log to standard error, so add 2>&1, or set LOG_FILE");
    } else if (scan->reader.patterns != nullptr) {
        struct buffer where = {};
        log_patterns_explain(scan->reader.patterns, lines, &where);
        history_add_problem(scan->history, HISTORY_NONE, true, "%s: --lines matches nothing: %.*s",
                            scan->name, (int)where.length, where.bytes);
        buffer_free(&where);
        return;
    } else if (shows_short_chat(lines)) {
        why = N_("it is a screen of the short chat, which gets no verdict here; use lab try parte5 --short");
    } else if (text.bytes[0] == '{') {
        why = N_("its lines are JSON, but none has \"ts\", \"node\" and \"event\"; add them, or use --lines "
                 "REGEX");
    }
    history_add_problem(scan->history, HISTORY_NONE, true, "%s holds no line of an Ordem log: %s", scan->name,
                        _(why));
}

/* Reports the problems of one file. `empty` is true if the file must be a log, but has no record. */
static void report_problems(const struct file_scan *scan, const struct file_findings *found, bool empty)
{
    struct history *history = scan->history;

    if (found->tear.number > 0) {
        *memory_add(history->tears, history->tear_count, history->tear_capacity) =
            (struct tear){names_number(&history->texts, text_of(scan->name)), found->tear};
    }
    if (found->damaged > 0) {
        history_distrust_source(history, scan->place.source);
        history_add_problem(history, HISTORY_NONE, true,
                            ngettext("%s: %" PRIu64 " damaged or truncated line, line %" PRIu32,
                                     "%s: %" PRIu64 " damaged or truncated lines, the first is line %" PRIu32,
                                     found->damaged),
                            scan->name, found->damaged, found->first_damaged);
    }
    if (found->flaw != nullptr && (found->damaged > 0 || (empty && scan->reader.patterns == nullptr))) {
        history_add_problem(history, HISTORY_NONE, true, "%s: line %" PRIu32 " %s", scan->name,
                            found->flawed_line, _(found->flaw));
    } else if (empty && found->damaged == 0) {
        explain_foreign(scan);
    }
}

static void add_containers(struct history *history, const struct names *containers, bool deliver)
{
    for (uint32_t i = 0; i < containers->count; i++) {
        struct origin *origin = history_add_origin(history, names_text(containers, i), ORIGIN_PROCESS);
        history->has_containers = origin->has_records = true;
        origin->has_deliveries |= deliver;
    }
}

/* Adds the file to the origins. If it has records, it may be a merged log, so its authors are added too. */
static void add_origins(const struct file_scan *scan, const struct file_findings *found)
{
    add_containers(scan->history, &found->recording, false);
    add_containers(scan->history, &found->delivering, true);

    bool has_records = found->has_records;
    struct origin *file = history_add_origin(scan->history, text_of(scan->name), ORIGIN_FILE);
    enum origin_kind kind =
        name_place_is_marked(&scan->reader.dialect.node_place) ? ORIGIN_PROCESS : ORIGIN_WORD;

    file->has_records |= has_records;
    file->has_deliveries |= found->has_deliveries;
    for (uint32_t i = 0; has_records && i < found->containers.count; i++) {
        history_add_origin(scan->history, names_text(&found->containers, i), ORIGIN_PROCESS);
    }
    for (uint32_t i = 0; has_records && i < found->nodes.count; i++) {
        history_add_origin(scan->history, names_text(&found->nodes, i), kind);
    }
}

/* ---- all files ---- */

/* A screen has local times. Only a line with the date names their zone. */
static void check_zone(const struct screen_lines *screen, struct history *history)
{
    for (size_t p = 0; history->has_screens && screen->midnight_us == 0 && p < history->process_count; p++) {
        if (!history->processes[p].is_from_screen) {
            history_add_problem(history, HISTORY_NONE, true,
                                "the screens lack their first lines, which have the date: their times cannot "
                                "be compared with those of the other logs");
            return;
        }
    }
}

/* Makes one pass, and leaves the history incomplete. */
static int scan_files(struct log_sources *sources, const struct run_lines *run, struct history *history,
                      struct error *error)
{
    struct file_scan scan = {.reader = {.patterns = sources->patterns, .dialect = sources->dialect}};
    int code = 0;

    screen_lines_rewind(&scan.reader.dialect.screen);
    history->takes_requests = sources->dialect.has_requests;
    history->killed = sources->killed;
    for (uint32_t i = 0; code == 0 && i < sources->count; i++) {
        struct file_part part = run != nullptr ? run->files[i] : file_part_whole();
        if (file_part_is_empty(part)) {
            continue;
        }
        scan = (struct file_scan){.history = history,
                                  .ids = &sources->short_ids,
                                  .source = &sources->items[i],
                                  .only = part.is_mixed ? run : nullptr,
                                  .reader = scan.reader,
                                  .name = log_sources_name(sources, i),
                                  .place = {.source = i}};
        struct text file = text_of(basename(scan.source->path));
        text_copy(scan.reader.file, sizeof scan.reader.file, text_take(&file, '.'));
        code = scan_file(&scan, part, error);
        if (code == 0) {
            const struct file_findings *found = part.is_mixed ? &scan.source->findings : &scan.found;
            bool is_of_other_role = found->flaw == nullptr && history_names_other_role(text_of(scan.name));
            bool is_last_chance = history->lines == 0 && i + 1 == sources->count;
            bool needed = is_last_chance || !(scan.source->optional || is_of_other_role);
            report_problems(&scan, found, needed && !found->has_records);
            add_origins(&scan, found);
        }
        if (run == nullptr) {
            file_findings_free(&scan.source->findings);
            scan.source->findings = scan.found;
        } else {
            file_findings_free(&scan.found);
        }
    }
    sources->dialect = scan.reader.dialect;
    scan.reader.dialect = (struct log_dialect){};
    log_line_reader_free(&scan.reader);
    history->ids_collide = short_ids_end_pass(&sources->short_ids);
    return code;
}

static void complete_history(const struct log_dialect *dialect, struct history *history)
{
    history->logs_send |= dialect->skips_sends;
    check_zone(&dialect->screen, history);
    history_complete(history);
}

int log_sources_read_run(struct log_sources *sources, const struct run_lines *run, struct history *history,
                         struct error *error)
{
    int code = scan_files(sources, run, history, error);

    complete_history(&sources->dialect, history);
    return code;
}

/* ---- the order of files ---- */

/* Finds the node and the time of a file's first record. */
static void read_first_record(const struct log_sources *sources, struct log_source *source)
{
    char *start = memory_new(BEGINNING_MAX);
    struct text rest = log_read_beginning(source->descriptor, start, BEGINNING_MAX);
    struct text line;
    struct log_line_reader reader = {.patterns = sources->patterns};
    struct log_record record;

    while (source->node[0] == '\0' && reader.pattern_error == 0 && log_take_line(&rest, &line)) {
        if (log_line_read(&reader, line, &record) == LOG_LINE_RECORD) {
            text_copy(source->node, sizeof source->node, record.node);
            source->first_us = record.wall_us;
        }
    }
    log_line_reader_free(&reader);
    free(start);
}

/* Sorts the files of each node by time. */
static void order_files(struct log_sources *sources)
{
    for (size_t i = 0; i < sources->count; i++) {
        read_first_record(sources, &sources->items[i]);
    }
    for (size_t i = 0; i < sources->count; i++) {
        for (size_t j = i + 1; j < sources->count; j++) {
            struct log_source one = sources->items[i];
            struct log_source other = sources->items[j];
            if (strcmp(one.node, other.node) == 0 && other.first_us < one.first_us) {
                sources->items[i] = other;
                sources->items[j] = one;
            }
        }
    }
}

/* ---- passes ---- */

/* Returns true if different commands were sent with the first seq. Then each sender counts for itself. */
static bool has_ambiguous_seq(const struct history *history)
{
    for (size_t i = 0; history->by_pattern && i < history->variant_count; i++) {
        const struct event *line = &history->events[history->variants[i].first_event];
        const struct command_record *command = &history->commands[line->command];
        if (command->sends > 1 && command->sender == NAMES_NONE && (command->seq == 0 || command->seq == 1)) {
            return true;
        }
    }
    return false;
}

/* Returns true if send lines without an id repeat a content, while all deliveries have an id. */
static bool has_unmatchable_sends(const struct history *history, const struct log_dialect *dialect)
{
    unsigned only_in_deliveries = dialect->present & dialect->absent & ~dialect->absent_in_deliveries;

    for (size_t c = 0; (only_in_deliveries & (BY_UUID | BY_SEQ)) != 0 && c < history->command_count; c++) {
        if (history->commands[c].unnamed && history->commands[c].sends > 1) {
            return true;
        }
    }
    return false;
}

static int scan_again(struct log_sources *sources, struct history *history, const struct history *empty,
                      struct error *error)
{
    history_free(history);
    *history = *empty;
    return scan_files(sources, nullptr, history, error);
}

int log_sources_read(struct log_sources *sources, struct history *history, struct error *error)
{
    struct log_dialect *dialect = &sources->dialect;
    const struct history empty = *history;

    order_files(sources);
    int code = scan_files(sources, nullptr, history, error);
    dialect->ignored_groups = dialect->present & dialect->absent;
    dialect->has_requests |= history_needs_requests(history);
    if (code == 0 && (dialect->is_needed || dialect->has_requests || dialect->dates.has_ambiguous)) {
        code = scan_again(sources, history, &empty, error);
    }
    if (code == 0 && has_ambiguous_seq(history)) {
        dialect->ignored_groups |= BY_SEQ;
        code = scan_again(sources, history, &empty, error);
    }
    if (code == 0 && has_unmatchable_sends(history, dialect)) {
        dialect->skips_sends = true;
        dialect->ignored_groups = dialect->absent_in_deliveries;
        code = scan_again(sources, history, &empty, error);
    }
    complete_history(dialect, history);
    return code;
}

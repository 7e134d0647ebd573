#include "lab/judge/logs/log_pattern.h"

#include "common/base/random.h"
#include "common/base/typed.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/base/wrap.h"
#include "lab/judge/logs/log_time.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define PATTERNS_MAX    32
#define STEPS_MAX       100000000 /* for a user's pattern on one line; exceeding it ends the reading */
#define KNOWN_STEPS_MAX 1000000
#define STACK_MAX       (256 * 1024 * 1024) /* bytes; only the pages in use are allocated */
#define OPTIONS         (PCRE2_UTF | PCRE2_UCP | PCRE2_DUPNAMES)
#define QUOTED_MAX      40 /* bytes of a line or a pattern in a message */

#define KNOWN_GROUPS "time node role order event leader command key value uuid sender seq"
#define OTHER_EVENTS "leader elect hold discard submit invoke complete recover kill restart"
#define UNKNOWN_MAX  8 /* groups that are followed, and events that are named */

struct unknown_group {
    const char *name; /* its pattern owns it */
    uint64_t hash;    /* of its text in the last line */
    bool varies;
};

/* The captured groups and events that the lab cannot use. */
struct unused {
    struct unknown_group groups[UNKNOWN_MAX];
    size_t group_count;
    struct buffer events; /* each after a space */
    size_t event_count;
    bool has_bad_order;
    bool has_line;
};

struct log_patterns {
    pcre2_code *items[PATTERNS_MAX];
    char *texts[PATTERNS_MAX];
    bool names_event[PATTERNS_MAX]; /* it has one of the `event_groups` */
    size_t count;
    pcre2_jit_stack *stack;
    pcre2_match_data *match;
    pcre2_match_context *limits;
    /* Owned. Each match adds to it, also through a const pointer, so it is complete only after the last line.
     */
    struct unused *unused;
};

/* Each of these groups sets the event of its name. */
static const char *const event_groups[] = {"start", "ready",   "send",  "receive", "deliver",
                                           "stop",  "request", "enter", "leave"};

/* ---- compiling ---- */

static bool has_group(const pcre2_code *code, const char *name)
{
    return pcre2_substring_number_from_name(code, (PCRE2_SPTR)name) != PCRE2_ERROR_NOSUBSTRING;
}

static bool is_event_group(struct text name)
{
    for (size_t i = 0; i < COUNT_OF(event_groups); i++) {
        if (text_is(name, event_groups[i])) {
            return true;
        }
    }
    return false;
}

static void add_unknown_group(struct unused *unused, const char *name)
{
    for (size_t i = 0; i < unused->group_count; i++) {
        if (strcmp(unused->groups[i].name, name) == 0) {
            return;
        }
    }
    if (unused->group_count < UNKNOWN_MAX) {
        unused->groups[unused->group_count++].name = name;
    }
}

/* Notes the unknown groups of the last pattern, and whether a group sets its event. */
static void read_group_names(struct log_patterns *patterns)
{
    size_t last = patterns->count - 1;
    const char *table;
    uint32_t count;
    uint32_t entry_size;

    pcre2_pattern_info(patterns->items[last], PCRE2_INFO_NAMETABLE, &table);
    pcre2_pattern_info(patterns->items[last], PCRE2_INFO_NAMECOUNT, &count);
    pcre2_pattern_info(patterns->items[last], PCRE2_INFO_NAMEENTRYSIZE, &entry_size);
    for (size_t i = 0; i < count; i++) {
        const char *name = table + i * entry_size + 2; /* an entry starts with the number of its group */
        if (is_event_group(text_of(name))) {
            patterns->names_event[last] = true;
        } else if (!text_is_one_of(text_of(name), KNOWN_GROUPS)) {
            add_unknown_group(patterns->unused, name);
        }
    }
}

static int add_pattern(struct log_patterns *patterns, const char *text, size_t length, struct error *error)
{
    int code;
    size_t at;

    if (patterns->count == PATTERNS_MAX) {
        return error_set(error, ERROR_CONFIG, "--lines: more than %d patterns", PATTERNS_MAX);
    }
    pcre2_code *compiled = pcre2_compile((PCRE2_SPTR)text, length, OPTIONS, &code, &at, nullptr);
    if (compiled == nullptr) {
        char why[120];
        pcre2_get_error_message(code, (PCRE2_UCHAR *)why, sizeof why);
        return error_set(error, ERROR_CONFIG, "--lines: the pattern is invalid at character %zu: %s", at + 1,
                         why);
    }
    pcre2_jit_compile(compiled, PCRE2_JIT_COMPLETE); /* on failure PCRE2 interprets the pattern */
    patterns->texts[patterns->count] = memory_copy_text(text, length);
    patterns->items[patterns->count++] = compiled;
    read_group_names(patterns);
    return 0;
}

static int read_patterns(struct log_patterns *patterns, const char *path, struct error *error)
{
    FILE *file = fopen(path, "re");
    char *line = nullptr;
    size_t capacity = 0;
    ssize_t length;
    int code = 0;

    if (file == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "--lines: %s", path);
    }
    while (code == 0 && (length = getline(&line, &capacity, file)) > 0) {
        struct text pattern = text_trim(typed_without_mark((struct text){line, (size_t)length}));
        if (pattern.length > 0 && pattern.bytes[0] != '#') {
            code = add_pattern(patterns, pattern.bytes, pattern.length, error);
        }
    }
    free(line);
    fclose(file);
    if (code == 0 && patterns->count == 0) {
        return error_set(error, ERROR_CONFIG, "--lines: %s holds no pattern", path);
    }
    return code;
}

static struct log_patterns *new_patterns(void)
{
    struct log_patterns *patterns = memory_new_zeroed(1, sizeof *patterns);

    patterns->unused = memory_new_zeroed(1, sizeof *patterns->unused);
    patterns->match = pcre2_match_data_create(64, nullptr);
    patterns->limits = pcre2_match_context_create(nullptr);
    pcre2_set_match_limit(patterns->limits, KNOWN_STEPS_MAX);
    return patterns;
}

int log_patterns_read(struct log_patterns **patterns, const char *text, struct error *error)
{
    *patterns = new_patterns();
    (*patterns)->stack = pcre2_jit_stack_create(32 * 1024, STACK_MAX, nullptr);
    pcre2_jit_stack_assign((*patterns)->limits, nullptr, (*patterns)->stack);
    pcre2_set_match_limit((*patterns)->limits, STEPS_MAX);
    int code;
    if (text[0] == '@') {
        code = read_patterns(*patterns, text + 1, error);
    } else {
        code = add_pattern(*patterns, text, strlen(text), error);
    }
    if (code != 0) {
        log_patterns_free(*patterns);
        *patterns = nullptr;
    }
    return code;
}

void log_patterns_free(struct log_patterns *patterns)
{
    if (patterns == nullptr) {
        return;
    }
    for (size_t i = 0; i < patterns->count; i++) {
        pcre2_code_free(patterns->items[i]);
        free(patterns->texts[i]);
    }
    pcre2_jit_stack_free(patterns->stack);
    pcre2_match_data_free(patterns->match);
    pcre2_match_context_free(patterns->limits);
    buffer_free(&patterns->unused->events);
    free(patterns->unused);
    free(patterns);
}

#define ORIGINAL_HEAD                                                                                        \
    "(?<time>\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d,\\d+) \\[\\w+\\] +\\[node=(?<node>[^\\]]+)\\]"
#define ORIGINAL_SEQ " \\[seq=(?<seq>\\d+)\\]"
#define ORIGINAL_IDS "\\[(?<uuid>[^\\]]+)\\] de \\[(?<sender>[^\\]]+)\\]"

/* The lines of the Python systems that parts 1 to 4 descend from. */
static const char *const known[] = {
    /* Parts 1 to 3: … [UUID] de [SENDER] … SET(k, "v") | ordem_local=3 */
    ORIGINAL_HEAD "(?:" ORIGINAL_SEQ ")?.*?" ORIGINAL_IDS ".*?\\b(?<command>[A-Z]+)"
                  "(?:\\((?<key>.*?)(?:, (?<value>.*))?\\))? \\| ordem_local=(?<order>\\d+)",
    /* Parte 4: [seq=3] [UUID] de [SENDER] -> SET(k) and free text */
    ORIGINAL_HEAD ORIGINAL_SEQ " " ORIGINAL_IDS " -> (?<command>[A-Z]+)"
                               "(?:\\((?<key>.*?)(?:, (?<value>.*))?\\))?(?: |$)",
    /* A common variant: … UUID de SENDER: SET k = v (ordem_local=3) */
    ORIGINAL_HEAD
    ".*? (?<uuid>[0-9a-fA-F]{8}-[-0-9a-fA-F]{27}) de (?<sender>[^ :]+): "
    "(?<command>[A-Z]+)(?: (?<key>[^ ]+))?(?: = (?<value>.*))? \\(ordem_local=(?<order>\\d+)\\)",
    /* The first line of a node. */
    ORIGINAL_HEAD " (?<start>Iniciando) \\S+ com ID=(?:.* role=(?<role>\\w+))?"};

bool log_patterns_may_know(struct text line)
{
    static const char *const marks[] = {"] de [", "ordem_local=", " com ID="};

    for (size_t i = 0; i < COUNT_OF(marks); i++) {
        if (memmem(line.bytes, line.length, marks[i], strlen(marks[i])) != nullptr) {
            return true;
        }
    }
    return false;
}

const struct log_patterns *log_patterns_known(void)
{
    static struct log_patterns *patterns;

    if (patterns == nullptr) {
        patterns = new_patterns();
        for (size_t i = 0; i < COUNT_OF(known); i++) {
            add_pattern(patterns, known[i], strlen(known[i]), nullptr);
        }
    }
    return patterns;
}

/* ---- matching ---- */

struct line_match {
    pcre2_code *code;
    pcre2_match_data *data;
    const char *line;
    bool names_event;
};

/* Returns the text of the first group with that name that matched, or no text. */
static struct text group_text(const struct line_match *match, const char *name)
{
    PCRE2_SPTR first;
    PCRE2_SPTR last;
    int size = pcre2_substring_nametable_scan(match->code, (PCRE2_SPTR)name, &first, &last);
    const size_t *places = pcre2_get_ovector_pointer(match->data);

    for (PCRE2_SPTR entry = first; size > 0 && entry <= last; entry += size) {
        size_t number = (size_t)entry[0] << 8 | entry[1]; /* an entry starts with the number of its group */
        if (number < pcre2_get_ovector_count(match->data) && places[2 * number] != PCRE2_UNSET) {
            return (struct text){match->line + places[2 * number],
                                 places[2 * number + 1] - places[2 * number]};
        }
    }
    return (struct text){};
}

static int64_t number_of(struct text digits)
{
    int64_t number;

    return text_to_int(digits, 0, INT64_MAX, &number) ? number : LOG_RECORD_NO_NUMBER;
}

/* A value that is not JSON becomes a string. */
static struct text value_of(struct log_line_reader *reader, struct text value)
{
    if (value.bytes == nullptr) {
        return value;
    }
    buffer_clear(&reader->json);
    json_add_value(&reader->json, "{\"value\":", value);
    buffer_add_char(&reader->json, '}');
    bool is_json = json_object_read(&reader->object, buffer_text(&reader->json), nullptr) == 0 &&
                   reader->object.count == 1;
    const struct json_member string = {.text = value, .kind = JSON_STRING};
    return log_record_value(&reader->value, is_json ? &reader->object.members[0] : &string);
}

static struct text event_of(const struct line_match *match)
{
    struct text logged = group_text(match, "event");

    for (size_t i = 0; match->names_event && i < COUNT_OF(event_groups); i++) {
        if (group_text(match, event_groups[i]).bytes != nullptr) {
            return text_of(event_groups[i]);
        }
    }
    if (logged.bytes != nullptr) {
        return logged;
    }
    return text_of(group_text(match, "leader").bytes != nullptr ? "leader" : "deliver");
}

/* The group `node`, else the container in Compose's prefix, else the name of the file. */
static struct text node_of(const struct line_match *match, struct log_line_reader *reader, struct text line)
{
    struct text node = group_text(match, "node");
    const char *bar = memchr(line.bytes, '|', line.length);

    if (node.length > 0 && reader->dialect.node_place.word == 0) {
        reader->dialect.node_place = name_place_of(line, node);
    }
    if (node.bytes == nullptr && bar != nullptr && bar > line.bytes && bar[-1] == ' ') {
        node = text_trim((struct text){line.bytes, (size_t)(bar - line.bytes)});
    }
    return node.bytes != nullptr ? node : text_of(reader->file);
}

static void add_to_name(struct buffer *name, struct text part)
{
    if (name->length > 0 && part.length > 0) {
        buffer_add_char(name, ' ');
    }
    buffer_add_text(name, part);
}

/* Returns the BY_* bits of the groups that the line has. */
static unsigned matched_groups(const struct log_record *record, struct text seq)
{
    unsigned groups = 0;

    if (record->message_uuid.bytes != nullptr) {
        groups |= BY_UUID;
    }
    if (record->sender_id.bytes != nullptr) {
        groups |= BY_SENDER;
    }
    if (seq.bytes != nullptr) {
        groups |= BY_SEQ;
    }
    return groups;
}

/* Identifies the command by its uuid, else by its sender and seq, else by its sender and content. */
static void name_command(struct log_line_reader *reader, struct text seq, struct log_record *record)
{
    unsigned groups = matched_groups(record, seq);

    if (text_is_one_of(record->event, "send deliver")) {
        reader->dialect.present |= groups;
        reader->dialect.absent |= ~groups;
    }
    if (text_is(record->event, "deliver")) {
        reader->dialect.absent_in_deliveries |= ~groups;
    }
    groups &= ~reader->dialect.ignored_groups;
    if (groups & BY_UUID) {
        return;
    }
    buffer_clear(&reader->name);
    buffer_reserve(&reader->name, 1); /* an empty id must not be nullptr */
    if (groups & BY_SENDER) {
        add_to_name(&reader->name, record->sender_id);
    }
    if (groups & BY_SEQ) {
        add_to_name(&reader->name, seq);
        record->named_by_seq = true;
    } else {
        add_to_name(&reader->name, record->command_type);
        add_to_name(&reader->name, record->key);
        add_to_name(&reader->name, record->value);
        record->unnamed = true;
    }
    record->message_uuid = buffer_text(&reader->name);
}

static enum log_line_kind fill(struct log_line_reader *reader, const struct line_match *match,
                               struct text line, struct log_record *record)
{
    struct text seq = group_text(match, "seq");

    *record = log_record_empty();
    record->format = RECORD_BY_PATTERN;
    record->ts = group_text(match, "time");
    record->event = event_of(match);
    record->node = node_of(match, reader, line);
    record->ordem_local = number_of(group_text(match, "order"));
    record->message_uuid = group_text(match, "uuid");
    record->sender_id = group_text(match, "sender");
    record->key = group_text(match, "key");
    record->value = value_of(reader, group_text(match, "value"));
    record->command_type = group_text(match, "command");
    record->leader = group_text(match, "leader");
    if (log_record_check(reader, record) != LOG_LINE_RECORD || text_has_control(seq)) {
        return LOG_LINE_DAMAGED;
    }
    if (text_is_one_of(record->event, "start ready stop request enter leave leader elect")) {
        record->role = group_text(match, "role");
        return LOG_LINE_RECORD;
    }
    if (reader->dialect.skips_sends && text_is(record->event, "send")) {
        record->event = text_of("submit"); /* no verdict uses this event */
    }
    if (record->command_type.bytes == nullptr && record->value.bytes != nullptr) {
        record->command_type = text_of("SET");
    }
    /* A uuid lets the history find the sender from the send lines, even if other nodes relay the command. */
    bool has_uuid = record->message_uuid.bytes != nullptr && !(reader->dialect.ignored_groups & BY_UUID);
    bool needs_sender =
        !has_uuid && record->sender_id.bytes == nullptr && !(reader->dialect.ignored_groups & BY_SENDER);
    if (needs_sender && text_is(record->event, "send")) {
        record->sender_id = record->node;
    }
    record->seq = number_of(seq);
    name_command(reader, seq, record);
    return LOG_LINE_RECORD;
}

static void note_unused(struct unused *unused, const struct line_match *match,
                        const struct log_record *record)
{
    for (struct unknown_group *group = unused->groups; group < unused->groups + unused->group_count;
         group++) {
        uint64_t hash = random_hash(group_text(match, group->name));
        group->varies |= unused->has_line && hash != group->hash;
        group->hash = hash;
    }
    unused->has_line = true;
    unused->has_bad_order |=
        record->ordem_local == LOG_RECORD_NO_NUMBER && group_text(match, "order").length > 0;

    struct text event = record->event;
    bool is_known = is_event_group(event) || text_is_one_of(event, OTHER_EVENTS);
    if (!is_known && unused->event_count < UNKNOWN_MAX) {
        char *quoted = STRING_OF(" \"%.*s\"", text_precision(event, QUOTED_MAX), event.bytes);
        text_make_printable(quoted);
        if (strstr(buffer_string(&unused->events), quoted) == nullptr) {
            buffer_add_string(&unused->events, quoted);
            unused->event_count++;
        }
    }
}

enum log_line_kind log_patterns_match(const struct log_patterns *patterns, struct log_line_reader *reader,
                                      struct text line, struct log_record *record)
{
    for (size_t i = 0; i < patterns->count; i++) {
        int count = pcre2_match(patterns->items[i], (PCRE2_SPTR)line.bytes, line.length, 0, 0,
                                patterns->match, patterns->limits);
        if (count >= 0) {
            struct line_match match = {patterns->items[i], patterns->match, line.bytes,
                                       patterns->names_event[i]};
            enum log_line_kind kind = fill(reader, &match, line, record);
            if (patterns == reader->patterns) {
                note_unused(patterns->unused, &match, record);
            }
            return kind;
        }
        if (count != PCRE2_ERROR_NOMATCH) {
            bool blames_pattern = patterns == reader->patterns && text_is_utf8(line);
            reader->pattern_error = blames_pattern ? count : 0;
            return LOG_LINE_DAMAGED;
        }
    }
    return LOG_LINE_FOREIGN;
}

/* ---- what the lab cannot use ---- */

static void warn(const char *sentence)
{
    struct buffer lines = {};

    wrap_paragraph(&lines, "lab: ", sentence);
    fputs(buffer_string(&lines), stderr);
    buffer_free(&lines);
}

void log_patterns_warn(const struct log_patterns *patterns)
{
    struct unused *unused = patterns->unused;
    struct buffer groups = {};
    struct buffer events = {};

    for (size_t i = 0; i < COUNT_OF(event_groups); i++) {
        buffer_add_format(&events, " %s", event_groups[i]);
    }
    for (size_t i = 0; i < unused->group_count; i++) {
        if (unused->groups[i].varies) {
            buffer_add_format(&groups, " \"%s\"", unused->groups[i].name);
        }
    }
    if (groups.length > 0) {
        warn(STRING_OF(_("--lines ignores these groups:%s. It can use: %s%s"), buffer_string(&groups),
                       KNOWN_GROUPS, buffer_string(&events)));
    }
    if (unused->event_count > 0) {
        warn(STRING_OF(_("--lines ignores these events:%s. To read one, put its word into a group, as in "
                         "(?<deliver>applies). It can use:%s"),
                       buffer_string(&unused->events), buffer_string(&events)));
    }
    if (unused->has_bad_order) {
        warn(_("--lines ignores the group \"order\" where it is not a whole number"));
    }
    buffer_free(&groups);
    buffer_free(&events);
}

bool log_patterns_may_ignore_node(const struct log_patterns *patterns)
{
    bool ignores_group = false;
    bool has_node = false;

    for (size_t i = 0; i < patterns->unused->group_count; i++) {
        ignores_group |= patterns->unused->groups[i].varies;
    }
    for (size_t i = 0; i < patterns->count; i++) {
        has_node |= has_group(patterns->items[i], "node");
    }
    return ignores_group && !has_node;
}

/* Returns the text of an unknown group, if that may be the event or the id that the line's pattern lacks. A
 * time of day is neither, and a number is no event. */
static struct text find_stand_in(const struct log_patterns *patterns, struct text line, const char *group)
{
    size_t i = 0;
    struct date_habits dates = {};
    int64_t time_us;

    while (i < patterns->count && pcre2_match(patterns->items[i], (PCRE2_SPTR)line.bytes, line.length, 0, 0,
                                              patterns->match, patterns->limits) < 0) {
        i++;
    }
    if (i == patterns->count) {
        return text_of("");
    }
    pcre2_code *code = patterns->items[i];
    struct text text = group_text(&(struct line_match){code, patterns->match, line.bytes}, group);
    enum log_time_kind kind = text.length > 0 ? log_time_read(text, &dates, &time_us) : LOG_TIME_UNKNOWN;
    bool has_event = patterns->names_event[i] || has_group(code, "event");
    bool has_id = has_group(code, "uuid") || (has_group(code, "sender") && has_group(code, "seq"));
    bool may_be_event = !has_event && kind == LOG_TIME_UNKNOWN;
    bool may_be_id = !has_id && kind != LOG_TIME_OF_CLOCK;
    return may_be_event || may_be_id ? text : text_of("");
}

bool log_patterns_may_confuse(const struct log_patterns *patterns, struct text one, struct text other)
{
    for (size_t i = 0; i < patterns->unused->group_count; i++) {
        const char *group = patterns->unused->groups[i].name;
        if (!text_equal(find_stand_in(patterns, one, group), find_stand_in(patterns, other, group))) {
            return true;
        }
    }
    return false;
}

/* ---- explaining a failure ---- */

int log_patterns_refuse(const struct log_line_reader *reader, const char *file, uint32_t line,
                        struct error *error)
{
    char why[120];

    pcre2_get_error_message(reader->pattern_error, (PCRE2_UCHAR *)why, sizeof why);
    return error_set(error, ERROR_CONFIG,
                     "--lines: the pattern fails on line %u of %s (%s): avoid nested repetitions", line, file,
                     why);
}

/* The furthest point of a pattern that a match reached. */
struct mismatch {
    size_t in_pattern;
    struct text rest; /* the part of the line that was not matched yet */
    unsigned steps;
};

static int record_progress(pcre2_callout_block *at, void *data)
{
    struct mismatch *furthest = data;

    if (at->pattern_position > furthest->in_pattern) {
        furthest->in_pattern = at->pattern_position;
        furthest->rest = (struct text){(const char *)at->subject + at->current_position,
                                       at->subject_length - at->current_position};
    }
    furthest->steps++;
    return furthest->steps < KNOWN_STEPS_MAX ? 0 : PCRE2_ERROR_CALLOUT;
}

void log_patterns_explain(const struct log_patterns *patterns, struct text lines, struct buffer *out)
{
    pcre2_match_context *context = pcre2_match_context_create(nullptr);
    struct mismatch best = {.rest = text_of("")};
    struct text expected = text_of("");
    unsigned best_line = 0;

    for (size_t i = 0; i < patterns->count; i++) {
        int code;
        size_t at;
        pcre2_code *traced =
            pcre2_compile((PCRE2_SPTR)patterns->texts[i], PCRE2_ZERO_TERMINATED,
                          OPTIONS | PCRE2_AUTO_CALLOUT | PCRE2_NO_START_OPTIMIZE, &code, &at, nullptr);
        struct text rest = lines;
        for (unsigned number = 1; rest.length > 0; number++) {
            struct mismatch here = {.rest = text_take(&rest, '\n')};
            pcre2_set_callout(context, record_progress, &here);
            pcre2_match(traced, (PCRE2_SPTR)here.rest.bytes, here.rest.length, 0, 0, patterns->match,
                        context);
            if (best_line == 0 || here.in_pattern > best.in_pattern) {
                best = here;
                best_line = number;
                expected = text_cut(text_of(patterns->texts[i] + here.in_pattern), QUOTED_MAX);
            }
        }
        pcre2_code_free(traced);
    }
    pcre2_match_context_free(context);
    struct text found = text_cut(best.rest, QUOTED_MAX);
    buffer_add_format(out, _("line %u stops matching at \"%.*s\", where the pattern expects \"%.*s\""),
                      best_line, (int)found.length, found.bytes, (int)expected.length, expected.bytes);
}

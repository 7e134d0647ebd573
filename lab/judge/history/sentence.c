#include "lab/judge/history/sentence.h"

#include "common/base/words.h"
#include "lab/base/shortening.h"

#include <sys/param.h>

#define VALUE_MAX 60 /* columns; longer values are shortened */

/* A shortened value still differs from this many texts before and after it in the logs. A comparison with all
 * texts would take quadratic time in an export of all events. */
#define NEIGHBOURS 200

/* A command as a clause shows it. */
struct mention {
    uint32_t command;
    const struct command_record *record; /* nullptr if the part of the clause is no command */
};

static struct mention mention_in(const struct history *history, const struct sentence_part *part)
{
    if (part->describe == describe_command) {
        return (struct mention){part->number, &history->commands[part->number]};
    }
    if (part->describe == describe_logged) {
        return (struct mention){history->events[part->number].command,
                                history_command_at(history, part->number)};
    }
    return (struct mention){};
}

/* True for two commands that a reader would take for one. A command without content is shown by its id. */
static bool look_alike(struct mention one, struct mention other)
{
    if (one.record == nullptr || one.command == other.command || !command_has_content(one.record)) {
        return false;
    }
    return one.record->type_name == other.record->type_name && one.record->key == other.record->key &&
           one.record->value == other.record->value;
}

void sentence_add_parts(struct buffer *out, const struct history *history, const char *clause,
                        const struct sentence_part *parts)
{
    struct mention previous = {};

    for (const char *c = clause; *c != '\0'; c++) {
        if (*c != '{') {
            buffer_add_char(out, *c);
            continue;
        }
        const struct sentence_part *part = &parts[c[1] - '1']; /* "{1}" to "{9}" */
        if (part->describe != nullptr) {
            part->describe(out, history, part->number);
        } else {
            buffer_add_text(out, part->text);
        }
        struct mention mention = mention_in(history, part);
        if (mention.record != nullptr) {
            buffer_add_string(out, look_alike(previous, mention) ? _(" (their ids differ)") : "");
            previous = mention;
        }
        c += 2;
    }
}

void describe_count(struct buffer *out, const struct history *, int64_t count)
{
    buffer_add_int(out, count);
}

void describe_name(struct buffer *out, const struct history *history, int64_t text)
{
    buffer_add_text(out, history_text(history, text));
}

void describe_value(struct buffer *out, const struct history *history, int64_t value)
{
    struct shortening shortening = {.text = history_text(history, value)};

    if (shortening.text.length > VALUE_MAX) {
        int64_t end = MIN(value + NEIGHBOURS, (int64_t)history->texts.count);
        for (int64_t other = MAX(value - NEIGHBOURS, 0); other < end; other++) {
            shortening_compare(&shortening, history_text(history, other));
        }
    }
    shortening_add(out, &shortening, VALUE_MAX);
}

void describe_other_keys(struct buffer *out, const struct history *history, uint32_t event)
{
    const struct other_key *other;

    buffer_add_char(out, '{');
    for (uint32_t i = 0; (other = history_other_key(history, event, i)) != nullptr; i++) {
        buffer_add_string(out, i > 0 ? "," : "");
        json_write_string(out, history_text(history, other->key));
        buffer_add_string(out, other->value != NAMES_NONE ? ":" : ":null");
        describe_value(out, history, other->value);
    }
    buffer_add_char(out, '}');
}

void describe_process(struct buffer *out, const struct history *history, int64_t process)
{
    describe_name(out, history, history->processes[process].name);
}

void describe_writer(struct buffer *out, const struct history *history, int64_t event)
{
    describe_process(out, history, history->events[event].process);
}

/* `record` has the fields of the command. Without any field, the command's id names it. */
static void describe_record(struct buffer *out, const struct history *history, uint32_t command,
                            const struct command_record *record)
{
    struct text id = names_text(&history->uuids, command);

    if (!command_has_content(record) && id.length > 0) {
        buffer_add_text(out, text_cut(id, VALUE_MAX));
        return;
    }
    if (record->type_name == NAMES_NONE) {
        buffer_add_string(out, _("command"));
    } else {
        describe_name(out, history, record->type_name);
    }
    if (record->key != NAMES_NONE) {
        buffer_add_char(out, ' ');
        describe_name(out, history, record->key);
    }
    if (record->value != NAMES_NONE) {
        buffer_add_char(out, '=');
        describe_value(out, history, record->value);
    }
}

void describe_command(struct buffer *out, const struct history *history, int64_t command)
{
    describe_record(out, history, command, &history->commands[command]);
}

void describe_logged(struct buffer *out, const struct history *history, int64_t event)
{
    describe_record(out, history, history->events[event].command, history_command_at(history, event));
}

void describe_kept_write(struct buffer *out, const struct history *history, int64_t event)
{
    const struct event *line = &history->events[event];
    const struct command_record write = {.type_name = line->kept.type_name,
                                         .key = line->kept.key,
                                         .value = line->kept.value};

    describe_record(out, history, HISTORY_NONE, &write);
}

void describe_place(struct buffer *out, const struct history *history, int64_t event)
{
    const struct event *line = &history->events[event];

    sentence_add(out, history, line->command != HISTORY_NONE ? _("number {1} ({2})") : _("number {1}"),
                 the_count(line->seq), the_command(line->command));
}

void describe_intervention(struct buffer *out, const struct history *history, uint32_t event)
{
    const struct event *line = &history->events[event];

    if (event_is_intervention(line) || line->kind == EVENT_LEADER) {
        describe_name(out, history, line->target);
    } else if (line->kind == EVENT_RECOVER && line->recover.installed) {
        sentence_add(out, history, _("from {1}"), the_name(line->recover.from));
    }
}

#include "course/engine/real_command/real_words.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/real/real_view.h"

const char *real_words_mark(enum real_outcome outcome)
{
    static const char *const marks[] = {[REAL_NOT_TRIED] = "–",
                                        [REAL_HOLDS] = "✓",
                                        [REAL_UNKNOWN] = "?",
                                        [REAL_VIOLATED] = "✗"};

    return marks[outcome];
}

const char *real_words_json_outcome(enum real_outcome outcome)
{
    static const char *const words[] = {[REAL_NOT_TRIED] = "not_applicable",
                                        [REAL_HOLDS] = "holds",
                                        [REAL_UNKNOWN] = "unknown",
                                        [REAL_VIOLATED] = "violated"};

    return words[outcome];
}

const char *real_words_name_run(const struct real_result *result, const struct real_run *run)
{
    const struct real_options *options = result->setup->options;
    struct buffer name = {};

    if (options->rival_count > 0) {
        buffer_add_format(&name, "%s, ", real_options_name_program(run->setup->options));
    }
    buffer_add_format(&name, _("%d nodes"), run->conditions.size);
    if (options->repeats > 1) {
        buffer_add_format(&name, _(", seed %llu"), (unsigned long long)run->seed);
    }
    return symbol_take(&name)->string;
}

void real_words_heading(const struct real_result *result, struct buffer *out)
{
    buffer_add_format(out, _("%s on real processes and sockets"),
                      wording_choose(result->setup->exercise->title));
}

void real_words_verdict(const struct real_result *result, int guarantee, struct buffer *out)
{
    const struct judged_run *judged = real_result_deciding_run(result, guarantee);
    const struct real_verdict *verdict = &judged->verdicts[guarantee];
    bool holds_elsewhere = judged != real_result_worst_run(result, guarantee);

    buffer_add_string(out, wording_choose(result->setup->exercise->guarantees[guarantee].title));
    if (result->run_count > 1 && (verdict->outcome > REAL_HOLDS || holds_elsewhere)) {
        buffer_add_format(out, " (%s)", real_words_name_run(result, &judged->run));
    }
    if (verdict->finding[0] != '\0') {
        buffer_add_format(out, ": %s", verdict->finding);
    }
}

void real_words_event(const struct real_run *run, const struct real_event *event, struct buffer *out)
{
    static const char *const words[REAL_EVENT_KINDS] = {
        [REAL_START] = N_("starts"),
        [REAL_REQUEST] = N_("is asked:"),
        [REAL_FINALLY] = N_("is asked:"),
        [REAL_CRASH] = N_("is killed"),
        [REAL_PAUSE] = N_("is frozen"),
        [REAL_RESUME] = N_("continues"),
        [REAL_PARTITION] = N_("a partition cuts off"),
        [REAL_HEAL] = N_("the partition heals"),
        [REAL_CALM] = N_("From here on, nothing fails"),
        [REAL_ERROR] = N_("fails"),
        [REAL_EXIT] = N_("ends"),
    };
    bool is_output = event->kind == REAL_OUTPUT && real_view_has_output(run, event);
    bool has_given = event->kind == REAL_START && event->body->length > strlen("{}");

    if (words[event->kind] != nullptr) {
        buffer_add_string(out, _(words[event->kind]));
    }
    if (is_output || has_given || event->kind == REAL_REQUEST || event->kind == REAL_FINALLY ||
        event->kind == REAL_PARTITION) {
        buffer_add_string(out, is_output ? "" : " ");
        body_show(out, symbol_text(event->body));
    }
}

const char *real_words_time(int64_t us)
{
    char number[WORDS_NUMBER_MAX];

    if (us >= 1000000) {
        return STRING_KEPT("%s s", words_number(number, (double)us / 1e6, 1));
    }
    return us == REAL_NO_WAIT ? "–"
                              : STRING_KEPT("%s ms", words_number(number, (double)us / 1e3, us < 100000));
}

const char *real_words_caveat(void)
{
    return _("A real run tries one order of events. lab try tries thousands, and grades come from it.");
}

#include "course/engine/real_command/real_problems.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/real/real_view.h"
#include "course/engine/real_command/real_words.h"

#define QUOTE_COLUMNS 200
#define MIB           (1024 * 1024)

/* The problem is one of the last run. */
static void add_problem(struct real_result *result, const char *sentence)
{
    const struct real_options *options = result->runs[result->run_count - 1].run.setup->options;

    if (options->rival_count > 0) {
        sentence = STRING_KEPT("%s: %s", real_options_name_program(options), sentence);
    }
    for (size_t i = 0; i < result->problems.count; i++) {
        if (strcmp(result->problems.items[i], sentence) == 0) {
            return;
        }
    }
    arguments_add(&result->problems, LIST_OF(sentence));
}

static const char *quote(const struct symbol *text)
{
    return body_shown_text(symbol_text(text), QUOTE_COLUMNS);
}

static const char *word_deafness(const struct real_run *run, const struct real_event *event)
{
    if (event->body != nullptr) {
        return STRING_KEPT(
            _("%s listens only on the address %s, but the lab connects to 127.0.0.1. Listen on "
              "127.0.0.1, or on 0.0.0.0."),
            node_name(event->node), quote(body_string(symbol_text(event->body))));
    }
    return STRING_KEPT(_("%s did not listen on its PORT within %s, so the addresses in PEERS lead nowhere."),
                       node_name(event->node),
                       real_words_time((int64_t)run->setup->options->timeout_ms * 1000));
}

static bool gave_output(const struct real_run *run, int node)
{
    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->stage.count;
         event++) {
        if (event->kind == REAL_OUTPUT && event->node == node && real_view_has_output(run, event)) {
            return true;
        }
    }
    return false;
}

/* A program that gives its outputs properly may mention them in its log, too. */
static const char *word_almost_output(const struct real_run *run, const struct real_event *event)
{
    if (gave_output(run, event->node)) {
        return nullptr;
    }
    return STRING_KEPT(
        _("An output is a JSON object with double quotes, alone on its line. So this line of %s "
          "counts as its log: %s"),
        node_name(event->node), quote(body_string(symbol_text(event->body))));
}

static const char *word_exit(const struct real_event *event)
{
    struct buffer out = {};
    const struct symbol *last_line = body_string(symbol_text(event->body));

    buffer_add_format(&out,
                      _("%s ended by itself, with the status %d. A node must run until the lab ends it."),
                      node_name(event->node), (int)event->status);
    if (last_line->length > 0) {
        buffer_add_format(&out, " %s ", _("Its last line:"));
        body_show_text(&out, symbol_text(last_line), QUOTE_COLUMNS);
    }
    return symbol_take(&out)->string;
}

static const char *word_conduct(const struct real_run *run, const struct real_event *event)
{
    const char *node = event->node >= 0 ? node_name(event->node) : "";

    switch (event->kind) {
    case REAL_EXIT:
        return word_exit(event);
    case REAL_DOES_NOT_LISTEN:
        return word_deafness(run, event);
    case REAL_ALMOST_OUTPUT:
        return word_almost_output(run, event);
    case REAL_TELLS_ITS_PORT:
        return STRING_KEPT(
            _("%s sent the number of its PORT to %s, and got nothing from there through the lab. "
              "Messages straight to a PORT are not counted, delayed or lost. Answer to the "
              "address that a message came from, or to one in PEERS."),
            node, node_name(event->peer));
    case REAL_PRINTS_TOO_MUCH:
        return STRING_KEPT(_("%s printed more than the limit of %d MiB, so the lab ended the run."), node,
                           (int)(event->bytes / MIB));
    case REAL_SENDS_TOO_MUCH:
        return STRING_KEPT(
            _("%s sent so much that more than the limit of %d MiB was under way, so the lab ended "
              "the run."),
            node, (int)(event->bytes / MIB));
    case REAL_DOES_NOT_FLUSH:
        return STRING_KEPT(
            _("%s wrote its outputs only when it ended. Flush each line: print(…, flush=True) in Python, "
              "fflush(stdout) in C."),
            node);
    case REAL_LEAVES_CHILDREN:
        return STRING_KEPT(
            _("%s left child processes behind, and the lab has ended them. Keep the program in the "
              "foreground, without & or a daemon."),
            node);
    case REAL_USES_RMI:
        return _("RMI opens connections of its own, which do not lead through the lab. So only crashes and "
                 "pauses were tried, and no messages were counted.");
    default:
        return nullptr;
    }
}

static bool has_event(const struct real_run *run, enum real_event_kind kind)
{
    for (size_t i = 0; i < run->stage.count; i++) {
        if (run->stage.events[i].kind == kind) {
            return true;
        }
    }
    return false;
}

static void find_traffic_problems(struct real_result *result, const struct judged_run *judged)
{
    const struct real_run *run = &judged->run;
    const struct conditions *conditions = &run->conditions;
    bool has_streams = false;

    for (size_t i = 0; i < run->count; i++) {
        has_streams |= run->stage.events[i].kind == REAL_SEND && !run->stage.events[i].is_datagram;
    }
    bool is_stuck = has_event(run, REAL_ALMOST_OUTPUT) && !has_event(run, REAL_OUTPUT);
    if (judged->cost.messages == 0 && !has_event(run, REAL_USES_RMI) && !is_stuck) {
        add_problem(result, _("No traffic passed through the addresses in PEERS. So only crashes and pauses "
                              "were tried."));
    } else if (has_streams && (conditions->loses || conditions->duplicates || conditions->reorders)) {
        add_problem(result,
                    _("TCP repairs losses, duplicates and reordering, so the lab applied them only to "
                      "UDP."));
    }
}

static void find_output_problems(struct real_result *result, const struct judged_run *judged)
{
    const struct real_run *run = &judged->run;
    bool has_other_cause = has_event(run, REAL_ALMOST_OUTPUT) || has_event(run, REAL_DOES_NOT_LISTEN);

    if (!has_event(run, REAL_OUTPUT) && !has_other_cause) {
        add_problem(result,
                    _("The program wrote no output. An output is a JSON object with a \"type\", on one "
                      "line of standard output, and must be flushed."));
    }
    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->count;
         event++) {
        if (event->kind == REAL_OUTPUT &&
            exercise_find_output(run->setup->exercise, event->type) == nullptr) {
            add_problem(result,
                        STRING_KEPT(_("The exercise has no output \"%s\", so such lines count as the log."),
                                    quote(event->type)));
            return;
        }
    }
}

void real_problems_find(struct real_result *result)
{
    const struct judged_run *judged = &result->runs[result->run_count - 1];
    const struct real_run *run = &judged->run;
    unsigned reported = 0; /* one node is enough for each kind */

    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->stage.count;
         event++) {
        bool is_explained = event->kind == REAL_EXIT && has_event(run, REAL_ERROR);
        if (has_bit(reported, event->kind) || is_explained) {
            continue;
        }
        const char *sentence = word_conduct(run, event);
        if (sentence != nullptr) {
            add_problem(result, sentence);
            reported |= BIT_OF(event->kind);
        }
    }
    if (run->count > REAL_EVENTS_MAX) {
        add_problem(result, STRING_KEPT(_("The run reached the limit of %d events, so the lab ended it. Is a "
                                          "loop sending or printing without a pause?"),
                                        REAL_EVENTS_MAX));
    }
    if (run->has_missed_fault) {
        add_problem(result, _("No running node was the leader, so the lab left out a fault."));
    }
    if (run->setup->options->has_program && !has_event(run, REAL_EXIT) &&
        !has_event(run, REAL_PRINTS_TOO_MUCH) && !has_event(run, REAL_SENDS_TOO_MUCH)) {
        find_output_problems(result, judged);
        find_traffic_problems(result, judged);
    }
    if (!judged_run_has_evidence(judged) && run->ending != REAL_ENDS_EARLY) {
        add_problem(
            result,
            _("The run tested no guarantee of the exercise. If the program is slow, raise --timeout."));
    }
}

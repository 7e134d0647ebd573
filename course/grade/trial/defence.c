#include "course/grade/trial/defence.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/grade/base/html.h"
#include "course/grade/trial/defence_runs.h"
#include "lab/base/encoding.h"

#include <stdlib.h>

#define CONTEXT_LINES 10 /* before a line that ran, unless an empty line comes first */

#define STYLE                                                                                                \
    "<style>.run{font-size:.9em;line-height:1.3}.run td{padding:.1em 1em .1em 0}.run small{display:block;"   \
    "margin-left:1.5em;font-size:1em;opacity:.7}.asked{font-weight:bold}summary{cursor:pointer}"             \
    "mark{background:#e8c00055;color:inherit}pre i{opacity:.7}pre{white-space:pre-wrap}</style>"

/* ---- the run ---- */

/* The program's prints could give the answer away. */
static bool is_print(const struct story_line *line)
{
    return line->kind == LINE_DETAIL && line->text[0] == '|';
}

static bool is_mere_start(const struct story_line *line)
{
    return line->kind == LINE_STEP && strcmp(line->text, _("starts")) == 0 && line[1].kind != LINE_DETAIL;
}

/* A failing run is shown up to its violation. Any other ends before the actions that the student must tell.
 */
static void add_run(struct buffer *out, const struct question *question)
{
    const struct story *story = &question->story;
    const struct story_line *asked = question->asked;
    const struct story_line *end = question->is_of_failure ? story->parts + story->part_count : asked + 1;

    buffer_add_string(out, "<table class=\"run\">");
    for (const struct story_line *line = story->parts; line < end; line++) {
        if (is_print(line) || (line != asked && line + 1 < end && is_mere_start(line))) {
            continue;
        }
        if (line->kind == LINE_STEP) {
            buffer_add_string(out, line == asked ? "<tr class=\"asked\">" : "<tr>");
            html_add_element(out, "td", line->number);
            html_add_element(out, "td", line->time != nullptr ? line->time : "");
            html_add_element(out, "td", node_name(story->journal[line->first].node));
            buffer_add_string(out, "<td>");
            html_add_element(out, "span", line->text);
        } else if (line->kind == LINE_DETAIL) {
            html_add_element(out, "small", line->text);
        } else {
            buffer_add_string(out, "<tr><td><td><td colspan=\"2\">");
            html_add_element(out, "i", line->text);
        }
    }
    buffer_add_string(out, "</table>");
}

static void add_actions(struct buffer *out, const struct story *story, const struct story_line *asked)
{
    const struct story_line *end = story->parts + story->part_count;
    bool acts = false;

    buffer_add_string(out, "<ul>");
    for (const struct story_line *line = asked + 1; line < end && line->kind == LINE_DETAIL; line++) {
        if (!is_print(line)) {
            html_add_element(out, "li", line->text);
            acts = true;
        }
    }
    if (!acts) {
        html_add_element(out, "li", _("It sends and outputs nothing. At most its variables change."));
    }
    buffer_add_string(out, "</ul>");
}

static void add_contrast(struct buffer *out, struct contrast contrast)
{
    const struct reaction *reaction = contrast.reaction;

    html_add_element(out, "p", STRING_OF(_("If the message were %s instead:"), body_shown(contrast.message)));
    buffer_add_string(out, "<ul>");
    for (const struct node_action *at = reaction->actions; at < reaction->actions + reaction->count; at++) {
        if (at->kind == NODE_SENDS && at->to >= 0) {
            html_add_element(out, "li",
                             STRING_OF(_("sends %s to %s"), body_shown(at->body), node_name(at->to)));
        } else if (at->kind == NODE_SAVES) {
            html_add_element(out, "li", STRING_OF(_("saves %s=%s"), at->name->string, body_shown(at->body)));
        } else if (at->kind == NODE_OUTPUTS) {
            html_add_element(out, "li", STRING_OF("⇒ %s", body_shown(at->body)));
        }
    }
    if (step_outcome(reaction) == 0) {
        html_add_element(out, "li", _("It sends and outputs nothing. At most its variables change."));
    }
    buffer_add_string(out, "</ul>");
}

/* ---- the lines that ran ---- */

/* Repeats the events that the step's node has got since its start. Returns nullptr after a fatal error. */
static const struct reaction *trace_step(struct harness *harness, const struct story *story, size_t step)
{
    struct node_event *events = memory_new_zeroed(step + 1, sizeof *events);
    int node = story->journal[step].node;
    size_t count = 0;

    for (const struct happening *at = story->journal; at <= story->journal + step; at++) {
        if (at->kind == HAPPENED_MOVE && at->node == node && at->event.content != nullptr) {
            count = at->event.kind == ON_START ? 0 : count;
            events[count++] = at->event;
        }
    }
    const struct reaction *reaction = host_trace_lines(&harness->host, node, events, count);
    free(events);
    return reaction;
}

static bool names_lines(const struct reaction *traced)
{
    for (size_t i = 0; i < traced->count; i++) {
        if (traced->actions[i].kind == NODE_RUNS_LINE) {
            return true;
        }
    }
    return false;
}

/* Java and C name a file without its folder. */
static bool has_run(const struct reaction *traced, const char *file, int line)
{
    const char *place = STRING_OF("%s:%d", file, line);

    for (size_t i = 0; i < traced->count; i++) {
        const struct node_action *action = &traced->actions[i];
        if (action->kind == NODE_RUNS_LINE && (strcmp(action->name->string, place) == 0 ||
                                               strcmp(action->name->string, path_name(place)) == 0)) {
            return true;
        }
    }
    return false;
}

/* Python's library follows the name of a line with each value that the line's conditions have tested. */
static void add_tested_values(struct buffer *out, const struct reaction *traced, const char *file, int line)
{
    bool is_first = true;

    for (const struct node_action *at = traced->actions; at < traced->actions + traced->count; at++) {
        struct text value = at->kind == NODE_RUNS_LINE ? symbol_text(at->name) : text_of("");
        if (text_skip(&value, STRING_OF("%s:%d ", file, line))) {
            buffer_add_string(out, is_first ? "      <i>↳ " : ";  ");
            diagram_add_escaped(out, value);
            is_first = false;
        }
    }
    buffer_add_string(out, is_first ? "" : "</i>\n");
}

/* True if a line that ran follows in the same paragraph. `rest` begins with the line `number`. */
static bool is_context(const struct reaction *traced, const char *file, struct text rest, int number)
{
    for (int ahead = 0; ahead <= CONTEXT_LINES && text_trim(text_take(&rest, '\n')).length > 0; ahead++) {
        if (has_run(traced, file, number + ahead)) {
            return true;
        }
    }
    return false;
}

/* The function for an event, up to its closing brace. It is empty if the code has none. */
static struct text find_handler(const char *code, enum node_event_kind event)
{
    static const char *const names[][2] = {[ON_START] = {"on_start(", "onStart("},
                                           [ON_MESSAGE] = {"on_message(", "onMessage("},
                                           [ON_TIMER] = {"on_timer(", "onTimer("},
                                           [ON_REQUEST] = {"on_request(", "onRequest("}};
    const char *start = strstr(code, names[event][0]);

    start = start != nullptr ? start : strstr(code, names[event][1]);
    int depth = 0;
    for (const char *at = start; at != nullptr && *at != '\0'; at++) {
        depth += (*at == '{') - (*at == '}');
        if (*at == '}' && depth == 0) {
            return (struct text){start, (size_t)(at + 1 - start)};
        }
    }
    return (struct text){code, 0};
}

/* Appends the lines that ran with their context, and the lines that overlap `part` of the code. */
static void add_lines(struct buffer *out, const char *file, const char *code, const struct reaction *traced,
                      struct text part)
{
    struct text rest = text_of(code);
    int last_shown = 0;

    for (int number = 1; rest.length > 0; number++) {
        bool is_shown = is_context(traced, file, rest, number);
        struct text line = text_take(&rest, '\n');
        bool is_in_part = line.bytes < part.bytes + part.length && line.bytes + line.length >= part.bytes;
        if (!is_shown && !is_in_part) {
            continue;
        }
        if (last_shown == 0) {
            html_add_element(out, "p", file);
            buffer_add_string(out, "<pre>");
        } else if (last_shown < number - 1) {
            buffer_add_char(out, '\n');
        }
        const char *tag = has_run(traced, file, number) ? "mark" : "span";
        line.length -= line.length > 0 && line.bytes[line.length - 1] == '\r';
        buffer_add_format(out, "%4d  <%s>", number, tag);
        diagram_add_escaped(out, line);
        buffer_add_format(out, "</%s>\n", tag);
        add_tested_values(out, traced, file, number);
        last_shown = number;
    }
    buffer_add_string(out, last_shown > 0 ? "</pre>" : "");
}

/* Only Python names the lines of a step that does not act. For the other languages, this shows the handler.
 * It reads the originals, because the student's compiler may write to the folder of the copies. */
static void add_step_code(struct buffer *out, const struct solution *solution, const struct reaction *traced,
                          enum node_event_kind event)
{
    for (size_t i = 0; i < solution->file_count; i++) {
        char *code = utf8_from_file(solution->files[i].path);
        if (code != nullptr) {
            struct text part = names_lines(traced) ? (struct text){code, 0} : find_handler(code, event);
            add_lines(out, solution->files[i].name, code, traced, part);
        }
        free(code);
    }
}

static void add_all_code(struct buffer *out, const struct solution *solution)
{
    static const struct reaction no_lines;

    for (size_t i = 0; i < solution->file_count; i++) {
        char *code = utf8_from_file(solution->files[i].path);
        if (code != nullptr) {
            add_lines(out, solution->files[i].name, code, &no_lines, text_of(code));
        }
        free(code);
    }
}

/* ---- the questions ---- */

static const char *word_question(const struct question *question, size_t number)
{
    const struct story_line *asked = question->asked;

    if (asked == nullptr) {
        return STRING_KEPT(_("Question %zu: in which step should a node have acted otherwise, and how?"),
                           number);
    }
    const char *node = node_name(question->story.journal[asked->first].node);
    if (question->is_of_failure) {
        return STRING_KEPT(
            _("Question %zu: why does %s act like this in step %s, and what else could it do?"), number, node,
            asked->number);
    }
    return STRING_KEPT(_("Question %zu: what does %s do in step %s, and why?"), number, node, asked->number);
}

static void add_answer(struct buffer *out, struct harness *harness, const struct question *question)
{
    const struct story *story = &question->story;
    const struct story_line *asked = question->asked;

    if (asked == nullptr) {
        html_add_element(
            out, "p",
            _("The lab cannot tell which step it is. Let the student follow the run in the program "
              "below."));
        return;
    }
    add_actions(out, story, asked);
    if (question->contrast.message != nullptr) {
        add_contrast(out, question->contrast);
    }
    const struct reaction *traced = trace_step(harness, story, asked->first);
    if (traced != nullptr) {
        add_step_code(out, harness->host.solution, traced, story->journal[asked->first].event.kind);
    }
}

static void add_question(struct buffer *out, struct harness *harness, const struct question *question,
                         size_t number)
{
    html_add_element(out, "h2", word_question(question, number));
    if (question->is_of_failure) {
        html_add_element(out, "p",
                         _("This run ends in a failure. Also ask what goes wrong, and how to mend it."));
    }
    add_run(out, question);
    if (question->is_of_failure) {
        html_add_element(out, "p", STRING_OF(_("The failure: %s"), question->story.why));
    }
    buffer_add_string(out, "<details>");
    html_add_element(out, "summary", _("Answer"));
    add_answer(out, harness, question);
    buffer_add_string(out, "</details>");
}

void defence_add_questions(struct buffer *out, struct evaluation *evaluation, uint64_t seed)
{
    struct harness *harness = &evaluation->harness;
    struct question questions[QUESTIONS_MAX] = {};
    size_t count = defence_choose_questions(evaluation, seed, questions);

    if (count > 0 && !harness_has_fatal_error(harness)) {
        buffer_add_string(out, STYLE);
        html_add_element(
            out, "p",
            _("Below each step are the node's actions; ⇒ marks an output to its client. An answer "
              "highlights the lines that ran in Python, with the values that they tested, and the lines "
              "that acted in other languages."));
        for (size_t i = 0; i < count; i++) {
            add_question(out, harness, &questions[i], i + 1);
        }
        html_add_element(out, "h2", _("The program"));
        buffer_add_string(out, "<details>");
        html_add_element(out, "summary", _("All lines"));
        add_all_code(out, harness->host.solution);
        buffer_add_string(out, "</details>");
    }
    for (size_t i = 0; i < QUESTIONS_MAX; i++) {
        story_free(&questions[i].story);
    }
}

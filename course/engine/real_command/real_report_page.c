/* The page has no script: what was run, the verdicts, the costs with their charts, and the requests and
 * the diagram of some runs. */
#include "course/engine/real_command/chart.h"
#include "course/engine/real_command/real_report.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/real_command/real_figures.h"
#include "course/engine/real_command/real_words.h"
#include "lab/base/diagram/diagram.h"
#include "lab/base/diagram/html.h"

#include <stdlib.h>

#define NOT_DRAWN    SIZE_MAX
#define DRAWN_EVENTS 1500 /* the last ones of a run */

#define STYLE                                                                                                \
    "body{font:16px system-ui,sans-serif;max-width:70rem;margin:1rem auto;padding:0 1rem;"                   \
    "overflow-wrap:anywhere}table{border-collapse:collapse;margin:.5rem 0}"                                  \
    "th,td{padding:.2rem .8rem;border-bottom:1px solid #ccc;text-align:right}"                               \
    "th,td.text{text-align:left}summary{cursor:pointer;margin:.5rem 0}"                                      \
    "p.verdict{margin:.3rem 0}.mark0{color:#555}.mark1{color:#060}.mark2{color:#850}.mark3{color:#b00}"      \
    "th{white-space:nowrap}td{vertical-align:top}td small{display:block;color:#555}"                         \
    "caption{text-align:left;font-weight:bold}"                                                              \
    "@media print{body{font-size:10pt;margin:0}table{break-inside:avoid}h2{break-after:avoid}"               \
    "th,td{padding:.1rem .5rem}details:not([open]),.screen{display:none}}"

static const char *time_in(const struct real_run *run, const struct real_event *event)
{
    return STRING_KEPT("%d ms",
                       event->at_us > run->began_us ? (int)((event->at_us - run->began_us) / 1000) : 0);
}

/* ---- the diagram ---- */

struct run_drawing {
    const struct real_run *run;
    struct diagram diagram;
    size_t *arrows; /* by the number of a message */
    unsigned crashed;

    /* The last message on each channel since the last request, output or fault. */
    const struct symbol *last_sent[REAL_NODES_MAX][REAL_NODES_MAX];
    size_t repeated; /* messages that are left out, because they equal that one */
};

static void draw_message(struct run_drawing *drawing, const struct real_event *event)
{
    size_t *arrow = &drawing->arrows[event->message];

    if (event->kind == REAL_SEND && drawing->last_sent[event->node][event->peer] == event->body) {
        *arrow = NOT_DRAWN;
        drawing->repeated++;
    } else if (event->kind == REAL_SEND) {
        drawing->last_sent[event->node][event->peer] = event->body;
        *arrow = diagram_send(&drawing->diagram, node_name(event->node), node_name(event->peer),
                              body_shown(event->body));
    } else if (*arrow != NOT_DRAWN && event->kind == REAL_RECEIVE) {
        diagram_set_margin(&drawing->diagram, time_in(drawing->run, event));
        diagram_arrive(&drawing->diagram, *arrow);
    } else if (*arrow != NOT_DRAWN) {
        diagram_lose(&drawing->diagram, *arrow);
    }
}

static enum diagram_mark mark_of(const struct run_drawing *drawing, const struct real_event *event)
{
    switch (event->kind) {
    case REAL_OUTPUT:
        return DIAGRAM_OUTPUT;
    case REAL_CRASH:
    case REAL_EXIT:
        return DIAGRAM_CRASH;
    case REAL_START:
        return has_bit(drawing->crashed, event->node) ? DIAGRAM_RESTART : DIAGRAM_EVENT;
    case REAL_PAUSE:
        return DIAGRAM_CUT;
    case REAL_RESUME:
    case REAL_HEAL:
        return DIAGRAM_HEAL;
    default:
        return DIAGRAM_EVENT;
    }
}

static void draw_mark(struct run_drawing *drawing, const struct real_event *event)
{
    struct buffer text = {};

    real_words_event(drawing->run, event, &text);
    if (text.length > 0) {
        if (event->kind != REAL_OUTPUT) {
            diagram_set_margin(&drawing->diagram, time_in(drawing->run, event));
        }
        diagram_mark(&drawing->diagram, event->node >= 0 ? node_name(event->node) : nullptr,
                     mark_of(drawing, event), buffer_string(&text));
        memset(drawing->last_sent, 0, sizeof drawing->last_sent);
    }
    drawing->crashed |= event->kind == REAL_CRASH ? BIT_OF(event->node) : 0;
    buffer_free(&text);
}

/* A timer is drawn if its step has a drawn effect. */
static bool has_news(const struct run_drawing *drawing, const struct real_event *timer, size_t count)
{
    const struct real_event *next = timer + 1;

    if (next == drawing->run->stage.events + count || next->node != timer->node) {
        return false;
    }
    return next->kind == REAL_OUTPUT ||
           (next->kind == REAL_SEND && drawing->last_sent[next->node][next->peer] != next->body);
}

static void draw_event(struct run_drawing *drawing, const struct real_event *event, size_t count)
{
    if (event->kind >= REAL_SEND && event->kind <= REAL_MISS) {
        draw_message(drawing, event);
    } else if (event->kind != REAL_TIMER) {
        draw_mark(drawing, event);
    } else if (has_news(drawing, event, count)) {
        diagram_set_margin(&drawing->diagram, time_in(drawing->run, event));
        diagram_mark(&drawing->diagram, node_name(event->node), DIAGRAM_EVENT,
                     STRING_OF(_("timer %s"), body_shown(event->body)));
    }
}

/* After a violation, the diagram ends with the event that breaks the guarantee. */
static void add_diagram(struct buffer *out, const struct judged_run *judged)
{
    const struct real_run *run = &judged->run;
    const struct real_verdict *failure = judged_run_failure(judged);
    size_t count = failure != nullptr ? failure->shown_count : run->count;
    struct run_drawing drawing = {run,
                                  {.events_max = DRAWN_EVENTS, .is_failure = failure != nullptr},
                                  memory_new((run->stage.count + 1) * sizeof *drawing.arrows)};

    for (size_t i = 0; i <= run->stage.count; i++) {
        drawing.arrows[i] = NOT_DRAWN;
    }
    for (int node = 0; node < run->conditions.size; node++) {
        diagram_add_process(&drawing.diagram, node_name(node));
    }
    for (size_t at = 0; at < count; at++) {
        draw_event(&drawing, &run->stage.events[at], count);
    }
    if (count < run->count) {
        diagram_cite(&drawing.diagram);
        html_add_element(out, "p", _("The diagram ends at the event to which the checker objects."));
    }
    if (drawing.repeated > 0) {
        html_add_element(out, "p",
                         STRING_OF(_("The diagram leaves out repeated messages, such as heartbeats: %d."),
                                   (int)drawing.repeated));
    }
    diagram_write_html(&drawing.diagram, wording_choose(run->setup->exercise->title), out);
    diagram_free(&drawing.diagram);
    free(drawing.arrows);
}

/* ---- tables ---- */

static void add_fact(struct buffer *out, const char *title, const char *text)
{
    buffer_add_string(out, "<tr>");
    html_add_element(out, "th scope=\"row\"", title);
    html_add_element(out, "td class=\"text\"", text);
}

static void add_facts(struct buffer *out, const struct real_result *result)
{
    const struct real_options *options = result->setup->options;
    unsigned long long first_seed = result->runs->run.seed;
    unsigned long long last_seed = result->runs[options->repeats - 1].run.seed;

    buffer_add_string(out, "<table>\n");
    for (int program = 0; program <= options->rival_count; program++) {
        add_fact(out, _("program"),
                 real_options_name_program(real_result_repeats(result, program, 0)->run.setup->options));
    }
    add_fact(out, _("command"), options->command);
    add_fact(out, _("seed"),
             options->repeats > 1 ? STRING_OF("%llu–%llu", first_seed, last_seed)
                                  : STRING_OF("%llu", first_seed));
    add_fact(out, _("machine"), result->runs->run.stage.machine);
    buffer_add_string(out, "</table>\n");
}

static void add_costs(struct buffer *out, const struct real_result *result, int program)
{
    const struct real_options *options = real_result_repeats(result, program, 0)->run.setup->options;
    struct real_column columns[REAL_NODES_MAX] = {};

    for (int i = 0; i < options->size_count; i++) {
        columns[i] = real_figures_column(result, program, i);
    }
    buffer_add_string(out, "<table>\n");
    html_add_element(out, "caption", real_options_name_program(options));
    for (int row = 0; row < columns->count; row++) {
        buffer_add_string(out, "<tr>");
        html_add_element(out, "th scope=\"row\"", columns->cells[row].title);
        for (int i = 0; i < options->size_count; i++) {
            buffer_add_string(out, "<td>");
            diagram_add_escaped(out, text_of(columns[i].cells[row].value));
            html_add_element(out, "small", columns[i].cells[row].range);
        }
    }
    buffer_add_string(out, "</table>\n");
}

/* Returns false if no run has the figure. */
static bool add_chart(struct buffer *out, const struct real_result *result, enum real_figure figure,
                      const char *title)
{
    const struct real_options *options = result->setup->options;
    struct chart_point points[REAL_PROGRAMS_MAX][REAL_NODES_MAX];
    struct chart chart = {title, _("nodes"), .count = (size_t)options->rival_count + 1};
    bool has_point = false;

    for (int program = 0; program <= options->rival_count; program++) {
        struct chart_line *line = &chart.lines[program];
        line->name = real_options_name_program(real_result_repeats(result, program, 0)->run.setup->options);
        line->points = points[program];
        for (int i = 0; i < options->size_count; i++) {
            struct real_spread spread =
                real_figure_spread(real_result_repeats(result, program, i), options->repeats, figure);
            if (spread.is_known) {
                points[program][line->count++] =
                    (struct chart_point){options->sizes[i], spread.median, spread.least, spread.most};
                has_point = true;
            }
        }
    }
    if (has_point) {
        chart_write_html(&chart, out);
    }
    return has_point;
}

static_assert(REAL_PROGRAMS_MAX <= CHART_LINES_MAX, "each program has a line");

static void add_figures(struct buffer *out, const struct real_result *result)
{
    const struct real_options *options = result->setup->options;
    struct buffer method = {};

    html_add_element(out, "h2", _("Costs"));
    if (options->size_count > 1 || options->rival_count > 0) {
        buffer_add_string(out, "<div class=\"charts\">\n");
        add_chart(out, result, FIGURE_MESSAGES, _("Messages for each request"));
        if (!add_chart(out, result, FIGURE_MEDIAN_WAIT, _("Median wait, in ms"))) {
            add_chart(out, result, FIGURE_LONGEST_WAIT, _("Longest wait, in ms"));
        }
        add_chart(out, result, FIGURE_RATE, _("Requests in a second"));
        buffer_add_string(out, "</div>\n");
    }
    for (int program = 0; program <= options->rival_count; program++) {
        add_costs(out, result, program);
    }
    real_figures_explain(result, &method);
    buffer_add_format(&method, "%s ",
                      _("Messages and bytes are all those between different nodes, heartbeats included, "
                        "divided by the number of requests. The wait lasts from a request to its answer."));
    buffer_add_format(
        &method,
        _("The requests in a second are the answered ones, from the first request to the last "
          "answer. The lab begins at most %d in a second (--rate), and a client thinks for 10 ms "
          "after each answer. All nodes and the lab share one machine."),
        options->rate);
    html_add_element(out, "p", buffer_string(&method));
    buffer_free(&method);
}

static void add_requests(struct buffer *out, const struct real_run *run)
{
    const char *const titles[] = {_("time"), _("node"), _("request"), _("wait")};

    buffer_add_string(out, "<details>");
    html_add_element(out, "summary", _("The wait of each request"));
    buffer_add_string(out, "<table><tr>");
    for (size_t i = 0; i < COUNT_OF(titles); i++) {
        html_add_element(out, "th", titles[i]);
    }
    for (size_t at = 0; at < run->count; at++) {
        const struct real_event *event = &run->stage.events[at];
        if (event->is_counted) {
            buffer_add_string(out, "<tr>");
            html_add_element(out, "td", time_in(run, event));
            html_add_element(out, "td class=\"text\"", node_name(event->node));
            html_add_element(out, "td class=\"text\"", body_shown(event->body));
            html_add_element(out, "td", real_words_time(event->wait_us));
        }
    }
    buffer_add_string(out, "</table></details>\n");
}

static void add_verdicts(struct buffer *out, const struct real_result *result)
{
    for (int i = 0; i < result->setup->exercise->guarantee_count; i++) {
        enum real_outcome outcome = real_result_deciding_run(result, i)->verdicts[i].outcome;
        struct buffer text = {};
        buffer_add_format(&text, "%s ", real_words_mark(outcome));
        real_words_verdict(result, i, &text);
        html_add_element(out, STRING_OF("p class=\"verdict mark%d\"", (int)outcome), buffer_string(&text));
        buffer_free(&text);
    }
    for (size_t i = 0; i < result->problems.count; i++) {
        html_add_element(out, "p class=\"mark2\"", result->problems.items[i]);
    }
    html_add_element(out, "p", real_words_caveat());
}

/* Of each set of repetitions, shows the worst run. The print of a measurement has no diagrams. */
static void add_runs(struct buffer *out, const struct real_result *result)
{
    int repeats = result->setup->options->repeats;
    bool is_measurement =
        result->run_count > 1 &&
        judged_run_outcome(judged_runs_worst(result->runs, result->run_count)) == REAL_HOLDS;

    buffer_add_string(out, is_measurement ? "<div class=\"screen\">\n" : "<div>\n");
    for (int first = 0; first < result->run_count; first += repeats) {
        const struct judged_run *judged = judged_runs_worst(&result->runs[first], repeats);
        html_add_element(out, "h2",
                         STRING_OF(_("The run with %s"), real_words_name_run(result, &judged->run)));
        add_requests(out, &judged->run);
        add_diagram(out, judged);
    }
    buffer_add_string(out, "</div>\n");
}

void real_report_page(const struct real_result *result, struct buffer *out)
{
    struct buffer heading = {};

    real_words_heading(result, &heading);
    html_add_head(out, buffer_string(&heading), STYLE);
    buffer_add_string(out, "<style>");
    chart_add_style(out);
    buffer_add_string(out, "</style>\n");
    html_add_element(out, "h1", buffer_string(&heading));
    add_facts(out, result);
    add_verdicts(out, result);
    add_figures(out, result);
    add_runs(out, result);
    buffer_free(&heading);
}

/* The page has no script: the verdicts, the costs, and for each run its requests and its diagram. */
#include "lab/engine/real/real_report.h"

#include "common/memory.h"
#include "common/words.h"
#include "lab/diagram/diagram.h"
#include "lab/engine/base/body.h"

#include <stdlib.h>

#define NOT_DRAWN    SIZE_MAX
#define DRAWN_EVENTS 1500 /* the last ones of a run */

#define STYLE                                                                                                \
    "body{font:16px system-ui,sans-serif;max-width:70rem;margin:1rem auto;padding:0 1rem;"                   \
    "overflow-wrap:anywhere}table{border-collapse:collapse;margin:.5rem 0}"                                  \
    "th,td{padding:.2rem .8rem;border-bottom:1px solid #ccc;text-align:right}"                               \
    "th,td.text{text-align:left}summary{cursor:pointer;margin:.5rem 0}"                                      \
    "p.verdict{margin:.3rem 0}.mark0{color:#555}.mark1{color:#060}.mark2{color:#850}.mark3{color:#b00}"

static void add_element(struct buffer *out, const char *tag, const char *text)
{
    buffer_add_format(out, "<%s>", tag);
    diagram_add_escaped(out, text_of(text));
    buffer_add_format(out, "</%.*s>\n", (int)strcspn(tag, " "), tag);
}

static const char *show(const struct symbol *json)
{
    struct buffer shown = {0};

    body_show(&shown, symbol_text(json));
    return symbol_take(&shown)->string;
}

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
    const struct symbol *last_sent[NODES_MAX][NODES_MAX];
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
                              show(event->body));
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
    struct buffer text = {0};

    real_result_event(drawing->run, event, &text);
    if (text.length > 0) {
        if (event->kind != REAL_OUTPUT) {
            diagram_set_margin(&drawing->diagram, time_in(drawing->run, event));
        }
        diagram_mark(&drawing->diagram, event->node >= 0 ? node_name(event->node) : NULL,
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
                     STRING_OF(_("timer %s"), show(event->body)));
    }
}

/* After a violation, the diagram ends with the event that breaks the guarantee. */
static void add_diagram(struct buffer *out, const struct judged_run *judged)
{
    const struct real_run *run = &judged->run;
    const struct real_verdict *failure = judged_run_failure(judged);
    size_t count = failure != NULL ? failure->shown_count : run->count;
    struct run_drawing drawing = {run,
                                  {.events_max = DRAWN_EVENTS, .is_failure = failure != NULL},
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
        add_element(out, "p", _("The diagram ends at the event to which the checker objects."));
    }
    if (drawing.repeated > 0) {
        add_element(out, "p",
                    STRING_OF(_("The diagram leaves out repeated messages, such as heartbeats: %d."),
                              (int)drawing.repeated));
    }
    diagram_write_html(&drawing.diagram, wording_choose(run->setup->exercise->title), out);
    diagram_free(&drawing.diagram);
    free(drawing.arrows);
}

/* ---- tables ---- */

static void add_costs(struct buffer *out, const struct real_result *result)
{
    buffer_add_string(out, "<table>\n");
    for (int row = 0; row < REAL_COST_ROWS; row++) {
        buffer_add_string(out, "<tr>");
        add_element(out, "th scope=\"row\"", real_result_cost_title(row));
        for (int i = 0; i < result->run_count; i++) {
            add_element(out, "td", real_result_cost_cell(&result->runs[i], row));
        }
    }
    buffer_add_string(out, "</table>\n");
    add_element(out, "p",
                _("Messages and bytes are all those between different nodes, heartbeats included, "
                  "divided by the number of requests. The wait lasts from a request to its answer."));
}

static void add_requests(struct buffer *out, const struct real_run *run)
{
    const char *const titles[] = {_("time"), _("node"), _("request"), _("wait")};

    buffer_add_string(out, "<details>");
    add_element(out, "summary", _("The wait of each request"));
    buffer_add_string(out, "<table><tr>");
    for (size_t i = 0; i < COUNT_OF(titles); i++) {
        add_element(out, "th", titles[i]);
    }
    for (size_t at = 0; at < run->count; at++) {
        const struct real_event *event = &run->stage.events[at];
        if (real_cost_counts(event)) {
            buffer_add_string(out, "<tr>");
            add_element(out, "td", time_in(run, event));
            add_element(out, "td class=\"text\"", node_name(event->node));
            add_element(out, "td class=\"text\"", show(event->body));
            add_element(out, "td", real_result_time(real_cost_wait_us(run, at)));
        }
    }
    buffer_add_string(out, "</table></details>\n");
}

static void add_verdicts(struct buffer *out, const struct real_result *result)
{
    for (int i = 0; i < result->setup->exercise->guarantee_count; i++) {
        enum real_outcome outcome = real_result_worst(result, i)->verdicts[i].outcome;
        struct buffer text = {0};
        buffer_add_format(&text, "%s ", real_outcome_mark(outcome));
        real_result_verdict(result, i, &text);
        add_element(out, STRING_OF("p class=\"verdict mark%d\"", (int)outcome), buffer_string(&text));
        buffer_free(&text);
    }
    for (size_t i = 0; i < result->problems.count; i++) {
        add_element(out, "p class=\"mark2\"", result->problems.items[i]);
    }
    add_element(out, "p", real_result_caveat());
}

void real_report_page(const struct real_result *result, struct buffer *out)
{
    struct buffer heading = {0};

    real_result_heading(result, &heading);
    buffer_add_format(out, "<!doctype html><html lang=\"%s\"><meta charset=\"utf-8\">\n",
                      words_are_portuguese() ? "pt-BR" : "en");
    buffer_add_string(out, "<meta name=\"viewport\" content=\"width=device-width\">\n<style>" STYLE);
    diagram_add_style(out);
    buffer_add_string(out, "</style>\n");
    add_element(out, "title", buffer_string(&heading));
    add_element(out, "h1", buffer_string(&heading));
    add_verdicts(out, result);
    add_costs(out, result);
    for (const struct judged_run *judged = result->runs; judged < result->runs + result->run_count;
         judged++) {
        add_element(out, "h2", STRING_OF(_("The run with %d nodes"), judged->run.conditions.size));
        add_requests(out, &judged->run);
        add_diagram(out, judged);
    }
    buffer_free(&heading);
}

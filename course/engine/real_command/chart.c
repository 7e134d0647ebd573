#include "course/engine/real_command/chart.h"

#include "common/base/words.h"
#include "lab/base/diagram/diagram.h"

#include <limits.h>

/* In pixels. */
enum { WIDTH = 340, HEIGHT = 230, LEFT = 46, RIGHT = 332, TOP = 10, BOTTOM = 190 };
enum { INSET = 18 }; /* of the first and the last x */
enum { DODGE = 4 };  /* between the points of two lines at one x */

#define STEPS_MAX     5
#define SMALLEST_STEP 0.01

/* The colours are those of common/web/colours.css. A marker is a path from the point's centre. */
static const struct {
    const char *colour, *dashes, *marker;
} looks[CHART_LINES_MAX] = {
    {"#0072b2", "none", "m-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0"},
    {"#d55e00", "6 4", "m-3-3h6v6h-6z"},
    {"#007a5a", "2 3", "m0-4 4 7h-8z"},
    {"#a1408a", "9 3 2 3", "m0-4.5 4.5 4.5-4.5 4.5-4.5-4.5z"},
};

struct axes {
    int first_x, last_x;
    double step; /* between two lines of the grid */
    int steps;
};

/* The smallest of 1, 2 and 5 times a power of ten with which the grid reaches `highest`. */
static double choose_step(double highest)
{
    static const double growth[] = {2, 2.5, 2};
    double step = SMALLEST_STEP;

    for (size_t i = 0; step * STEPS_MAX < highest; i++) {
        step *= growth[i % COUNT_OF(growth)];
    }
    return step;
}

static struct axes axes_of(const struct chart *chart)
{
    struct axes axes = {INT_MAX, INT_MIN, .steps = 1};
    double highest = 0;

    for (const struct chart_line *line = chart->lines; line < chart->lines + chart->count; line++) {
        for (const struct chart_point *point = line->points; point < line->points + line->count; point++) {
            axes.first_x = point->x < axes.first_x ? point->x : axes.first_x;
            axes.last_x = point->x > axes.last_x ? point->x : axes.last_x;
            highest = point->most > highest ? point->most : highest;
        }
    }
    axes.step = highest > 0 ? choose_step(highest) : 1;
    while (axes.steps * axes.step < highest) {
        axes.steps++;
    }
    return axes;
}

static double x_of(const struct axes *axes, int x)
{
    int span = axes->last_x - axes->first_x;
    double share = span > 0 ? (double)(x - axes->first_x) / span : 0.5;

    return LEFT + INSET + share * (RIGHT - LEFT - 2 * INSET);
}

static double y_of(const struct axes *axes, double y)
{
    return BOTTOM - y / (axes->steps * axes->step) * (BOTTOM - TOP);
}

static void add_label(struct buffer *out, double x, double y, const char *anchor, const char *text)
{
    buffer_add_format(out, "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\">", x, y, anchor);
    diagram_add_escaped(out, text_of(text));
    buffer_add_string(out, "</text>");
}

static bool has_point_at(const struct chart *chart, int x)
{
    for (const struct chart_line *line = chart->lines; line < chart->lines + chart->count; line++) {
        for (size_t i = 0; i < line->count; i++) {
            if (line->points[i].x == x) {
                return true;
            }
        }
    }
    return false;
}

static void add_grid(struct buffer *out, const struct chart *chart, const struct axes *axes)
{
    int decimals = (axes->step < 0.9) + (axes->step < 0.09);
    char number[WORDS_NUMBER_MAX];

    for (int i = 0; i <= axes->steps; i++) {
        double y = y_of(axes, i * axes->step);
        buffer_add_format(out, "<path class=\"grid\" d=\"M%d %.1fH%d\"/>", LEFT, y, RIGHT);
        add_label(out, LEFT - 6, y + 4, "end", words_number(number, i * axes->step, decimals));
    }
    for (int x = axes->first_x; x <= axes->last_x; x++) {
        if (has_point_at(chart, x)) {
            add_label(out, x_of(axes, x), BOTTOM + 16, "middle", STRING_OF("%d", x));
        }
    }
    add_label(out, (LEFT + RIGHT) / 2.0, HEIGHT - 6, "middle", chart->x_title);
}

static void add_stroke(struct buffer *out, size_t look, const char *path)
{
    buffer_add_format(out, "<path class=\"curve\" stroke=\"%s\" stroke-dasharray=\"%s\" d=\"M%s\"/>",
                      looks[look].colour, looks[look].dashes, path);
}

static void add_marker(struct buffer *out, size_t look, double x, double y)
{
    buffer_add_format(out, "<path fill=\"%s\" d=\"M%.1f %.1f%s\"/>", looks[look].colour, x, y,
                      looks[look].marker);
}

static void add_line(struct buffer *out, const struct chart *chart, size_t index, const struct axes *axes)
{
    const struct chart_line *line = &chart->lines[index];
    double dodge = DODGE * ((double)index - (double)(chart->count - 1) / 2);
    struct buffer path = {};

    for (const struct chart_point *point = line->points; point < line->points + line->count; point++) {
        double x = x_of(axes, point->x) + dodge;
        buffer_add_format(&path, " %.1f %.1f", x, y_of(axes, point->y));
        add_marker(out, index, x, y_of(axes, point->y));
        if (point->least < point->most) {
            buffer_add_format(out,
                              "<path class=\"range\" stroke=\"%s\" d=\"M%.1f %.1fh6m-3 0V%.1fm-3 0h6\"/>",
                              looks[index].colour, x - 3, y_of(axes, point->least), y_of(axes, point->most));
        }
    }
    if (line->count > 1) {
        add_stroke(out, index, buffer_string(&path));
    }
    buffer_free(&path);
}

static void add_legend(struct buffer *out, const struct chart *chart)
{
    for (size_t i = 0; i < chart->count; i++) {
        buffer_add_string(out, "<div><svg class=\"sample\" viewBox=\"0 0 36 10\" aria-hidden=\"true\">");
        add_stroke(out, i, "0 5H36");
        add_marker(out, i, 18, 5);
        buffer_add_string(out, "</svg> ");
        diagram_add_escaped(out, text_of(chart->lines[i].name));
        buffer_add_string(out, "</div>\n");
    }
}

void chart_write_html(const struct chart *chart, struct buffer *out)
{
    struct axes axes = axes_of(chart);

    buffer_add_string(out, "<figure class=\"chart\"><figcaption>");
    diagram_add_escaped(out, text_of(chart->title));
    buffer_add_format(out, "</figcaption>\n<svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"", WIDTH,
                      HEIGHT);
    diagram_add_escaped(out, text_of(chart->title));
    buffer_add_string(out, "\">");
    add_grid(out, chart, &axes);
    for (size_t i = 0; i < chart->count; i++) {
        add_line(out, chart, i, &axes);
    }
    buffer_add_string(out, "</svg>\n");
    add_legend(out, chart);
    buffer_add_string(out, "</figure>\n");
}

void chart_add_style(struct buffer *out)
{
    buffer_add_string(
        out, ".charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(13rem,1fr));gap:1rem}"
             ".chart{margin:0 0 1rem;max-width:28rem;break-inside:avoid}"
             ".chart figcaption{font-weight:bold}.chart div{font-size:.85em}"
             ".chart text{fill:#5c6675;font-size:13px}.chart .grid{stroke:#d5d9e0}"
             ".chart .curve{fill:none;stroke-width:2}.chart .sample{width:36px;height:10px}");
}

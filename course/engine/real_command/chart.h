/* A line chart as SVG, for a page without scripts. It has the look of the plots of `lab report`. Lines differ
 * in colour, dashes and marker, so a print in black and white keeps them apart. */
#ifndef ORDEM_CHART_H
#define ORDEM_CHART_H

#include "common/base/buffer.h"

#define CHART_LINES_MAX 4

/* No value is negative. A bar goes from `least` to `most`. */
struct chart_point {
    int x;
    double y, least, most;
};

struct chart {
    const char *title, *x_title;
    struct chart_line {
        const char *name;
        const struct chart_point *points; /* by rising x */
        size_t count;
    } lines[CHART_LINES_MAX];
    size_t count;
};

/* Appends one <figure> element with its legend. The chart must have a point. The y axis begins at 0. */
void chart_write_html(const struct chart *chart, struct buffer *out);

/* Appends the CSS that a page needs once. Charts in an element of the class "charts" stand side by side. */
void chart_add_style(struct buffer *out);

#endif

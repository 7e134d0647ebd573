/* Makes the page of a handout: one HTML file in which a student solves the exercise without installing
 * anything. `make page` builds the template, which has the engine, Python and the editor, but no exercise. */
#ifndef ORDEM_PAGE_H
#define ORDEM_PAGE_H

#include "course/engine/exercise/exercise.h"
#include "course/grade/base/bundle.h"

/* The folder of a handout that has the pages of an exercise, and their pictures. */
#define HANDOUT_PAGES "docs/"

#define PAGE_TEMPLATE "page/template.html" /* below the folder `build` */

struct page_handout {
    const struct exercise *exercise;

    /* The files for students. The page takes .ordem/exercises/NAME, TASK*.md, points.txt and the pictures. */
    const struct bundle *files;

    const char *last_level; /* as --up-to; or nullptr */
    bool has_own_points;    /* the page shows points.txt instead of the default points */
};

/* Returns why this exercise cannot run in a browser, in the user's language; nullptr if it can. */
const char *page_obstacle(const struct page_handout *handout);

/* Appends the page. Returns false if `template` is not the template. */
bool page_fill(struct text template, const struct page_handout *handout, struct buffer *out);

#endif

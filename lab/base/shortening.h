/* Shortens a text that the reader compares with other texts. The places at which it differs from them stay
 * visible:
 *
 *     student_101                  studen…101
 *     we-meet-on-monday-at-noon    we-meet-o…mond…
 *
 * Set `text`, call shortening_compare for each of the other texts, and then shortening_add. */
#ifndef ORDEM_SHORTENING_H
#define ORDEM_SHORTENING_H

#include "common/base/buffer.h"

#define SHORTENING_PLACES_MAX 16 /* beyond these, the earliest place is dropped */

struct shortening {
    struct text text; /* valid UTF-8; not owned */

    /* Private. */

    size_t
        places[SHORTENING_PLACES_MAX + 1]; /* the columns at which the other texts begin to differ; sorted */
    size_t count;
};

/* `other` may be the text itself. */
void shortening_compare(struct shortening *shortening, struct text other);

/* Appends the text in at most `columns` columns, of which there must be one. "…" marks each omission. */
void shortening_add(struct buffer *out, const struct shortening *shortening, size_t columns);

#endif

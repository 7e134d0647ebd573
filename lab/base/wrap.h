/* Breaks a text into lines at its spaces. */
#ifndef ORDEM_WRAP_H
#define ORDEM_WRAP_H

#include "common/base/buffer.h"

#define WRAP_COLUMNS 80

struct wrapping {
    size_t column;   /* the columns that the first line has already */
    size_t indent;   /* of the later lines */
    size_t limit;    /* the columns of a line */
    bool cuts_words; /* a word that is longer than a line is divided; otherwise it passes the limit */
};

/* Appends the text. It does not end the last line. */
void wrap_text(struct buffer *out, struct text text, struct wrapping wrapping);

/* Appends `head` and then `text`, as whole lines of at most WRAP_COLUMNS. Later lines begin below `text`. */
void wrap_paragraph(struct buffer *out, const char *head, const char *text);

#endif

/* The conversions of log_plain.c that change where the lines of a log end. */
#ifndef ORDEM_LOG_REWRITE_H
#define ORDEM_LOG_REWRITE_H

#include "common/base/text.h"

#include <stdio.h>
#include <zlib.h>

/* One conversion reads all of `in`, and writes its result to `out`. */
struct log_rewrite {
    struct text start; /* the first bytes of `in` */
    gzFile in;         /* zlib also reads files that are not compressed */
    FILE *out;
    size_t lines; /* the number of lines that log_put_line wrote */
};

/* Writes a line, with empty lines before it so that it keeps its original `number` if possible. */
void log_put_line(struct log_rewrite *log, struct text line, size_t number);

/* ---- log_values.c ---- */

/* Returns true if the first JSON in the text spans lines, is an array, or is an entry of the journal or of
 * Docker. */
bool log_holds_values(struct text start);

/* Writes each object on one line, and each entry of the journal or of Docker as the text that it holds. */
void log_put_values(struct log_rewrite *log);

/* ---- log_wrapped.c ---- */

/* Returns the width of the terminal that wrapped the lines, or 0 if they are not wrapped. */
size_t log_find_width(struct text lines);

/* Joins the lines of a log for which log_find_width has found a width. */
void log_join_lines(struct log_rewrite *log);

#endif

/* The data in the report page. page/run.js reads it. */
#ifndef ORDEM_HTML_RUN_H
#define ORDEM_HTML_RUN_H

#include "lab/report/drawn_run.h"

/* Writes a document into the element with that `id`, and frees the document. */
void html_put_document(FILE *out, const char *id, cJSON *document);

/* Writes the summary of a run into the element "runNUMBER", and its events into "runNUMBER-0", "runNUMBER-1",
 * …. */
void html_put_run(FILE *out, size_t number, const char *name, const struct report *report);

/* ---- the steps of html_put_run: html_summary.c, html_sequence.c and html_blocks.c ---- */

/* The data that the page needs at once: processes, verdicts, final states and figures. The caller owns it. */
cJSON *html_summarize(struct drawn_run *run, const char *name);

/* Adds "sequence", a diagram in HTML, and "sequenceNote" to the summary. It adds nothing unless the run is
 * short, as those of `lab try` are, or holds messages, as a staged race and `lab live` do. */
void html_add_sequence(const struct drawn_run *run, cJSON *summary);

/* Appends the block of events with that number, from 0. */
void html_write_block(struct drawn_run *run, size_t number, struct buffer *out);

#endif

/* The report: one self-contained HTML file with the scripts in page/, the texts in the user's language, and
 * the runs.
 *
 * Log data is stored only deflated and in base64, so a log cannot inject HTML. Events are split into
 * independent blocks by time, and the page loads those that it shows. */
#ifndef ORDEM_REPORT_HTML_H
#define ORDEM_REPORT_HTML_H

#include "lab/report/report.h"
#include "lab/report/tables/matrix.h"

/* The processes whose logs have no stop event. */
struct report_kills {
    const char *const *declared; /* by --killed; ends with nullptr */
    struct buffer suggested;     /* the others, from history_suggest_kills; the caller frees it */
};

/* Judges the logs in each folder or file, and writes a report of these runs. `kills` may be nullptr. */
int report_html_write_logs(const char *path, char *const *logs, int count, struct report_kills *kills,
                           struct error *error);

/* Writes a whole report of one run. */
int report_html_write(const char *path, const char *name, const struct report *report, struct error *error);

/* Writes the report of `lab demo`: the matrix, the runs in these directories, and the runs of its
 * counterexamples. */
int report_html_write_matrix(const char *path, const struct matrix *matrix, const char *const *directories,
                             size_t count, struct error *error);

/* A run's name: the last part of the path of its folder. */
const char *report_html_name(const char *path);

#endif

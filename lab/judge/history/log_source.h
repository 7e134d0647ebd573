/* Finds log files, reads them into a history, and fetches the lines that a verdict quotes. Standard input and
 * converted logs are kept in temporary files, so that their lines can be read again. */
#ifndef ORDEM_LOG_SOURCE_H
#define ORDEM_LOG_SOURCE_H

#include "lab/judge/history/history_runs.h"
#include "lab/judge/history/short_ids.h"

#include <sys/types.h>

#define LOG_LINE_MAX (16 * 1024 * 1024) /* bytes */

/* What a pass has found in a file, apart from the content of its records. Initialise with zeros. */
struct file_findings {
    uint64_t damaged;
    uint32_t first_damaged; /* line number */

    /* Why a line is no record, for the message to the user; or nullptr. It is the reason of the first damaged
     * line, or, until one is found, of the first line of another program. */
    const char *flaw;
    uint32_t flawed_line;
    bool flaw_damages;      /* `flaw` is that of a damaged line */
    struct line_place tear; /* of a last line that a kill may have truncated; its number is 0 for none */

    bool has_records, has_deliveries;
    struct names delivering, recording; /* the containers with deliveries, and those with other records */
    struct names containers, nodes;     /* the possible authors of the lines that are not records */
};

void file_findings_free(struct file_findings *findings);

struct log_source {
    char *path; /* printable; "-" for standard input; owned */
    int descriptor;
    bool optional; /* found in a folder, with a name such as *.txt: it need not be a log */
    dev_t device;
    ino_t inode;
    char node[64];    /* the node of its first record; may be empty */
    int64_t first_us; /* the time of its first record */
    bool has_several_nodes;
    unsigned argument;             /* which call of log_sources_add has added it, from 1 */
    struct file_findings findings; /* of the last pass over all lines */
};

/* Initialise with zeros. */
struct log_sources {
    struct log_source *items;
    size_t count, capacity;
    struct log_patterns *patterns; /* for lines of other programs; nullptr for none; owned */
    struct log_dialect dialect;
    struct short_ids short_ids;
    const char *const *killed; /* see struct history */
    unsigned arguments;        /* the calls of log_sources_add */
};

/* Adds a file, "-", a folder, or a pattern that the shell did not expand. A folder contributes its *.jsonl,
 * *.log, *.txt and similar files, or those of its subfolders. Returns ERROR_FILE if there is no readable text
 * file. */
int log_sources_add(struct log_sources *sources, const char *argument, struct error *error);

/* Reads every source into `history` and completes it. Lines that are damaged become problems of the history.
 * Errors: ERROR_FILE. */
int log_sources_read(struct log_sources *sources, struct history *history, struct error *error);

/* Makes one pass, over one run, or over all lines if `run` is nullptr. Errors: ERROR_FILE. */
int log_sources_read_run(struct log_sources *sources, const struct run_lines *run, struct history *history,
                         struct error *error);

/* Finds the runs in the history of all sources, and sorts them by their starts. Arguments that each hold a
 * group of their own are separate runs, even if they ran at the same time. Errors: ERROR_FILE.
 * (log_source_groups.c) */
int log_sources_find_runs(struct log_sources *sources, const struct history *all, struct history_runs *runs,
                          struct error *error);

/* Replaces the content of `out` by the line at `place`, as UTF-8. It is empty if the file cannot be read. */
void log_sources_line(const struct log_sources *sources, struct line_place place, struct buffer *out);

/* The shortest suffix of the file's path that no other source has, or "standard input". The source owns the
 * text. */
const char *log_sources_name(const struct log_sources *sources, uint32_t source);

void log_sources_free(struct log_sources *sources);

#endif

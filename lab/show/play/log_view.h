/* The log lines that `lab play` shows above its prompt. The log files keep all lines. */
#ifndef ORDEM_PLAY_LOG_VIEW_H
#define ORDEM_PLAY_LOG_VIEW_H

#include "common/json/json.h"
#include "common/term/prompt.h"

struct log_view_line {
    char time[36]; /* the start of the JSON line, up to the end of "ts" */
    struct buffer text;
};

/* Initialise with zeros. */
struct log_view {
    bool digests_ids;            /* see log_screen.h */
    struct log_view_line *lines; /* not shown yet, in the order of time */
    size_t count, capacity;
    size_t skipped;           /* the lines that came when the view was full */
    bool follows_post;        /* the chat's last change was a post */
    struct json_object event; /* reused for each line */
};

/* Adds a line of a member's log, unless it is a detail that would hide the algorithm's steps. */
void log_view_add(struct log_view *view, struct text json);

/* Shows the added lines. Returns false if there were none. */
bool log_view_show(struct log_view *view, struct prompt *prompt);

void log_view_free(struct log_view *view);

#endif

/* The messages in transit, which a user of `lab play` holds and releases in the words of a scene. */
#ifndef ORDEM_PLAY_TRANSIT_H
#define ORDEM_PLAY_TRANSIT_H

#include "common/term/prompt.h"
#include "lab/show/live/steering.h"

/* Initialise with zeros, and set the two callbacks of `steering`. */
struct transit {
    struct scene scene; /* it has only cards, and no plan if the part cannot hold messages */
    struct board board;
    struct steering steering;
    struct buffer listed; /* the last list that was shown */
};

/* Call it before the members start. */
void transit_open(struct transit *transit, struct group *group);

void transit_read_log_line(struct transit *transit, struct text json);

/* Notes the members that have ended or are cut off. Call it after reading the logs. */
void transit_look(struct transit *transit);

/* True for the first word of a line that transit_act carries out. */
bool transit_has_verb(struct text word);

/* Carries out a line such as "let x=2 to node3". It blocks, as the functions of steering.h do. */
int transit_act(struct transit *transit, struct prompt *prompt, struct text line, struct error *error);

/* During a hold, lists the messages in transit, unless the last list had the same ones. */
void transit_show_news(struct transit *transit, struct prompt *prompt);

void transit_show_help(const struct transit *transit, struct prompt *prompt);

void transit_free(struct transit *transit);

#endif

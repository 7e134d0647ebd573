/* The text that ends the start of `docker compose up`: the part's own experiment, as commands to paste. It
 * fits a screen of 80 x 24, behind Compose's prefix. */
#ifndef ORDEM_GUIDE_STEPS_H
#define ORDEM_GUIDE_STEPS_H

#include "lab/compose/readiness.h"
#include "lab/report/report_page.h"

struct guide_steps {
    struct page page;
    const struct readiness *group;
    struct arguments replicas; /* their names; empty in the chat */
    const char *compose;       /* "docker compose", with the options that select the Compose project */
    const char *prompt;        /* the command that opens a prompt, if it is not the service `prompt` */
};

void guide_print_sentence(const struct guide_steps *steps, const char *sentence);

/* Prints a sentence, and a command below it. */
void guide_suggest(const struct guide_steps *steps, const char *purpose, const char *command);

/* `leader` is NULL if no member leads. */
void guide_steps_print(const struct guide_steps *steps, const char *leader);

/* Writes the same into the group's folder, for the command that shows the steps again. */
void guide_steps_save(const struct guide_steps *steps, const char *leader);

/* Names the member that leads now. Then suggests starting a rival that is down, or else stopping the leader.
 */
void guide_steps_print_leader(const struct guide_steps *steps, const char *leader);

#endif

/* The text that ends the start of `docker compose up`: the part's own experiment, as commands to paste. It
 * fits a screen of 80 x 24, behind Compose's prefix. After a race, a shorter text leaves room for the table.
 */
#ifndef ORDEM_GUIDE_STEPS_H
#define ORDEM_GUIDE_STEPS_H

#include "lab/compose/guide/guide_race.h"
#include "lab/compose/readiness.h"
#include "lab/report/report_page.h"

struct guide_steps {
    struct page page;
    const struct readiness *group;
    struct arguments replicas; /* their names; empty in the chat */
    const char *compose;       /* "docker compose", with the options that select the Compose project */
    int64_t proposer;          /* the number of the one that gets the write by curl; 0 outside Paxos */
};

void guide_print_sentence(const struct guide_steps *steps, const char *sentence);

/* Prints a sentence, and a command below it. */
void guide_suggest(const struct guide_steps *steps, const char *purpose, const char *command);

/* `leader` is nullptr if no member leads. */
void guide_steps_print(const struct guide_steps *steps, const char *leader);

/* Prints the first step, and the way to the others. */
void guide_steps_print_first(const struct guide_steps *steps);

/* Says which writes are on their way. */
void guide_steps_announce_race(const struct guide_steps *steps, const struct guide_race *race);

/* Prints the sentence above the race's table. */
void guide_steps_recall_race(const struct guide_steps *steps, const struct guide_race *race);

/* Writes all steps into the group's folder, for the command that shows them. */
void guide_steps_save(const struct guide_steps *steps, const char *leader);

/* Chooses a proposer for the write by curl: one that runs and, if possible, does not lead. It keeps the
 * earlier one while that holds. Returns true if the choice has changed. */
bool guide_steps_choose_proposer(struct guide_steps *steps, const char *leader);

/* Prints that write. */
void guide_steps_print_write(const struct guide_steps *steps);

/* Names the member that leads now. Then suggests starting a rival that is down, or else stopping the leader.
 */
void guide_steps_print_leader(const struct guide_steps *steps, const char *leader);

#endif

/* Draws single steps of a run of the store, for stores_choice.c. */
#ifndef ORDEM_SHORT_STORES_DRAW_H
#define ORDEM_SHORT_STORES_DRAW_H

#include "lab/try/short/stores/stores.h"

#define EVERY_PROCESS ((1U << PROCESSES_MAX) - 1)

extern struct profile {
    size_t length;       /* in steps */
    unsigned sets;       /* that are left to type */
    unsigned kills;      /* that are left */
    unsigned losses;     /* that are left */
    unsigned typing;     /* the weight of a SET */
    unsigned timers;     /* the weight of a timer */
    unsigned slow;       /* the weight of a slow message */
    unsigned slow_share; /* the percentage of slow messages */
    unsigned danger;     /* the percentage of steps at or after which a process is killed */
    unsigned duplicates; /* the percentage of arrivals in whose place the message is duplicated */
    unsigned wait_ms;    /* of a DO_WAIT; 0 if the run has none */
    unsigned drops;      /* the same for a loss */
    unsigned waits;      /* that are left: slow messages stay in transit while time passes */
    unsigned senders;    /* a bit for each process at which the user types */
    unsigned slow_links; /* a LINK_BIT for each link on which all messages are slow */
    unsigned lines;      /* of a level's file: those with a lower index may be taken */
    bool replies;        /* the user prefers to type at the node that has just got a message */
    bool types_at_followers;
} profile;

void draw_profile(void);

/* Draws at most this many steps, and takes them. */
void draw_steps(size_t count);

/* False if the run has failed, or is almost full. */
bool draw_has_room(void);

/* Return a process that may be killed, one at which the user may type, and some links. */
unsigned draw_victim(void);
unsigned draw_sender(void);
unsigned draw_links(void);

/* Returns the budget of a delay, an outage or a silence, in steps. It is mostly small. */
unsigned draw_budget(void);

/* Lets a random time pass, up to LONGEST_FAULT. */
void draw_wait(unsigned budget);

#endif

/* The conditions of a whole run: what a student meets by hand, and a plain run lacks.
 *
 * Each condition is stored as a step. So the search removes it, unless the failure needs it. */
#ifndef ORDEM_SHORT_CONDITIONS_H
#define ORDEM_SHORT_CONDITIONS_H

#include "lab/try/cluster_search/cluster.h"

/* Saved runs contain these numbers, so add a new condition at the end. */
enum condition {
    CONDITION_SPACES,           /* values and posts have several words */
    CONDITION_PUNCTUATION,      /* they have an accent, quotes and the usual separators */
    CONDITION_LONG_TEXTS,       /* they have hundreds of bytes */
    CONDITION_SHARED_FOLDER,    /* all processes run in one folder */
    CONDITION_PREFETCH,         /* a named queue has sent its messages to the consumer that is killed */
    CONDITION_EARLY_ANSWER,     /* the other processes answer while `main` still runs */
    CONDITION_LATE_SERVER,      /* after all servers are killed, one starts seconds after the others */
    CONDITION_KILL_IN_RECOVERY, /* a process that restarts is killed again while `main` changes a file */
    CONDITION_SEVERAL_NAMES,    /* SETs have two keys; posts have two channels and two users */
    CONDITION_SAME_TEXT,        /* a user types an earlier SET or post again */
    CONDITION_NO_LAST_SET,      /* the nodes must catch up before any further SET, if the level allows that */
    CONDITIONS
};

/* Draws the conditions of a new run, or reads those of a replay. They become the run's only steps. */
void conditions_begin(struct cluster_run *run);

/* Moves them to the end of the run, where the search begins to remove steps. */
void conditions_end(struct cluster_run *run);

bool condition_holds(enum condition condition);

/* Takes back a condition of the texts, before the first one is typed. */
void condition_remove(enum condition condition);

/* Writes the label of the value or the post with this number, and returns it: A to Z, then A2 to Z2, and so
 * on. */
#define LABEL_SIZE 3
const char *conditions_label(unsigned number, char label[LABEL_SIZE]);

/* Returns the whole text. It begins with the label, and is valid until the next call. */
const char *conditions_text(unsigned number);

/* Return the key of the SET with this number, and the channel of the post. */
const char *conditions_key(unsigned number);
const char *conditions_channel(unsigned number);

#define USUAL_KEY     "x"
#define OTHER_KEY     "nome"
#define USUAL_CHANNEL "geral"
#define OTHER_CHANNEL "sala"

/* Returns the number of a text's label. It may be any number, if the text was never typed. */
unsigned conditions_number_of(const char *text);

#endif

/* The failures that a user of `lab play` causes and ends, and what the lab explains about them. */
#ifndef ORDEM_PLAY_FAILURES_H
#define ORDEM_PLAY_FAILURES_H

#include "common/term/prompt.h"
#include "lab/run/group.h"

/* Reads a verb such as "kill". "start" means restart, and "cut" means partition, as in scenes. Returns false
 * for any other word. */
bool failures_read_verb(struct text word, enum schedule_action *action);

/* Carries out the action, and prints what it means for the group. Commas or spaces separate the `names`. */
int failures_act(struct group *group, struct prompt *prompt, enum schedule_action action, struct text names,
                 struct error *error);

/* Returns the member that `restart NAME` means, or nullptr if the name is wrong. */
const struct member *failures_find_restarted(struct group *group, struct text name);

/* Lists the members with their addresses and states, and the sides of a partition. */
void failures_show_members(struct group *group, struct prompt *prompt);

/* Explains why a command at `node` will wait, if the sequencer cannot number it now. The node itself notices
 * a silent sequencer only after some seconds. */
void failures_warn_of_sequencer(struct group *group, struct prompt *prompt, const struct member *node);

#endif

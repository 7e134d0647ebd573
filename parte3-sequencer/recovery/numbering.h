/* Compares the numberings of two processes; see numbering.c. */
#ifndef ORDEM_NUMBERING_H
#define ORDEM_NUMBERING_H

#include "common/message.h"
#include "common/replica/recovery.h"

struct numbering {
    int64_t group;         /* its id; 0 if the process has none */
    struct text takeovers; /* not owned */
};

struct numbering numbering_of_process(const struct recovery *notes);
struct numbering numbering_of_note(const struct recovery_note *note);
struct numbering numbering_of_command(const struct message *command);

/* Returns the last number up to which both have the same commands: 0 if they are unrelated, and INT64_MAX if
 * they have one id. */
int64_t numbering_last_common_seq(struct numbering first, struct numbering second);

/* True if `other`, which has reached `seq`, has all commands of a process that has reached `own_seq`. */
bool numbering_continues(struct numbering other, int64_t seq, struct numbering own, int64_t own_seq);

/* The process follows this numbering from now on. A numbering without an id changes nothing. */
void numbering_adopt(struct recovery *notes, struct numbering numbering);

/* The process begins a numbering with this id. It keeps the commands up to `seq` of its current one. */
void numbering_take_over(struct recovery *notes, int64_t group, int64_t seq);

#endif

/* A leader finds out whether a decided command takes effect. See outcomes.c for the rule. */
#ifndef ORDEM_PAXOS_OUTCOMES_H
#define ORDEM_PAXOS_OUTCOMES_H

#include "paxos/rules/proposal_map.h"
#include "paxos/rules/sessions.h"

/* Initialise with zeros. */
struct outcomes {
    struct sessions sessions;    /* a copy of the learners' sessions */
    uint64_t known;              /* the copy has the commands of all instances up to this one */
    bool is_partial;             /* it also has some of the later commands */
    struct proposal_map decided; /* the decided instances whose outcomes were not taken yet */
    size_t taken;                /* the number of commands taken from the first of those */
};

/* Tells whether the learners apply a decided command, or an earlier one with the same name. */
struct outcome {
    struct session name;
    uint64_t instance;
    uint32_t digest; /* of the command that takes effect under this name; 0 if that is unknown */
    bool repeated;   /* that command is known to be an earlier one */
    bool is_missing; /* a learner has applied this instance without the command, so it may have no effect */
};

/* Returns the digest of what a command writes. It is never 0. */
typedef uint32_t outcomes_digest(const struct client_command *command);

/* Begins a ballot that decides the instances from `first` on. Drops the outcomes that were not taken. */
void outcomes_begin(struct outcomes *outcomes, uint64_t first);

/* Adds an instance that the leader has decided. Instances may come in any order. */
void outcomes_add(struct outcomes *outcomes, uint64_t instance, struct value *value);

/* Takes the next outcome, in the order of the log. Returns false if that is not known yet. */
bool outcomes_take(struct outcomes *outcomes, outcomes_digest *digest_of, struct outcome *outcome);

/* True if the leader has missed instances. The caller must then append a learner's newer sessions to
 * `sessions`, and call outcomes_copied. */
bool outcomes_need_copy(const struct outcomes *outcomes);

/* The learner had applied `instance`, and had noted `noted` commands. */
void outcomes_copied(struct outcomes *outcomes, uint64_t instance, uint64_t noted);

/* Empties the copy, if a learner's sessions do not continue it. */
void outcomes_drop_copy(struct outcomes *outcomes);

/* True if the outcome is that of another write than the one with this digest. */
bool outcome_refuses(const struct outcome *outcome, uint32_t digest);

void outcomes_free(struct outcomes *outcomes);

#endif

/* The sequencer's decisions after a failure; see sequencer_recovery.c. */
#ifndef ORDEM_SEQUENCER_RECOVERY_H
#define ORDEM_SEQUENCER_RECOVERY_H

#include "checkpoint.h"
#include "common/config.h"
#include "history.h"

#define LAST_ASKS_MAX 64 /* hash slots; a collision makes a node ask more often */

/* A node's last recovery request. */
struct last_ask {
    char name[CONFIG_NODE_ID_MAX + 1];
    int64_t seq;
};

/* The caller reads `checkpoint`, `awaits_nodes` and `members`, and changes no field. */
struct sequencer_recovery {
    struct sequencer *rule; /* not owned */
    struct history history;
    struct checkpoint checkpoint;
    int64_t known_seq; /* the last number that this sequencer gave, or found when it connected */

    bool found_nothing;  /* the history was empty at the last connect */
    bool awaits_nodes;   /* more nodes may report their numbers: commands must wait */
    struct text members; /* the names in MEMBERS, separated by commas; not owned */
    uint64_t reported;   /* since the last connect; a bit for each position in `members` */
    uint64_t connected_at_ms;
    uint64_t repair_at_ms; /* the earliest time for the next request for a node's store */

    struct last_ask last_asks[LAST_ASKS_MAX]; /* indexed by the hash of a node's name */
};

void sequencer_recovery_init(struct sequencer_recovery *recovery, struct sequencer *rule);

/* The rule has given a command this number. */
void sequencer_recovery_numbered(struct sequencer_recovery *recovery, int64_t seq);

/* The broker has confirmed a numbered command. */
void sequencer_recovery_confirmed(struct sequencer_recovery *recovery, struct message *message);

/* Call this before the rule gets a command. If that is the retry of an old write, the rule then knows it. */
void sequencer_recovery_recall(struct sequencer_recovery *recovery, const struct message *command);

/* The broker's history has this command. Returns false if another command has the same number. */
bool sequencer_recovery_read(struct sequencer_recovery *recovery, struct message *message);

/* True if the history shows that another sequencer has used the number of `own`, or numbered that command. */
bool sequencer_recovery_contradicts(const struct sequencer_recovery *recovery, const struct message *own);

/* The whole history was read. `is_contradicted`: it contradicts an unconfirmed command. Returns true if
 * another sequencer has run: the caller must then drop its unconfirmed commands. */
bool sequencer_recovery_connected(struct sequencer_recovery *recovery, bool is_contradicted, uint64_t now_ms);

/* A node has applied the commands up to `seq`. Returns true if that shows that the history is lost. */
bool sequencer_recovery_hear(struct sequencer_recovery *recovery, int64_t seq);

/* Names the nodes whose reports end the wait. Without this call, the wait always takes its full time. */
void sequencer_recovery_expect(struct sequencer_recovery *recovery, struct text members);

/* This process has said how far it is. */
void sequencer_recovery_count_report(struct sequencer_recovery *recovery, struct text node);

/* Appends the names of the members that have not reported, unless `names` is NULL. Returns their number. */
size_t sequencer_recovery_list_absent(const struct sequencer_recovery *recovery, struct buffer *names);

/* True if the caller may pass the last number that a command carries to sequencer_recovery_hear. */
bool sequencer_recovery_believes(const struct sequencer_recovery *recovery, int64_t seq);

/* Called periodically while connected, and after each note. Returns true when the wait for the nodes ends. */
bool sequencer_recovery_tick(struct sequencer_recovery *recovery, uint64_t now_ms);

/* Returns true if it is time to ask the nodes for a store that is better than `*to_beat`. */
bool sequencer_recovery_wants_store(struct sequencer_recovery *recovery, uint64_t now_ms,
                                    struct store_summary *to_beat);

/* A node sent its store after command `seq`. Returns true if that has improved the checkpoint. */
bool sequencer_recovery_take_store(struct sequencer_recovery *recovery, int64_t seq,
                                   struct store_summary summary, struct text snapshot);

/* If so, call this with the ids that came with the store. */
void sequencer_recovery_take_ids(struct sequencer_recovery *recovery, struct text ids);

/* These return a numbered command of the history, or NULL: the first from `seq` on; the copy of `command`;
 * and that copy only if it may have reached no queue but the history. The caller gets no reference. */
struct message *sequencer_recovery_next(const struct sequencer_recovery *recovery, int64_t seq);
struct message *sequencer_recovery_find(const struct sequencer_recovery *recovery,
                                        const struct message *command);
struct message *sequencer_recovery_find_unsafe(const struct sequencer_recovery *recovery,
                                               const struct message *command);

enum sequencer_answer {
    ANSWER_NOTHING,
    ANSWER_REPLAY, /* the history, from the requested number on */
    ANSWER_CHECKPOINT,
};

/* A node asks for the commands from `from_seq` on. An incomplete store must be better than `to_beat`. */
enum sequencer_answer sequencer_recovery_answer(struct sequencer_recovery *recovery, struct text node,
                                                int64_t from_seq, struct store_summary to_beat);

void sequencer_recovery_free(struct sequencer_recovery *recovery);

#endif

/* The processes of a part: starts them, follows their logs, kills, pauses and partitions them, and stops
 * them. `lab run`, `lab play` and `lab live` use it. */
#ifndef ORDEM_GROUP_H
#define ORDEM_GROUP_H

#include "common/lab/run/run_host.h"
#include "common/lab/run/run_options.h"
#include "common/log.h"

struct member {
    struct guard guard;
    struct group *group;
    char name[32]; /* node1, sequencer, acceptor-1, … */
    enum member_kind kind;
    unsigned number;  /* among its kind, from 1 */
    const char *role; /* the program's first argument */
    uint16_t port;    /* on which it serves clients */
    struct environment environment;
    char log_path[4200], screen_path[4200];
    const char *answers_path;    /* see guard_options.answers */
    char *program;               /* replaces the group's; owned, or NULL */
    bool killed, exited, paused; /* since its latest start */
    bool lost;                   /* killed, and no restart is planned */

    /* From its log: */
    uint64_t read_to;
    bool ready;
    bool has_news;      /* since group_is_busy */
    int64_t seq, epoch; /* of its last delivery; a local count if the part has no seq */
    int64_t reign;      /* the epoch in which it leads, or 0 */
    unsigned sends;
};

/* Zeroed at first, except for the callbacks. */
struct group {
    struct run_host *host;
    const struct run_options *options;
    const struct part_plan *plan;
    char program[4200];
    struct member *members;
    size_t count, running;
    struct ports ports;
    char suffix[16];                      /* QUEUE_SUFFIX */
    char faults_path[4200];               /* for NET_FAULTS_FILE */
    char partition[FAULTS_PARTITION_MAX]; /* "a,b|c", or "" */
    struct log log;                       /* lab.jsonl, opened by the first group_act */
    char log_path[4200];
    bool has_log;
    bool stopping;
    bool keeps_data; /* group_close leaves the data folders, for the study of a failure */

    /* Optional: */
    void (*on_line)(struct group *, struct text line);   /* a log line was read */
    void (*on_exit)(struct group *, struct member *);    /* not called after group_stop */
    int (*write_faults)(struct group *, struct error *); /* for a file with more than `partition` */
};

/* Clears the directory and creates the members, but does not start them. Call group_close after an error, too. */
int group_open(struct group *group, struct run_host *host, const struct run_options *options,
               struct error *error);

/* Adds "NAME=value" to the environment of all members. It overrides the settings of group_start. */
void group_tell(struct group *group, const char *format, ...) __attribute__((format(printf, 2, 3)));

int group_start(struct group *group, struct error *error);

/* Returns NULL if there is no such member. */
struct member *group_find(struct group *group, const char *name);

/* Types at a member's prompt. */
void group_type(struct member *member, struct text text);

/* Copies a list of names, "leader,acceptor-1", and replaces aliases by the members that they mean now. Returns false while
 * one of them is unknown. */
bool group_resolve(struct group *group, const char *names, char out[SCHEDULE_TARGET_MAX]);

/* Logs an action and carries it out. `target` is a member, a node of the private broker, or one side of a partition.
 * Restart a member only after it has exited. */
int group_act(struct group *group, enum schedule_action action, const char *target, struct error *error);

/* Describes an exit that was not planned. */
int member_explain_exit(const struct member *member, struct error *error);

/* Prints a member's settings, without passwords. */
void member_print_environment(const struct member *member, FILE *out);

/* ---- the state, according to the logs ---- */

/* Reads the new lines of all logs. */
void group_look(struct group *group);

/* Returns true if a member has logged anything since the last call. Injected faults do not count, because they keep
 * hitting the heartbeats of an idle group. */
bool group_is_busy(struct group *group);

/* Returns true if a member is not asleep: it computes, waits for a processor or a disk, or is paused. */
bool group_is_held_up(const struct group *group);

/* Draws a bar with the number of members that are ready. */
void group_draw_progress(const struct group *group);

/* All members are ready and, if the part elects a leader, one leads. */
bool group_is_ready(struct group *group);

/* The elected leader with the highest epoch, or NULL. */
const struct member *group_leader(struct group *group);

/* ---- the end; both run the loop, so do not call them from a callback ---- */

/* Asks all members to exit, with SIGTERM or by typing EXIT, and waits. Kills them after another interrupt, or after ten
 * seconds, which is an error. */
int group_stop(struct group *group, bool types_exit, struct error *error);

/* Stops the members, removes their data and queues, and frees the group. It can then be opened again. */
void group_close(struct group *group);

#endif

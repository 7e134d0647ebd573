/* The schedule of a run: when members are killed, paused or cut off, and when they return. This module is
 * pure. */
#ifndef ORDEM_SCHEDULE_H
#define ORDEM_SCHEDULE_H

#include "common/base/error.h"
#include "common/base/text.h"

#define SCHEDULE_EVENTS_MAX 100
#define SCHEDULE_LIMIT_MS   (24 * 3600 * 1000u)
#define SCHEDULE_TARGET_MAX 120

/* Events with the same time happen in this order. */
enum schedule_action {
    SCHEDULE_RESUME,
    SCHEDULE_HEAL,
    SCHEDULE_KILL,
    SCHEDULE_RESTART,
    SCHEDULE_PAUSE,
    SCHEDULE_PARTITION
};

struct schedule_event {
    enum schedule_action action;
    char target[SCHEDULE_TARGET_MAX]; /* a member, or one side of a partition: "a,b" */
    uint32_t at_ms;                   /* since the first command */
    bool open;                        /* a pause or partition without an end yet */
    bool is_role; /* the target is a role such as leader, which another member takes over after a kill */
};

struct schedule {
    struct schedule_event events[SCHEDULE_EVENTS_MAX];
    size_t count;
};

/* Parses "3s", "1.5s" or "500ms", from 0 to SCHEDULE_LIMIT_MS. An error names `option`, such as
 * "restart-after". */
int schedule_read_time(const char *option, const char *text, uint32_t *ms, struct error *error);

/* Adds the value of --kill ("node2@5s"), --pause ("node2@2s-4s") or --partition ("leader,acceptor-1@2s-4s").
 * Without a second time, schedule_add_ends supplies the end. */
int schedule_add_asked(struct schedule *schedule, enum schedule_action action, const char *text,
                       struct error *error);

/* Adds one event of any kind, such as "restart node2@5600ms". */
int schedule_add_event(struct schedule *schedule, const char *text, struct error *error);

/* Adds a restart `after_ms` after each kill. */
int schedule_add_restarts(struct schedule *schedule, uint32_t after_ms, struct error *error);

/* Ends each open pause or partition after `after_ms`. If that is 0, an open one is an error. */
int schedule_add_ends(struct schedule *schedule, uint32_t after_ms, struct error *error);

/* Sorts the events. Checks that each is possible, and that its target is in `members` ("node1, node2"). */
int schedule_complete(struct schedule *schedule, const char *members, struct error *error);

/* Takes the next name from a list "a,b", truncated to fit. Returns false at the end. */
bool schedule_next_name(const char **rest, char *name, size_t size);

/* Appends a name to such a list, truncated to fit. */
void schedule_add_name(char list[SCHEDULE_TARGET_MAX], struct text name);

/* Returns true if such a list contains the name. */
bool schedule_is_named(const char *list, const char *name);

/* Returns true if both events concern the same member, or both the network. */
bool schedule_concern_same(const struct schedule_event *a, const struct schedule_event *b);

/* Returns the index of the event that ends event `index`, or the number of events. The members that were
 * killed in one role restart in the order of their kills. */
size_t schedule_find_end(const struct schedule *schedule, size_t index);

bool schedule_has(const struct schedule *schedule, enum schedule_action action);

/* The action that ends a kill, a pause or a partition. */
enum schedule_action schedule_end_of(enum schedule_action action);

/* "kill", "restart", "pause", "resume", "partition", "heal". */
const char *schedule_action_name(enum schedule_action action);

#endif

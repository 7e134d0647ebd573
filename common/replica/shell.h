/* A process of parts 2 to 4: its arguments, its name, its log, its event loop, its start and its shutdown. A
 * replica has a shell, and so has the sequencer. */
#ifndef ORDEM_REPLICA_SHELL_H
#define ORDEM_REPLICA_SHELL_H

#include "common/config.h"
#include "common/loop/runtime.h"
#include "common/replica/links.h"

/* A part's own lines of --help, in English. */
struct shell_help {
    const char *usage, *settings;
};

struct shell {
    /* The owner sets these, and the callbacks. */
    const char *part;       /* "parte2" */
    const char *role;       /* the default, until shell_main has read the arguments */
    const char *other_role; /* may be nullptr */
    const struct shell_help *help;
    const char *default_id; /* used if NODE_ID is unset; nullptr: a random name */
    const char *address;    /* where this process serves clients, or nullptr; not owned */
    struct links *links;    /* the shell initialises, closes and frees them */

    char id[CONFIG_NODE_ID_MAX + 1];
    struct runtime runtime;
    struct log log;
    bool has_warned_of_reuse;
    bool leaving;
    uint64_t leave_by_ms; /* when the links close, even if the owner is busy */

    int (*on_start)(struct shell *, struct error *); /* opens the links, once the settings are read */
    void (*on_tick)(struct shell *, uint64_t now_ms);
    void (*on_leave)(struct shell *); /* a signal has asked the process to stop; may be nullptr */
    bool (*is_busy)(struct shell *);  /* true keeps the links open for a while after that; may be nullptr */
    void (*on_stop)(struct shell *);  /* frees the owner's state, after the loop has ended */
};

/* Returns the role that the arguments or ROLE name. The part need not have that role. */
const char *shell_role(const struct shell *shell, int argc, char **argv);

/* Runs the process in that role until it is stopped, or runs the client, or prints the usage. Returns the
 * exit status. */
int shell_main(struct shell *shell, int argc, char **argv);

/* Warns once that two commands have this number. A short sequencer or leader counts from 1 at each start,
 * while the broker's queues keep the commands of earlier runs. */
void shell_warn_of_reused_seq(struct shell *shell, int64_t seq);

/* Logs `stop` with the figures of the replica, and ends the loop. Call when the links are closed. */
void shell_close(struct shell *shell, uint64_t ordem_local, size_t keys);

/* Logs a fatal error and exits with status 1. */
[[noreturn]] void shell_die(struct shell *shell, const struct error *error);

#endif

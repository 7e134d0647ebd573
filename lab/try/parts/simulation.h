/* A simulated environment for the real programs of parts 1 to 4.
 *
 * The object files of build/parteN are linked with this folder instead of libuv, RabbitMQ, gRPC and SQLite.
 * The program is linked once for each simulated process (lab/try/harness/compile), so each process has its
 * own static variables.
 *
 *     tasks.c        the main function, and the faults and promises of each task
 *     simulation.c   a run: collects the possible steps, takes one, and repeats
 *     offers.c       holds the possible steps, and chooses among them
 *     process.c      replaces the event loop, the clock and the environment
 *     heap.c         replaces malloc and free
 *     network.c      replaces amqp_link.h and multicast.h
 *     clients.c      replaces grpc_server.h and prompt.h
 *     addresses.c    replaces bind_host.h
 *     inside.c       is linked into each copy of the program, and registers it
 *     inside_disk.c  is linked in the same way, and replaces Parte 4's update_log.h */
#ifndef ORDEM_LAB_SIMULATION_H
#define ORDEM_LAB_SIMULATION_H

#include "common/base/random.h"
#include "lab/plan/abilities.h"
#include "lab/try/order_search/try.h"

struct grpc_call;

#define SIM_NODES          3
#define SIM_PROCESSES_MAX  5 /* the nodes, and two sequencers */
#define SIM_LINKS          2 /* of one process to the broker */
#define SIM_CHECK_COMMANDS 8 /* the checks at the end of a run submit at most so many */

/* Saved runs contain these numbers, so they must not change. */
enum sim_step {
    STEP_SUBMIT, /* clients.c */
    STEP_RETRY,
    STEP_RECEIVE = 3, /* network.c */
    STEP_PUBLISH,
    STEP_CONFIRM,
    STEP_CONNECT,
    STEP_CLOSE,
    STEP_DISCONNECT,
    STEP_KILL_BROKER,
    STEP_DELETE_QUEUE,
    STEP_LOSE,
    STEP_REPEAT,
    STEP_START, /* simulation.c */
    STEP_KILL,
    STEP_KILL_ALL,
    STEP_PAUSE,
    STEP_RESUME,
    STEP_WRITE,
    STEP_TICK,
    STEP_WAIT,
    STEP_WIPE,
};

struct sim_process {
    unsigned number;
    const char *name, *role;
    bool started, up, paused;
    bool absent;      /* stays down while the run heals */
    bool misses_some; /* it has started late, crashed or lost its queue */
    unsigned deliveries;
    bool holds;    /* has held back a command since its last delivery */
    bool asks;     /* has asked for a state since it last installed one */
    int64_t epoch; /* of the last state that it installed */
    struct sim_disk *disk;
    bool gets_foreign_disk; /* at its next start, its disk has another group's log */
    int64_t refused_group;  /* the id of its log, if a node of another group has made it exit; or 0 */
    bool gets_old_disk;     /* at its next start, its disk is a copy that has only the group's id */

    /* The process loses these when it crashes. */
    struct sim_handles {
        struct runtime *runtime;
        struct grpc_server *server;
        struct prompt *prompt;
        struct multicast *multicast;
        struct sim_link *links[SIM_LINKS];
        void (*write)(void *); /* completes a write to the disk; nullptr if none is pending */
    } open;
};

extern struct simulation {
    const char *part_name; /* of the part that is linked */
    unsigned abilities;    /* of that part (lab/plan/abilities.h) */
    bool is_exercise;
    bool is_disguised; /* this run differs in values and ticks, so that a rule cannot rely on their pattern */
    struct try_trial *trial;
    struct sim_process processes[SIM_PROCESSES_MAX];
    unsigned count;
    struct sim_process *current; /* the process whose code runs */
    struct random step_random;   /* for the choices within the current step */
    bool chaos;                  /* clients submit commands and faults occur; afterwards the run heals */
    bool no_recovery;            /* the broker drops the nodes' requests for missing commands */
    unsigned limit;       /* the length of the hold-back window and of the history; 0: as in real processes */
    bool has_logged_loss; /* a process has logged that it skips commands, or that updates are lost */
    uint64_t now_ms;
    uint64_t changed_ms; /* the time of the last delivery, late send, start, crash or typed line */
    uint32_t unsent;     /* a bit for each value that a rule has taken, and has not sent */
    uint64_t asked_ms;   /* when a node last asked for missing commands */
    uint64_t called_ms;  /* when a sequencer that waits last called for the nodes' reports */
    uint64_t clock_reads, random_reads;
    struct {
        unsigned submitted, answered, ok;
        unsigned repeating; /* unanswered calls that have failed before */
    } calls;                /* of all clients */
} sim;

static inline bool sim_runs(const struct sim_process *process)
{
    return process->up && !process->paused;
}

static inline bool sim_has(unsigned ability)
{
    return (sim.abilities & ability) != 0;
}

/* ---- simulation.c ---- */

/* Makes the run that the trial describes. */
void sim_run(struct try_trial *trial);

/* ---- offers.c ---- */

/* Announces a step that is possible now. Its probability is proportional to its weight. */
void sim_offer(unsigned weight, enum sim_step kind, const struct sim_process *process, unsigned item);

void offers_clear(void);
bool offers_exist(void);

/* Each needs at least one offer. The result is valid until the offers change. */
const struct try_step *offers_choose_first(void);
const struct try_step *offers_choose_randomly(struct random *random);
const struct try_step *offers_choose_on_path(struct try_path *path);

/* Returns the first possible step of the run from `*next` on, and advances `*next`; nullptr if none is left.
 */
const struct try_step *offers_choose_recorded(const struct try_run *run, size_t *next);

/* ---- heap.c ---- */

/* Zeroed memory that lasts until the next run begins. */
void *sim_allocate(size_t size);
void sim_free_all(void);

/* ---- process.c ---- */

/* Adds one copy of the program. `run` is its main(). */
void process_register(int (*run)(int argc, char **argv), void (*reset_statics)(void));

/* Logs an event. `fields` are further JSON members, without the leading comma. */
void sim_log(const char *node, const char *event, const char *fields, ...)
    __attribute__((format(printf, 3, 4)));

/* Runs main() until it waits in its event loop. */
void process_start(struct sim_process *process);

/* Runs a callback of the event loop. The process may exit in it. */
void process_call(struct sim_process *process, void (*callback)(void *), void *argument);

/* ---- network.c ---- */

void network_begin(void);
void network_offer(const struct sim_process *process, bool connects);
void network_offer_faults(const struct sim_process *process);
void network_take_step(void *step); /* a callback of the step's process */
void network_drop(struct sim_process *process);

/* The broker restarts without its queues. */
void network_wipe(void);

/* False while only this sequencer knows a number that it has used. Parte 3 would not survive that sequencer's
 * crash. */
bool network_may_kill(const struct sim_process *process);

/* ---- clients.c ---- */

void clients_begin(void);
void clients_offer(const struct sim_process *process);
void clients_take_step(void *step); /* a callback of the step's process */
void clients_drop(const struct sim_process *process);

/* Sends PRINT to the running nodes, and compares their answers. */
bool clients_see_equal_stores(void);

/* Sends PRINT to a node. True if its store has all acknowledged commands from the one with index
 * `first` on. `only_published` leaves out those that may have reached only the leader's disk. */
bool clients_see_commands(struct sim_process *node, unsigned first, bool only_published);

/* True if the node answers PRINT with its store. The two functions above also see a store that it refuses. */
bool clients_get_store(struct sim_process *node);

/* Returns the id of the node's group, or 0 if it has none or is down. */
int64_t clients_see_group(const struct sim_process *node);

/* Sends a new write with the id of the last command. Returns a call for clients_keep_promise. */
const struct grpc_call *clients_reuse_id(struct sim_process *node);

/* True if that write was refused, or is in the store of the node. */
bool clients_keep_promise(struct sim_process *node, const struct grpc_call *call);

/* ---- inside.c ---- */

void inside_register(void); /* a constructor; the script `compile` names it to link inside.c */

#endif

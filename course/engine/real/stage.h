/* The processes, sockets and clock of a real run. A Python program has them (exercises/lib/stage), because
 * every student has Python, on every system. This module gives it commands, and collects its events. */
#ifndef ORDEM_ENGINE_STAGE_H
#define ORDEM_ENGINE_STAGE_H

#include "course/engine/base/fatal_error.h"
#include "course/engine/exercise/exercise.h"
#include "course/engine/system/patient_dialogue.h"

enum real_event_kind {
    REAL_START,
    REAL_READY, /* the node takes requests */
    REAL_REQUEST,
    REAL_FINALLY,
    REAL_OUTPUT,
    REAL_TIMER,
    REAL_SEND,
    REAL_RECEIVE,
    REAL_LOSE,
    REAL_MISS, /* the receiver is down */
    REAL_CRASH,
    REAL_PAUSE,
    REAL_RESUME,
    REAL_PARTITION, /* the body lists one side */
    REAL_HEAL,
    REAL_CALM,
    REAL_ERROR,           /* the body is the action that reports it */
    REAL_EXIT,            /* the process has ended by itself; the body is its last line */
    REAL_DOES_NOT_LISTEN, /* if it listens where the lab cannot reach it, the body is that address */
    REAL_DOES_NOT_FLUSH,
    REAL_LEAVES_CHILDREN,
    REAL_USES_RMI,
    REAL_ALMOST_OUTPUT,   /* the body is a line that names an output, and is no JSON object */
    REAL_TELLS_ITS_PORT,  /* the peer got the number in the body, and sent nothing back through the lab */
    REAL_PRINTS_TOO_MUCH, /* `bytes` is the limit */
    REAL_SENDS_TOO_MUCH,
};

#define REAL_EVENT_KINDS (REAL_SENDS_TOO_MUCH + 1)
#define REAL_NO_WAIT     (-1)

struct real_event {
    enum real_event_kind kind;
    int node, peer;  /* -1 if there is none. The node of a message's end is its receiver */
    int64_t at_us;   /* since the stage opened */
    int64_t true_ms; /* since 1970 */
    int64_t message; /* messages have the numbers from 0 */
    int64_t bytes, status;
    bool is_datagram;
    const struct symbol *body, *type; /* each may be nullptr */

    /* The clients fill in these, for a request. */
    bool is_counted; /* it begins a script, or is the request `finally`; and it is no further attempt */
    int64_t wait_us; /* of a counted request: until its answer; or REAL_NO_WAIT */
};

struct stage {
    struct real_event *events; /* owned */
    size_t count, capacity;
    struct buffer log;   /* the events, as lines of JSON */
    const char *machine; /* its system and processor; a symbol's string */

    /* As of the last exchange. Of a student's own program the stage knows only the time. */
    int64_t now_us;
    bool is_at_rest; /* no message is under way, no timer is pending, and no request waits for its step */
    int64_t longest_delay_ms, latest_timer_ms; /* from a send to its handler; how late a timer fired */

    /* The other fields are private. */
    struct fatal_error *fatal_error;
    struct dialogue program;
    struct buffer commands;
};

/* `settings` is a JSON object: see stage.py. Close the stage also after a fatal error. */
void stage_open(struct stage *stage, const char *home, struct text settings, struct fatal_error *fatal_error);

/* These queue a command for the next exchange. `body` may be nullptr. */
void stage_command(struct stage *stage, const char *name, int node, const struct symbol *body);
void stage_command_all(struct stage *stage, const char *name, unsigned nodes);

/* Sends the commands, and adds the new events. Waits up to `wait_ms` for one that concerns the clients.
 * Returns false after a fatal error. */
bool stage_exchange(struct stage *stage, int wait_ms);

/* Ends all processes, and adds the last events. */
void stage_close(struct stage *stage);

void stage_free(struct stage *stage);

/* The name of the kind in the log: "does-not-listen". */
const char *real_event_name(enum real_event_kind kind);

#endif

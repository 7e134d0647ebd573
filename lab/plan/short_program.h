/* Describes the processes of the short programs (docs/short.md), and recognises their files. */
#ifndef ORDEM_SHORT_PROGRAM_H
#define ORDEM_SHORT_PROGRAM_H

#include "lab/plan/part_plan.h"
#include "lab/plan/run_options.h"

#define SHORT_STUCK_SIGNAL      SIGPROF               /* ends a process that hangs in a loop or a call */
#define SHORT_PART_VARIABLE     "LAB_PART"            /* the field `part` of a process's first log line */
#define SHORT_BROKER_VARIABLE   "LAB_PART_HAS_BROKER" /* "true" or "false" */
#define SHORT_PUNCTUAL_VARIABLE "LAB_PUNCTUAL"        /* if set, a process logs late messages and timers */

/* The receiver_id of a datagram, in a part whose messages usually go through the broker. */
#define SHORT_MULTICAST_RECEIVER "(multicast)"

/* Describes the processes of a part's short program. */
struct part_plan short_plan_of(const struct part_plan *full);

/* Sets the command of --write. ERROR_CONFIG if command_define would not accept that name. */
int short_set_write(struct run_options *options, struct text name, struct error *error);

/* True if this file differs from the short.c that Ordem has for that part. False for a part of one's own. */
bool short_source_is_edited(const char *path, const char *part);

/* True if this C file includes a header of common/short/. */
bool short_source_is(const char *path);

/* Returns the part among parte1 to parte5 and paxos whose short program is like that of `part`. That is
 * `part` itself, unless it is a part of one's own. */
const char *short_model_of(const char *part);

/* ERROR_CONFIG if this short program needs the network of another part. */
int short_source_check(const char *path, const char *part, struct error *error);

/* ERROR_CONFIG, with the `lab_command` ("run" or "try") that takes it, if this value of --program names a
 * short program or its source. */
int short_program_refuse(const char *command, const char *lab_command, const char *part, struct error *error);

#endif

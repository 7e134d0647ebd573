/* Adapts the defaults of `lab run` to its schedule, so that each fault can have an effect. */
#ifndef ORDEM_FAULT_DEFAULTS_H
#define ORDEM_FAULT_DEFAULTS_H

#include "lab/plan/run_options.h"

/* The chat's servers need a timeout for replication that is shorter than the one for heartbeats. */
#define CHAT_HEARTBEAT_PER_REPLICATION 3

/* Lowers the rate until the commands outlast the schedule, and lets the run add commands while a member
 * recovers. The schedule must be sorted. */
void fault_defaults_set_pace(struct run_options *options);

/* Sets `chat_timeout_ms`, if a partition of the chat would end before its servers have taken over. */
void fault_defaults_set_chat_timeout(struct run_options *options);

#endif

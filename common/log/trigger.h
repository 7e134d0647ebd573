/* The debug event `trigger`: why a rule acts, where the other log lines do not show it.
 *
 * The lab counts the hops of a command along its causes. It takes a node's last `receive` for the cause of
 * what the node does next, unless a `trigger` names another one. The parts' own rules never need
 * that line. */
#ifndef ORDEM_TRIGGER_H
#define ORDEM_TRIGGER_H

#include "common/actions.h"
#include "common/log.h"

/* Call after order_submit. Logs unless the rule begins by sending or refusing that command. */
void trigger_log_submit(struct log *log, const struct message *command, const struct actions *actions);

/* Call after order_tick. Logs if the rule sends or delivers. */
void trigger_log_timer(struct log *log, const struct actions *actions);

#endif

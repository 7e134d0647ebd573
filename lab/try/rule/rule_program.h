/* Rules in any language: the functions of order.h over a pipe.
 *
 * The program gets one line of JSON for each event and answers with exactly one line, a list of actions:
 *
 *     {"event":"init","node_id":"node1","members":["node1",…]}     []
 *     {"event":"submit","message":{"command_type":"SET",…}}       [{"action":"send","message":{…}}]
 *     {"event":"receive","message":{…}}                           [{"action":"deliver","message":{…}}]
 *     {"event":"tick","now_ms":1200}                              [{"action":"recover"}]
 *
 * With "to":"node2" beside its message, a send reaches only that node. With "at":"chain.py:12", the node
 * names that line if it refuses the action.
 *
 * A further "init" restarts the rule in the same process, so thousands of simulated runs share one start.
 * The hosts of Python and Java may answer it with the line `again`, and then get it once more. */
#ifndef ORDEM_RULE_PROGRAM_H
#define ORDEM_RULE_PROGRAM_H

#include "lab/plan/rule_source.h"

#define RULE_PATIENCE_VARIABLE  "RULE_PATIENCE_MS" /* overrides the time-out for each answer */
#define RULE_ALARM_VARIABLE     "ORDEM_RULE_ALARM" /* seconds after which a rule that hangs prints its line */
#define RULE_SIMULATED_VARIABLE "ORDEM_RULE_SIMULATED" /* if set, a host makes the rule repeatable */
#define RULE_PATIENCE_MS        5000
#define RULE_PROGRAM_LATE       124 /* the exit status after a time-out, as in timeout(1) */
#define RULE_PROGRAM_RENEW      75  /* the exit status of a host that asks for a new process */

/* Sends an event to the node's program, which starts at the first call and ends with this process. Returns
 * the answer, valid until the next call. If there is no answer, this function prints the reason and exits: a
 * node cannot continue without its rule. */
struct text rule_program_ask(struct text node, struct text event);

/* Prints the problem, records it (rule_failure.h), and exits with `status`. `place` is FILE:LINE, or "". */
_Noreturn void rule_give_up(struct text event, struct text answer, const char *place, const char *problem,
                            int status);

#endif

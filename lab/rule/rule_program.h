/* Rules in any language: the functions of order.h over a pipe.
 *
 * The program gets one line of JSON for each event and answers with exactly one line, a list of actions:
 *
 *     {"event":"init","node_id":"node1","members":["node1",…]}     []
 *     {"event":"submit","message":{"command_type":"SET",…}}       [{"action":"send","message":{…}}]
 *     {"event":"receive","message":{…}}                           [{"action":"deliver","message":{…}}]
 *     {"event":"tick","now_ms":1200}                              [{"action":"recover"}]
 *
 * With "to":"node2" beside its message, a send reaches only that node.
 *
 * A further "init" restarts the rule in the same process, so thousands of simulated runs share one start. */
#ifndef ORDEM_RULE_PROGRAM_H
#define ORDEM_RULE_PROGRAM_H

#include "common/actions.h"
#include "common/base/buffer.h"

#define RULE_PROGRAM_VARIABLE  "ORDEM_RULE"       /* the shell command that starts the program */
#define RULE_PATIENCE_VARIABLE "RULE_PATIENCE_MS" /* overrides the time-out for each answer */
#define RULE_ALARM_VARIABLE    "ORDEM_RULE_ALARM" /* seconds after which a rule that hangs prints its line */
#define RULE_PATIENCE_MS       5000
#define RULE_PROGRAM_LATE      124 /* the exit status after a time-out, as in timeout(1) */

/* Sends an event to the node's program, which starts at the first call and ends with this process. Returns
 * the answer, valid until the next call. If there is no answer, this function prints the reason and exits: a
 * node cannot continue without its rule. */
struct text rule_program_ask(struct text node, struct text event);

/* Adds the actions of an answer to `out`. If the answer is invalid, it prints the event, the answer and the
 * reason, and exits.
 *
 * A rule reports its variables with an action such as {"action":"state","next_seq":4}. `set_state` gets each
 * number, and each boolean as 0 or 1. */
void rule_answer_take(struct text event, struct text answer, struct actions *out,
                      void (*set_state)(struct text name, int64_t value));

/* Writes the member "message" of an event or an action. It omits the route, so a rule sees the copies of one
 * message as equal. */
void rule_add_message(struct buffer *out, const struct message *message);

/* Prints the event, the answer and the problem, and exits with `status`. */
_Noreturn void rule_give_up(struct text event, struct text answer, const char *problem, int status);

/* Writes one action of an answer. */
void rule_answer_add(struct buffer *out, const struct action *action);

#endif

/* Makes a rule for order.h a node of the exercise engine, for the tasks election and mutual-exclusion.
 *
 *     engine  <-- node protocol -->  this adapter  <-- lab/try/rule/rule_program.h -->  one rule for each
 * node
 *
 * ACTION_SEND becomes a message to every node, the sender included. ACTION_DELIVER becomes the output `enter`
 * or `leader`. A timer calls order_tick. */
#ifndef ORDEM_RULE_NODE_H
#define ORDEM_RULE_NODE_H

#define RULE_NODES 3

/* Answers the engine's events on standard input, until it ends. With `shows_prints`, the output of the rules
 * becomes part of the story. Returns the exit status. */
int rule_node_main(bool is_election, bool shows_prints);

#endif

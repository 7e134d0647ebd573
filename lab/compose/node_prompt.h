/* `lab prompt`: the service `prompt` of Parte 1. That part has no client, because each node has a prompt of
 * its own. This command types at that prompt through the node's PROMPT_FIFO, and shows the answers and the
 * group's log. The node keeps running when the user leaves. */
#ifndef ORDEM_NODE_PROMPT_H
#define ORDEM_NODE_PROMPT_H

/* lab prompt NODE. Returns the exit status. */
int node_prompt_command(int argc, char **argv);

#endif

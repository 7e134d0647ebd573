/* `lab client`: the service `prompt` of the parts that have a client program. It looks up the node that the
 * user names, and then becomes that program. Parte 1 has node_prompt.h instead.
 *
 * LAB_NODES lists the nodes, as in "node1=kv3_node1:50081 node2=kv3_node2:50082". A node without an address
 * cannot be called directly. */
#ifndef ORDEM_CLIENT_PROMPT_H
#define ORDEM_CLIENT_PROMPT_H

/* lab client PART [NODE] [OPTION…]. The options are the client's. Returns only after an error. */
int client_prompt_command(int argc, char **argv);

#endif

/* `lab client`: the service `prompt` of the parts that have a client program. It looks up the node that the
 * user names, and then becomes that program. Parte 1 has node_prompt.h instead.
 *
 * The nodes of parts 2 to 4 name their own addresses (manifest.h). In Paxos and the chat, LAB_NODES lists
 * them, as in "proposer-1=proposer-1:8080 proposer-2=proposer-2:8080". The chat's servers have no address
 * there. */
#ifndef ORDEM_CLIENT_PROMPT_H
#define ORDEM_CLIENT_PROMPT_H

/* lab client PART [NODE] [OPTION…]. The options are the client's. Returns only after an error. */
int client_prompt_command(int argc, char **argv);

#endif

/* The places at which a user of `lab play` types commands: a client process or, in Parte 1 and the short
 * programs, a member.
 *
 * They answer into a pseudo-terminal, so that they use the form that is meant for people. */
#ifndef ORDEM_PLAY_CONSOLES_H
#define ORDEM_PLAY_CONSOLES_H

#include "common/term/prompt.h"
#include "lab/run/group.h"

struct console {
    char name[32];
    struct member *member; /* its node; nullptr in Paxos and the chat */
    struct child client;   /* started by the first line */
    bool has_client;
    struct waiting_client *waiting_clients; /* of the commands typed during a hold: a list, owned */
    int master, slave;                      /* the pseudo-terminal that gets the answers; 0: not open */
    char terminal[64];
    struct buffer unshown; /* the start of an answer's line */
};

/* Initialise with zeros. */
struct consoles {
    struct console *items;
    size_t count;
};

/* Parts 1 to 4 get a console at each node. Paxos gets one for all proposers, and the chat gets several. Call
 * it before the members start, and call consoles_free in any case. */
int consoles_open(struct consoles *consoles, struct group *group, struct error *error);

/* Returns nullptr if no console has that name. "leader" names node1 in Parte 4. In Paxos it names the only
 * client, which follows the leader. */
struct console *consoles_find(const struct consoles *consoles, const struct part_plan *plan,
                              struct text name);

/* Kills the clients. Call it while the group's loop still runs. */
void consoles_stop(struct consoles *consoles);

void consoles_free(struct consoles *consoles);

/* Passes a line to the console. Starts its client first, if that is not running. During a hold, each command
 * of a store gets a client of its own, which waits for as long as the user thinks. */
int console_type(struct console *console, struct group *group, struct text line, struct error *error);

/* Shows the complete lines that the console has answered. Returns false if there were none. */
bool console_show_answers(struct console *console, struct prompt *prompt, bool with_name);

#endif

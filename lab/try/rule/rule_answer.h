/* The answers of a rule's program (rule_program.h): lines of JSON to actions, and back. */
#ifndef ORDEM_RULE_ANSWER_H
#define ORDEM_RULE_ANSWER_H

#include "common/actions.h"

/* The node that takes the answers. Initialise the other members with zeros. */
struct rule_host {
    struct text node_id;
    const struct text *members; /* the possible receivers; NULL if the node does not check them */
    size_t member_count;
    size_t message_max;       /* bytes on the wire */
    bool sends_only_commands; /* parts 3 and 4 */

    /* A rule reports its variables with an action such as {"action":"state","next_seq":4}. This function gets
     * each number, and each boolean as 0 or 1. It may be NULL. */
    void (*set_state)(struct text name, int64_t value);

    /* Private: the clients' commands that the rule has not sent in an earlier answer. */
    struct unsent_command {
        struct message *command;
        bool is_sent;
    } *unsent;
    size_t unsent_count, unsent_capacity;
};

/* Call it before the event "submit". A client and the judge wait for the node to send this command, but the
 * rule may wrap it, as in {"type":"DATA","payload":{…}}. So the first messages that contain its message_uuid
 * travel as that command. */
void rule_host_expect(struct rule_host *host, struct message *command);

void rule_host_free(struct rule_host *host);

/* Adds the actions of an answer to `out`. If the answer is invalid, it calls rule_give_up. */
void rule_answer_take(struct rule_host *host, struct text event, struct text answer, struct actions *out);

/* Writes one action of an answer. */
void rule_answer_add(struct buffer *out, const struct action *action);

#endif

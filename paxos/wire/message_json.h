/* The messages between the roles (messages.h), as JSON in the bodies of HTTP:
 *
 *     POST /prepare     {"proposalNumber":3,"proposerId":1,"instanceId":7}
 *          200          {"acceptorId":2,"promised":true,"proposalNumber":3,"proposerId":1,"instanceId":7,
 *                        "forgotten":5,
 *                        "accepted":[{"instanceId":7,"proposalNumber":2,"proposerId":3,"value":[{…},{…}]}]}
 *     POST /accept      {"proposalNumber":3,"proposerId":1,"proposals":[{"instanceId":7,"value":[{…}]}]}
 *          or for one   {"proposalNumber":3,"proposerId":1,"instanceId":7,"value":[{…}]}
 *          200          {"acceptorId":2,"accepted":true,"proposalNumber":3,"proposerId":1,"forgotten":5,
 *                        "instances":[7]}
 *     POST /confirm     {"proposalNumber":3,"proposerId":1,"number":12}
 *          200          {"acceptorId":2,"confirmed":true,"proposalNumber":3,"proposerId":1,"number":12}
 *     409 to the three  {"acceptorId":2,"promised":false,"proposalNumber":4,"proposerId":2}
 *     POST /checkpoint  {"learnerId":1,"instanceId":6}
 *     POST /fetch       {"learnerId":1,"instanceId":7}
 *     POST /learn       {"acceptorId":2,"forgotten":5,"accepted":[…]}
 *     POST /leader-heartbeat  {"proposalNumber":3,"proposerId":1,"instanceId":8}
 *                       This is also the answer of GET /leader-status.
 *     POST /members     {"proposerId":1}, or {"proposerId":1,"generation":1,"members":[81524,60312,99710]}
 *          200          {"acceptorId":2,"identity":60312,"standing":3,"instanceId":7,"applied":6,
 *                        "generation":1,"members":[81524,60312,99710]}
 *                       `standing` is an enum standing. An acceptor without a list omits the last two.
 *                       From generation 2 on, "cluster" has the cluster id (paxos/process/cluster_id.h).
 *     421 to /prepare, /accept and /confirm: the same, where "membership" names another list
 *
 * /prepare, /accept and /confirm may have "membership":812 (membership.h), and /learn "acceptors":3, the
 * number of members. A value is an array of commands in their canonical form (command_json.h), whose bytes
 * are kept as they came; null is a no-op. An acceptor may add a "warning" for people to its answer. */
#ifndef ORDEM_PAXOS_MESSAGE_JSON_H
#define ORDEM_PAXOS_MESSAGE_JSON_H

#include "common/base/buffer.h"
#include "common/base/error.h"
#include "paxos/rules/messages.h"

/* A body of this size gets no more instances. Even if the last value has the largest size, the body stays
 * within HTTP_BODY_MAX. */
#define MESSAGE_JSON_FULL (512 * 1024)

/* The same for a body of /learn. It is smaller, so that it delays no heartbeat on a slow link. */
#define MESSAGE_JSON_LEARN_FULL (128 * 1024)

/* The answer to a heartbeat from a learner that cannot catch up. Other learners answer {}. */
#define MESSAGE_JSON_STRANDED "{\"stranded\":true}\n"

/* Parses a message; the caller holds one reference. Returns nullptr after setting `error`. PAXOS_ACCEPTED is
 * read as the answer to /accept, which has no values. */
struct paxos_message *message_json_read(enum paxos_type type, struct text body, struct error *error);

/* As message_json_read, for the PAXOS_ACCEPTED in the body of /learn. */
struct paxos_message *message_json_read_learn(struct text body, struct error *error);

/* Appends a message. PAXOS_ACCEPTED is written as the answer to /accept. */
void message_json_write(struct buffer *out, const struct paxos_message *message);

/* Appends a body of /learn with as many proposals from index `from` as fit. Returns the index of the first
 * one left out. */
size_t message_json_write_learn(struct buffer *out, const struct paxos_message *message, size_t from);

/* Appends the identities of the members as an array, in the order of their numbers. */
void message_json_write_members(struct buffer *out, const struct membership *members);

/* The first appends a value. The second appends a proposal as an item of "accepted". */
void message_json_write_value(struct buffer *out, const struct value *value);
void message_json_write_proposal(struct buffer *out, const struct proposal *proposal);

/* Parses the output of message_json_write_value. `name` is for error messages. */
int message_json_read_value(struct text text, const char *name, struct value **value, struct error *error);

#endif

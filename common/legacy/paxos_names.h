/* The names that Paxos had in versions 1.0 and 1.1. compile.sh gives them to each rule of a student. */
#ifndef ORDEM_PAXOS_KEPT_H
#define ORDEM_PAXOS_KEPT_H

#define kept             proposal_map
#define meets            checks_list
#define kept_find        proposal_map_find
#define kept_reserve     proposal_map_reserve
#define kept_put         proposal_map_put
#define kept_forget      proposal_map_forget
#define kept_last        proposal_map_last
#define kept_free        proposal_map_free
#define KEPT_OVERHEAD    PROPOSAL_OVERHEAD
#define PAXOS_KEPT_MAX   PAXOS_HELD_MAX
#define PAXOS_KEPT_BYTES PAXOS_HELD_BYTES
#define SESSIONS_KEPT    SESSIONS_MAX
#define PAXOS_MEET       PAXOS_LIST_REQUEST
#define PAXOS_MET        PAXOS_LIST_REPLY
#define meet_acceptors   list_check_begin
#define meet_ask         list_check_ask
#define meet_answered    list_check_answered
#define meet_free        list_check_free
#define meet_create      proposer_message_create

#endif

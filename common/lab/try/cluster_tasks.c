/* The tasks of try_cluster.h. Both the lab and the simulations link this table. */
#include "common/lab/try/try_cluster.h"

#include "common/words.h"

static const struct cluster_property paxos[CLUSTER_PROPERTIES] = {
    [PAXOS_AGREEMENT] = {"agreement", N_("agreement")},
    [PAXOS_PROMISES_KEPT] = {"promises_kept", N_("promises kept")},
    [PAXOS_VALUES_KEPT] = {"values_kept", N_("accepted values kept")},
    [PAXOS_VALIDITY] = {"validity", N_("validity")},
    [PAXOS_ONCE] = {"once", N_("applied once")},
    [PAXOS_LINEARIZABLE] = {"linearizable", N_("linearizability")},
    [PAXOS_ANSWERS] = {"true_answers", N_("true answers")},
    [PAXOS_STORES] = {"stores", N_("consistent stores")},
    [PAXOS_LIVENESS] = {"progress", N_("progress")}};

static const struct cluster_property chat[CLUSTER_PROPERTIES] = {
    [CHAT_KEPT] = {"writes_kept", N_("no write lost")},
    [CHAT_EQUAL] = {"convergence", N_("convergence")},
    [CHAT_ONCE] = {"once", N_("applied once")},
    [CHAT_IN_ORDER] = {"fifo", N_("FIFO per sender")},
    [CHAT_FRESH_READS] = {"fresh_reads", N_("fresh reads")},
    [CHAT_ONE_LEADER] = {"one_leader", N_("one lease holder")},
    [CHAT_CLOCKS] = {"clocks", N_("synchronized clocks")},
    [CHAT_LAMPORT] = {"lamport", N_("Lamport order")},
    [CHAT_LIVENESS] = {"progress", N_("progress")}};

#define CONSENSUS (1U << PAXOS_AGREEMENT | 1U << PAXOS_LIVENESS)

static const struct cluster_task tasks[] = {{"paxos", "paxos", "paxos/rules", paxos},
                                            {"parte5", "parte5", "parte5-chat/rules", chat},
                                            {"paxos-acceptor", "paxos", "paxos/rules", paxos, "acceptor.c",
                                             "receive_prepare receive_accept", "hold_promise has_room",
                                             CONSENSUS | 1U << PAXOS_PROMISES_KEPT | 1U << PAXOS_VALUES_KEPT},
                                            {"paxos-proposer", "paxos", "paxos/rules", paxos, "proposer.c",
                                             "note_promise", "", CONSENSUS}};

const struct cluster_task *cluster_task_find(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(tasks); i++) {
        if (strcmp(tasks[i].name, name) == 0) {
            return &tasks[i];
        }
    }
    return NULL;
}

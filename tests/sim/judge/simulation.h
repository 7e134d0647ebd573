/* A group of nodes in one process, under a seeded scheduler: the pure rule of a part, a simulated network, no
 * clock. It produces the same logs and stores as real nodes. */
#ifndef ORDEM_SIMULATION_H
#define ORDEM_SIMULATION_H

#include "common/base/buffer.h"
#include "common/kv_store.h"
#include "common/net/faults/faults.h"
#include "lab/judge/history/history.h"
#include "tests/sim/judge/made_logs.h"

#include <stddef.h>
#include <stdint.h>

#define SIM_NODES_MAX 8

struct sim_options {
    unsigned nodes, writers, operations, keys;
    struct fault_settings network; /* also holds the seed */
    unsigned pace_ms;              /* the interval between a writer's commands */
};

struct sim {
    struct sim_options options;
    struct sim_log logs[SIM_NODES_MAX];
    struct kv_store stores[SIM_NODES_MAX];
};

/* Runs until nothing is under way. */
void sim_run(struct sim *sim, const struct sim_options *options);

/* Reads the logs into a history, as `lab compare` reads files. */
void sim_read_logs(const struct sim *sim, struct history *history);

/* Returns true if all nodes' stores are equal. */
bool sim_stores_equal(struct sim *sim);

void sim_free(struct sim *sim);

#endif

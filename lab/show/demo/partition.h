/* The result of `lab demo parte5 paxos` in one part, from the logs of EXPERIMENT_PARTITION. */
#ifndef ORDEM_DEMO_PARTITION_H
#define ORDEM_DEMO_PARTITION_H

#include "common/json/document.h"
#include "lab/plan/run_options.h"
#include "lab/report/report.h"

enum partition_outcome {
    PARTITION_UNKNOWN,
    PARTITION_KEPT,  /* all replicas end with each acknowledged write */
    PARTITION_LOST,  /* the replicas agree, and lack an acknowledged write */
    PARTITION_DIFFER /* the replicas still differ after the partition has healed */
};

struct partition_result {
    enum partition_outcome outcome;
    struct write_fate {
        bool has_waited;      /* its client had no answer when the partition healed */
        bool is_acknowledged; /* before that, or later */
        bool is_kept;         /* all replicas end with it */
    } writes[PARTITION_SIDES];
};

struct partition_result partition_judge(const struct report *report);

/* True if a known result contradicts the design of the run's part. */
bool partition_is_unexpected(const struct partition_result *result, const struct run_options *run);

/* The object "partition" of --json. */
cJSON *partition_document(const struct partition_result *result);

#endif

/* The table in the terminal of `docker compose up`: each replica's latest steps in their order, its values,
 * and a verdict for each key (key_verdict.h).
 *
 *     node1             node2             node3
 *     deliver #1 x = 1  hold    #2 x = 2  deliver #1 x = 1
 *     deliver #2 x = 2  deliver #1 x = 1  deliver #2 x = 2
 *                       deliver #2 x = 2
 *     x is 2            x is 2            x is 2
 *     sequencer numbered the writes
 *     the simulated network delayed #1, so node2 held #2 back
 *     ✓ the replicas agree on x
 *
 * The table names a cause only if its columns show it. It marks the steps and the keys that it omits. */
#ifndef ORDEM_REPLICA_TABLE_H
#define ORDEM_REPLICA_TABLE_H

#include "lab/compose/guide/replica_values.h"
#include "lab/report/report_page.h"

/* Prints the keys that have news, and older ones on which the replicas do not agree. `is_running` has an
 * entry for each replica; the table compares only those that run. */
void replica_table_print(const struct replica_values *values, const bool *is_running,
                         const struct page *page);

/* Prints the table of this key alone, even if it is hidden. Returns false if no replica has a step of it. */
bool replica_table_print_key(const struct replica_values *values, const char *key, const bool *is_running,
                             const struct page *page);

#endif

/* The table in the terminal of `docker compose up`: each replica's deliveries in their order, and its values.
 *
 *     node1           node2           node3
 *     deliver x = 1   deliver x = 1   deliver x = 2
 *     deliver x = 2   deliver x = 2   deliver x = 1
 *     x is 2          x is 2          x is 1
 *     ✗ the replicas differ: same writes, different orders
 *
 * ✗ needs two replicas that hold different values for a key, although each has delivered the other's write.
 * A replica that lacks a write is only behind, which total order allows. It gets a neutral line:
 *
 *     … node3 has not delivered x = 2 */
#ifndef ORDEM_REPLICA_TABLE_H
#define ORDEM_REPLICA_TABLE_H

#include "lab/guide/replica_values.h"
#include "lab/report/report_page.h"

/* Prints the keys that have news, and older ones on which the replicas do not agree. `is_running` has an
 * entry for each replica; the table compares only those that run. */
void replica_table_print(const struct replica_values *values, const bool *is_running,
                         const struct page *page);

#endif

/* Students' rules of earlier releases include this file. Ordem's own code includes proposal_map.h. */
#include "paxos/rules/proposal_map.h"

#include "common/legacy/paxos_names.h"

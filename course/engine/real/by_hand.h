/* `lab run EXERCISE FILE --as node1 --peers HOST,HOST`: one node with a prompt, and no checker. */
#ifndef ORDEM_ENGINE_BY_HAND_H
#define ORDEM_ENGINE_BY_HAND_H

#include "course/engine/real/real_run.h"

/* Runs the node until it ends. `folder` is absolute, and gets its disk. Returns its exit status; after a
 * fatal error, 0. */
int by_hand_run(const struct real_setup *setup, const char *folder);

#endif

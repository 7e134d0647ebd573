/* Saves a failing run of a rule for election or mutual-exclusion, and loads it again.
 *
 * Its folder holds `steps` for --again, `diagram.html`, and the nodes' logs for `lab compare` and `lab
 * report`. */
#ifndef ORDEM_RULE_RUN_H
#define ORDEM_RULE_RUN_H

#include "course/engine/story/story.h"

/* Replaces the folder. ERROR_FILE. */
int rule_run_save(const char *folder, struct harness *harness, const struct trace *trace,
                  const struct story *story, struct error *error);

enum rule_run_state {
    RULE_RUN_LOADED,
    RULE_RUN_MISSING,
    RULE_RUN_FOREIGN, /* its steps are those of another simulation, such as that of version 1.1 */
};

enum rule_run_state rule_run_load(const char *folder, const struct exercise *exercise, struct trace *trace);

#endif

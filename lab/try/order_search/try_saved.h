/* The saved run of each finding: its steps, its logs and its scene. */
#ifndef ORDEM_TRY_SAVED_H
#define ORDEM_TRY_SAVED_H

#include "lab/try/order_search/try_state.h"

/* The path of a file of a saved run. It is valid until the next call. */
const char *saved_run_path(const struct search *search, unsigned finding, const char *file);

/* Saves the last run: its logs for `lab report`, and its steps, which the next search tries first. */
void saved_run_write(struct search *search, unsigned finding);

/* Returns false if there is no such run, or if this task cannot repeat it. */
bool saved_run_read(struct search *search, unsigned finding, struct try_run *run);

#endif

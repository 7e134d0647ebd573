/* The answer of `lab try` for a rule, as text or as JSON. */
#ifndef ORDEM_TRY_ANSWER_H
#define ORDEM_TRY_ANSWER_H

#include "lab/try/order_search/try_state.h"

enum outcome answer_outcome(const struct search *search);

/* The failing run comes last, so that it stays on the screen. */
void answer_print_text(struct search *search);

void answer_print_json(struct search *search);

/* Shows the last steps, and saves the run. `signal` is 0 if the rule called exit. */
void answer_print_crash(struct search *search, int signal, struct text errors);

#endif

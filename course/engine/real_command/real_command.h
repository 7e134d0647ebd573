/* `lab run EXERCISE`: a student's algorithm on real processes and sockets, judged by the exercise's checker.
 *
 *     real_options, assumptions     what is asked for, and which level allows it
 *     real_run, real_clients        the course of a run; `stage` carries it out
 *     real_view, real_verdicts      what the checker sees, and what its answer proves
 *     real_cost, real_figures       what a run has cost; medians, tables and CSV
 *     real_result, real_report      the words, as text, JSON and a page */
#ifndef ORDEM_ENGINE_REAL_COMMAND_H
#define ORDEM_ENGINE_REAL_COMMAND_H

/* argv[0] is "run". Returns the exit status: 0 all guarantees hold, 1 one is violated, 2 cannot tell. */
int real_command(int argc, char **argv);

/* True if the first operand of `lab run` is an exercise. */
bool real_command_applies(int argc, char **argv);

void real_command_print_help(void);

#endif

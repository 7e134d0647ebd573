/* `lab handout` writes a task for students, and `lab grade` grades their submissions.
 *
 * Grading has four steps:
 *
 *  1. The list of students and the submissions become one table, the roster (roster.h).
 *  2. The skeleton and the solution are tried, to check the points and the machine (calibration.h).
 *  3. Workers find the code of each submission (code_search.h) and try it (trial_rule.h, trial_node.h).
 *     A submission is untrusted, so it runs in a sandbox. The simulated network and the judge run outside.
 *  4. Each row of the roster gets its points (points.h), its page (feedback.h) and its line in the tables
 *     (ledger.h). */
#ifndef ORDEM_GRADE_H
#define ORDEM_GRADE_H

/* argv[0] is the command's name. Both return the exit status. */
int grade_command(int argc, char **argv);
int handout_command(int argc, char **argv);

#endif

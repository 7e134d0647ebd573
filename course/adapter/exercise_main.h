/* The program that tries a rule for election or mutual-exclusion, on the engine of the exercises. */
#ifndef ORDEM_RULE_EXERCISE_MAIN_H
#define ORDEM_RULE_EXERCISE_MAIN_H

/* Takes the arguments of try_main (lab/try/order_search/try.h), and gives the same kind of answer. The
 * program's name selects the task. The rule is the program in ORDEM_RULE. (course/adapter/try_adapted.c) */
int rule_exercise_main(int argc, char **argv);

#endif

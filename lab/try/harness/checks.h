/* Checks around a student's order.c: its runs must be repeatable, and it must own the references that it
 * drops.
 *
 * The script `compile` includes this file in front of the rule, with the file's name in CHECKED_RULE. */
#ifndef ORDEM_CHECKS_H
#define ORDEM_CHECKS_H

#ifdef CHECKED_RULE
const char crash_report_file[] = CHECKED_RULE;
#define message_unref checks_message_unref

/* A broken rule runs on after a failed INVARIANT, so that the trace shows the harm. The tests of Ordem's own
 * rules set TRY_INVARIANTS, which makes a failure end the run. */
#ifndef TRY_INVARIANTS
#define invariant_fail checks_ignore_invariant
#endif
#else

/* The functions of order.h that a search may fail to reach. */
enum rule_function {
    RULE_SUBMIT,
    RULE_RECEIVE,
    RULE_HEAR,
    RULE_INSTALL,
    RULE_GIVE_UP,
    RULE_LEAD,
    RULE_FUNCTIONS
};

/* A bit for each rule_function that was called. The main program defines this variable. */
extern unsigned checks_called;

/* Freed memory is filled with this byte. */
#define CHECKS_FREED       0xDB

/* Memory from malloc is filled with this one. A large block has fresh pages of zeros, as in a real process.
 */
#define CHECKS_FRESH       0xA5
#define CHECKS_LARGE_BLOCK (256 * 1024)

/* Gives static variables their initial values, as in a new process. The first call must precede their first
 * use. */
void checks_reset_statics(void);

#endif
#endif

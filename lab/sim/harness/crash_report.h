/* Prints the line of a student's file at which the process has crashed. Linking crash_report.c is enough: it
 * installs its signal handlers before main. */
#ifndef ORDEM_CRASH_REPORT_H
#define ORDEM_CRASH_REPORT_H

#include <stdbool.h>

extern const char crash_report_file[]; /* the student's file; each script `compile` defines it */

/* True at first. A program that expects many crashes clears it, because finding a line takes long. */
extern bool crash_report_is_on;

#endif

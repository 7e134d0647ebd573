/* Prints the line of a student's file at which the process has crashed. Linking crash_report.c is enough: it
 * installs its signal handlers before main. */
#ifndef ORDEM_CRASH_REPORT_H
#define ORDEM_CRASH_REPORT_H

#include <stdbool.h>

extern const char crash_report_file[]; /* the student's file; each script `compile` defines it */

#define CRASH_REPORT_FRAMES 3

/* How many calls it prints, the innermost first. A program that expects many crashes sets it to 0, because
 * finding a line takes long. */
extern int crash_report_frames;

/* Set it once main only runs the event loop. That line says nothing about a crash. */
extern bool crash_report_omits_main;

#endif

/* The probe's second file: a global that each node must have for itself, and an error in this file. */
#ifndef TALLY_H
#define TALLY_H

extern volatile long count;

void fail(void);

#endif

/* A dialogue with a node or a checker. Its patience is processor time, so a busy machine changes no result.
 * course/page/port/dialogue.c has these functions for a browser. */
#ifndef ORDEM_PATIENT_DIALOGUE_H
#define ORDEM_PATIENT_DIALOGUE_H

#include "lab/base/dialogue.h"

/* Reads the next answer, which is valid until the next call. After any other status, only dialogue_interrupt
 * and dialogue_stop may follow. The program has 5 s of processor time, or RULE_PATIENCE_MS. */
enum dialogue_status dialogue_read(struct dialogue *dialogue, struct text *line);

/* Asks the program to end, and returns what it writes in the next moment. dialogue_read may take its lines.
 */
struct text dialogue_interrupt(struct dialogue *dialogue);

/* Kills the program, if it runs. The dialogue may be started again. */
void dialogue_stop(struct dialogue *dialogue);

#endif

/* Finds the students of a gradebook who have the same code. */
#ifndef ORDEM_COPIES_H
#define ORDEM_COPIES_H

#include "course/grade/results/gradebook.h"

/* True if an earlier line belongs to the same group, and has the same code. */
bool copies_has_earlier_partner(const cJSON *gradebook, const cJSON *line);

/* Fills the column same_as with the first student who has the same code, and prints each such group. It also
 * prints the students who have the code of a known solution. */
void copies_mark(cJSON *gradebook);

#endif

/* The parts of cue.c with which scene.c parses the other lines of a scene. */
#ifndef ORDEM_CUE_H
#define ORDEM_CUE_H

#include "lab/show/live/scene/scene.h"

/* The following functions return 0, or ERROR_CONFIG with an explanation. */

/* Copies the text as a C string, if it fits. */
int cue_copy(char *out, size_t size, struct text text, struct error *error);

/* Refuses invalid UTF-8, and control characters other than tabs. */
int cue_check_characters(struct text line, struct error *error);

/* Refuses any text that remains of a line. */
int cue_check_end(struct text rest, struct error *error);

/* Parses "ENGLISH | PORTUGUESE", or one text for both languages. */
int cue_read_phrase(struct text text, struct phrase *phrase, struct error *error);

/* Finds the card of the process with that name. */
int cue_read_card(const struct scene *scene, struct text name, int *card, struct error *error);

/* Always fails, with an example of a valid line. */
int cue_show_example(struct error *error, const char *example);

#endif

/* The lines of a level's file (lab/plan/level_line.h), on the real processes of a short program. The
 * file's `kill` and `restart` are those of failures.h. */
#ifndef ORDEM_PLAY_LEVEL_LINES_H
#define ORDEM_PLAY_LEVEL_LINES_H

#include "lab/plan/level_line.h"
#include "lab/show/live/steering.h"
#include "lab/show/play/consoles.h"
#include "lab/show/play/shared_output.h"

/* The parts of a session that these lines use. */
struct level_stage {
    struct steering *steering;
    struct consoles *consoles;
    struct shared_output *output;
    struct prompt *prompt;
};

/* True for the short programs of parts 1 to 4. */
bool level_suits(const struct part_plan *plan);

/* True for the first word of a line that level_act carries out. */
bool level_has_verb(struct text word);

/* Carries out `expect` or `network unreliable`. It blocks, as the functions of steering.h do. Returns 0, 1 if
 * the nodes do not get the expected values, or an error. */
int level_act(const struct level_stage *stage, struct text text, struct error *error);

#endif

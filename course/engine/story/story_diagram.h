/* Draws the steps of a story as a sequence diagram. story.c decides which steps have a line. */
#ifndef ORDEM_ENGINE_STORY_DIAGRAM_H
#define ORDEM_ENGINE_STORY_DIAGRAM_H

#include "course/engine/story/story.h"

struct story_diagram {
    struct story *story;
    const struct world *world;
    size_t *arrows; /* owned; by packet number: its number in the diagram */
    bool *cited;    /* owned; see citation.h */
};

/* The world has finished its run, and the story has its headline. */
void story_diagram_begin(struct story_diagram *drawing, struct story *story, struct world *world,
                         int guarantee, size_t broken_at);

/* Draws the step from `first` to before `end`. `number` is 0 for a first start. `event` is its text.
 * Returns the event of the diagram with which the step's row begins. */
size_t story_diagram_step(struct story_diagram *drawing, const struct happening *first,
                          const struct happening *end, size_t number, const char *event);

void story_diagram_loss(struct story_diagram *drawing, const struct happening *loss);

/* Draws one remark in place of the steps from `first` to before `end`, and returns its event. */
size_t story_diagram_omit(struct story_diagram *drawing, const struct happening *first,
                          const struct happening *end, const char *text);

void story_diagram_end(struct story_diagram *drawing);

#endif

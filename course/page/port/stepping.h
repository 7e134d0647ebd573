/* A story for the page: its lines, its diagram, and how each step changes the nodes. */
#ifndef ORDEM_PAGE_STEPPING_H
#define ORDEM_PAGE_STEPPING_H

#include "course/engine/story/story.h"

/* Appends the JSON of a Story (messages.d.ts). The story must have been told on this harness. */
void stepping_add_story(struct buffer *out, const struct harness *harness, const struct story *story);

#endif

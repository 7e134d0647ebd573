/* Finds the scenes that the arguments of `lab live` name. */
#ifndef ORDEM_SCENE_LIST_H
#define ORDEM_SCENE_LIST_H

#include "lab/show/live/scene/scene.h"

/* Initialise it with zeros. */
struct scene_list {
    struct scene *items; /* owned */
    size_t count, capacity;
    struct buffer mistakes; /* lines for the user */
};

/* Each argument is a scene file, the name of one of Ordem's scenes, or a part for free play. An exercise that
 * is followed by the files of a solution is free play too. Without arguments, the list has all of Ordem's
 * scenes, in the order of a course. Returns false if there are mistakes. */
bool scene_list_read(struct scene_list *list, char *const *arguments, int count);

/* True if this file is a program of one of Ordem's own scenes. */
bool scene_list_ships_program(const char *path);

void scene_list_free(struct scene_list *list);

#endif

/* A scene can bring code, and a student may have sent it. Foreign code is neither Ordem's own, nor code that
 * this user has run with `lab try`. It runs in the grader's sandbox, or else only with the user's consent. */
#ifndef ORDEM_FOREIGN_CODE_H
#define ORDEM_FOREIGN_CODE_H

#include "lab/base/arguments.h"
#include "lab/show/live/scene/scene_list.h"

/* Marks the scenes that the sandbox can confine. If others have foreign code, it names the files and asks at
 * the terminal. Returns ERROR_CONFIG without a yes. Call course_provide first, if a scene has an exercise. */
int foreign_code_review(struct scene_list *scenes, struct error *error);

/* Appends the names of the files in a scene's folder of rules that a release shipped. The review omits them,
 * so the lab must not compile them. */
void foreign_code_list_released(const struct scene *scene, const char *folder, struct arguments *names);

#endif

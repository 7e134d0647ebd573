/* The kit is a folder with what submissions are compiled against: headers and libraries, but no solution. The
 * sandbox shows it instead of the lab's own files. */
#ifndef ORDEM_KIT_H
#define ORDEM_KIT_H

#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

#define KIT_OF(grading) PATH_OF("%s/kit", (grading)->scratch)

/* Copies what matches the patterns below `top` into the kit's folder `place`. ERROR_PROCESS. */
int kit_add(const struct grading *grading, const char *top, const char *patterns, const char *place,
            struct error *error);

/* Where a submission is compiled, and its clone in there. */
#define BUILD_OF(result) PATH_OF("%s/built", (result)->work)
#define CLONE_OF(result) PATH_OF("%s/built/clone", (result)->work)

/* Replaces the build folder by one whose clone has links to the kit, and the files of WORK/clone. */
bool kit_lay_out_clone(const struct grading *grading, const struct result *result);

/* Lets the user that runs the submission write to one of its folders. */
void kit_share_folder(const struct grading *grading, const struct result *result, const char *folder);

/* True if a compiler's messages show a full disk or a limit of the machine, which is not the student's
 * mistake. */
bool kit_blames_machine(const char *messages);

#endif

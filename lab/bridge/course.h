/* All that the lab knows of the course.
 *
 * The lab is linked with one of two implementations. course/bridge.c calls the course. course_on_demand.c
 * builds the course when a command first needs it, or reports that it is missing. lab/lab.mk chooses. */
#ifndef ORDEM_COURSE_H
#define ORDEM_COURSE_H

#include "common/base/error.h"

/* Paths from the top of the sources, or of an installation. */
#define COURSE_SCENES         "course/scenes"
#define COURSE_ADAPTER_SCRIPT "course/adapter/compile"

/* For the program that this script links: the folder that has exercises/. */
#define TRY_TOP_VARIABLE "TRY_TOP"

struct arguments;
struct backend_kind;
struct scene;

/* True if this `lab try` or `lab run` is about an exercise. argv[0] is the command's name. */
bool course_takes(int argc, char **argv);

/* Runs such a command, `lab handout` or `lab grade`. Returns the exit status. */
int course_command(int argc, char **argv);

/* Prints the course's part of the --help-all of `lab try` or `lab run`. */
void course_print_help(const char *command);

/* True if the first of these words names an exercise. */
bool course_names_exercise(char *const *words, int count);

/* True if this program has the course, or can build it. */
bool course_is_available(void);

/* Returns 0 if this program has the course. Otherwise it builds a lab that has it, and replaces this process
 * by that lab, with the same command. Errors: ERROR_CONFIG, ERROR_PROCESS. */
int course_provide(char **argv, struct error *error);

/* The backend that plays the scenes of exercises (lab/show/live/backend.h). Call course_provide first. */
const struct backend_kind *course_backend(void);

/* Sets `is_confined` of an exercise's scene if it has foreign code, and the sandbox can run that. Appends the
 * foreign files that would run outside it (lab/show/live/foreign_code.h). Call course_provide first. */
void course_confine_scene(struct scene *scene, struct arguments *unconfined);

#endif

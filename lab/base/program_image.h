/* The advice that the lab gives inside one of Ordem's images. It is ISO C, so each port can use it. */
#ifndef ORDEM_PROGRAM_IMAGE_H
#define ORDEM_PROGRAM_IMAGE_H

#include "common/base/error.h"

#define COMPOSE_RUN "docker compose run --rm" /* the name of a service follows */

/* In one of Ordem's images, advice to install a package would not help. There this function sets an
 * ERROR_PROCESS that names the missing program and the remedy (ORDEM_IMAGE), and returns true. */
bool program_is_missing_in_image(const char *name, struct error *error);

/* The command that the user types for `lab`, when the next word is "live". A container needs another one than
 * for other commands (ORDEM_LAB_FOR_LIVE), which publishes the page's port. Elsewhere it is `usual`. */
const char *program_lab_for_live(const char *usual);

/* The same for the word "run". The lab of a part's image (LAB_SOURCES) lacks that command. */
const char *program_lab_for_runs(const char *usual);

/* True if the user has started the lab with `docker compose run`, and not from a shell. */
bool program_runs_through_compose(void);

/* True in a part's image. A command that the lab suggests there needs one of the large images. */
bool program_is_in_part_image(void);

/* The sentence that follows such a suggestion, in the user's language. */
const char *program_build_warning(void);

#endif

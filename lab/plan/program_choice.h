/* Decides which program of which part a command means. `try`, `run`, `play` and `grade` all ask here.
 *
 * The folder decides, as it does for `docker compose up`: a part's folder means its full program, and its
 * folder short/ means its short.c. A command names such a folder by its path, or is typed in it. */
#ifndef ORDEM_PROGRAM_CHOICE_H
#define ORDEM_PROGRAM_CHOICE_H

#include "common/system/path.h"
#include "lab/plan/part_plan.h"

/* The folder in which the user typed the command, if the lab works in another (tools/lab-in-container). */
#define USER_FOLDER_VARIABLE "ORDEM_USER_FOLDER"

struct program_request {
    const char *word; /* a part's name, a folder, or a short program's file; nullptr: the user's folder */
    const char *rule; /* the value of --rule, or nullptr */
    bool has_command; /* --program is given */
    bool wants_short; /* --short or --level is given */
};

struct program_choice {
    const struct part_plan *plan;
    bool is_short;
    char file[PATH_MAX]; /* replaces the part's own short.c or rule; "" if none does */
};

/* Returns false if the request names no program of a part. */
bool program_choose(struct program_request request, struct program_choice *choice);

/* The `file` of a choice, or nullptr. */
const char *program_choice_file(const struct program_choice *choice);

/* Appends the fewest words that name this program in the user's folder, each after a space. They follow a
 * command such as `lab try`. With `precedes_level`, they rely on a --level that the caller appends. */
void program_choice_add_words(const struct program_choice *choice, bool precedes_level, struct buffer *out);

#endif

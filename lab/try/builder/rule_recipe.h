/* The builders of rules in Python and Java. `lab try`, `run`, `demo` and `grade` all use them, so a file
 * means the same to each. The caller runs the commands, because `lab grade` puts them into a sandbox. */
#ifndef ORDEM_RULE_RECIPE_H
#define ORDEM_RULE_RECIPE_H

#include "common/base/error.h"
#include "lab/base/arguments.h"

struct rule_recipe {
    struct arguments compile; /* runs in the folder of the build */
    struct arguments others;  /* sources that `compile` takes by itself if it finds them by a class's name */
    struct arguments start;   /* runs anywhere; it reads the folders of the build and of the rule */
    const char *package;      /* of Debian, with these commands */
};

/* Fills the empty `folder` with the rule in UTF-8, its library and its main program. `top` has Ordem's files,
 * and `path` and `folder` are absolute. Free the recipe after ERROR_FILE, too. */
int rule_recipe_prepare(struct rule_recipe *recipe, const char *top, const char *path, const char *folder,
                        struct error *error);

void rule_recipe_free(struct rule_recipe *recipe);

#endif

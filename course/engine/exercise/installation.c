#include "course/engine/exercise/installation.h"

#include "common/base/words.h"

#include <stdio.h>
#include <string.h>

/* An installer on Windows changes PATH only for later terminals. */
static const char *const where =
    PLATFORM_CHOOSE(N_("on Debian and Ubuntu"), N_("on macOS"), N_("run this, and then open a new terminal"));

static void append(char *sentence, size_t size, const char *place, const char *command)
{
    size_t length = strlen(sentence);

    snprintf(sentence + length, size - length, "; %s: %s", place, command);
}

void installation_advise(struct error *error, const char *command)
{
    if (error != nullptr) {
        append(error->text, sizeof error->text, where, command);
        append(error->words, sizeof error->words, _(where), command);
    }
}

/* The functions that the rules call, and that need a log or a catalogue of translations. A module has
 * neither. */
#include "common/base/words.h"
#include "common/invariant.h"

#include <stdlib.h>

/* The browser reports the abort as an error. */
void invariant_fail(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
    abort();
}

char *gettext(const char *text)
{
    return (char *)text;
}

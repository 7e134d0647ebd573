/* The functions that the rules call, and that need a log or a catalogue of translations. A module has
 * neither. */
#include "common/base/words.h"
#include "common/invariant.h"

#include <stdlib.h>

/* The browser reports the abort as an error. */
void invariant_fail(const char *, int, const char *)
{
    abort();
}

char *gettext(const char *text)
{
    return (char *)text;
}

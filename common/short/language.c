/* Lets a short program speak Portuguese, as the full programs do. `make short` links this file. The `cc` line
 * in each short.c leaves it out, and that program speaks English. */
#include "common/base/words.h"

/* A constructor runs before main. */
__attribute__((constructor)) static void choose_language(void)
{
    words_open();
}

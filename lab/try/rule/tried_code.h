/* Remembers the code that `lab try` has run for this user, so that `lab live` need not ask before it runs the
 * same code from a saved scene.
 *
 * The user's cache keeps the texts themselves. A handout's lab has no cryptographic hash, and a student could
 * forge any other. */
#ifndef ORDEM_TRIED_CODE_H
#define ORDEM_TRIED_CODE_H

#include "common/base/text.h"

/* `code` is the text of a file, or the absolute path of an exercise. Does nothing without a writable cache.
 */
void tried_code_add(struct text code);

bool tried_code_has(struct text code);

#endif

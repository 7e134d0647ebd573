/* Recognises a short program (docs/short.md), which a user may give to an option that expects a rule. */
#ifndef ORDEM_SHORT_PROGRAM_H
#define ORDEM_SHORT_PROGRAM_H

#include "common/base/error.h"

#include <stdbool.h>

/* True if this C file includes a header of common/short/. */
bool short_source_is(const char *path);

/* Returns the part among parte1 to parte5 and paxos whose short program is like that of `part`. That is
 * `part` itself, unless it is a part of one's own. */
const char *short_model_of(const char *part);

/* ERROR_CONFIG if this short program needs the network of another part. */
int short_source_check(const char *path, const char *part, struct error *error);

/* ERROR_CONFIG, with the command that tries it, if this value of --program names a short program or its
 * source. */
int short_program_refuse(const char *command, const char *part, struct error *error);

#endif

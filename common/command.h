/* The commands of the prompt: SET <key> <value…>, GET <key>, PRINT, HELP, EXIT (also QUIT).
 * The verb may have any letter case. The value is the rest of the line. */
#ifndef ORDEM_COMMAND_H
#define ORDEM_COMMAND_H

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/message.h"

enum command_verb {
    VERB_NOTHING, /* an empty line */
    VERB_STORE,   /* a command for the store, such as SET */
    VERB_HELP,
    VERB_EXIT
};

struct command {
    enum command_verb verb;
    enum command_type type; /* with VERB_STORE */
    struct text key;        /* if the type has one; points into the line */
    struct text value;      /* the same; plain text, not JSON */
};

/* Parses one line. Errors: ERROR_COMMAND, ERROR_NOT_UTF8 and those of message_check_key. */
int command_parse(struct text line, struct command *command, struct error *error);

/* Returns one line of advice, in the user's language, if a valid command probably stores another text than
 * its user means, as SET x = 1 does. Otherwise returns nullptr. */
const char *command_advice(const struct command *command);

/* A digest of what a command writes. It tells a retry from another write with the same id, and is never 0.
 * Digests are stored, so this function must not change. */
uint32_t command_digest(struct text key, struct text value);

/* The answer to HELP, in the user's language. */
const char *command_help(void);

/* The lines of --help for the settings that parts 1 to 4 share. */
const char *command_help_settings(void);

#endif

/* Errors: a negative code, and one sentence for the user.
 *
 * A function that can fail takes a `struct error *` as its last argument and returns 0 or the code. The
 * sentence says what was wrong, where, and what is allowed.
 *
 * The sentence is stored twice: in English for logs and other programs, and in the user's language
 * (common/base/words.h) for the terminal. */
#ifndef ORDEM_ERROR_H
#define ORDEM_ERROR_H

enum error_code {
    ERROR_NONE = 0,
    ERROR_NOT_UTF8 = -1,
    ERROR_NOT_JSON = -2,
    ERROR_NOT_MESSAGEPACK = -3,
    ERROR_TOO_LONG = -4,
    ERROR_FIELD_MISSING = -5,
    ERROR_FIELD_TYPE = -6,
    ERROR_FIELD_VALUE = -7,
    ERROR_COMMAND = -8,
    ERROR_CONFIG = -9,
    ERROR_NETWORK = -10,
    ERROR_BROKER = -11,
    ERROR_FULL = -12,
    ERROR_FILE = -13,
    ERROR_PROCESS = -14,
    ERROR_REUSED_ID = -15,
};

#define ERROR_COUNT (1 - ERROR_REUSED_ID) /* includes ERROR_NONE */

struct error {
    enum error_code code;
    char text[320];  /* one sentence without a full stop, in English, UTF-8, no control characters */
    char words[400]; /* `text` in the user's language */
};

/* Fills `error`, which may be NULL, and returns `code`. The format is a whole English sentence; this function
 * looks up its translation. It preserves errno. */
int error_set(struct error *error, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Append a colon and a cause: an English reason (translated here), an errno, or another error. `error` may be
 * NULL. */
void error_because(struct error *error, const char *reason);
void error_because_errno(struct error *error, int number);
void error_because_of(struct error *error, const struct error *cause);

/* error_set followed by a reason or an errno (`number`). Both return `code`. */
int error_set_because(struct error *error, enum error_code code, const char *reason, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
int error_set_errno(struct error *error, enum error_code code, int number, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* A short name for logs ("not_utf8") and a general sentence for people; both static. */
const char *error_name(int code);
const char *error_text(int code);

#endif

#include "common/base/error.h"

#include "common/base/text.h"
#include "common/base/words.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
    const char *name, *text;
} descriptions[ERROR_COUNT] = {
    [-ERROR_NONE] = {"none", N_("no error")},
    [-ERROR_NOT_UTF8] = {"not_utf8", N_("not valid UTF-8")},
    [-ERROR_NOT_JSON] = {"not_json", N_("not a JSON object")},
    [-ERROR_NOT_MESSAGEPACK] = {"not_messagepack", N_("not a map in MessagePack")},
    [-ERROR_TOO_LONG] = {"too_long", N_("too long")},
    [-ERROR_FIELD_MISSING] = {"field_missing", N_("a required field is missing")},
    [-ERROR_FIELD_TYPE] = {"field_type", N_("a field has the wrong type")},
    [-ERROR_FIELD_VALUE] = {"field_value", N_("a field has an invalid value")},
    [-ERROR_COMMAND] = {"command", N_("not a command")},
    [-ERROR_CONFIG] = {"config", N_("a setting is invalid")},
    [-ERROR_NETWORK] = {"network", N_("a network operation failed")},
    [-ERROR_BROKER] = {"broker", N_("the broker refused an operation")},
    [-ERROR_FULL] = {"full", N_("a limit was reached")},
    [-ERROR_FILE] = {"file", N_("a file could not be read or written")},
    [-ERROR_PROCESS] = {"process", N_("a process could not be started, or failed")},
    [-ERROR_REUSED_ID] = {"reused_id", N_("a different write has used this id")},
};

static void set_sentence(struct error *error, enum error_code code, const char *format, va_list arguments)
{
    const int saved_errno = errno;
    va_list again;

    if (error == nullptr) {
        return;
    }
    va_copy(again, arguments);
    vsnprintf(error->text, sizeof error->text, format, arguments);
    vsnprintf(error->words, sizeof error->words, gettext(format), again);
    va_end(again);
    error->code = code;
    text_make_printable(error->text);
    text_make_printable(error->words);
    errno = saved_errno;
}

int error_set(struct error *error, enum error_code code, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    set_sentence(error, code, format, arguments);
    va_end(arguments);
    return code;
}

static void append_reason(char *text, size_t size, const char *reason)
{
    size_t length = strlen(text);
    snprintf(text + length, size - length, ": %s", reason);
    text_make_printable(text);
}

static void append_reasons(struct error *error, const char *text, const char *words)
{
    if (error != nullptr) {
        append_reason(error->text, sizeof error->text, text);
        append_reason(error->words, sizeof error->words, words);
    }
}

void error_because(struct error *error, const char *reason)
{
    /* gettext("") would return the catalogue's header. */
    append_reasons(error, reason, reason[0] != '\0' ? gettext(reason) : "");
}

void error_because_errno(struct error *error, int number)
{
#if defined(__GLIBC__) && defined(_GNU_SOURCE)
    const char *reason = strerrordesc_np(number); /* glibc's strerror follows the locale */
#else
    const char *reason = strerror(number);
#endif
    error_because(error, reason != nullptr ? reason : N_("an unknown error"));
}

int error_set_because(struct error *error, enum error_code code, const char *reason, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    set_sentence(error, code, format, arguments);
    va_end(arguments);
    error_because(error, reason);
    return code;
}

int error_set_errno(struct error *error, enum error_code code, int number, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    set_sentence(error, code, format, arguments);
    va_end(arguments);
    error_because_errno(error, number);
    return code;
}

void error_because_of(struct error *error, const struct error *cause)
{
    append_reasons(error, cause->text, cause->words);
}

/* An unknown code counts as ERROR_NONE. */
static int index_of(int code)
{
    return code < 0 && -code < ERROR_COUNT ? -code : 0;
}

const char *error_name(int code)
{
    return descriptions[index_of(code)].name;
}

const char *error_text(int code)
{
    return descriptions[index_of(code)].text;
}

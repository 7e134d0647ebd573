#include "common/log/log_condition.h"

#include "common/base/random.h"

#include <stdarg.h>
#include <stdio.h>

bool log_condition_changes(struct log_condition *condition, const char *sentence)
{
    uint64_t before = condition->sentence;

    condition->sentence = random_hash(text_of(sentence)) | 1; /* never 0 */
    return condition->sentence != before;
}

void log_condition_say(struct log *log, struct log_condition *condition, enum log_level level,
                       const char *event, const char *format, ...)
{
    char sentence[LOG_SENTENCE_MAX];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    if (log_condition_changes(condition, sentence)) {
        log_say(log, level, event, "%s", sentence);
    }
}

void log_condition_end(struct log *log, struct log_condition *condition, const char *event,
                       const char *format, ...)
{
    char sentence[LOG_SENTENCE_MAX];
    va_list arguments;

    if (condition->sentence == 0) {
        return;
    }
    condition->sentence = 0;
    va_start(arguments, format);
    vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    log_say(log, LOG_INFO, event, "%s", sentence);
}

/* ---- a peer that this process needs ---- */

void peer_watch_hear(struct peer_watch *watch, struct log *log, const char *name)
{
    watch->was_reached = true;
    watch->absent_ms = 0;
    log_condition_end(log, &watch->absence, "connect", "%s answers", name);
}

void peer_watch_miss(struct peer_watch *watch, struct log *log, uint64_t passed_ms, uint64_t patience_ms,
                     const char *name, const char *loss)
{
    watch->absent_ms += passed_ms;
    if (watch->absent_ms < patience_ms) {
        return;
    }
    if (watch->was_reached) {
        log_condition_say(log, &watch->absence, LOG_WARNING, "disconnect", "%s", loss);
    } else {
        log_condition_say(log, &watch->absence, LOG_INFO, "connect", "waiting for %s", name);
    }
}

/* The library's internal declarations. Solutions do not include this file.
 *
 * The host exchanges all global variables of the program when it changes to another node. So the library
 * keeps its own variables in thread-local storage, which is not exchanged. */
#ifndef ORDEM_INSIDE_H
#define ORDEM_INSIDE_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

/* A part of a longer text. */
struct ordem_span {
    const char *start;
    int length;
};

/* ordem_json.c. The functions that find something take valid JSON, and return a NULL start if it is missing.
 */
struct ordem_span ordem_member(const char *object, const char *name);
struct ordem_span
ordem_next_item(const char **cursor); /* of a list or object; the cursor starts at its bracket */
const char *ordem_checked_json(const char *function, const char *format, va_list arguments);
const char *ordem_copy(struct ordem_span span);
const char *ordem_double_quotes(const char *text); /* a copy with " in place of each single quote */

/* ordem.c */
void ordem_store(const char *key, const char *value); /* for load() */

/* ordem_host.c */
void *ordem_allocate(size_t size); /* memory that lasts until the running node starts again */
long long ordem_use_time(void);    /* these return a member of the event, and mark the answer */
uint64_t ordem_use_seed(void);
void ordem_act(const char *format, ...) __attribute__((format(printf, 1, 2)));
_Noreturn void ordem_end_step(const char *last_action); /* answers the event, and goes on with the next one */
_Noreturn void ordem_end_host(const char *only_action); /* answers the event, and exits */

/* ordem_simulated.c */
void ordem_rewind_random(void); /* a new step has a new stream */

/* ordem_errors.c */
void ordem_catch_errors(void);
const char *ordem_where(void);                   /* the solution's innermost line, as JSON */
_Noreturn void ordem_forbid(const char *reason); /* a word such as "sleep"; the lab words the message */
_Noreturn void ordem_fail(const char *english, const char *portuguese, ...)
    __attribute__((format(printf, 1, 3)));

#endif

#include "lab/engine/program/host_errors.h"

#include "common/words.h"
#include "lab/engine/base/body.h"
#include "lab/engine/system/system.h"

#include <stdlib.h>

#define QUOTE_COLUMNS 200

void host_quote_event(struct host *host, int node, struct node_event event)
{
    struct buffer *details = &host->fatal_error->details;
    struct buffer content = {0};

    if (event.kind != ON_START) {
        body_show(&content, symbol_text(event.content));
    }
    struct text shown = text_of_width(buffer_text(&content), QUOTE_COLUMNS);
    const char *what = symbol_of(shown)->string;
    switch (event.kind) {
    case ON_START:
        buffer_add_format(details, _("The last event: %s starts."), node_name(node));
        break;
    case ON_MESSAGE:
        buffer_add_format(details, _("The last event: %s gets %s from %s."), node_name(node), what,
                          node_name(event.sender));
        break;
    case ON_TIMER:
        buffer_add_format(details, _("The last event: the timer %s fires at %s."), what, node_name(node));
        break;
    case ON_REQUEST:
        buffer_add_format(details, _("The last event: %s is asked: %s."), node_name(node), what);
        break;
    }
    buffer_add_char(details, '\n');
    buffer_free(&content);
}

/* The file and line that a library reports for an endless loop, or NULL. */
static const struct symbol *find_stuck(const struct reaction *reaction, bool *is_stuck)
{
    for (size_t i = 0; reaction != NULL && i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_STUCK) {
            *is_stuck = true;
            return reaction->actions[i].target;
        }
    }
    return NULL;
}

static const struct symbol *ask_where_stuck(struct dialogue *program)
{
    const struct symbol *place = NULL;
    bool is_stuck = false;
    struct text wrong;

    for (struct text rest = dialogue_interrupt(program); !is_stuck && rest.length > 0;) {
        struct reaction *reaction = reaction_parse(text_take(&rest, '\n'), &wrong);
        place = find_stuck(reaction, &is_stuck);
        free(reaction);
    }
    return place;
}

static const char *place_or_main(const struct host *host, const struct symbol *place)
{
    return place != NULL && place->length > 0 ? place->string : host->solution->main;
}

static void refuse_loop(struct host *host, const struct symbol *place)
{
    error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
              "%.100s: an endless loop? A node must return from each call, and wait with a timer",
              place_or_main(host, place));
}

static void refuse_end(struct host *host, const struct dialogue *program)
{
    struct error *error = fatal_error_blame(host->fatal_error, BLAME_STUDENT);

    if (program->end_signal != 0) {
        error_set(error, ERROR_PROCESS, "%.100s was ended by the signal %d (%s)", host->solution->main,
                  program->end_signal, system_signal_name(program->end_signal));
    } else {
        error_set(error, ERROR_PROCESS, "%.100s ended with the exit status %d, and did not answer",
                  host->solution->main, program->exit_status);
    }
    fatal_error_quote(host->fatal_error, buffer_text(&program->errors));
}

void host_refuse_silence(struct host *host, struct dialogue *program, enum dialogue_status status)
{
    if (status == DIALOGUE_ENDED) {
        refuse_end(host, program);
    } else if (status == DIALOGUE_COMPUTES) {
        refuse_loop(host, ask_where_stuck(program));
    } else if (status == DIALOGUE_WAITS) {
        error_set(
            fatal_error_blame(host->fatal_error, BLAME_WAITING), ERROR_PROCESS,
            "%.100s: the program waits, and does not answer. A node must not sleep or read: use a timer",
            place_or_main(host, ask_where_stuck(program)));
    } else {
        error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
                  "%.100s sends, saves and prints more than the limit of 1 MiB in one step",
                  host->solution->main);
    }
}

bool host_accepts(struct host *host, const struct reaction *reaction)
{
    bool is_stuck = false;
    const struct symbol *place = find_stuck(reaction, &is_stuck);

    if (is_stuck) {
        refuse_loop(host, place);
    }
    return !is_stuck;
}

void host_refuse_inconsistency(struct host *host)
{
    host->is_inconsistent = host->fatal_error->blame == BLAME_NONE;
    error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
              "%.100s does not do the same twice. A node must not depend on files, threads, the addresses of "
              "objects, or variables that it shares with other nodes",
              host->solution->main);
}

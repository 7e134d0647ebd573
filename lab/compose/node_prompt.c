#include "lab/compose/node_prompt.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/command.h"
#include "common/system/file.h"
#include "common/term/line_fifo.h"
#include "lab/compose/group_log.h"
#include "lab/run/run_host.h"
#include "lab/show/play/log_view.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define EXIT_NOT_STARTED 2
#define TURN_MS          20
#define LINGER_MS        500 /* the wait for the node's answer to the last line */

struct node_prompt {
    const char *folder; /* the group's */
    const char *node;
    struct run_host host;
    struct prompt prompt;
    struct log log; /* unused, but prompt_open needs a log */
    struct group_log group_log;
    struct log_view log_view;
    FILE *answers;
    uint64_t typed_ms; /* the host's time at the last line for the node */
    uint64_t leave_ms; /* the host's time at which the prompt closes */
};

static const char *fifo_of(const struct node_prompt *session, char path[PATH_MAX])
{
    return path_format(path, "%s/%s.fifo", session->folder, session->node);
}

/* ---- input ---- */

static void on_end(struct prompt *prompt)
{
    struct node_prompt *session = container_of(prompt, struct node_prompt, prompt);

    prompt_hold(prompt, true);
    session->leave_ms = session->typed_ms + LINGER_MS;
}

static void on_refused(struct prompt *prompt, const struct error *error)
{
    prompt_answer(prompt, _("error: %s\n"), error->words);
}

/* EXIT would stop the node, so it is not passed on. */
static int run_line(struct node_prompt *session, struct text line, struct error *error)
{
    struct command command;
    char fifo[PATH_MAX];

    if (command_parse(line, &command, error) != 0) {
        return error->code;
    }
    if (command.verb == VERB_EXIT) {
        on_end(&session->prompt);
        return 0;
    }
    if (group_check_member(session->folder, session->node, error) != 0) {
        return error->code;
    }
    prompt_advise(&session->prompt, command_advice(&command));
    session->typed_ms = session->host.time_ms;
    return line_fifo_send(fifo_of(session, fifo), line, error);
}

static void on_line(struct prompt *prompt, struct text line)
{
    struct error error;

    if (run_line(container_of(prompt, struct node_prompt, prompt), line, &error) != 0) {
        on_refused(prompt, &error);
    }
}

/* ---- output ---- */

static void show_output(struct node_prompt *session)
{
    char *answer = nullptr;
    size_t capacity = 0;

    while (group_log_next(&session->group_log)) {
        log_view_add(&session->log_view, session->group_log.line);
    }
    log_view_show(&session->log_view, &session->prompt);

    clearerr(session->answers);
    while (getline(&answer, &capacity, session->answers) > 0) {
        prompt_answer(&session->prompt, "%s", answer);
    }
    free(answer);
}

/* ---- the command ---- */

static int open_session(struct node_prompt *session, struct error *error)
{
    char fifo[PATH_MAX];

    session->folder = group_log_folder(error);
    if (session->folder == nullptr || group_check_member(session->folder, session->node, error) != 0) {
        return error->code;
    }
    const char *answers = PATH_OF("%s" PROMPT_ANSWERS, fifo_of(session, fifo));
    session->answers = fopen(answers, "re");
    if (session->answers == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", answers);
    }
    fseeko(session->answers, 0, SEEK_END);
    return group_log_open(&session->group_log, session->folder, SEEK_END, error);
}

static int run_session(struct node_prompt *session, struct error *error)
{
    if (isatty(STDOUT_FILENO) || isatty(STDIN_FILENO)) {
        printf(_("HELP lists the commands. EXIT or Ctrl-C leaves; %s keeps running.\n"), session->node);
        puts(_("The log lines of all nodes appear here."));
        fflush(stdout);
    }
    run_host_open(&session->host, session->folder);
    session->prompt = (struct prompt){.on_line = on_line, .on_refused = on_refused, .on_end = on_end};
    int code = prompt_open(&session->prompt, &session->host.loop, &session->log, session->node, error);
    if (code == 0) {
        session->leave_ms = UINT64_MAX;
        if (session->prompt.source == PROMPT_NONE) {
            fprintf(stderr, "lab: %s\n",
                    _("standard input holds no commands (docker exec needs -i for that)"));
            session->leave_ms = 0;
        }
        while (run_host_turn(&session->host, TURN_MS) && session->host.time_ms < session->leave_ms) {
            show_output(session);
        }
        prompt_close(&session->prompt);
    }
    run_host_close(&session->host);
    return code;
}

int node_prompt_command(int argc, char **argv)
{
    static struct node_prompt session;
    struct error error;
    int code = argc > 2 ? error_set(&error, ERROR_CONFIG, "give one node, such as node2") : 0;

    session.node = argc > 1 ? argv[1] : "node1";
    if (code == 0) {
        code = open_session(&session, &error);
    }
    if (code == 0) {
        code = run_session(&session, &error);
    }
    if (session.answers != nullptr) {
        fclose(session.answers);
    }
    group_log_close(&session.group_log);
    log_view_free(&session.log_view);
    if (code != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
        return EXIT_NOT_STARTED;
    }
    return 0;
}

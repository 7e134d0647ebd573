/* `lab broker`: a private RabbitMQ for nodes that a user or a test starts. It prints AMQP_URL=… and then
 * answers each line of standard input. Ctrl-C, SIGTERM or the end of the input stops it.
 *
 *     kill [N]      SIGKILL to node N (1)                   killed N
 *     start [N]     restarts a killed node                  started N, once it answers
 *     pause [N]     SIGSTOP                                 paused N
 *     resume [N]    SIGCONT                                 resumed N
 *     folder        the scratch folder, with rabbitmqctl    folder PATH
 *     anything else                                         error SENTENCE */
#include "common/lab/options.h"
#include "common/lab/run/run_host.h"
#include "common/words.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define LINE_SIZE 200

struct broker_session {
    struct run_host host;
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_pipe_t pipe;
        uv_tty_t tty;
    } input;
    char byte; /* the input is read byte by byte */
    char line[LINE_SIZE];
    size_t line_length;
};

/* ---- commands ---- */

static int act_on_node(struct rabbitmq *broker, const char *verb, unsigned number, struct error *error)
{
    static const struct {
        const char *verb;
        int signal;
        const char *done; /* NULL: on_change answers after the exit */
    } signals[] = {{"kill", SIGKILL, NULL}, {"pause", SIGSTOP, "paused"}, {"resume", SIGCONT, "resumed"}};

    for (size_t i = 0; i < COUNT_OF(signals); i++) {
        if (strcmp(verb, signals[i].verb) == 0) {
            int code = broker_signal(broker, number, signals[i].signal, error);
            if (code == 0 && signals[i].done != NULL) {
                printf("%s %u\n", signals[i].done, number);
            }
            return code;
        }
    }
    return strcmp(verb, "start") == 0
               ? broker_restart(broker, number, error)
               : error_set(error, ERROR_COMMAND,
                           "\"%.20s\" is not known: use kill, start, pause, resume or folder", verb);
}

static void run_line(struct broker_session *session, char *line)
{
    struct error error;
    char verb[LINE_SIZE] = "";
    char digits[4] = "1";
    char behind;
    int words = sscanf(line, "%199s %3[0-9] %c", verb, digits, &behind);
    bool more = words > 2 || (words == 1 && sscanf(line, "%*s %c", &behind) == 1);
    unsigned number = (unsigned)strtoul(digits, NULL, 10);

    if (words <= 0) {
        return;
    }
    if (strcmp(verb, "folder") == 0) {
        printf("folder %s\n", session->host.broker.scratch);
        return;
    }
    text_make_printable(verb);
    if (more) {
        error_set(&error, ERROR_COMMAND, "\"%.20s\" takes one number at most", verb);
    } else if (!session->host.broker.ready) {
        error_set(&error, ERROR_COMMAND, "RabbitMQ is not ready yet");
    } else if (act_on_node(&session->host.broker, verb, number, &error) == 0) {
        return;
    }
    printf("error %s\n", error.words);
}

static void make_room(uv_handle_t *handle, size_t suggested, uv_buf_t *room)
{
    struct broker_session *session = handle->data;

    (void)suggested;
    *room = uv_buf_init(&session->byte, 1);
}

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *bytes)
{
    struct broker_session *session = stream->data;

    (void)bytes;
    if (length < 0) {
        session->host.interrupts++;
    } else if (length > 0 && session->byte == '\n') {
        session->line[session->line_length] = '\0';
        session->line_length = 0;
        run_line(session, session->line);
    } else if (length > 0 && session->line_length < LINE_SIZE - 1) {
        session->line[session->line_length++] = session->byte;
    }
}

static void on_change(struct broker_node *node)
{
    printf("%s %u\n", node->state == BROKER_NODE_UP ? "started" : "killed", node->number);
}

/* Reads commands from a pipe, or from a terminal in the foreground. Other input, such as /dev/null, is
 * ignored. */
static void open_input(struct broker_session *session)
{
    uv_handle_type kind = uv_guess_handle(STDIN_FILENO);
    int status = UV_EINVAL;

    if (kind == UV_NAMED_PIPE) {
        uv_pipe_init(&session->host.loop, &session->input.pipe, 0);
        status = uv_pipe_open(&session->input.pipe, STDIN_FILENO);
    } else if (kind == UV_TTY && tcgetpgrp(STDIN_FILENO) == getpgrp()) {
        status = uv_tty_init(&session->host.loop, &session->input.tty, STDIN_FILENO, 1);
    }
    if (status == 0) {
        session->input.handle.data = session;
        uv_read_start(&session->input.stream, make_room, on_read);
    }
}

int broker_command(const struct lab_options *options, struct error *error)
{
    const struct broker_options broker = {options->run.members[MEMBER_NODE], options->run.directory,
                                          options->host, options->port};
    struct broker_session session = {0};
    struct run_host *host = &session.host;

    if (options->stop) {
        puts(keeper_stop() ? _("The kept RabbitMQ has stopped.") : _("No kept RabbitMQ is running."));
        return 0;
    }
    if (broker.nodes > BROKER_NODES_MAX) {
        return error_set(error, ERROR_CONFIG, "--nodes is %u: RabbitMQ runs with at most %d here",
                         broker.nodes, BROKER_NODES_MAX);
    }
    run_host_begin(host, broker.directory, 0, error);
    if (run_host_start_broker(host, &broker, error) != 0) {
        run_host_close(host);
        return error->code;
    }
    host->broker.on_change = on_change;
    setlinebuf(stdout);
    open_input(&session);
    if (run_host_wait_for_broker(host, error) == 0 && host->interrupts == 0) {
        printf("AMQP_URL=%s\n", host->url);
        if (broker.host != NULL && ntohl(host->broker.address.s_addr) >> 24 == IN_LOOPBACKNET) {
            fprintf(stderr, _("lab: %s is a loopback address, which other machines cannot reach\n"),
                    broker.host);
        }
        if (host->progress.shown) {
            fputs(_("RabbitMQ runs until Ctrl-C. Commands: kill [N], start [N], pause [N], resume [N], "
                    "folder\n"),
                  stderr);
        }
    }
    while (host->error.code == ERROR_NONE && host->interrupts == 0) {
        uv_run(&host->loop, UV_RUN_ONCE);
    }
    if (session.input.handle.data != NULL) {
        uv_close(&session.input.handle, NULL);
    }
    run_host_close(host);
    *error = host->error;
    return error->code;
}

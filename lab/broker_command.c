/* `lab broker`: a private RabbitMQ for nodes that a user or a test starts. It prints AMQP_URL=… and then
 * answers each line of standard input. Ctrl-C, SIGTERM or the end of the input stops it.
 *
 *     line          effect                                  answer
 *     kill [N]      SIGKILL to node N (default: 1)          killed N, after its exit
 *     start [N]     restarts a killed node                  started N, once it accepts connections
 *     pause [N]     SIGSTOP                                 paused N
 *     resume [N]    SIGCONT                                 resumed N
 *     folder        names the folder with rabbitmqctl       folder PATH
 *     anything else                                         error SENTENCE */
#include "common/base/words.h"
#include "common/system/path.h"
#include "lab/run/options/options.h"
#include "lab/run/run_host.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#define DEFAULT_PORT    5672 /* where a node without AMQP_URL looks for the broker */
#define LINE_SIZE       200  /* a longer line is truncated */
#define NODE_NUMBER_MAX 999
#define SPACES          " \t\r\v\f"

struct broker_session {
    struct run_host host;
    char line[LINE_SIZE]; /* the part of the current line that has arrived */
    size_t line_length;
};

/* ---- one line ---- */

/* Sends a signal whose effect is immediate, and prints `answer`. */
static int signal_and_answer(struct rabbitmq *broker, unsigned node, int signal_number, const char *answer,
                             struct error *error)
{
    if (broker_signal(broker, node, signal_number, error) != 0) {
        return error->code;
    }
    printf("%s %u\n", answer, node);
    return 0;
}

static int act_on_node(struct rabbitmq *broker, const char *verb, unsigned node, struct error *error)
{
    if (!broker->ready) {
        return error_set(error, ERROR_COMMAND, "RabbitMQ is not ready yet");
    }
    if (strcmp(verb, "kill") == 0) {
        return broker_signal(broker, node, SIGKILL, error);
    }
    if (strcmp(verb, "start") == 0) {
        return broker_restart(broker, node, error);
    }
    if (strcmp(verb, "pause") == 0) {
        return signal_and_answer(broker, node, SIGSTOP, "paused", error);
    }
    if (strcmp(verb, "resume") == 0) {
        return signal_and_answer(broker, node, SIGCONT, "resumed", error);
    }
    return error_set(error, ERROR_COMMAND,
                     "unknown command \"%.20s\": use kill, start, pause, resume or folder", verb);
}

/* Answers "kill" and "start", which take time. */
static void on_node_change(struct broker_node *node)
{
    if (node->broker->error.code == ERROR_NONE) {
        printf("%s %u\n", node->state == BROKER_NODE_UP ? "started" : "killed", node->number);
    }
}

/* Parses "VERB [N]" and executes it. An empty line has no answer. */
static int run_line(struct rabbitmq *broker, char *line, struct error *error)
{
    char *rest;
    char *verb = strtok_r(line, SPACES, &rest);

    if (verb == nullptr) {
        return 0;
    }
    if (strcmp(verb, "folder") == 0) {
        printf("folder %s\n", broker->scratch);
        return 0;
    }
    text_make_printable(verb);

    int64_t node = 1;
    struct text argument = text_trim(text_of(rest));
    if (argument.length > 0 && !text_to_int(argument, 0, NODE_NUMBER_MAX, &node)) {
        return error_set(error, ERROR_COMMAND, "\"%.20s\" takes one number at most", verb);
    }
    return act_on_node(broker, verb, (unsigned)node, error);
}

/* ---- standard input ---- */

static void end_line(struct broker_session *session)
{
    struct error error;

    session->line[session->line_length] = '\0';
    session->line_length = 0;
    if (run_line(&session->host.broker, session->line, &error) != 0) {
        printf("error %s\n", error.words);
    }
}

/* True for a pipe, and for the terminal of a foreground job. Any other input, such as /dev/null, is ignored,
 * so that its end does not stop the broker. */
static bool is_input_usable(void)
{
    bool is_pipe = uv_guess_handle(STDIN_FILENO) == UV_NAMED_PIPE;
    bool is_foreground_terminal = tcgetpgrp(STDIN_FILENO) == getpgrp(); /* false after setsid, too */

    return is_pipe || is_foreground_terminal;
}

/* Executes the lines that have arrived, without waiting for more. */
static void read_commands(struct broker_session *session)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char bytes[4096];

    if (!is_input_usable() || poll(&input, 1, 0) <= 0) {
        return;
    }
    ssize_t length = read(STDIN_FILENO, bytes, sizeof bytes);
    if (length <= 0) {
        session->host.interrupts++; /* the end of the input counts as Ctrl-C */
    }
    for (ssize_t i = 0; i < length; i++) {
        if (bytes[i] == '\n') {
            end_line(session);
        } else if (session->line_length < LINE_SIZE - 1) {
            session->line[session->line_length++] = bytes[i];
        }
    }
}

/* ---- the command ---- */

/* Returns DEFAULT_PORT if it is free, or else 0. RabbitMQ binds its port only seconds later, so a second `lab
 * broker` could choose it, too. To prevent that, this process holds the UDP port of the same number until it
 * exits. */
static unsigned claim_default_port(void)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(DEFAULT_PORT),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

    if (ports_try(SOCK_STREAM, (struct in_addr){INADDR_ANY}, DEFAULT_PORT) != 0) {
        return 0;
    }
    int claim = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (bind(claim, (const struct sockaddr *)&address, sizeof address) != 0) {
        close(claim);
        return 0;
    }
    return DEFAULT_PORT;
}

/* The machine's own rabbitmqctl knows neither this broker's port nor its cookie. */
static void suggest_rabbitmqctl(const struct rabbitmq *broker)
{
    struct buffer program = {};

    argument_quote(PATH_OF("%s/rabbitmqctl", broker->scratch), &program);
    fprintf(stderr, _("This broker has its own rabbitmqctl. In another terminal:\n  %s list_queues\n"),
            buffer_string(&program));
    buffer_free(&program);
}

/* `address` is the value of --host, or nullptr. */
static void announce(const struct run_host *host, const char *address)
{
    bool is_loopback = ntohl(host->broker.address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;

    printf("AMQP_URL=%s\n", host->url);
    if (address != nullptr && is_loopback) {
        fprintf(stderr, _("lab: %s is a loopback address, which other machines cannot reach\n"), address);
    }
    if (isatty(STDERR_FILENO)) {
        bool is_default =
            address == nullptr && host->broker.count == 1 && host->broker.nodes[0].port == DEFAULT_PORT;
        fputs(is_default ? _("Nodes on this machine use this URL by default. Parte 4's docker compose up\n"
                             "needs the same port: stop this broker first, or set BROKER_PORT=5673 there.\n")
                         : _("This URL is not the nodes' default: export it in each terminal.\n"),
              stderr);
        suggest_rabbitmqctl(&host->broker);
        fputs(_("RabbitMQ runs until Ctrl-C.\n"
                "Commands: kill [N], start [N], pause [N], resume [N], folder\n"),
              stderr);
    }
}

/* Returns after an interrupt, or a failure of the broker. */
static void serve(struct broker_session *session, const char *address)
{
    struct run_host *host = &session->host;

    while (run_host_await_broker(host)) {
        read_commands(session);
    }
    if (host->url == nullptr || host->interrupts > 0) {
        return;
    }
    announce(host, address);
    host->broker.on_change = on_node_change;
    while (run_host_turn(host, RUN_HOST_TURN_MS)) {
        read_commands(session);
    }
}

int broker_command(const struct lab_options *options, struct error *error)
{
    struct broker_options broker = {.nodes = options->run.members[MEMBER_NODE],
                                    .directory = options->run.directory,
                                    .host = options->host,
                                    .port = options->port};
    struct broker_session session = {};
    struct run_host *host = &session.host;

    if (options->stop) {
        bool was_running = broker_daemon_stop();
        puts(was_running ? _("The background RabbitMQ has stopped.")
                         : _("No RabbitMQ is running in the background."));
        return 0;
    }
    if (broker.nodes > BROKER_NODES_MAX) {
        return error_set(error, ERROR_CONFIG, "--nodes is %u: the cluster can have at most %d nodes",
                         broker.nodes, BROKER_NODES_MAX);
    }
    if (broker.nodes == 1 && !lab_options_has(options, "port")) {
        broker.port = claim_default_port();
    }
    setlinebuf(stdout);
    run_host_open(host, broker.directory);
    if (broker_start(&host->broker, &host->loop, &broker, &host->error) == 0) {
        serve(&session, broker.host);
    }
    run_host_close(host);
    *error = host->error;
    return error->code;
}

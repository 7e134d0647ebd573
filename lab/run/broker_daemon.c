#include "lab/run/broker_daemon.h"

#include "common/base/container_of.h"
#include "common/base/random.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "common/system/program.h"
#include "lab/run/broker.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

/* A client sends one of these bytes. The answer to a lease is one line, the URL. */
#define REQUEST_LEASE 'l'
#define REQUEST_STOP  's'

#define BACKLOG        64
#define IDLE_DEFAULT_S 300
#define IDLE_MAX_S     86400

/* The time for which an unused broker is kept. */
static int read_idle_seconds(int64_t *seconds, struct error *error)
{
    bool in_ci = !text_is_one_of(text_of(config_text("CI", "0")), "0 false");

    return config_int("LAB_BROKER_IDLE", 0, IDLE_MAX_S, in_ci ? 0 : IDLE_DEFAULT_S, seconds, error);
}

static const char *cache_folder(void)
{
    static char folder[PATH_MAX];
    const char *cache = config_text("XDG_CACHE_HOME", "");

    if (cache[0] == '/') {
        return path_format(folder, "%s/ordem", cache);
    }
    return path_format(folder, "%s/.cache/ordem", config_text("HOME", ""));
}

static bool is_same_user(int connection)
{
    struct ucred peer;
    socklen_t size = sizeof peer;

    return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == geteuid();
}

/* ---- the run's side ---- */

/* There is one daemon for each user, cache folder and RabbitMQ installation. */
static struct sockaddr_un daemon_address(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    uint64_t installation = random_hash(text_of(config_text("LAB_RABBITMQ", "")));

    snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "ordem-broker-%u-%" PRIx64,
             (unsigned)geteuid(), random_mix(random_hash(text_of(cache_folder())), installation));
    return address;
}

/* Returns the connection, or -1. */
static int send_request(char request)
{
    const struct sockaddr_un address = daemon_address();
    int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (connection < 0) {
        return -1;
    }
    if (connect(connection, (const struct sockaddr *)&address, sizeof address) != 0 ||
        !is_same_user(connection) || send(connection, &request, 1, MSG_NOSIGNAL) != 1) {
        close(connection);
        return -1;
    }
    return connection;
}

/* Only one process can bind the name, so two runs never start two daemons. */
static void start_daemon(struct broker_lease *lease, uv_loop_t *loop)
{
    const struct sockaddr_un address = daemon_address();
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (listener < 0) {
        return;
    }
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
        listen(listener, BACKLOG) == 0) {
        char *words[] = {(char *)"lab", (char *)"keep", nullptr};
        uv_stdio_container_t input = {.flags = UV_INHERIT_FD, .data.fd = listener};
        const uv_process_options_t options = {.file = PROGRAM_SELF,
                                              .args = words,
                                              .cwd = "/",
                                              .stdio = &input,
                                              .stdio_count = 1,
                                              .flags = UV_PROCESS_DETACHED};
        lease->started_daemon = uv_spawn(loop, &lease->daemon, &options) == 0;
        uv_close((uv_handle_t *)&lease->daemon, nullptr);
    }
    close(listener);
}

int broker_lease_open(struct broker_lease *lease, uv_loop_t *loop, struct error *error)
{
    int64_t idle_seconds;
    int code = read_idle_seconds(&idle_seconds, error);

    if (code == 0 && idle_seconds > 0 && broker_is_installed()) {
        start_daemon(lease, loop);
        lease->connection = send_request(REQUEST_LEASE);
    }
    return code;
}

/* The daemon sends the line with one write, so it arrives whole. */
bool broker_lease_poll(struct broker_lease *lease)
{
    ssize_t length = recv(lease->connection, lease->url, sizeof lease->url, MSG_DONTWAIT);

    if (length > 0) {
        lease->url[length - 1] = '\0';
    }
    return length > 0 || (length < 0 && errno == EAGAIN);
}

void broker_lease_close(struct broker_lease *lease)
{
    if (lease->connection > 0) {
        close(lease->connection);
    }
    lease->connection = 0;
}

bool broker_daemon_stop(void)
{
    int connection = send_request(REQUEST_STOP);
    char byte;

    if (connection >= 0) {
        (void)recv(connection, &byte, 1, 0); /* returns when the daemon exits */
        close(connection);
    }
    return connection >= 0;
}

/* ---- the daemon ---- */

/* A connection, and the virtual host that belongs to it. */
struct tenant {
    uv_pipe_t pipe; /* the first field, for free_handle */
    struct tenant *next;
    char request;
    unsigned number; /* names its virtual host; 0: it has none */
    bool gone;       /* the run has closed the connection */
};

/* The state of the process `lab keep`. */
static struct {
    uv_pipe_t listener;
    uv_timer_t idle;
    int64_t idle_seconds;
    struct rabbitmq broker;
    struct tenant *tenants;
    unsigned virtual_hosts;
    struct child child;    /* creates or deletes one virtual host at a time */
    struct tenant *served; /* the tenant that `child` works for; nullptr: no child runs */
} server;

static void free_handle(uv_handle_t *handle)
{
    free(handle);
}

/* The connections stay open until the process exits, so that broker_daemon_stop can wait for that. */
static void stop(void)
{
    if (!server.broker.stopping) {
        uv_close((uv_handle_t *)&server.listener, nullptr);
        close(STDIN_FILENO); /* libuv never closes the standard streams */
        uv_timer_stop(&server.idle);
        for (struct tenant *tenant = server.tenants; tenant != nullptr; tenant = tenant->next) {
            uv_read_stop((uv_stream_t *)&tenant->pipe);
        }
        child_signal(&server.child, SIGKILL);
        broker_stop(&server.broker);
    }
}

static void on_idle(uv_timer_t *)
{
    stop();
}

/* Creates the virtual host of a new tenant, or deletes it after the tenant has gone. */
static void change_virtual_host(struct tenant *tenant)
{
    char expression[300];

    if (tenant->gone) {
        snprintf(expression, sizeof expression, "catch rabbit_vhost:delete(<<\"run%u\">>, <<\"lab\">>), ok.",
                 tenant->number);
        tenant->number = 0;
    } else {
        tenant->number = ++server.virtual_hosts;
        snprintf(
            expression, sizeof expression,
            "V = <<\"run%u\">>, All = <<\".*\">>, rabbit_vhost:add(V, <<\"lab\">>), "
            "ok = rabbit_auth_backend_internal:set_permissions(<<\"%s\">>, V, All, All, All, <<\"lab\">>).",
            tenant->number, server.broker.user);
    }
    server.served = tenant;
    if (broker_evaluate(&server.broker, &server.child, expression, nullptr) != 0) {
        stop();
    }
}

/* Starts the next change of a virtual host, or the idle timer. Called after every event. */
static void serve(void)
{
    struct tenant **link = &server.tenants;

    if (!server.broker.ready || server.broker.stopping) {
        return;
    }
    while (*link != nullptr && server.served == nullptr) {
        struct tenant *tenant = *link;
        if (tenant->gone && tenant->number == 0) {
            *link = tenant->next;
            uv_close((uv_handle_t *)&tenant->pipe, free_handle);
        } else if (tenant->gone || (tenant->request == REQUEST_LEASE && tenant->number == 0)) {
            change_virtual_host(tenant);
        } else {
            link = &tenant->next;
        }
    }
    if (server.tenants == nullptr) {
        uv_timer_start(&server.idle, on_idle, (uint64_t)server.idle_seconds * 1000, 0);
    }
}

static void on_broker_change(struct broker_node *node)
{
    if (node->broker->error.code != ERROR_NONE) {
        stop(); /* a waiting run then starts a broker of its own, and shows why that fails */
    }
    serve();
}

static void on_child_end(struct child *child)
{
    const struct tenant *tenant = server.served;
    int connection;

    server.served = nullptr;
    if (child->end_status != 0 || child->end_signal != 0) {
        stop();
    } else if (!tenant->gone && uv_fileno((const uv_handle_t *)&tenant->pipe, &connection) == 0) {
        dprintf(connection, "%s/run%u\n", server.broker.url, tenant->number);
    }
    serve();
}

static void make_room_for_request(uv_handle_t *handle, size_t, uv_buf_t *room)
{
    *room = uv_buf_init(&container_of((uv_pipe_t *)handle, struct tenant, pipe)->request, 1);
}

static void on_request(uv_stream_t *stream, ssize_t length, const uv_buf_t *)
{
    struct tenant *tenant = container_of((uv_pipe_t *)stream, struct tenant, pipe);

    tenant->gone = length < 0;
    if (tenant->request == REQUEST_STOP) {
        stop();
    }
    serve();
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct tenant *tenant = memory_new_zeroed(1, sizeof *tenant);
    int connection;

    uv_pipe_init(listener->loop, &tenant->pipe, 0);
    if (status != 0 || uv_accept(listener, (uv_stream_t *)&tenant->pipe) != 0 ||
        uv_fileno((uv_handle_t *)&tenant->pipe, &connection) != 0 || !is_same_user(connection)) {
        uv_close((uv_handle_t *)&tenant->pipe, free_handle);
        return;
    }
    tenant->next = server.tenants;
    server.tenants = tenant;
    uv_timer_stop(&server.idle);
    uv_read_start((uv_stream_t *)&tenant->pipe, make_room_for_request, on_request);
}

int broker_daemon_command(int, char **)
{
    const char *folder = cache_folder();
    struct error error;

    closefrom(STDERR_FILENO + 1); /* an inherited pipe would keep its reader waiting for minutes */
    signal(SIGPIPE, SIG_IGN);
    bool is_writable = directory_make(folder, "XDG_CACHE_HOME", &error) == 0 && access(folder, W_OK) == 0;
    const struct broker_options options = {.nodes = 1,
                                           .directory = is_writable ? folder : "",
                                           .host = "127.0.0.1"};
    uv_loop_t *loop = uv_default_loop();
    server.broker.on_change = on_broker_change;
    server.child.on_end = on_child_end;
    uv_timer_init(loop, &server.idle);
    uv_pipe_init(loop, &server.listener, 0);
    if (!is_same_user(STDIN_FILENO) || read_idle_seconds(&server.idle_seconds, &error) != 0 ||
        uv_pipe_open(&server.listener, STDIN_FILENO) != 0 ||
        uv_listen((uv_stream_t *)&server.listener, BACKLOG, on_connection) != 0 ||
        broker_start(&server.broker, loop, &options, &error) != 0) {
        return EXIT_FAILURE;
    }
    uv_run(loop, UV_RUN_DEFAULT);
    return EXIT_SUCCESS;
}

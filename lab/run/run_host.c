#include "lab/run/run_host.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/system/program.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

#define TURN_MAX_MS 100 /* a longer turn means that the lab itself stood still */

/* ---- the broker ---- */

static void start_broker(struct run_host *host, unsigned nodes)
{
    const struct broker_options options = {.nodes = nodes, .directory = host->directory};

    broker_start(&host->broker, &host->loop, &options, &host->error);
}

void run_host_find_broker(struct run_host *host, unsigned private_nodes)
{
    if (host->url == nullptr) {
        host->url = config_text("AMQP_URL", nullptr);
    }
    if (host->url != nullptr || host->error.code != ERROR_NONE) {
        return;
    }
    if (private_nodes > 0) {
        start_broker(host, private_nodes);
        return;
    }
    if (broker_lease_open(&host->lease, &host->loop, &host->error) != 0) {
        return;
    }
    if (host->lease.connection <= 0) { /* there is no kept broker */
        start_broker(host, 1);
    }
}

/* Sets the host's URL once a broker is ready, and its error if the broker has failed. */
static void watch_broker(struct run_host *host)
{
    if (host->lease.connection > 0 && !broker_lease_poll(&host->lease)) {
        broker_lease_close(&host->lease);
        if (host->url == nullptr) { /* a run that has not begun falls back on a private broker */
            start_broker(host, 1);
        } else {
            error_set(&host->error, ERROR_PROCESS, "the background RabbitMQ stopped during the run");
        }
    }
    if (host->broker.error.code != ERROR_NONE) {
        host->error = host->broker.error;
        progress_clear();
        if (host->before_broker_log != nullptr) {
            host->before_broker_log(host);
        }
        broker_print_log(&host->broker, stderr);
    } else if (host->broker.ready) {
        host->url = host->broker.url;
    } else if (host->lease.url[0] != '\0') {
        host->url = host->lease.url;
    }
}

bool run_host_await_broker(struct run_host *host)
{
    bool goes_on = run_host_turn(host, RUN_HOST_TURN_MS);

    if (!goes_on || host->url != nullptr) {
        progress_clear();
        return false;
    }
    progress_draw(_("starting RabbitMQ"), broker_count(&host->broker, BROKER_NODE_UP),
                  MAX(host->broker.count, 1));
    return true;
}

/* ---- the loop ---- */

static void on_signal(uv_signal_t *handle, int)
{
    struct run_host *host = handle->data;

    host->interrupts++;
}

static void on_turn_end(uv_timer_t *timer)
{
    uv_stop(timer->loop); /* before libuv 1.45, UV_RUN_ONCE would now wait for the next event */
}

bool run_host_turn(struct run_host *host, unsigned turn_ms)
{
    uv_timer_start(&host->turn, on_turn_end, turn_ms, 0);
    while (uv_is_active((uv_handle_t *)&host->turn)) {
        uv_run(&host->loop, UV_RUN_ONCE);
    }
    host->time_ms += MIN(uv_now(&host->loop) - host->turned_ms, TURN_MAX_MS);
    host->turned_ms = uv_now(&host->loop);
    if (host->error.code == ERROR_NONE) {
        watch_broker(host);
    }
    return host->error.code == ERROR_NONE && host->interrupts == 0;
}

void run_host_open(struct run_host *host, const char *directory)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

    *host = (struct run_host){.directory = directory};
    signal(SIGPIPE, SIG_IGN); /* writing to a dead member must not kill the lab */
    uv_loop_init(&host->loop);
    for (size_t i = 0; i < COUNT_OF(host->signals); i++) {
        uv_signal_init(&host->loop, &host->signals[i]);
        host->signals[i].data = host;
        if (program_may_handle(numbers[i])) {
            uv_signal_start(&host->signals[i], on_signal, numbers[i]);
        }
    }
    uv_timer_init(&host->loop, &host->turn);
}

void run_host_close(struct run_host *host)
{
    for (size_t i = 0; i < COUNT_OF(host->signals); i++) {
        uv_close((uv_handle_t *)&host->signals[i], nullptr);
    }
    uv_close((uv_handle_t *)&host->turn, nullptr);
    if (host->lease.connection > 0 && host->lease.started_daemon && isatty(STDERR_FILENO)) {
        fprintf(stderr, _("RabbitMQ stays up for the next run. To stop it: %s broker --stop\n"),
                program_command());
    }
    broker_lease_close(&host->lease);
    broker_stop(&host->broker);
    uv_run(&host->loop, UV_RUN_DEFAULT);
    uv_loop_close(&host->loop);
}

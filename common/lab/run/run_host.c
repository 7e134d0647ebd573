#include "common/lab/run/run_host.h"

#include "common/config.h"
#include "common/container_of.h"
#include "common/program.h"
#include "common/words.h"

#include <signal.h>
#include <stdio.h>

#define DRAW_MS 100

static const int interrupt_signals[] = {SIGINT, SIGTERM, SIGHUP};
#define SIGNAL_COUNT COUNT_OF(interrupt_signals)

static void on_signal(uv_signal_t *handle, int number)
{
    struct run_host *host = handle->data;

    (void)number;
    host->interrupts++;
}

/* ---- the broker ---- */

static void on_draw(uv_timer_t *timer)
{
    const struct run_host *host = container_of(timer, struct run_host, draw);

    progress_draw(&host->progress, _("starting RabbitMQ"), broker_count(&host->broker, BROKER_NODE_UP),
                  host->has_broker ? host->broker.count : 1);
}

static void use_broker(struct run_host *host, const char *url)
{
    host->url = url;
    host->awaits_broker = false;
    uv_stop(&host->loop); /* after a timer's callback, UV_RUN_ONCE would block */
}

static void lose_broker(struct run_host *host, const struct error *error)
{
    host->error = *error;
    host->awaits_broker = false;
    progress_clear(&host->progress);
    if (host->on_broker_failed != NULL) {
        host->on_broker_failed(host, error);
    }
}

static void on_ready(struct rabbitmq *broker)
{
    use_broker(container_of(broker, struct run_host, broker), broker->url);
}

static void on_failed(struct rabbitmq *broker, const struct error *error)
{
    lose_broker(container_of(broker, struct run_host, broker), error);
    broker_print_log(broker, stderr);
}

int run_host_start_broker(struct run_host *host, const struct broker_options *options, struct error *error)
{
    host->broker.on_ready = on_ready;
    host->broker.on_failed = on_failed;
    int code = broker_start(&host->broker, &host->loop, options, error);
    host->has_broker = host->awaits_broker = code == 0;
    return code;
}

static void on_lease_ready(struct keeper_lease *lease)
{
    use_broker(container_of(lease, struct run_host, lease), lease->url);
}

/* A run that has not begun yet falls back on a private broker. */
static void on_lease_lost(struct keeper_lease *lease)
{
    struct run_host *host = container_of(lease, struct run_host, lease);
    struct error error;

    error_set(&error, ERROR_PROCESS, "the kept RabbitMQ stopped during the run");
    if (host->url != NULL ||
        run_host_start_broker(host, &(struct broker_options){1, host->directory}, &error) != 0) {
        lose_broker(host, &error);
    }
}

static int find_broker(struct run_host *host, unsigned nodes, struct error *error)
{
    int64_t idle_seconds;

    host->url = config_text("AMQP_URL", NULL);
    if (host->url != NULL) {
        return 0;
    }

    if (nodes == RUN_HOST_ANY_BROKER) {
        if (keeper_idle_seconds(&idle_seconds, error) != 0) {
            return error->code;
        }
        host->lease = (struct keeper_lease){.on_ready = on_lease_ready, .on_lost = on_lease_lost};
        host->awaits_broker =
            idle_seconds > 0 && broker_is_installed() && keeper_lease_open(&host->lease, &host->loop);
        nodes = 1;
    }
    return host->awaits_broker
               ? 0
               : run_host_start_broker(host, &(struct broker_options){nodes, host->directory}, error);
}

int run_host_need_broker(struct run_host *host, const char *directory, struct error *error)
{
    host->directory = directory;
    return host->url != NULL || host->awaits_broker || host->has_broker
               ? 0
               : find_broker(host, RUN_HOST_ANY_BROKER, error);
}

int run_host_wait_for_broker(struct run_host *host, struct error *error)
{
    uv_timer_start(&host->draw, on_draw, 0, DRAW_MS);
    while (host->awaits_broker && host->interrupts == 0) {
        uv_run(&host->loop, UV_RUN_ONCE);
    }
    uv_timer_stop(&host->draw);
    progress_clear(&host->progress);
    *error = host->error;
    return error->code;
}

/* ---- opening and closing ---- */

int run_host_begin(struct run_host *host, const char *directory, unsigned brokers, struct error *error)
{
    *host = (struct run_host){.directory = directory};
    signal(SIGPIPE, SIG_IGN); /* writing to a dead member must not kill the lab */
    uv_loop_init(&host->loop);
    for (size_t i = 0; i < SIGNAL_COUNT; i++) {
        uv_signal_init(&host->loop, &host->signals[i]);
        host->signals[i].data = host;
        if (program_may_handle(interrupt_signals[i])) {
            uv_signal_start(&host->signals[i], on_signal, interrupt_signals[i]);
        }
    }
    uv_timer_init(&host->loop, &host->draw);
    progress_init(&host->progress);
    int code = brokers > 0 ? find_broker(host, brokers, error) : 0;
    if (code != 0) {
        run_host_close(host);
    }
    return code;
}

void run_host_close(struct run_host *host)
{
    for (size_t i = 0; i < SIGNAL_COUNT; i++) {
        uv_close((uv_handle_t *)&host->signals[i], NULL);
    }
    uv_close((uv_handle_t *)&host->draw, NULL);
    if (host->lease.is_open && host->lease.started_keeper && host->progress.shown) {
        fputs(_("RabbitMQ keeps running a while for the next run; lab broker --stop ends it.\n"), stderr);
    }
    keeper_lease_close(&host->lease);
    if (host->has_broker) {
        broker_stop(&host->broker);
    }
    uv_run(&host->loop, UV_RUN_DEFAULT);
    uv_loop_close(&host->loop);
}

#include "common/loop/runtime.h"

#include "common/base/container_of.h"
#include "common/system/clock.h"
#include "common/system/program.h"

#include <signal.h>

static const struct {
    int number;
    const char *name;
} stop_signals[] = {{SIGINT, "SIGINT"}, {SIGTERM, "SIGTERM"}, {SIGHUP, "SIGHUP"}};

static void on_signal(uv_signal_t *handle, int)
{
    struct runtime *runtime = handle->loop->data;

    runtime->on_signal(runtime, stop_signals[handle - runtime->signals].name);
}

static void on_before_wait(uv_prepare_t *handle)
{
    log_flush(container_of(handle, struct runtime, before_wait)->log);
}

static void on_tick(uv_timer_t *handle)
{
    struct runtime *runtime = container_of(handle, struct runtime, tick);
    if (runtime->on_tick != nullptr) {
        runtime->on_tick(runtime, clock_monotonic_ms());
    }
}

int runtime_open(struct runtime *runtime, struct log *log, struct error *error)
{
    runtime->log = log;
    signal(SIGPIPE, SIG_IGN); /* writing to a closed pipe must fail, not kill the process */
    int status = uv_loop_init(&runtime->loop);
    if (status != 0) {
        return error_set_because(error, ERROR_PROCESS, uv_strerror(status),
                                 "the event loop cannot be created");
    }
    runtime->loop.data = runtime;
    uv_prepare_init(&runtime->loop, &runtime->before_wait);
    uv_prepare_start(&runtime->before_wait, on_before_wait);
    uv_timer_init(&runtime->loop, &runtime->tick);
    uv_timer_start(&runtime->tick, on_tick, RUNTIME_TICK_MS, RUNTIME_TICK_MS);
    for (size_t i = 0; i < COUNT_OF(stop_signals); i++) {
        uv_signal_init(&runtime->loop, &runtime->signals[i]);
        if (program_may_handle(stop_signals[i].number)) { /* only an invalid number could fail */
            uv_signal_start(&runtime->signals[i], on_signal, stop_signals[i].number);
        }
    }
    return 0;
}

void runtime_run(struct runtime *runtime)
{
    uv_run(&runtime->loop, UV_RUN_DEFAULT);
    uv_loop_close(&runtime->loop);
}

/* A closed terminal sends SIGHUP twice. The second must not kill the process before its log is flushed. */
static void block_hangup(void)
{
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

void runtime_close(struct runtime *runtime)
{
    block_hangup();
    uv_close((uv_handle_t *)&runtime->before_wait, nullptr);
    uv_close((uv_handle_t *)&runtime->tick, nullptr);
    for (size_t i = 0; i < COUNT_OF(stop_signals); i++) {
        uv_close((uv_handle_t *)&runtime->signals[i], nullptr);
    }
    signal(SIGHUP, SIG_IGN); /* for the threads of libraries, which may not block it */
}

#include "lab/try/short_group/punctuality.h"

#include "common/base/min_max.h"
#include "common/config.h"
#include "common/system/clock.h"
#include "lab/plan/short_program.h"

#include <uv.h>

#define TICK_MS        10
#define TIMER_SLACK_MS 50 /* a timer that is later than this has not expired on time */

static struct log *late_log;
static uint64_t began_ms;  /* the first tick, or 0: a process that starts is not late */
static uint64_t ticked_ms; /* the latest tick */

static void log_late(uint64_t delay_ms)
{
    if (log_begin(late_log, LOG_INFO, "late")) {
        log_int(late_log, "delay_ms", (int64_t)delay_ms);
        log_end(late_log);
        log_flush(late_log);
    }
}

/* Whatever delays this timer also delays those of the program. */
static void on_tick(uv_timer_t *)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (began_ms == 0) {
        began_ms = now_ms;
    } else if (now_ms > ticked_ms + TICK_MS + TIMER_SLACK_MS) {
        log_late(now_ms - ticked_ms - TICK_MS);
    }
    ticked_ms = now_ms;
}

void punctuality_watch(struct log *log)
{
    static uv_timer_t timer;

    if (config_text(SHORT_PUNCTUAL_VARIABLE, nullptr) != nullptr) {
        late_log = log;
        uv_timer_init(uv_default_loop(), &timer);
        uv_timer_start(&timer, on_tick, 0, TICK_MS);
        uv_unref((uv_handle_t *)&timer);
    }
}

void punctuality_note_arrival(uint64_t sent_ms)
{
    uint64_t transit_ms = clock_monotonic_ms() - MAX(sent_ms, began_ms);

    if (began_ms != 0 && transit_ms > RUN_TAKEOVER_DELAY_MS) {
        log_late(transit_ms);
    }
}

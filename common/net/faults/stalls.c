#include "common/net/faults/stalls.h"

#include "common/base/container_of.h"
#include "common/memory.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

struct stalled_stream {
    struct text sender;      /* the bytes follow this struct */
    struct stalled *waiting; /* a list; never empty */
    struct stalled_stream *prev, *next;
};

static struct stalled_stream *find_stream(const struct stalls *stalls, struct text sender)
{
    struct stalled_stream *stream = stalls->streams;

    while (stream != nullptr && !text_equal(sender, stream->sender)) {
        stream = stream->next;
    }
    return stream;
}

static struct stalled *take(struct stalls *stalls, struct stalled_stream *stream, struct stalled *stalled)
{
    DL_DELETE(stream->waiting, stalled);
    if (stream->waiting == nullptr) {
        DL_DELETE(stalls->streams, stream);
        free(stream);
    }
    return stalled;
}

struct stalled *stalls_take(struct stalls *stalls)
{
    return stalls->streams != nullptr ? take(stalls, stalls->streams, stalls->streams->waiting) : nullptr;
}

struct stalled *stalls_last(const struct stalls *stalls, struct text sender)
{
    const struct stalled_stream *stream = find_stream(stalls, sender);
    return stream != nullptr ? stream->waiting->prev : nullptr; /* in utlist, the head's prev is the tail */
}

/* ---- delivering ---- */

/* The due time of a stream's first message. During a partition it is never due. */
static uint64_t due_of(const struct stalls *stalls, const struct stalled_stream *stream)
{
    return faults_cut(stalls->faults, stream->sender) ? UINT64_MAX : stream->waiting->due_ms;
}

/* Time stands still during a hold, so no message times out then. */
static bool may_time_out(const struct stalls *stalls)
{
    return stalls->on_late != nullptr && stalls->faults->settings.hold[0] == '\0';
}

/* Removes a message that has timed out. The lists are short, so a linear search is enough. */
static struct stalled *take_late(struct stalls *stalls, uint64_t now_ms)
{
    for (struct stalled_stream *stream = stalls->streams; stream != nullptr; stream = stream->next) {
        for (struct stalled *stalled = stream->waiting; stalled != nullptr; stalled = stalled->next) {
            if (stalled->patience_ms <= now_ms) {
                return take(stalls, stream, stalled);
            }
        }
    }
    return nullptr;
}

static struct stalled *take_due(struct stalls *stalls, uint64_t now_ms)
{
    struct stalled_stream *stream = stalls->streams;

    while (stream != nullptr && due_of(stalls, stream) > now_ms) {
        stream = stream->next;
    }
    return stream != nullptr ? take(stalls, stream, stream->waiting) : nullptr;
}

static void on_timer(uv_timer_t *timer)
{
    stalls_release(container_of(timer, struct stalls, timer));
}

static void set_timer(struct stalls *stalls)
{
    uint64_t now_ms = uv_now(stalls->timer.loop);
    uint64_t next_ms = UINT64_MAX;

    for (const struct stalled_stream *stream = stalls->streams; stream != nullptr; stream = stream->next) {
        uint64_t due_ms = due_of(stalls, stream);
        next_ms = MIN(next_ms, due_ms);
        for (const struct stalled *late = stream->waiting; late != nullptr && may_time_out(stalls);
             late = late->next) {
            next_ms = MIN(next_ms, late->patience_ms);
        }
    }
    if (next_ms == UINT64_MAX) {
        uv_timer_stop(&stalls->timer);
    } else {
        (void)uv_timer_start(&stalls->timer, on_timer, next_ms > now_ms ? next_ms - now_ms : 0, 0);
    }
}

/* A callback may add or remove messages, so each search starts from the beginning. */
void stalls_release(struct stalls *stalls)
{
    uint64_t now_ms = uv_now(stalls->timer.loop);
    struct stalled *stalled;

    while ((stalled = take_due(stalls, now_ms)) != nullptr) {
        stalls->on_due(stalls, stalled);
    }
    while (may_time_out(stalls) && (stalled = take_late(stalls, now_ms)) != nullptr) {
        stalls->on_late(stalls, stalled);
    }
    set_timer(stalls);
}

/* ---- arriving ---- */

bool stalls_decide(struct stalls *stalls, struct text sender, struct stall *stall)
{
    bool behind = find_stream(stalls, sender) != nullptr;

    *stall = (struct stall){};
    if (!fault_settings_active(&stalls->faults->settings)) {
        return behind;
    }
    struct fault_plan plan = faults_plan(stalls->faults, sender);
    uint32_t delay_ms = plan.delay_ms[0] + (plan.lost ? STALLS_RETRANSMIT_MS : 0);
    if (plan.cut) {
        stall->fault = "partition";
    } else if (plan.lost) {
        stall->fault = "loss";
    } else if (delay_ms > 0) {
        stall->fault = "delay";
    }
    stall->delay_ms = plan.cut ? -1 : (int64_t)delay_ms;
    stall->overtaken = plan.overtaken;
    /* libuv counts from the start of this turn of the loop, which may have been a while ago. */
    uv_update_time(stalls->timer.loop);
    stall->due_ms = uv_now(stalls->timer.loop) + delay_ms;
    return stall->fault != nullptr || behind;
}

void stalls_add(struct stalls *stalls, struct text sender, struct stalled *stalled, uint64_t due_ms)
{
    struct stalled_stream *stream = find_stream(stalls, sender);

    if (stream == nullptr) {
        stream = memory_new_zeroed(1, sizeof *stream + sender.length);
        texts_copy(&stream->sender, (char *)(stream + 1), &sender, 1);
        DL_APPEND(stalls->streams, stream);
    }
    stalled->due_ms = due_ms;
    DL_APPEND(stream->waiting, stalled);
    set_timer(stalls);
}

/* ---- opening and closing ---- */

void stalls_open(struct stalls *stalls, uv_loop_t *loop, struct faults *faults)
{
    stalls->faults = faults;
    stalls->streams = nullptr;
    uv_timer_init(loop, &stalls->timer);
}

void stalls_close(struct stalls *stalls)
{
    uv_close((uv_handle_t *)&stalls->timer, nullptr);
}

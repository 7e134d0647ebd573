#include "common/loop/alarm.h"

#include "common/base/container_of.h"
#include "common/memory.h"

#include <assert.h>
#include <stdlib.h>

static void put(struct alarm *alarm, size_t place, struct alarm_slot slot)
{
    alarm->heap[place] = slot;
    slot.deadline->place = place;
}

/* Inserts `slot` at the free `place`, and moves it up or down until the heap is in order. */
static void sift(struct alarm *alarm, size_t place, struct alarm_slot slot)
{
    const struct alarm_slot *heap = alarm->heap;

    while (place > 1 && heap[place / 2].at_ms > slot.at_ms) {
        put(alarm, place, heap[place / 2]);
        place /= 2;
    }
    for (size_t child = place * 2; child <= alarm->count; child = place * 2) {
        if (child < alarm->count && heap[child + 1].at_ms < heap[child].at_ms) {
            child++;
        }
        if (heap[child].at_ms >= slot.at_ms) {
            break;
        }
        put(alarm, place, heap[child]);
        place = child;
    }
    put(alarm, place, slot);
}

static void on_timer(uv_timer_t *timer);

static void set_timer(struct alarm *alarm)
{
    uint64_t now_ms = uv_now(alarm->timer.loop);

    if (alarm->count > 0 && alarm->heap[1].at_ms < alarm->at_ms) {
        alarm->at_ms = alarm->heap[1].at_ms;
        uv_timer_start(&alarm->timer, on_timer, alarm->at_ms > now_ms ? alarm->at_ms - now_ms : 0, 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct alarm *alarm = container_of(timer, struct alarm, timer);

    alarm->at_ms = UINT64_MAX;
    while (alarm->count > 0 && alarm->heap[1].at_ms <= uv_now(timer->loop)) {
        struct deadline *first = alarm_first(alarm);
        alarm_remove(alarm, first);
        alarm->on_due(first);
    }
    set_timer(alarm);
}

void alarm_open(struct alarm *alarm, uv_loop_t *loop, void (*on_due)(struct deadline *))
{
    *alarm = (struct alarm){.at_ms = UINT64_MAX, .on_due = on_due};
    uv_timer_init(loop, &alarm->timer);
}

void alarm_add(struct alarm *alarm, struct deadline *deadline, uint64_t at_ms)
{
    alarm->count++;
    alarm->heap = memory_grow(alarm->heap, &alarm->capacity, alarm->count + 1, sizeof *alarm->heap);
    sift(alarm, alarm->count, (struct alarm_slot){at_ms, deadline});
    set_timer(alarm);
}

/* The timer stays as it is: an early wake-up costs less than resetting it for every deadline. */
void alarm_remove(struct alarm *alarm, struct deadline *deadline)
{
    if (deadline->place != 0) {
        assert(deadline->place <= alarm->count && alarm->heap[deadline->place].deadline == deadline);
        struct alarm_slot last = alarm->heap[alarm->count--];
        if (last.deadline != deadline) {
            sift(alarm, deadline->place, last);
        }
        deadline->place = 0;
    }
}

struct deadline *alarm_first(const struct alarm *alarm)
{
    return alarm->count > 0 ? alarm->heap[1].deadline : nullptr;
}

void alarm_free(struct alarm *alarm)
{
    for (; alarm->count > 0; alarm->count--) {
        alarm->heap[alarm->count].deadline->place = 0;
    }
    free(alarm->heap);
    alarm->heap = nullptr;
    alarm->capacity = 0;
}

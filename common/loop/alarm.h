/* Many deadlines served by one libuv timer. Unlike a timer, a deadline needs no closing: its owner may be
 * freed as soon as the deadline is removed. */
#ifndef ORDEM_ALARM_H
#define ORDEM_ALARM_H

#include <uv.h>

/* Embedded in its owner. Initialise with zeros. */
struct deadline {
    size_t place; /* the index in the heap, from 1; 0 while the deadline is not set */
};

struct alarm_slot {
    uint64_t at_ms; /* on the clock of uv_now */
    struct deadline *deadline;
};

struct alarm {
    uv_timer_t timer;        /* the owner closes it */
    uint64_t at_ms;          /* when the timer fires; UINT64_MAX while it is stopped */
    struct alarm_slot *heap; /* a binary heap; heap[1] is the earliest */
    size_t count, capacity;
    void (*on_due)(struct deadline *);
};

/* The alarm removes each expired deadline and passes it to `on_due`. */
void alarm_open(struct alarm *alarm, uv_loop_t *loop, void (*on_due)(struct deadline *));

/* Sets a deadline that is not set yet. */
void alarm_add(struct alarm *alarm, struct deadline *deadline, uint64_t at_ms);

/* Cancels a deadline, if it is set. */
void alarm_remove(struct alarm *alarm, struct deadline *deadline);

/* The earliest deadline, or nullptr. */
struct deadline *alarm_first(const struct alarm *alarm);

/* Cancels the remaining deadlines. Call it after the timer has closed. */
void alarm_free(struct alarm *alarm);

#endif

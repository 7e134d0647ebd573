/* common/loop/alarm: the first deadline is the earliest, after any additions and removals. */
#include "common/loop/alarm.h"

#include "common/base/random.h"
#include "tests/unit/unit.h"

#define COUNT 500

/* The loop runs only to close the timer, so no deadline expires. */
static void open_alarm(struct alarm *alarm)
{
    alarm_open(alarm, uv_default_loop(), nullptr);
}

static void close_alarm(struct alarm *alarm)
{
    uv_close((uv_handle_t *)&alarm->timer, nullptr);
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    alarm_free(alarm);
}

static void the_earliest_deadline_comes_first(void **)
{
    struct alarm alarm;
    struct deadline items[5] = {};
    const uint64_t times[] = {30, 10, 50, 20, 40};

    open_alarm(&alarm);
    assert_null(alarm_first(&alarm));
    for (size_t i = 0; i < 5; i++) {
        alarm_add(&alarm, &items[i], times[i]);
    }
    for (uint64_t at_ms = 10; at_ms <= 50; at_ms += 10) {
        struct deadline *first = alarm_first(&alarm);
        assert_int_equal(times[first - items], at_ms);
        alarm_remove(&alarm, first);
        alarm_remove(&alarm, first); /* removing a deadline that is not set has no effect */
    }
    assert_null(alarm_first(&alarm));
    close_alarm(&alarm);
}

/* Finds the earliest deadline by a linear search. */
static uint64_t earliest(const struct deadline *items, const uint64_t *times)
{
    uint64_t at_ms = UINT64_MAX;
    for (size_t i = 0; i < COUNT; i++) {
        bool is_set = items[i].place != 0;
        if (is_set && times[i] < at_ms) {
            at_ms = times[i];
        }
    }
    return at_ms;
}

static void random_additions_and_removals_agree_with_a_linear_search(void **)
{
    struct alarm alarm;
    static struct deadline items[COUNT];
    static uint64_t times[COUNT];
    struct random random = {7};

    open_alarm(&alarm);
    for (int step = 0; step < 20000; step++) {
        struct deadline *item = &items[random_below(&random, COUNT)];
        if (item->place == 0) {
            times[item - items] = random_below(&random, 1000);
            alarm_add(&alarm, item, times[item - items]);
        } else {
            alarm_remove(&alarm, item);
        }
        const struct deadline *first = alarm_first(&alarm);
        assert_int_equal(first != nullptr ? times[first - items] : UINT64_MAX, earliest(items, times));
    }
    close_alarm(&alarm);
}

UNIT_MAIN(cmocka_unit_test(the_earliest_deadline_comes_first),
          cmocka_unit_test(random_additions_and_removals_agree_with_a_linear_search))

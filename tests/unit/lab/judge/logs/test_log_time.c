/* lab/judge/logs/log_time: the default time formats of other languages and of Brazil. */
#include "lab/judge/logs/log_time.h"

#include "common/system/clock.h"
#include "tests/unit/unit.h"

static void each_form_gives_its_instant(void **)
{
    static const struct {
        const char *text, *iso;
    } times[] = {
        {"26/12/2026 10:00:01", "2026-12-26T10:00:01Z"},
        {"02/03/2026, 10:00:01,250", "2026-03-02T10:00:01.25Z"},
        {"26-12-26 10:00:01.5", "2026-12-26T10:00:01.5Z"},
        {"10:00:01 26.12.2026", "2026-12-26T10:00:01Z"},
        {"12/26/2026 10:00:01", "2026-12-26T10:00:01Z"},
        {"2/3/2026, 12:00:01 AM", "2026-02-03T00:00:01Z"},
        {"26/12/2026 12:00:01 PM", "2026-12-26T12:00:01Z"},
        {"1:00:01 PM", "13:00:01"},
        {"I1226 10:00:01.123456", "10:00:01.123456"},
        {"0105 10:00:01", "10:00:01"},
        {"Sat Dec 26 10:00:01 BRT 2026", "2026-12-26T13:00:01Z"},
        {"Sat Dec 26 10:00:01 GMT-03:00 2026", "2026-12-26T13:00:01Z"},
        {"Sat Dec  5 10:00:01 2026", "2026-12-05T10:00:01Z"},
        {"Dec 26, 2026 10:00:01\u202fPM", "2026-12-26T22:00:01Z"},
        {"dez. 26, 2026 10:00:01 AM", "2026-12-26T10:00:01Z"},
        {"26 de março de 2026 10:00:01", "2026-03-26T10:00:01Z"},
        {"Feb 29 10:00:01", "2000-02-29T10:00:01Z"},
        {"Sat Dec 26 2026 10:00:01 GMT-0300 (Brasilia Standard Time)", "2026-12-26T13:00:01Z"},
        {"Sat, 26 Dec 2026 10:00:01 GMT", "2026-12-26T10:00:01Z"},
        {"2026-12-26T10:00:01.5-03:00[America/Sao_Paulo]", "2026-12-26T13:00:01.5Z"},
        {"2026-12-26 10:00:01.5 -0300 -03 m=+0.001", "2026-12-26T13:00:01.5Z"},
    };

    for (size_t i = 0; i < COUNT_OF(times); i++) {
        int64_t expected = 0;
        int64_t wall_us = -1;
        assert_true(clock_parse_any(text_of(times[i].iso), &expected));
        if (log_time_read(text_of(times[i].text), &(struct date_habits){}, &wall_us) != LOG_TIME_OF_CLOCK ||
            wall_us != expected) {
            fail_msg("%s: %lld", times[i].text, (long long)wall_us);
        }
    }
}

static void small_numbers_are_counters(void **)
{
    int64_t wall_us = 0;

    assert_int_equal(log_time_read(TEXT("17"), &(struct date_habits){}, &wall_us), LOG_TIME_COUNTER);
    assert_int_equal(log_time_read(TEXT(" 3.25"), &(struct date_habits){}, &wall_us), LOG_TIME_COUNTER);
    assert_int_equal(wall_us, 0);
}

static void other_texts_are_unknown(void **)
{
    static const char *const texts[] = {"",
                                        "yesterday",
                                        "26/12/2026",
                                        "30/02/2026 10:00:01",
                                        "13/13/2026 10:00:01",
                                        "26/12/2026 25:00:01",
                                        "Foo 26 10:00:01",
                                        "2026-01-01T00:00:00Zulu"};
    int64_t wall_us = 0;

    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        if (log_time_read(text_of(texts[i]), &(struct date_habits){}, &wall_us) != LOG_TIME_UNKNOWN) {
            fail_msg("%s", texts[i]);
        }
    }
}

static void expect_date(struct date_habits *habits, const char *text, const char *iso)
{
    int64_t expected = 0;
    int64_t wall_us = -1;

    assert_true(clock_parse_any(text_of(iso), &expected));
    assert_int_equal(log_time_read(text_of(text), habits, &wall_us), LOG_TIME_OF_CLOCK);
    assert_int_equal(wall_us, expected);
}

static void an_ambiguous_date_has_the_order_of_the_others(void **)
{
    struct date_habits american = {};
    struct date_habits brazilian = {};
    int64_t wall_us;

    expect_date(&american, "01/13/2027 00:00:01", "2027-01-13T00:00:01Z");
    expect_date(&american, "01/12/2027 23:59:59", "2027-01-12T23:59:59Z");
    expect_date(&brazilian, "13/01/2027 12:00:01 AM", "2027-01-13T00:00:01Z");
    expect_date(&brazilian, "12/01/2027 11:59:59 PM", "2027-01-12T23:59:59Z");

    expect_date(&american, "13/01/2027 00:00:01", "2027-01-13T00:00:01Z");
    assert_int_equal(log_time_read(TEXT("01/12/2027 23:59:59"), &american, &wall_us), LOG_TIME_AMBIGUOUS);
}

UNIT_MAIN(cmocka_unit_test(an_ambiguous_date_has_the_order_of_the_others),
          cmocka_unit_test(each_form_gives_its_instant), cmocka_unit_test(small_numbers_are_counters),
          cmocka_unit_test(other_texts_are_unknown))

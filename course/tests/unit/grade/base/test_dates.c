/* course/grade/base/dates: the times of submissions. A wrong one would make a student late, or on time. */
#include "course/grade/base/dates.h"

#include "tests/unit/unit.h"

#include <stdlib.h>

#define SEPTEMBER_14_2151 1789433460 /* 2026-09-14 21:51 in São Paulo */

static void use_zone_of_sao_paulo(void)
{
    setenv("TZ", "<-03>3", 1);
    tzset();
}

static void each_form_gives_the_same_instant(void **)
{
    static const char *const texts[] = {"Monday, 14 September 2026, 9:51 PM",
                                        "September 14th, 2026 9:51 p.m.",
                                        "segunda-feira, 14 set. 2026, 21:51",
                                        "14 de setembro de 2026 às 21h51",
                                        "14-Sep-2026 21:51",
                                        "14/09/2026 21:51:00",
                                        "9/14/2026 9:51PM",
                                        "2026-09-14 21:51",
                                        "2026-09-15T00:51:00.250Z",
                                        "2026-09-15T02:51:00+02:00"};

    use_zone_of_sao_paulo();
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        if (date_parse(texts[i], false) != SEPTEMBER_14_2151) {
            fail_msg("%s: %lld", texts[i], (long long)date_parse(texts[i], false));
        }
    }
    assert_int_equal(date_parse_format("2026-09-14-21-51-00", "%Y-%m-%d-%H-%M-%S"), SEPTEMBER_14_2151);
}

static void an_uncertain_time_is_refused(void **)
{
    static const char *const texts[] = {"",
                                        "-",
                                        "21:51",
                                        "14/09/2026",
                                        "14/09/26 21:51",
                                        "14 September, 21:51",
                                        "01/02/2026 21:51",
                                        "01/02/2026 9:51 PM",
                                        "31/02/2026 21:51",
                                        "14/09/2026 25:51",
                                        "14/09/2026 21:51 EST"};

    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        if (date_parse(texts[i], false) != 0) {
            fail_msg("%s is accepted", texts[i]);
        }
    }
    assert_int_equal(date_parse_format("2026-02-31 21:51", "%Y-%m-%d %H:%M"), 0);
}

static void a_portuguese_list_has_the_day_first(void **)
{
    char room[DATE_TEXT_MAX];

    use_zone_of_sao_paulo();
    assert_string_equal(date_format(room, date_parse("01/02/2026 21:51", true)), "2026-02-01 21:51");
}

UNIT_MAIN(cmocka_unit_test(each_form_gives_the_same_instant), cmocka_unit_test(an_uncertain_time_is_refused),
          cmocka_unit_test(a_portuguese_list_has_the_day_first))

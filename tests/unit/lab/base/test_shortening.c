/* lab/base/shortening: texts that differ still differ after they are cut. */
#include "lab/base/shortening.h"

#include "tests/unit/unit.h"

/* `texts` ends with nullptr. The result lives until the next call. */
static const char *shortened(const char *const *texts, size_t own, size_t columns)
{
    static char result[SHORT_STRING_MAX];
    struct shortening shortening = {.text = text_of(texts[own])};
    struct buffer out = {};

    for (size_t i = 0; texts[i] != nullptr; i++) {
        shortening_compare(&shortening, text_of(texts[i]));
    }
    shortening_add(&out, &shortening, columns);
    assert_true(text_width(buffer_text(&out)) <= columns);
    assert_true(text_is_utf8(buffer_text(&out)));
    string_format(result, "%s", buffer_string(&out));
    buffer_free(&out);
    return result;
}

static void a_text_whose_beginning_tells_it_apart_loses_its_end(void **)
{
    const char *const texts[] = {"monday at noon", "friday at noon", "friday at noon", nullptr};

    assert_string_equal(shortened(texts, 0, 14), "monday at noon");
    assert_string_equal(shortened(texts, 0, 13), "monday at no…");
    assert_string_equal(shortened(texts, 1, 10), "friday at…");
    assert_string_equal(shortened(texts, 1, 1), "…");
}

static void a_difference_at_the_end_or_in_the_middle_stays(void **)
{
    const char *const names[] = {"student_101", "student_102", nullptr};
    const char *const days[] = {"we-meet-on-monday-at-noon", "we-meet-on-friday-at-noon", nullptr};
    const char *const accents[] = {"ããããããããããããã", "ããããããããããããé", "ããããããããããããã!", nullptr};

    assert_string_equal(shortened(names, 1, 10), "studen…102");
    assert_string_equal(shortened(days, 0, 12), "we-meet-…mo…");
    assert_string_equal(shortened(days, 1, 12), "we-meet-…fr…");
    assert_string_equal(shortened(accents, 1, 9), "ãããããã…ãé");
    assert_string_equal(shortened(accents, 2, 9), "ãããããã…ã!");
}

static void each_of_several_differences_stays(void **)
{
    const char *const texts[] = {"the first room is A, and the second one is X",
                                 "the first room is A, and the second one is Y",
                                 "the first room is B, and the second one is X",
                                 "the first room is B, and the second one is Y", nullptr};

    assert_string_equal(shortened(texts, 0, 12), "the firs…A…X");
    assert_string_equal(shortened(texts, 3, 12), "the firs…B…Y");
}

static void a_text_with_more_differences_than_columns_still_fits(void **)
{
    enum { COUNT = 2 * SHORTENING_PLACES_MAX, LENGTH = 3 * COUNT };
    char texts[COUNT][LENGTH + 1] = {};
    const char *list[COUNT + 1] = {nullptr};

    for (size_t i = 0; i < COUNT; i++) {
        memset(texts[i], 'a', LENGTH);
        texts[i][3 * i] = 'b';
        list[i] = texts[i];
    }
    for (size_t columns = 1; columns < 40; columns++) {
        assert_non_null(strstr(shortened(list, COUNT - 1, columns), "…"));
    }
    assert_non_null(strchr(shortened(list, COUNT - 2, 40), 'b'));
}

UNIT_MAIN(cmocka_unit_test(a_text_whose_beginning_tells_it_apart_loses_its_end),
          cmocka_unit_test(a_difference_at_the_end_or_in_the_middle_stays),
          cmocka_unit_test(each_of_several_differences_stays),
          cmocka_unit_test(a_text_with_more_differences_than_columns_still_fits))

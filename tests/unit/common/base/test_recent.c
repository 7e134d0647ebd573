/* common/base/recent: the last RECENT_MAX commands by UUID, the oldest forgotten for the newest. */
#include "common/base/recent.h"

#include "common/base/uuid.h"
#include "tests/unit/unit.h"

static struct uuid uuid_of(uint64_t number)
{
    uint64_t bytes[2] = {number, ~number};
    return uuid_from_bytes((const uint8_t *)bytes);
}

static void add(struct recent *recent, uint64_t which, int64_t number)
{
    struct uuid uuid = uuid_of(which);
    recent_add(recent, text_of(uuid.text), number);
}

static bool knows(const struct recent *recent, uint64_t which, int64_t number)
{
    struct uuid uuid = uuid_of(which);
    int64_t found = -7;

    return recent_find(recent, text_of(uuid.text), &found) && found == number;
}

static void an_empty_table_finds_nothing(void **)
{
    struct recent recent = {};
    struct uuid uuid = uuid_of(1);
    int64_t number = 5;

    assert_false(recent_find(&recent, text_of(uuid.text), &number));
    assert_int_equal(number, 5);
    recent_free(&recent);
}

static void an_added_command_is_found_with_its_number(void **)
{
    struct recent recent = {};
    struct uuid uuid = uuid_of(3);

    for (uint64_t which = 1; which <= 100; which++) {
        add(&recent, which, (int64_t)which * 10);
    }
    for (uint64_t which = 1; which <= 100; which++) {
        assert_true(knows(&recent, which, (int64_t)which * 10));
    }
    assert_false(knows(&recent, 101, 1010));
    assert_true(recent_find(&recent, text_of(uuid.text), nullptr));
    recent_free(&recent);
}

static void letter_case_does_not_matter(void **)
{
    struct recent recent = {};

    recent_add(&recent, TEXT("ABCDEF00-9F0D-4A43-BB2B-0F2F7A8B9D10"), 4);
    assert_true(recent_find(&recent, TEXT("abcdef00-9f0d-4a43-bb2b-0f2f7a8b9d10"), nullptr));
    recent_free(&recent);
}

static void adding_again_changes_the_number_and_takes_no_room(void **)
{
    struct recent recent = {};

    add(&recent, 1, 1);
    for (int64_t again = 0; again < 2 * RECENT_MAX; again++) {
        add(&recent, 2, again);
    }
    assert_true(knows(&recent, 1, 1));
    assert_true(knows(&recent, 2, 2 * RECENT_MAX - 1));
    recent_free(&recent);
}

static void the_oldest_is_forgotten_for_the_newest(void **)
{
    struct recent recent = {};

    for (uint64_t which = 0; which < RECENT_MAX; which++) {
        add(&recent, which, (int64_t)which);
    }
    for (uint64_t more = 0; more < 3; more++) {
        assert_true(knows(&recent, more, (int64_t)more));
        add(&recent, RECENT_MAX + more, RECENT_MAX + (int64_t)more);
        assert_false(knows(&recent, more, (int64_t)more));
    }

    for (uint64_t which = 3; which < RECENT_MAX + 3; which++) {
        assert_true(knows(&recent, which, (int64_t)which));
    }

    add(&recent, 0, 9); /* a forgotten command can be added again */
    assert_true(knows(&recent, 0, 9));
    assert_false(knows(&recent, 3, 3));
    recent_free(&recent);
}

static void a_freed_table_can_be_used_again(void **)
{
    struct recent recent = {};

    add(&recent, 1, 1);
    recent_free(&recent);
    assert_false(knows(&recent, 1, 1));
    add(&recent, 1, 2);
    assert_true(knows(&recent, 1, 2));
    recent_free(&recent);
}

static void a_list_restores_all_entries_and_their_age(void **)
{
    struct recent recent = {};
    struct recent copy = {};
    struct buffer list = {};

    for (uint64_t which = 0; which < RECENT_MAX + 5; which++) {
        add(&recent, which, (int64_t)which);
    }
    add(&copy, 1, 1);
    recent_write(&recent, &list);
    assert_true(recent_is_list(buffer_text(&list)));

    recent_restore(&copy, buffer_text(&list));
    assert_false(knows(&copy, 1, 1));
    add(&copy, 0, 0); /* replaces the oldest entry */
    assert_false(knows(&copy, 5, 5));

    for (uint64_t which = 6; which < RECENT_MAX + 5; which++) {
        assert_true(knows(&copy, which, (int64_t)which));
    }
    buffer_free(&list);
    recent_free(&recent);
    recent_free(&copy);
}

static void a_list_keeps_uuids_of_other_versions(void **)
{
    struct text given = TEXT("abcdef00-9f0d-1a43-0b2b-0f2f7a8b9d10:4 00000000-0000-0000-0000-000000000000:5");
    struct recent recent = {};
    struct buffer list = {};

    recent_restore(&recent, given);
    recent_write(&recent, &list);
    assert_text_equal(buffer_text(&list), given);
    buffer_free(&list);
    recent_free(&recent);
}

static void a_list_keeps_digests_and_may_be_a_part(void **)
{
    const struct uuid first = uuid_of(1), second = uuid_of(2), third = uuid_of(3);
    struct recent recent = {};
    struct recent copy = {};
    struct buffer list = {};

    recent_put(&recent, recent_key_of(text_of(first.text)), 1, 11);
    recent_put(&recent, recent_key_of(text_of(second.text)), 2, UINT32_MAX);
    recent_add(&recent, text_of(third.text), 3);
    recent_write_last(&recent, 2, &list);
    recent_merge(&copy, buffer_text(&list));
    assert_int_equal(recent_count(&copy), 2);
    assert_int_equal(recent_digest(&copy, recent_key_of(text_of(second.text))), UINT32_MAX);
    assert_int_equal(recent_digest(&copy, recent_key_of(text_of(third.text))), 0);

    buffer_clear(&list);
    recent_write_number(&recent, 7, &list);
    recent_write_number(&recent, 1, &list);
    recent_merge(&copy, buffer_text(&list));
    assert_int_equal(recent_count(&copy), 3);
    assert_int_equal(recent_digest(&copy, recent_key_of(text_of(first.text))), 11);
    buffer_free(&list);
    recent_free(&copy);
    recent_free(&recent);
}

static void keys_of_hashes_differ_in_either_hash(void **)
{
    struct recent recent = {};
    int64_t number = 0;

    recent_put(&recent, (struct recent_key){.hashes = {1, 2}}, 7, 0);
    assert_true(recent_get(&recent, (struct recent_key){.hashes = {1, 2}}, &number));
    assert_int_equal(number, 7);
    for (uint64_t other = 3; other < 10000; other++) { /* some of them share its bucket */
        assert_false(recent_get(&recent, (struct recent_key){.hashes = {1, other}}, nullptr));
        assert_false(recent_get(&recent, (struct recent_key){.hashes = {other, 2}}, nullptr));
    }
    recent_free(&recent);
}

static void other_texts_are_not_lists(void **)
{
    assert_true(recent_is_list(TEXT("")));
    assert_false(recent_is_list(TEXT("abcdef00-9f0d-4a43-bb2b-0f2f7a8b9d10")));
    assert_false(recent_is_list(TEXT("abcdef00-9f0d-4a43-bb2b-0f2f7a8b9d10:-1")));
    assert_false(recent_is_list(TEXT("abcdef00-9f0d-4a43-bb2b-0f2f7a8b9d10:1 abc:2")));
    assert_false(recent_is_list(TEXT("abcdef00-9f0d-4a43-bb2b-0f2f7a8b9d10:1:4294967296")));
}

UNIT_MAIN(cmocka_unit_test(an_empty_table_finds_nothing),
          cmocka_unit_test(an_added_command_is_found_with_its_number),
          cmocka_unit_test(letter_case_does_not_matter),
          cmocka_unit_test(adding_again_changes_the_number_and_takes_no_room),
          cmocka_unit_test(the_oldest_is_forgotten_for_the_newest),
          cmocka_unit_test(a_list_restores_all_entries_and_their_age),
          cmocka_unit_test(a_list_keeps_uuids_of_other_versions),
          cmocka_unit_test(a_list_keeps_digests_and_may_be_a_part),
          cmocka_unit_test(keys_of_hashes_differ_in_either_hash), cmocka_unit_test(other_texts_are_not_lists),
          cmocka_unit_test(a_freed_table_can_be_used_again))

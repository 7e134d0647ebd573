/* common/config: settings from the environment, and the error messages for invalid ones. */
#include "common/config.h"

#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

#define NAME "ORDEM_UNIT_SETTING"

static void set_variable(const char *value)
{
    if (value == nullptr) {
        unsetenv(NAME);
    } else {
        setenv(NAME, value, 1);
    }
}

/* The message must name the variable, its value and the allowed values. */
static void assert_refused(int code, const struct error *error, const char *value, const char *allowed)
{
    bool is_refusal = code == ERROR_CONFIG && error->code == ERROR_CONFIG;
    bool names_all = strstr(error->text, NAME) != nullptr && strstr(error->text, value) != nullptr &&
                     strstr(error->text, allowed) != nullptr;

    if (!is_refusal || !names_all) {
        fail_msg("\"%s\" gives %s: %s", value, error_name(code), error->text);
    }
    assert_false(text_has_control(text_of(error->text)));
}

static void an_unset_or_empty_variable_means_the_default(void **)
{
    static const char *const choices[] = {"red", "green", nullptr};
    static const char *const value[] = {nullptr, ""};
    for (size_t i = 0; i < 2; i++) {
        int64_t number = 0;
        int choice = -1;
        const char *group = nullptr;
        set_variable(value[i]);
        assert_string_equal(config_text(NAME, "default"), "default");
        assert_null(config_text(NAME, nullptr));
        assert_int_equal(config_int(NAME, 1, 9, 5, &number, nullptr), 0);
        assert_true(number == 5);
        assert_int_equal(config_choice(NAME, choices, 1, &choice, nullptr), 0);
        assert_int_equal(choice, 1);
        assert_int_equal(config_multicast_group(NAME, "239.0.0.1", &group, nullptr), 0);
        assert_string_equal(group, "239.0.0.1");
    }
}

static void a_number_is_accepted_up_to_its_limits(void **)
{
    static const char *const right[] = {"1", "65535", "007", "42"};
    static const char *const wrong[] = {"0",
                                        "65536",
                                        "-1",
                                        "1.0",
                                        "1e3",
                                        "0x10",
                                        "5 ",
                                        "5ms",
                                        "five",
                                        "-",
                                        "9223372036854775808",
                                        "99999999999999999999999999",
                                        "--1",
                                        " 5",
                                        "+5",
                                        "1,000",
                                        "\xFF"};
    struct error error = {};
    int64_t number;

    for (size_t i = 0; i < COUNT_OF(right); i++) {
        set_variable(right[i]);
        number = -7;
        assert_int_equal(config_int(NAME, 1, 65535, 5, &number, &error), 0);
        assert_true(number == strtoll(right[i], nullptr, 10));
    }

    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        set_variable(wrong[i]);
        int code = config_int(NAME, 1, 65535, 5, &number, &error);
        assert_refused(code, &error, wrong[i][0] == '\xFF' ? "?" : wrong[i], "from 1 to 65535");
    }

    set_variable("-9223372036854775808");
    assert_int_equal(config_int(NAME, INT64_MIN, INT64_MAX, 0, &number, &error), 0);
    assert_true(number == INT64_MIN);
}

static void a_group_must_be_an_ipv4_multicast_address(void **)
{
    static const char *const right[] = {"224.0.0.0", "239.255.255.255", "239.0.0.1"};
    static const char *const wrong[] = {"223.255.255.255", "240.0.0.0",  "10.0.0.1",   "239.0.0",
                                        "239.0.0.256",     "239.0.0.1 ", " 239.0.0.1", "239.0.0.1:5007",
                                        "localhost",       "ff02::1"};
    struct error error = {};
    const char *group;

    for (size_t i = 0; i < COUNT_OF(right); i++) {
        set_variable(right[i]);
        assert_int_equal(config_multicast_group(NAME, "239.0.0.1", &group, &error), 0);
        assert_string_equal(group, right[i]);
    }
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        set_variable(wrong[i]);
        int code = config_multicast_group(NAME, "239.0.0.1", &group, &error);
        assert_refused(code, &error, wrong[i], "224.0.0.0 to 239.255.255.255");
    }
}

static void a_choice_may_be_in_any_letter_case(void **)
{
    static const char *const choices[] = {"debug", "info", "warning", nullptr};
    struct error error = {};
    int choice = -1;

    set_variable("WarNing");
    assert_int_equal(config_choice(NAME, choices, 0, &choice, &error), 0);
    assert_int_equal(choice, 2);
    set_variable("warn");
    assert_refused(config_choice(NAME, choices, 0, &choice, &error), &error, "warn",
                   "one of debug, info, warning");
    set_variable("debug ");
    assert_refused(config_choice(NAME, choices, 0, &choice, &error), &error, "debug ", "one of");
}

static void a_long_list_of_choices_is_cut_in_the_error(void **)
{
    static const char *const choices[] = {"a-choice-with-a-very-long-name-of-forty-bytes",
                                          "another-choice-with-a-very-long-name-of-it",
                                          "the-third-choice-with-a-very-long-name-too",
                                          "the-fourth-choice-with-a-very-long-name-ok",
                                          "the-fifth-choice-with-a-very-long-name-yes",
                                          nullptr};
    struct error error = {};
    int choice;

    set_variable("none");
    assert_refused(config_choice(NAME, choices, 0, &choice, &error), &error, "none", choices[0]);
}

static void an_error_shows_no_control_characters_of_the_value(void **)
{
    struct error error = {};
    int64_t number;

    set_variable("\x1b[31m\xC2\x9B"
                 "31m\n");
    assert_refused(config_int(NAME, 0, 1, 0, &number, &error), &error, "?[31m?31m?", "from 0 to 1");

    char huge[4096];
    memset(huge, 'h', sizeof huge);
    huge[sizeof huge - 1] = '\0';
    set_variable(huge);
    assert_refused(config_int(NAME, 0, 1, 0, &number, &error), &error, "hhhh", "from 0 to 1");
}

static void a_node_id_has_1_to_64_plain_characters(void **)
{
    char longest[] = "0123456789012345678901234567890123456789012345678901234567890123x";

    assert_int_equal(sizeof longest - 1, 65);
    assert_false(config_is_node_id(text_of(longest)));
    assert_true(config_is_node_id((struct text){longest, 64}));
    assert_true(config_is_node_id(TEXT("n")));
    assert_true(config_is_node_id(TEXT("Kv.node_1-b")));
    assert_false(config_is_node_id(TEXT("")));
    assert_false(config_is_node_id((struct text){}));

    for (int c = 0; c < 256; c++) {
        char id[] = {'a', (char)c};
        bool allowed =
            c < 128 && c > 0 &&
            strchr("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-", c) != nullptr;
        assert_int_equal(config_is_node_id((struct text){id, 2}), allowed);
    }
}

static void a_node_without_a_name_gets_a_valid_random_one(void **)
{
    char first[65];
    char id[65];
    bool different = false;

    set_variable(nullptr);
    assert_int_equal(config_node_id(NAME, first, nullptr), 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(config_node_id(NAME, id, nullptr), 0);
        assert_int_equal(strlen(id), strlen("node-0000"));
        assert_int_equal(strncmp(id, "node-", 5), 0);
        assert_true(config_is_node_id(text_of(id)));
        different = different || strcmp(id, first) != 0;
    }
    assert_true(different);
}

static void a_given_node_id_is_used_if_it_is_valid(void **)
{
    struct error error = {};
    char id[65];
    char longest[66];

    memset(longest, 'n', sizeof longest);
    longest[64] = '\0';
    set_variable(longest);
    assert_int_equal(config_node_id(NAME, id, &error), 0);
    assert_string_equal(id, longest);

    longest[64] = 'n';
    longest[65] = '\0';
    set_variable(longest);
    assert_refused(config_node_id(NAME, id, &error), &error, "nnnn", "1 to 64");

    set_variable("node 1");
    assert_refused(config_node_id(NAME, id, &error), &error, "node 1", "1 to 64");
}

static int read_members(const char *value, const char *self, struct text *members, size_t *count,
                        struct error *error)
{
    set_variable(value);
    return config_members(NAME, text_of(self), members, count, error);
}

static void members_are_valid_names_that_include_this_node(void **)
{
    struct text members[CONFIG_MEMBERS_MAX];
    struct error error;
    size_t count = 9;

    assert_int_equal(read_members(nullptr, "node1", members, &count, &error), 0);
    assert_int_equal(count, 0);
    assert_int_equal(read_members("node2,node1", "node1", members, &count, &error), 0);
    assert_int_equal(count, 2);
    assert_text_equal(members[0], TEXT("node2"));
    assert_text_equal(members[1], TEXT("node1"));
    assert_refused(read_members("node2,node3", "node1", members, &count, &error), &error, "node2,node3",
                   "NODE_ID");
    assert_refused(read_members("node1,,node2", "node1", members, &count, &error), &error, "node1,,node2",
                   "commas");
}

UNIT_MAIN(cmocka_unit_test(an_unset_or_empty_variable_means_the_default),
          cmocka_unit_test(a_number_is_accepted_up_to_its_limits),
          cmocka_unit_test(a_group_must_be_an_ipv4_multicast_address),
          cmocka_unit_test(a_choice_may_be_in_any_letter_case),
          cmocka_unit_test(a_long_list_of_choices_is_cut_in_the_error),
          cmocka_unit_test(an_error_shows_no_control_characters_of_the_value),
          cmocka_unit_test(a_node_id_has_1_to_64_plain_characters),
          cmocka_unit_test(a_node_without_a_name_gets_a_valid_random_one),
          cmocka_unit_test(a_given_node_id_is_used_if_it_is_valid),
          cmocka_unit_test(members_are_valid_names_that_include_this_node))

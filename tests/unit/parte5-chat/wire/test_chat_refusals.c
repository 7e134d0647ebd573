/* parte5-chat/wire/chat_message: errors name their cause, and an invalid request can be answered. */
#include "parte5-chat/rules/chat.h"
#include "parte5-chat/rules/names.h"
#include "parte5-chat/wire/foreign_refusal.h"
#include "parte5-chat/wire/refusal.h"

#include "tests/unit/unit_chat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *allowed_kind(enum field_kind kind)
{
    if (kind >= FIELD_NAMES) {
        return "array";
    }
    if (kind == FIELD_FLAG) {
        return "boolean";
    }
    return kind == FIELD_NUMBER || kind == FIELD_MOMENT ? "integer" : "string";
}

static bool has_no_effect(int field, enum chat_direction direction, const struct field_sets *sets)
{
    const char *names = direction == CHAT_REQUEST ? "timestamp token password coordinator" : "timestamp";

    return text_is_one_of(text_of(chat_fields[field].name), names) && (sets->needed & FIELD_BIT(field)) == 0;
}

static void check_wrong_types(struct fixture *f, enum chat_service service, enum chat_direction direction,
                              const struct field_sets *sets)
{
    /* One value of each kind. */
    const struct {
        const char *name;
        struct text bytes;
    } odd_values[] = {
        {"boolean", TEXT("\xc3")},        {"integer", TEXT("\x05")},
        {"string", TEXT("\xa1?")},        {"bytes", TEXT("\xc4\x01?")},
        {"array", TEXT("\x91\x05")},      {"map", TEXT("\x81\xa1?\x05")},
        {"extension", TEXT("\xd4\x05?")}, {"float", TEXT("\xcb\x7f\xf8\x00\x00\x00\x00\x00\x00")},
    };

    for (int field = 0; field < FIELD_COUNT; field++) {
        const char *allowed = allowed_kind(chat_fields[field].kind);
        for (size_t i = 0; i < COUNT_OF(odd_values); i++) {
            if ((sets->allowed & FIELD_BIT(field)) == 0 || strcmp(odd_values[i].name, allowed) == 0) {
                continue;
            }
            make_message(&f->bytes, service, sets->allowed, field, odd_values[i].bytes);
            int code = decode(f, direction, buffer_text(&f->bytes));
            if (has_no_effect(field, direction, sets)) {
                assert_int_equal(code, 0);
                continue;
            }
            if (strcmp(odd_values[i].name, "float") == 0 && strcmp(allowed, "integer") == 0) {
                /* A float may replace an integer, but this one is no whole number. */
                assert_int_equal(code, ERROR_FIELD_VALUE);
                assert_non_null(strstr(f->error.text, "whole number"));
            } else {
                assert_int_equal(code, ERROR_FIELD_TYPE);
                assert_non_null(strstr(f->error.text, allowed));
            }
            assert_memory_equal(f->error.text, chat_fields[field].name, chat_fields[field].name_length);
        }
    }
}

static void a_wrong_type_in_any_field_is_named(void **state)
{
    for_all_services(*state, check_wrong_types);
}

static void check_missing(struct fixture *f, enum chat_service service, enum chat_direction direction,
                          const struct field_sets *sets)
{
    for (int field = 0; field < FIELD_COUNT; field++) {
        char wanted[64];
        if ((sets->needed & FIELD_BIT(field)) == 0) {
            continue;
        }
        snprintf(wanted, sizeof wanted, "%s is missing", chat_fields[field].name);
        make_message(&f->bytes, service, sets->allowed & ~FIELD_BIT(field), NO_FIELD, (struct text){});
        assert_int_equal(decode(f, direction, buffer_text(&f->bytes)), ERROR_FIELD_MISSING);
        assert_string_equal(f->error.text, wanted);
        make_message(&f->bytes, service, sets->allowed, field, TEXT("\xc0")); /* null counts as absent */
        assert_int_equal(decode(f, direction, buffer_text(&f->bytes)), ERROR_FIELD_MISSING);
    }
}

static void a_missing_field_is_named(void **state)
{
    for_all_services(*state, check_missing);
}

static void check_names(struct fixture *f, enum chat_service service, enum chat_direction direction,
                        const struct field_sets *sets)
{
    const struct text bad[] = {TEXT("\xa0"),
                               TEXT("\xa3"
                                    "a/b"),
                               TEXT("\xa2\xff\xfe"),
                               TEXT("\xa3"
                                    "a\nb"),
                               TEXT("\xa2.."),
                               TEXT("\xa7servers"),
                               TEXT("\xa2 a")};

    for (int field = 0; field < FIELD_COUNT; field++) {
        if ((sets->allowed & FIELD_BIT(field)) == 0 || chat_fields[field].kind != FIELD_NAME) {
            continue;
        }
        for (size_t i = 0; i < COUNT_OF(bad); i++) {
            make_message(&f->bytes, service, sets->allowed, field, bad[i]);
            bool is_absent = i == 0 && (sets->needed & FIELD_BIT(field)) == 0; /* an empty, optional name */
            if (is_absent || has_no_effect(field, direction, sets)) {
                assert_int_equal(decode(f, direction, buffer_text(&f->bytes)), 0);
                continue;
            }
            assert_true(decode(f, direction, buffer_text(&f->bytes)) < 0);
            assert_memory_equal(f->error.text, chat_fields[field].name, chat_fields[field].name_length);
        }
    }
}

static void an_invalid_name_is_refused_in_any_field(void **state)
{
    for_all_services(*state, check_names);
}

static void a_malformed_message_is_refused_with_its_cause(void **state)
{
    const struct {
        struct text bytes;
        int code;
        const char *error;
    } cases[] = {
        {TEXT(""), ERROR_NOT_MESSAGEPACK, "not MessagePack: cut short"},
        {TEXT("hello"), ERROR_NOT_MESSAGEPACK, "not a map, neither in MessagePack nor in JSON"},
        {TEXT("\x90"), ERROR_NOT_MESSAGEPACK, "not a map, neither in MessagePack nor in JSON"},
        {TEXT("\x80"), ERROR_FIELD_MISSING, "service is missing"},
        {TEXT("\x80\x80"), ERROR_NOT_MESSAGEPACK, "there are extra bytes after the message"},
        {TEXT("{\"service\":\"login\"}"), ERROR_FIELD_MISSING, "user is missing"},
        {TEXT("{\"service\":null,\"data\":{}}"), ERROR_FIELD_MISSING, "service is missing"},
        {TEXT("{\"service\":1,\"data\":{}}"), ERROR_FIELD_TYPE,
         "service is of type integer, it must be of type string"},
        {TEXT("{\"service\":\"users\",\"data\":[]}"), ERROR_FIELD_TYPE,
         "data is of type array, it must be of type map"},
        {TEXT("{\"service\":\"fly\",\"data\":{}}"), ERROR_FIELD_VALUE, "service: \"fly\" is not known here"},
        {TEXT("{\"service\":\"history\",\"data\":{\"limit\":0}}"), ERROR_FIELD_VALUE,
         "limit: a whole number from 1 to 1000 is allowed"},
        {TEXT("{\"service\":\"history\",\"data\":{\"limit\":1001}}"), ERROR_FIELD_VALUE,
         "limit: a whole number from 1 to 1000 is allowed"},
        {TEXT("{\"service\":\"history\",\"data\":{\"limit\":1.5}}"), ERROR_FIELD_VALUE,
         "limit: a whole number from 1 to 1000 is allowed"},
        {TEXT("{\"service\":\"users\",\"data\":{\"clock\":-1}}"), ERROR_FIELD_VALUE,
         "clock: a whole number from 0 to 9223372036854775807 is allowed"},
        {TEXT("{\"service\":\"users\",\"data\":{\"clock\":1e300}}"), ERROR_FIELD_VALUE,
         "clock: a whole number from 0 to 9223372036854775807 is allowed"},
        {TEXT("{\"service\":\"users\",\"data\":{\"request_id\":\"7\"}}"), ERROR_FIELD_VALUE,
         "request_id: not the text of a UUID"},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(decode(f, CHAT_REQUEST, cases[i].bytes), cases[i].code);
        assert_string_equal(f->error.text, cases[i].error);
    }
}

static void lists_are_checked_item_by_item(void **state)
{
    const struct {
        struct text bytes;
        const char *error;
    } cases[] = {
        {TEXT("{\"service\":\"users\",\"data\":{\"users\":[\"ana\",1]}}"),
         "users has an item of type integer, it must be of type string"},
        {TEXT("{\"service\":\"users\",\"data\":{\"users\":[\"a/b\"]}}"), "users: holds a path separator"},
        {TEXT("{\"service\":\"list\",\"data\":{\"list\":[[]]}}"),
         "list has an item of type array, it must be of type map"},
        {TEXT("{\"service\":\"list\",\"data\":{\"list\":[{\"name\":\"s1\"}]}}"), "rank is missing"},
        {TEXT("{\"service\":\"list\",\"data\":{\"list\":[{\"name\":\"s1\",\"rank\":0}]}}"),
         "rank: a whole number from 1 to 2147483647 is allowed"},
        {TEXT("{\"service\":\"history\",\"data\":{\"messages\":[{\"message\":\"x\",\"user\":\"ana\"}]}}"),
         "channel is missing"},
        {TEXT("{\"service\":\"history\",\"data\":{\"messages\":[{\"message\":\"x\",\"src\":\"ana\"}]}}"),
         "dst is missing"},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_true(decode(f, CHAT_ANSWER, cases[i].bytes) < 0);
        assert_string_equal(f->error.text, cases[i].error);
    }
}

static void a_message_above_the_limit_is_refused(void **state)
{
    struct fixture *f = *state;
    char *long_text = calloc(1, CHAT_BODY_MAX + 2);
    struct chat_message message = {.service = SERVICE_PUBLISH, .user = TEXT("ana"), .channel = TEXT("geral")};

    assert_non_null(long_text);
    memset(long_text, 'x', CHAT_BODY_MAX + 1);
    message.message = (struct text){long_text, CHAT_BODY_MAX};
    encode(&f->bytes, &message, CHAT_REQUEST, CHAT_MESSAGEPACK);
    assert_int_equal(decode(f, CHAT_REQUEST, buffer_text(&f->bytes)), 0);

    /* The same message is refused under a limit that is one byte shorter. */
    size_t length = f->bytes.length;
    int status =
        chat_message_decode(&f->message, CHAT_REQUEST, buffer_text(&f->bytes), length - 1, &f->error);
    assert_int_equal(status, ERROR_TOO_LONG);
    status = chat_message_encode(&message, CHAT_REQUEST, CHAT_MESSAGEPACK, length - 1, &f->bytes, &f->error);
    assert_int_equal(status, ERROR_TOO_LONG);
    assert_int_equal(f->bytes.length, length);

    message.message.length++;
    encode(&f->bytes, &message, CHAT_REQUEST, CHAT_JSON);
    assert_int_equal(decode(f, CHAT_REQUEST, buffer_text(&f->bytes)), ERROR_TOO_LONG);
    assert_string_equal(f->error.text, "message: 16385 bytes, at most 16384 are allowed");
    free(long_text);
}

/* ---- refusals ---- */

static void a_refusal_has_the_service_and_encoding_of_its_request(void **state)
{
    struct fixture *f = *state;
    struct chat_message answer = {};
    const struct text wrong_user =
        TEXT("{\"service\":\"publish\",\"data\":{\"user\":5,\"request_id\":\"" UUID "\"}}");

    assert_int_equal(decode(f, CHAT_REQUEST, wrong_user), ERROR_FIELD_TYPE);
    assert_int_equal(f->message.service, SERVICE_PUBLISH);
    assert_text_equal(f->message.request_id, TEXT(UUID));
    answer = chat_message_refusal(&f->message, f->error.text);
    encode(&f->bytes, &answer, CHAT_ANSWER, f->message.encoding);
    assert_text_equal(
        buffer_text(&f->bytes),
        TEXT("{\"service\":\"publish\",\"data\":{\"timestamp\":0,\"clock\":0,\"request_id\":\"" UUID
             "\",\"message\":\"user is of type integer, it must be of type string\",\"status\":\"erro\"}}"));

    assert_int_equal(decode(f, CHAT_REQUEST, TEXT("\xff\xff")), ERROR_NOT_MESSAGEPACK);
    answer = chat_message_refusal(&f->message, f->error.text);
    encode(&f->bytes, &answer, CHAT_ANSWER, f->message.encoding);
    assert_int_equal(decode(f, CHAT_ANSWER, buffer_text(&f->bytes)), 0);
    assert_int_equal(f->message.service, SERVICE_ERROR);
    assert_int_equal(f->message.status, STATUS_ERROR);
    assert_text_equal(f->message.description, TEXT("not a map, neither in MessagePack nor in JSON"));
    chat_message_free(&answer);
}

static void a_refusal_needs_no_other_fields(void **state)
{
    struct fixture *f = *state;
    const struct text refusal = TEXT("{\"service\":\"users\",\"data\":{\"status\":\"erro\"}}");
    const struct text success = TEXT("{\"service\":\"users\",\"data\":{\"status\":\"OK\"}}");
    const struct text unknown_status = TEXT("{\"service\":\"login\",\"data\":{\"status\":\"maybe\"}}");

    assert_int_equal(decode(f, CHAT_ANSWER, refusal), 0);
    assert_int_equal(decode(f, CHAT_ANSWER, success), ERROR_FIELD_MISSING);
    assert_int_equal(decode(f, CHAT_ANSWER, unknown_status), ERROR_FIELD_VALUE);
}

static void a_refused_message_leaves_no_fields_behind(void **state)
{
    struct fixture *f = *state;
    const struct text wrong_channel =
        TEXT("{\"service\":\"publish\",\"data\":{\"user\":\"ana\",\"clock\":7,\"channel\":1}}");

    assert_int_equal(decode(f, CHAT_REQUEST, wrong_channel), ERROR_FIELD_TYPE);
    assert_int_equal(f->message.user.length, 0);
    assert_true(f->message.clock == 0);
}

static void a_timestamp_is_read_as_an_iso_string_or_ignored(void **state)
{
    static const struct {
        const char *text;
        int64_t ms;
    } cases[] = {
        {"2025-11-21T01:36:40.250Z", 1763689000250},
        {"2025-11-21T01:36:40.250999", 1763689000250},
        {"2025-11-20 22:36:40-03:00", 1763689000000},
        {"2025-02-30T01:36:40Z", 0},
        {"01:36:40", 0},
        {"1969-01-01T00:00:00Z", 0},
    };
    struct fixture *f = *state;
    char json[200];

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        snprintf(json, sizeof json, "{\"service\":\"users\",\"data\":{\"timestamp\":\"%s\"}}", cases[i].text);
        assert_int_equal(decode(f, CHAT_REQUEST, text_of(json)), 0);
        assert_int_equal(f->message.timestamp_ms, cases[i].ms);
    }
}

static bool is_of_service(const char *reason)
{
    return refusal_is_of_service(
        &(struct chat_message){.status = STATUS_ERROR, .description = text_of(reason)});
}

static void an_unknown_service_is_told_from_other_reasons(void **)
{
    static const char *const of_service[] = {"Unknown service: subscribe",
                                             "Serviço não reconhecido",
                                             "servico invalido",
                                             "not implemented",
                                             "Operação inválida",
                                             "bad request",
                                             "desconhecido",
                                             "no such service; try login, users, channel"};
    static const char *const others[] = {"unknown channel", "Canal suporte não existe", "usuário inválido",
                                         "banned",          "servidor cheio",           "login first"};

    for (size_t i = 0; i < COUNT_OF(of_service); i++) {
        assert_true(is_of_service(of_service[i]));
    }
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        assert_false(is_of_service(others[i]));
    }
}

UNIT_MAIN(TEST(an_unknown_service_is_told_from_other_reasons),
          TEST(a_timestamp_is_read_as_an_iso_string_or_ignored), TEST(a_wrong_type_in_any_field_is_named),
          TEST(a_missing_field_is_named), TEST(an_invalid_name_is_refused_in_any_field),
          TEST(a_malformed_message_is_refused_with_its_cause), TEST(lists_are_checked_item_by_item),
          TEST(a_message_above_the_limit_is_refused),
          TEST(a_refusal_has_the_service_and_encoding_of_its_request), TEST(a_refusal_needs_no_other_fields),
          TEST(a_refused_message_leaves_no_fields_behind))

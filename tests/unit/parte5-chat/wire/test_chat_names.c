/* parte5-chat/wire/chat_message_change and refusal: lists of names that need several answers, and refusals in
 * the user's language. */
#include "parte5-chat/wire/chat_message_change.h"

#include "common/base/uuid.h"
#include "parte5-chat/rules/names.h"
#include "parte5-chat/wire/refusal.h"
#include "tests/unit/unit.h"

#include <stdio.h>

#define MANY 40000 /* names of 60 bytes: more than two answers hold */

static void apply(struct chat *chat, struct change fields)
{
    struct uuid id = uuid_new();

    fields.request_id = text_of(id.text);
    fields.seq = chat_last_seq(chat) + 1;
    struct change *change = change_new(&fields);
    chat_apply(chat, change);
    change_unref(change);
}

/* The name has quotes, which JSON must escape. */
static void name_of(int number, char name[NAME_MAX_LENGTH + 1])
{
    snprintf(name, NAME_MAX_LENGTH + 1, "\"%d\" %0*d", number, 50, number);
}

/* Creates MANY users or MANY channels, for the service that lists them. */
static void fill(struct chat *chat, enum chat_service service)
{
    *chat = (struct chat){};
    for (int i = 0; i < MANY; i++) {
        char name[NAME_MAX_LENGTH + 1];
        name_of(i, name);
        if (service == SERVICE_USERS) {
            apply(chat, (struct change){.type = CHANGE_LOGIN, .user = text_of(name)});
        } else {
            apply(chat, (struct change){.type = CHANGE_CHANNEL, .target = text_of(name)});
        }
    }
}

/* Requests one page after the other, as a client does. Counts the names and checks their order. Returns the
 * number of pages. */
static int read_pages(const struct chat *chat, enum chat_service service, enum chat_encoding encoding,
                      int *names)
{
    struct chat_message answer = {};
    struct buffer bytes = {};
    char last[NAME_MAX_LENGTH + 1] = "";
    int pages = 0;

    do {
        struct chat_message question = {.service = service, .encoding = encoding, .after = text_of(last)};
        chat_message_free(&answer);
        answer.service = service;
        assert_int_equal(names_answer(chat, &question, &answer, nullptr), 0);

        buffer_clear(&bytes);
        int code = chat_message_encode(&answer, CHAT_ANSWER, encoding, CHAT_MESSAGE_MAX, &bytes, nullptr);
        assert_int_equal(code, 0);
        code = chat_message_decode(&answer, CHAT_ANSWER, buffer_text(&bytes), CHAT_MESSAGE_MAX, nullptr);
        assert_int_equal(code, 0);

        const struct chat_names *page = service == SERVICE_USERS ? &answer.users : &answer.channels;
        for (size_t i = 0; i < page->count; i++) {
            name_of((*names)++, last);
            assert_text_equal(page->items[i], text_of(last));
        }
        pages++;
    } while (answer.more);
    chat_message_free(&answer);
    buffer_free(&bytes);
    return pages;
}

static void names_come_in_pages_that_fit(void **)
{
    static const enum chat_service services[] = {SERVICE_USERS, SERVICE_CHANNELS};
    struct chat chat;

    for (size_t i = 0; i < COUNT_OF(services); i++) {
        fill(&chat, services[i]);
        for (int encoding = CHAT_MESSAGEPACK; encoding <= CHAT_JSON; encoding++) {
            int names = 0;
            int pages = read_pages(&chat, services[i], (enum chat_encoding)encoding, &names);
            assert_int_equal(names, MANY);
            int copies = services[i] == SERVICE_CHANNELS ? 2 : 1; /* in `channels` and in `users` */
            assert_in_range(pages, 2 * copies, 4 * copies);
        }
        chat_free(&chat);
    }
}

static void a_page_after_an_unknown_name_is_refused(void **)
{
    struct chat chat = {};
    struct error error;
    struct chat_message answer = {};
    struct chat_message question = {.service = SERVICE_USERS, .after = TEXT("geral")};

    apply(&chat, (struct change){.type = CHANGE_LOGIN, .user = TEXT("ana")});
    apply(&chat, (struct change){.type = CHANGE_CHANNEL, .target = TEXT("geral")});
    assert_int_equal(names_answer(&chat, &question, &answer, &error), ERROR_FIELD_VALUE);
    assert_string_equal(error.text, "after: geral is not known");
    question.after = TEXT("ana"); /* the last one */
    assert_int_equal(names_answer(&chat, &question, &answer, &error), 0);
    assert_int_equal(answer.users.count, 0);
    assert_false(answer.more);
    chat_message_free(&answer);
    chat_free(&chat);
}

/* ---- refusals ---- */

/* The rule's refusal is in the table, and the sentence for it has no hole left. */
static void assert_translatable(const struct chat *chat, struct change change)
{
    struct error error;
    struct buffer out = {};

    change.request_id = TEXT("5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10");
    assert_int_not_equal(chat_check(chat, &change, &error), 0);
    if (!refusal_translate(text_of(error.text), &out)) {
        fail_msg("\"%s\" has no translation in refusal.c", error.text);
    }
    assert_null(strchr(buffer_string(&out), '%'));
    buffer_free(&out);
}

static void every_refusal_of_the_rules_can_be_translated(void **)
{
    static char long_text[CHAT_BODY_MAX + 1];
    const struct text odd = TEXT("is not known exists already"); /* a name may be part of a reason */
    const struct text ana = TEXT("ana");
    const struct text room = TEXT("sala de aula");
    struct chat chat = {};

    apply(&chat, (struct change){.type = CHANGE_REGISTER, .user = ana, .body = TEXT("$argon2id$1")});
    apply(&chat, (struct change){.type = CHANGE_CHANNEL, .target = room});
    memset(long_text, 'x', sizeof long_text);

    assert_translatable(&chat, (struct change){.type = CHANGE_LOGIN, .user = room});
    assert_translatable(&chat,
                        (struct change){.type = CHANGE_REGISTER, .user = ana, .body = TEXT("$argon2id$1")});
    assert_translatable(&chat, (struct change){.type = CHANGE_CHANNEL, .target = ana});
    assert_translatable(&chat, (struct change){.type = CHANGE_CHANNEL, .target = room});
    assert_translatable(&chat,
                        (struct change){.type = CHANGE_PUBLISH, .user = odd, .target = room, .body = ana});
    assert_translatable(&chat,
                        (struct change){.type = CHANGE_PUBLISH, .user = ana, .target = odd, .body = ana});
    assert_translatable(&chat,
                        (struct change){.type = CHANGE_MESSAGE, .user = ana, .target = odd, .body = ana});
    assert_translatable(&chat, (struct change){.type = CHANGE_PUBLISH,
                                               .user = ana,
                                               .target = room,
                                               .body = {long_text, sizeof long_text}});
    chat_free(&chat);
}

static void every_fixed_refusal_of_the_protocol_can_be_translated(void **)
{
    static const char *const fixed[] = {CHAT_NO_CHANNEL, CHAT_NO_PRIMARY, CHAT_DISK_FULL, CHAT_DISK_LOST};

    for (size_t i = 0; i < COUNT_OF(fixed); i++) {
        struct buffer out = {};
        assert_true(refusal_translate(text_of(fixed[i]), &out));
        assert_true(out.length > 0);
        buffer_free(&out);
    }
}

static void the_shown_sentence_keeps_the_numbers_of_the_reason(void **)
{
    struct buffer out = {};

    assert_true(refusal_translate(TEXT("message: 20000 bytes, at most 16384 are allowed"), &out));
    assert_string_equal(buffer_string(&out), "the message has 20000 bytes; the limit is 16384");
    buffer_free(&out);
}

static void an_unknown_reason_is_unchanged(void **)
{
    static const char *const texts[] = {"",        "user ana",      "user ana is not knownX",
                                        "channel", "acesso negado", "user "};

    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        struct buffer out = {};
        assert_false(refusal_translate(text_of(texts[i]), &out));
        assert_text_equal(buffer_text(&out), text_of(texts[i]));
        buffer_free(&out);
    }
}

UNIT_MAIN(cmocka_unit_test(names_come_in_pages_that_fit),
          cmocka_unit_test(a_page_after_an_unknown_name_is_refused),
          cmocka_unit_test(every_refusal_of_the_rules_can_be_translated),
          cmocka_unit_test(every_fixed_refusal_of_the_protocol_can_be_translated),
          cmocka_unit_test(the_shown_sentence_keeps_the_numbers_of_the_reason),
          cmocka_unit_test(an_unknown_reason_is_unchanged))

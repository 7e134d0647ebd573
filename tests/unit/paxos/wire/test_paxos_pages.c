/* paxos/wire/snapshot_json: a learner's state is transferred page by page, while the sender applies more
 * commands. */
#include "paxos/wire/snapshot_json.h"

#include "tests/unit/unit.h"

#include <stdio.h>

#define INSTANCE 99 /* the last instance that the sender has applied */

/* The learner that sends its state. */
struct sender {
    struct learner_state state;
    struct sessions sessions;
};

static void sender_free(struct sender *sender)
{
    learner_state_free(&sender->state);
    sessions_free(&sender->sessions);
}

/* Each write has its own client. */
static uint64_t client_of(uint64_t write)
{
    return write << 40;
}

/* Applies the sender's next write, a SET of the key with this number. */
static void apply_set(struct sender *sender, uint64_t key)
{
    static const char data[] = "\"0123456789012345678901234567890123456789012345678901234567890123456789\"";
    uint64_t write = sender->sessions.noted + 1;
    char name[24];

    snprintf(name, sizeof name, "key%u", (unsigned)key);
    struct paxos_operation operation = {.type = COMMAND_SET,
                                        .resource = text_of(name),
                                        .data = text_of(data),
                                        .timestamp = TEXT("7")};
    learner_state_apply(&sender->state, &operation);
    sessions_note(&sender->sessions, client_of(write), write);
}

/* Applies `count` writes, which go round `keys` keys. */
static void apply_sets(struct sender *sender, unsigned count, unsigned keys)
{
    for (unsigned i = 0; i < count; i++) {
        apply_set(sender, (sender->sessions.noted + 1) % keys);
    }
}

/* The receiver asks for the next page, and the sender answers with its state as of `instance`. Returns the
 * receiver's error code. */
static int fetch_page(struct snapshot *snapshot, uint64_t instance, const struct sender *sender)
{
    struct buffer question = {};
    struct buffer page = {};
    struct json_object object = {};
    struct error error;

    snapshot_put_question(&question, snapshot);
    assert_int_equal(json_object_read(&object, buffer_text(&question), &error), 0);

    int code = snapshot_put_page(&page, 1, instance, &sender->state, &sender->sessions, &object, &error);
    assert_int_equal(code, 0);
    assert_int_equal(json_object_read(&object, buffer_text(&page), &error), 0);

    code = snapshot_take_page(snapshot, &object, &error);
    buffer_free(&question);
    buffer_free(&page);
    json_object_free(&object);
    return code;
}

static void assert_same_state(struct snapshot *snapshot, const struct sender *sender)
{
    assert_int_equal(snapshot->state.commands, sender->state.commands);
    assert_int_equal(snapshot->state.writes, sender->state.writes);
    assert_int_equal(snapshot->sessions.noted, sender->sessions.noted);

    const struct resource *copy = snapshot->state.resources.first;
    const struct resource *original = sender->state.resources.first;
    for (; original != nullptr; original = original->next, copy = copy->next) {
        assert_text_equal(copy->name, original->name);
        assert_text_equal(copy->data, original->data);
        assert_int_equal(copy->version, original->version);
    }

    /* The receiver recognises each write as a repetition. */
    for (uint64_t write = 1; write <= sender->sessions.noted; write++) {
        assert_false(sessions_note(&snapshot->sessions, client_of(write), write));
    }
}

static void a_snapshot_includes_the_writes_between_its_pages(void **)
{
    enum { KEYS = 5000 };
    struct sender sender = {};
    struct snapshot snapshot = {};
    unsigned pages = 0;

    apply_sets(&sender, 30000, KEYS);
    while (!snapshot.whole) {
        if (pages > 0) {
            apply_sets(&sender, 300, KEYS);
        }
        assert_int_equal(fetch_page(&snapshot, INSTANCE, &sender), 0);
        pages++;
    }

    assert_true(pages > 5);
    assert_int_equal(snapshot.instance, INSTANCE);
    assert_int_equal(snapshot.state.resources.count, KEYS);
    assert_same_state(&snapshot, &sender);
    snapshot_free(&snapshot);
    sender_free(&sender);
}

/* The sender rewrites key500 just before the first page, so that key belongs on the last page. The sender is
 * then killed, and its checkpoint has the key in its old place, which the receiver has passed. */
static void a_page_of_an_older_state_is_refused(void **)
{
    enum { KEYS = 9000 };
    struct sender sender = {};
    struct sender restarted = {};
    struct snapshot snapshot = {};

    apply_sets(&sender, KEYS, KEYS);
    apply_sets(&restarted, KEYS, KEYS);
    apply_set(&sender, 500);
    assert_int_equal(sender.state.resources.count, KEYS);

    assert_int_equal(fetch_page(&snapshot, INSTANCE, &sender), 0);
    assert_int_equal(fetch_page(&snapshot, INSTANCE - 1, &restarted), ERROR_FIELD_VALUE);
    snapshot_free(&snapshot);
    sender_free(&sender);
    sender_free(&restarted);
}

static void an_empty_state_is_one_page(void **)
{
    struct sender sender = {};
    struct snapshot snapshot = {};

    assert_int_equal(fetch_page(&snapshot, INSTANCE, &sender), 0);
    assert_true(snapshot.whole);
    assert_int_equal(snapshot.state.commands, 0);
    snapshot_free(&snapshot);
}

UNIT_MAIN(cmocka_unit_test(a_snapshot_includes_the_writes_between_its_pages),
          cmocka_unit_test(a_page_of_an_older_state_is_refused), cmocka_unit_test(an_empty_state_is_one_page))

/* Reads any bytes as a note of another node. The note is either valid or refused. A valid state fills a store
 * that writes the same state again. */
#include "common/config.h"
#include "common/kv_store.h"
#include "common/replica/recovery.h"
#include "tests/fuzz/fuzz.h"

/* These replace the link. A received note causes no publish here. */
int amqp_link_publish(struct amqp_link *link, struct amqp_publish *publish, const char *exchange,
                      const char *routing_key, struct text reply_to, struct text body, struct error *error)
{
    (void)link, (void)publish, (void)exchange, (void)routing_key, (void)reply_to, (void)body;
    return error_set(error, ERROR_BROKER, "nothing is sent here");
}

void amqp_link_hurry(struct amqp_link *)
{
}

static void check_state(const struct recovery_note *note)
{
    struct kv_store first = {};
    struct kv_store second = {};
    struct buffer out = {};
    struct buffer again = {};
    struct error error = {};

    assert(recent_is_list(note->recent));
    if (kv_store_restore(&first, note->snapshot, &error) == 0) {
        kv_store_snapshot(&first, &out);
        assert(kv_store_restore(&second, buffer_text(&out), &error) == 0);
        kv_store_snapshot(&second, &again);
        assert(text_equal(buffer_text(&out), buffer_text(&again)));
    } else {
        assert(error.code != ERROR_NONE && kv_store_count(&first) == 0);
    }
    kv_store_free(&first);
    kv_store_free(&second);
    buffer_free(&out);
    buffer_free(&again);
}

static void on_note(struct recovery *recovery, const struct recovery_note *note)
{
    assert(config_is_node_id(note->node));
    assert(text_equal(note->node, recovery->node) == (note->type == NOTE_ECHO));
    assert(note->epoch >= 0 && note->seq >= 0);
    if (note->type == NOTE_STATE) {
        check_state(note);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct recovery recovery = {.on_note = on_note};
    struct amqp_delivery delivery = {.body = {(const char *)data, size},
                                     .reply_to = text_of("node2_control")};
    struct error error = {};

    recovery.node = text_of("node1");
    if (recovery_receive(&recovery, &delivery, &error) != 0) {
        check_refusal(&error);
    }
    return 0;
}

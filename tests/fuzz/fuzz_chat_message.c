/* Any input that decodes must encode in both encodings, and decode to the same message again. The
 * first byte says which way the message goes. */
#include "parte5-chat/wire/chat_message_change.h"
#include "tests/fuzz/fuzz.h"

static void encode(const struct chat_message *message, enum chat_direction direction,
                   enum chat_encoding encoding, struct buffer *out)
{
    buffer_clear(out);
    assert(chat_message_encode(message, direction, encoding, SIZE_MAX, out, nullptr) == 0);
}

/* Whatever a message converts to must be within the limits of the rules. */
static void convert_for_the_rules(const struct chat_message *message, enum chat_direction direction)
{
    struct replication_message replication;
    struct coordination_message coordination;
    struct change change;

    if (replication_from_message(message, &replication)) {
        assert(replication.from <= SERVERS_MAX && replication.changes.list.count <= REPLICATION_CHANGES_MAX);
    }
    if (coordination_from_message(message, direction, &coordination)) {
        assert(coordination.from <= SERVERS_MAX);
    }
    if (change_from_request(message, &change)) {
        assert(text_is_utf8(change.body) && !text_has_control(change.target));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct chat_message message, again;
    static struct buffer first, second, json;
    struct error error = {};

    if (size == 0) {
        return 0;
    }
    enum chat_direction direction = data[0] & 1 ? CHAT_ANSWER : CHAT_REQUEST;
    struct text bytes = {(const char *)data + 1, size - 1};
    if (chat_message_decode(&message, direction, bytes, CHAT_MESSAGE_MAX, &error) != 0) {
        check_refusal(&error);
        /* Every refusal must be possible to encode. */
        struct chat_message refusal = chat_message_refusal(&message, error.text);
        encode(&refusal, CHAT_ANSWER, message.encoding, &first);
        return 0;
    }

    convert_for_the_rules(&message, direction);
    encode(&message, direction, CHAT_MESSAGEPACK, &first);
    encode(&message, direction, CHAT_JSON, &json);
    assert(chat_message_decode(&again, direction, buffer_text(&first), SIZE_MAX, &error) == 0);
    encode(&again, direction, CHAT_MESSAGEPACK, &second);
    assert(text_equal(buffer_text(&first), buffer_text(&second)));

    assert(chat_message_decode(&again, direction, buffer_text(&json), SIZE_MAX, &error) == 0);
    encode(&again, direction, CHAT_MESSAGEPACK, &second);
    assert(text_equal(buffer_text(&first), buffer_text(&second)));
    return 0;
}

/* Messages between members; the first byte selects the type. A message is either refused with a sentence, or
 * survives being written and read again. */
#include "paxos/wire/message_json.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/unit_paxos.h"

#define LEARN (PAXOS_STRANGER + 1) /* the body of /learn, after the last type */

static struct paxos_message *read_one(int type, struct text text, struct error *error)
{
    if (type == LEARN) {
        return message_json_read_learn(text, error);
    }
    return message_json_read((enum paxos_type)type, text, error);
}

static void check_same(const struct paxos_message *a, const struct paxos_message *b, bool with_values)
{
    assert(a->from == b->from && a->instance == b->instance && a->number == b->number);
    assert(a->identity == b->identity && a->standing == b->standing);
    assert(membership_equal(&a->members, &b->members));
    assert(a->count == b->count);
    for (size_t i = 0; i < a->count; i++) {
        assert(a->proposals[i].instance == b->proposals[i].instance);
        assert(ballot_compare(a->proposals[i].ballot, b->proposals[i].ballot) == 0);
        assert(!with_values || value_equal(a->proposals[i].value, b->proposals[i].value));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct buffer out;
    struct error error = {};

    if (size == 0) {
        return 0;
    }
    int type = data[0] % (LEARN + 1);
    struct text input = {(const char *)data + 1, size - 1};
    struct paxos_message *message = read_one(type, input, &error);
    if (message == nullptr) {
        assert(error.code != ERROR_NONE && error.text[0] != '\0');
        return 0;
    }
    buffer_clear(&out);
    if (type == LEARN) {
        if (message_json_write_learn(&out, message, 0) < message->count) {
            paxos_message_release(message);
            return 0; /* the rest would come in another body */
        }
    } else {
        message_json_write(&out, message);
    }
    struct paxos_message *again = read_one(type, buffer_text(&out), &error);
    assert(again != nullptr);
    check_same(message, again, type != PAXOS_ACCEPTED);
    paxos_message_release(message);
    paxos_message_release(again);
    return 0;
}

/* Clients' commands. A valid one has a canonical form, which reads as the same command and does not change
 * again. command_json_identify accepts any bytes. The fast path agrees with the full parser. */
#include "paxos/wire/command_json.h"
#include "tests/fuzz/fuzz.h"

static void check_same(const struct client_command *a, const struct client_command *b)
{
    assert(a->client == b->client && a->timestamp == b->timestamp);
    assert(text_equal((struct text){a->bytes, a->length}, (struct text){b->bytes, b->length}));
}

static void check_plain(struct text text, struct command_reader *reader)
{
    struct paxos_operation operation;
    struct client_command command;
    struct error error = {};
    size_t length = command_json_read_plain(text, &operation, &command);

    if (length == 0) {
        return;
    }
    assert(command_json_read(reader, (struct text){text.bytes, length}, &error) == 0);
    check_same(&command, &reader->command);
    assert(operation.type == reader->operation.type && reader->operation.notify.bytes == nullptr);
    assert(text_equal(operation.resource, reader->operation.resource));
    assert(text_equal(operation.data, reader->operation.data));
    assert(text_equal(operation.client, reader->operation.client));
    assert(text_equal(operation.timestamp, reader->operation.timestamp));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct command_reader reader, again;
    const struct text text = {(const char *)data, size};
    struct client_command other;
    struct error error = {};

    command_json_identify(text, &other);
    check_plain(text, &reader);
    if (command_json_read(&reader, text, &error) != 0) {
        check_refusal(&error);
        return 0;
    }
    struct message message = command_json_message(&reader);
    assert(uuid_is_valid(message.message_uuid) && message.sender_id.length > 0);
    assert(command_json_identify(buffer_text(&reader.canonical), &other));
    check_same(&reader.command, &other);
    assert(command_json_read(&again, buffer_text(&reader.canonical), &error) == 0);
    check_same(&reader.command, &again.command);
    return 0;
}

/* Parses any bytes as a typed line. A command that is accepted must satisfy the limits that the rest of the
 * program relies on. */
#include "common/command.h"

#include "common/message.h"
#include "tests/fuzz/fuzz.h"

static bool lies_inside(struct text line, struct text part)
{
    return part.bytes >= line.bytes && part.bytes + part.length <= line.bytes + line.length;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct text line = {(const char *)data, size};
    struct command command;
    struct error error = {};

    if (command_parse(line, &command, &error) != 0) {
        check_refusal(&error);
        return 0;
    }
    if (command.verb == VERB_STORE && command.type != COMMAND_PRINT) {
        assert(lies_inside(line, command.key));
        assert(message_check_key(command.key, nullptr) == 0);
    }
    if (command.verb == VERB_STORE && command.type == COMMAND_SET) {
        assert(command.value.length > 0 && lies_inside(line, command.value));
        assert(command.key.bytes + command.key.length < command.value.bytes);
        assert(text_is_utf8(command.value));
    }
    return 0;
}

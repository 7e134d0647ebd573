#include "common/replica/ids.h"

#include "common/command.h"

uint32_t ids_digest(const struct message *command)
{
    bool has_value = command_traits(command->command_type).has_value;

    return command_digest(command->key, has_value ? command->value : (struct text){});
}

bool ids_is_reused(const struct recent *table, const struct message *command)
{
    uint32_t first = recent_digest(table, command->message_uuid);

    return first != 0 && first != ids_digest(command);
}

struct uuid ids_key(const struct recent *table, const struct message *command)
{
    struct uuid key = {};
    uint8_t bytes[16];

    if (!ids_is_reused(table, command)) {
        text_copy(key.text, sizeof key.text, command->message_uuid);
        return key;
    }
    uint32_t digest = ids_digest(command);
    uuid_to_bytes(command->message_uuid, bytes);
    for (size_t i = 0; i < sizeof digest; i++) {
        bytes[i] ^= (uint8_t)(digest >> 8 * i);
    }
    return uuid_format(bytes);
}

void ids_add(struct recent *table, const struct message *command, int64_t number)
{
    const struct uuid key = ids_key(table, command);

    recent_put(table, text_of(key.text), number, ids_digest(command));
}

bool ids_find(const struct recent *table, const struct message *command, int64_t *number)
{
    const struct uuid key = ids_key(table, command);

    return recent_find(table, text_of(key.text), number);
}

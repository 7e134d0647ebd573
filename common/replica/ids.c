#include "common/replica/ids.h"

#include "common/command.h"

uint32_t ids_digest(const struct message *command)
{
    bool has_value = command_traits(command->command_type).has_value;

    return command_digest(command->key, has_value ? command->value : (struct text){});
}

bool ids_is_reused(const struct recent *table, const struct message *command)
{
    uint32_t first = recent_digest(table, recent_key_of(command->message_uuid));

    return first != 0 && first != ids_digest(command);
}

struct recent_key ids_key(const struct recent *table, const struct message *command)
{
    struct recent_key key = recent_key_of(command->message_uuid);

    if (ids_is_reused(table, command)) {
        uint32_t digest = ids_digest(command);
        /* States carry these keys, so the result must not depend on the machine's byte order. */
        for (size_t i = 0; i < sizeof digest; i++) {
            key.bytes[i] ^= (uint8_t)(digest >> 8 * i);
        }
    }
    return key;
}

void ids_add(struct recent *table, const struct message *command, int64_t number)
{
    recent_put(table, ids_key(table, command), number, ids_digest(command));
}

bool ids_find(const struct recent *table, const struct message *command, int64_t *number)
{
    return recent_get(table, ids_key(table, command), number);
}

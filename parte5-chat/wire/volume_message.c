#include "parte5-chat/wire/volume_message.h"

struct volume_message volume_message_of(const char *id)
{
    struct volume_message message = {VOLUME_TOPIC};

    text_copy(message.text + strlen(VOLUME_TOPIC), UUID_LENGTH + 1, text_of(id));
    return message;
}

bool volume_message_read(struct text frame, struct text *id)
{
    *id = frame;
    return text_skip(id, VOLUME_TOPIC) && (id->length == 0 || uuid_is_valid(*id));
}

#include "common/stamp.h"

#include "common/json/json.h"

struct message *stamp_put(const struct message *message, const int64_t *numbers, size_t count)
{
    struct message fields = *message;
    struct buffer stamp = {};

    buffer_add_char(&stamp, '[');
    for (size_t i = 0; i < count; i++) {
        json_add_int(&stamp, i > 0 ? "," : "", numbers[i]);
    }
    buffer_add_char(&stamp, ']');
    fields.stamp = buffer_text(&stamp);
    struct message *stamped = message_new(&fields);
    buffer_free(&stamp);
    return stamped;
}

size_t stamp_read(const struct message *message, int64_t *numbers, size_t max)
{
    struct text rest = message->stamp;
    size_t count = 0;

    if (!text_skip(&rest, "[")) {
        return 0;
    }
    for (struct text list = text_take(&rest, ']'); list.length > 0 && count < max; count++) {
        if (!text_to_int(text_take(&list, ','), INT64_MIN, INT64_MAX, &numbers[count])) {
            return 0;
        }
    }
    return count;
}

struct message *stamp_alone(struct text sender_id, const int64_t *numbers, size_t count)
{
    return stamp_put(&(struct message){.command_type = COMMAND_RULE,
                                       .value = text_of("null"),
                                       .sender_id = sender_id,
                                       .seq = MESSAGE_NO_SEQ},
                     numbers, count);
}

size_t stamp_member(const struct text *members, size_t count, struct text name)
{
    size_t i = 0;

    while (i < count && !text_equal(members[i], name)) {
        i++;
    }
    return i;
}

#include "lab/compose/guide/logged_write.h"

#include "common/base/random.h"

#include <inttypes.h>
#include <stdio.h>

bool line_is_about_write(const struct log_record *line)
{
    enum command_type type;

    return line->command_type.length > 0 &&
           (!command_type_find(line->command_type, &type) || command_traits(type).is_write);
}

struct recent_key logged_write_id_of(const struct log_record *line)
{
    uint64_t content = random_mix(random_hash(line->key), random_hash(line->value));

    return (struct recent_key){.hashes = {random_hash(line->message_uuid), content}};
}

struct recent_key logged_write_form_of(const struct log_record *line)
{
    const struct recent_key id = logged_write_id_of(line);
    uint64_t stamp_and_seq = random_mix(random_hash(line->stamp), (uint64_t)line->seq);

    return (struct recent_key){.hashes = {random_mix(id.hashes[0], id.hashes[1]), stamp_and_seq}};
}

void logged_value_copy(char copy[VALUE_SIZE], struct text json)
{
    struct text kept = text_cut(json, VALUE_KEPT);

    snprintf(copy, VALUE_SIZE, "%.*s%s", (int)kept.length, kept.bytes,
             kept.length < json.length ? STRING_OF(" %016" PRIx64, random_hash(json)) : "");
}

struct logged_write logged_write_of(const struct log_record *line)
{
    struct logged_write write = {.id = logged_write_id_of(line),
                                 .form = logged_write_form_of(line),
                                 .seq = line->seq,
                                 .epoch = line->epoch,
                                 .effect = EFFECT_UNKNOWN};
    struct text value = line->value.length > 0 ? line->value : text_of("");
    enum command_type type;

    if (command_type_find(line->command_type, &type) &&
        command_traits(type).has_value == (value.length > 0)) {
        write.effect = command_traits(type).effect;
    }
    text_copy(write.type, sizeof write.type, text_cut(line->command_type, sizeof write.type - 1));
    text_make_printable(write.type);
    text_copy(write.key, sizeof write.key, text_cut(line->key, MESSAGE_KEY_MAX));
    logged_value_copy(write.value, value);
    return write;
}

bool logged_write_has_form_of(const struct logged_write *one, const struct logged_write *other)
{
    return recent_key_equal(one->form, other->form);
}

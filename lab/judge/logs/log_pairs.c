#include "lab/judge/logs/log_pairs.h"

#include "common/json/json.h"
#include "common/message.h"

void log_pairs_add_member(struct buffer *json, struct text name, struct text value, bool is_json)
{
    buffer_add_char(json, json->length == 0 ? '{' : ',');
    json_write_string(json, name);
    buffer_add_char(json, ':');
    if (is_json) {
        buffer_add_text(json, value);
    } else {
        json_write_string(json, value);
    }
}

bool log_pairs_convert(struct buffer *json, struct text rest, bool foreign)
{
    bool of_chat = false; /* the value of a chat's command is always a string */

    for (rest = text_trim(rest); rest.length > 0; rest = text_trim(rest)) {
        struct text name = text_take(&rest, '=');
        if (rest.length == 0 || memchr(name.bytes, ' ', name.length) != nullptr) {
            return false;
        }
        struct json_scan scan = json_scan_of(rest);
        struct text value = {};
        bool is_json = strchr("\"{[", rest.bytes[0]) != nullptr;
        if (!is_json) {
            value = text_take(&rest, ' ');
        } else if (json_scan_skip(&scan, &value)) {
            rest = (struct text){value.bytes + value.length, rest.length - value.length};
        }
        if (value.length == 0) {
            return false;
        }
        enum command_type type;
        of_chat = of_chat || (text_is(name, "command_type") && !command_type_find(value, &type));
        if (!is_json && ((!of_chat && text_is(name, "value")) || text_is(name, "stored"))) {
            struct text ignored;
            scan = json_scan_of(value);
            is_json = !foreign || (json_scan_skip(&scan, &ignored) && json_scan_end(&scan));
        }
        log_pairs_add_member(json, name, value, is_json);
    }
    return true;
}

#include "common/config.h"

#include "common/base/buffer.h"
#include "common/base/uuid.h"
#include "common/base/words.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int refuse(struct error *error, const char *name, const char *value, const char *allowed)
{
    return error_set_because(error, ERROR_CONFIG, allowed, "%s is \"%.60s\"", name, value);
}

const char *config_text(const char *name, const char *fallback)
{
    const char *text = getenv(name);
    return text != nullptr && text[0] != '\0' ? text : fallback;
}

int config_int(const char *name, int64_t low, int64_t high, int64_t fallback, int64_t *value,
               struct error *error)
{
    const char *text = config_text(name, nullptr);

    if (text == nullptr) {
        *value = fallback;
    } else if (!text_to_int(text_of(text), low, high, value)) {
        return error_set(error, ERROR_CONFIG,
                         "%s is \"%.60s\": it must be a whole number from %" PRId64 " to %" PRId64, name,
                         text, low, high);
    }
    return 0;
}

int config_multicast_group(const char *name, const char *fallback, const char **value, struct error *error)
{
    struct in_addr address;

    *value = config_text(name, fallback);
    if (inet_pton(AF_INET, *value, &address) != 1 || !IN_MULTICAST(ntohl(address.s_addr))) {
        return refuse(error, name, *value, N_("it must be an address from 224.0.0.0 to 239.255.255.255"));
    }
    return 0;
}

int config_choice(const char *name, const char *const *choices, int fallback, int *value, struct error *error)
{
    const char *text = config_text(name, choices[fallback]);

    for (int i = 0; choices[i] != nullptr; i++) {
        if (strcasecmp(text, choices[i]) == 0) {
            *value = i;
            return 0;
        }
    }
    struct buffer allowed = {};
    for (int i = 0; choices[i] != nullptr; i++) {
        buffer_add_format(&allowed, "%s%s", i > 0 ? ", " : "", choices[i]);
    }
    int code = error_set(error, ERROR_CONFIG, "%s is \"%.60s\": it must be one of %s", name, text,
                         buffer_string(&allowed));
    buffer_free(&allowed);
    return code;
}

bool config_is_node_id(struct text text)
{
    return text_is_name(text, CONFIG_NODE_ID_MAX, "._-");
}

int config_node_id(const char *name, char out[CONFIG_NODE_ID_MAX + 1], struct error *error)
{
    const char *text = config_text(name, nullptr);

    if (text == nullptr) {
        snprintf(out, CONFIG_NODE_ID_MAX + 1, "node-%.4s", uuid_new().text);
    } else if (config_is_node_id(text_of(text))) {
        snprintf(out, CONFIG_NODE_ID_MAX + 1, "%s", text);
    } else {
        return refuse(error, name, text,
                      N_("it must have 1 to 64 letters, digits, dots, hyphens or underscores"));
    }
    return 0;
}

int config_members(const char *name, struct text self, struct text *members, size_t *count,
                   struct error *error)
{
    const char *all = config_text(name, "");
    bool has_self = false;

    *count = 0;
    for (struct text rest = text_of(all); rest.length > 0;) {
        struct text member = text_take(&rest, ',');
        if (!config_is_node_id(member) || *count == CONFIG_MEMBERS_MAX) {
            return refuse(error, name, all, N_("it must list at most 64 node names, separated by commas"));
        }
        members[(*count)++] = member;
        has_self = has_self || text_equal(member, self);
    }
    if (*count > 0 && !has_self) {
        return refuse(error, name, all, N_("the list must include this node's NODE_ID"));
    }
    return 0;
}

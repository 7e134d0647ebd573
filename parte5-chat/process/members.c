#include "parte5-chat/process/members.h"

#include "common/config.h"
#include "common/memory.h"

#include <stdio.h>
#include <stdlib.h>

unsigned members_find(const struct chat_members *members, struct text name)
{
    for (unsigned number = 1; number <= members->count; number++) {
        if (text_is(name, members->items[number].name)) {
            return number;
        }
    }
    return NO_SERVER;
}

/* Parses one "name=host:port". */
static bool add_member(struct chat_members *members, char *entry)
{
    const char *name = strsep(&entry, "=");
    size_t length = strlen(members->names);

    if (entry == nullptr || members->count == SERVERS_MAX ||
        name_check(text_of(name), "SERVERS", nullptr) != 0 ||
        members_find(members, text_of(name)) != NO_SERVER) {
        return false;
    }
    struct chat_member *member = &members->items[++members->count];
    snprintf(member->name, sizeof member->name, "%s", name);
    snprintf(members->names + length, sizeof members->names - length, "%s%s", length > 0 ? "," : "", name);
    return target_read(&member->address, entry, nullptr) == 0;
}

int members_read(struct chat_members *members, const char *fallback, struct error *error)
{
    const char *setting = config_text("SERVERS", fallback);
    char *copy = memory_copy_text(setting, strlen(setting));
    bool valid = true;

    *members = (struct chat_members){};
    for (char *rest = copy; valid && rest != nullptr;) {
        valid = add_member(members, strsep(&rest, ","));
    }
    free(copy);
    if (!valid) {
        return error_set(error, ERROR_CONFIG,
                         "SERVERS is \"%.100s\", but must list 1 to %d servers with different names, as in "
                         "server1=127.0.0.1:5560,server2=127.0.0.1:5561",
                         setting, SERVERS_MAX);
    }
    return 0;
}

int members_check_addresses(const struct chat_members *members, struct error *error)
{
    for (unsigned later = 2; later <= members->count; later++) {
        const struct chat_member *twin = &members->items[later];
        for (const struct chat_member *first = &members->items[1]; first < twin; first++) {
            if (target_is_same(&first->address, &twin->address)) {
                return error_set(
                    error, ERROR_CONFIG,
                    "SERVERS has %.100s twice, for %s and %s: each server needs an address of its own",
                    twin->address.authority, first->name, twin->name);
            }
        }
    }
    return 0;
}

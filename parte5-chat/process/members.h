/* The setting SERVERS=server1=host:port,server2=host:port,… A server's position in it is its rank, and its
 * number in the rules. */
#ifndef ORDEM_CHAT_MEMBERS_H
#define ORDEM_CHAT_MEMBERS_H

#include "common/net/target.h"
#include "parte5-chat/rules/coordination.h"
#include "parte5-chat/rules/names.h"

#define MEMBERS_NAMES_MAX (SERVERS_MAX * (NAME_MAX_LENGTH + 1))

struct chat_member {
    char name[NAME_MAX_LENGTH + 1];
    struct target address;
};

struct chat_members {
    struct chat_member items[SERVERS_MAX + 1]; /* by number, from 1 */
    unsigned count;
    char names[MEMBERS_NAMES_MAX]; /* all names, separated by commas */
};

/* Reads SERVERS, or `fallback` if it is unset. ERROR_CONFIG. */
int members_read(struct chat_members *members, const char *fallback, struct error *error);

/* Returns the server's number, or NO_SERVER. */
unsigned members_find(const struct chat_members *members, struct text name);

/* For servers that connect to each other. ERROR_CONFIG: two have the same address. */
int members_check_addresses(const struct chat_members *members, struct error *error);

#endif

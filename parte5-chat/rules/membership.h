/* Changes of SERVERS; see membership.c. A list has names between commas: "server1,server2". */
#ifndef ORDEM_MEMBERSHIP_H
#define ORDEM_MEMBERSHIP_H

#include "common/base/text.h"

enum membership_change {
    MEMBERSHIP_SAME,
    MEMBERSHIP_CHANGED, /* one server has left, the order differs, or no list is stored */
    MEMBERSHIP_GROWN,   /* there are new servers, and at most one has left */
    MEMBERSHIP_REFUSED, /* two or more servers have left: this server must not start */
};

/* Compares the list on a server's disk, which may be empty, with the one that it starts with. */
enum membership_change membership_compare(struct text stored, struct text current);

bool membership_has(struct text list, struct text name);

#endif

/* The question: the servers restart with other SERVERS. Why does a majority of them still have every
 * acknowledged write?
 *
 * The rule: if two lists differ by one server, any majorities of the two share a server (Ongaro 2014,
 * "Consensus: bridging theory and practice"). So a server stores its list, and does not start with one that
 * lacks two of those names. It replaces the stored list only when a change has been committed under the new
 * one, by servers that all have it. A majority of the new list then has every acknowledged write, and the
 * next server may leave.
 *
 * A server whose list has grown recovers first (replication_recovery.c). The added servers may have outdated
 * folders, and the others may have continued with an even shorter list.
 *
 * It guarantees: no acknowledged write is lost if all running servers have the same list. A start with a
 * wrong list does not prevent a later start with the right one.
 *
 * The cost: after a server is added, writes wait until all servers have run together once. */
#include "parte5-chat/rules/membership.h"

bool membership_has(struct text list, struct text name)
{
    while (list.length > 0) {
        if (text_equal(text_trim(text_take(&list, ',')), text_trim(name))) {
            return true;
        }
    }
    return false;
}

/* Counts the names of `list` that `other` lacks. */
static unsigned count_missing(struct text list, struct text other)
{
    unsigned missing = 0;

    while (list.length > 0) {
        missing += !membership_has(other, text_take(&list, ','));
    }
    return missing;
}

enum membership_change membership_compare(struct text stored, struct text current)
{
    if (text_equal(stored, current)) {
        return MEMBERSHIP_SAME;
    }
    if (count_missing(stored, current) > 1) {
        return MEMBERSHIP_REFUSED;
    }
    return stored.length > 0 && count_missing(current, stored) > 0 ? MEMBERSHIP_GROWN : MEMBERSHIP_CHANGED;
}

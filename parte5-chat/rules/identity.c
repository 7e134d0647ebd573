/* The question: two chats were started apart, and their servers now meet. Which data is used?
 *
 * The rule: the first change of a log holds a random id, like the cluster id of etcd. A server ignores peers
 * with another id. The chat that is already being served prevails, then the one on more servers, and then
 * that of the lowest number. The servers of the other chat wait, and stop once the winner is being served.
 *
 * Servers with other SERVERS never meet, but may share a broker. So the reference server names the chat that
 * is being served, and a new server stays away from the broker unless it or a peer holds that chat.
 *
 * It guarantees: the logs of two chats never mix, although they use the same seqs and epochs. */
#include "parte5-chat/rules/identity.h"

/* In a log that was begun before 1.9.0, the first request id serves as the chat's id. */
struct text identity_of(const struct chat *chat)
{
    for (size_t i = 0; i < chat->changes.count; i++) {
        const struct change *change = chat->changes.items[i];
        struct text id = change->type == CHANGE_IN_SYNC_SET ? change->target : change->request_id;
        if (uuid_is_valid(id)) {
            return id;
        }
    }
    return text_of("");
}

bool identity_differs(struct text a, struct text b)
{
    return a.length > 0 && b.length > 0 && !text_equal(a, b);
}

static unsigned count_holders(const struct identity *servers, unsigned count, const struct uuid *id)
{
    unsigned holders = 0;

    for (unsigned i = 1; i <= count; i++) {
        holders += strcmp(servers[i].id.text, id->text) == 0;
    }
    return holders;
}

static bool prevails(const struct identity *servers, unsigned count, unsigned a, unsigned b)
{
    if (servers[a].standing != servers[b].standing) {
        return servers[a].standing > servers[b].standing;
    }
    return count_holders(servers, count, &servers[a].id) > count_holders(servers, count, &servers[b].id);
}

unsigned identity_choose(const struct identity *servers, unsigned count)
{
    unsigned best = NO_SERVER;

    for (unsigned i = 1; i <= count; i++) {
        if (servers[i].id.text[0] != '\0' && (best == NO_SERVER || prevails(servers, count, i, best))) {
            best = i;
        }
    }
    return best;
}

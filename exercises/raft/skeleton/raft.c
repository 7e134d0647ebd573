/* Raft.
 * The lab runs one copy of this node for each process.
 * Keep its state in global variables: each node has its own copy.
 *
 * To report a result:
 *     output("{'type':'leader','term':%d}", term);
 *     output("{'type':'apply','index':%d,'value':%s}", index, quoted(value));
 *
 * Also report the steps, in which the lab finds deep mistakes.
 * The page says when to report each:
 *     output("{'type':'term','term':%d}", term);
 *     output("{'type':'vote','term':%d,'candidate':'node%d'}",
 *         term, candidate);
 *     output("{'type':'log','entries':%s}", pairs_as_json);
 *     output("{'type':'stored','term':%d,'index':%d}", term, index);
 *     output("{'type':'match','term':%d,'follower':'node%d','index':%d}",
 *         term, follower, index);
 */
#include "ordem.h"

void on_start(void)
{
    /* The node starts.
     * It is number `self` of the nodes 1 to `node_count`. */
}

void on_request(const char *body)
{
    if (is_type(body, "append")) {
        /* Your code. The request has:
         * string(body, "value") */
    }
    if (is_type(body, "read")) {
        /* Only for the challenge. The request has:
         * string(body, "id") */
    }
}

void on_message(int sender, const char *body)
{
    /* Gets what another node sent with:
     * send_to(node, "{'type':'hello'}") */
}

void on_timer(const char *name)
{
    /* Runs after set_timer(name, ms, at_most_ms). */
}

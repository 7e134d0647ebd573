/* Consensus.
 * The lab runs one copy of this node for each process.
 * Keep its state in global variables: each node has its own copy.
 *
 * To report a result:
 *     output("{'type':'decide','value':%s}", quoted(value));
 *
 * Also report the steps, in which the lab finds deep mistakes.
 * The page says when to report each:
 *     output("{'type':'promise','ballot':%d,'accepted':%s}",
 *         ballot, ballot_or_null);
 *     output("{'type':'accept','ballot':%d,'value':%s}",
 *         ballot, quoted(value));
 */
#include "ordem.h"

void on_start(void)
{
    /* The node starts.
     * It is number `self` of the nodes 1 to `node_count`. */
}

void on_request(const char *body)
{
    if (is_type(body, "propose")) {
        /* Your code. The request has:
         * string(body, "value") */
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

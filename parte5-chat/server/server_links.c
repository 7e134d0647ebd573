/* The links between servers.
 *
 * Each server connects to each peer, and sends over its own connection. A laptop's firewall often drops
 * incoming connections, and lets outgoing ones pass. So a server that cannot connect to a peer sends over the
 * peer's connection instead, the *return path*. Both servers then log which port is unreachable.
 *
 * Servers greet each other as often as they send heartbeats. A greeting shows that the link works, offers its
 * connection as a return path, and describes its sender. It has the form of an answer to `heartbeat`. The
 * simulated faults (NET_…) do not apply to it. */
#include "common/base/words.h"
#include "parte5-chat/server/server_replicated.h"

#include <sys/param.h>

static const char greeting_frame[] = "greeting";

/* ---- the state of a link ---- */

/* A peer that has just started connects a moment before this server does. So one greeting is not enough. */
static bool uses_return_path(const struct server_link *link)
{
    return !link->is_up && link->greetings >= 2;
}

/* True if the peer has been connected for so long that this server should have connected, too. */
static bool is_blocked(const struct server_link *link)
{
    return link->return_path_ms >= SERVER_RECONNECT_MS;
}

struct fitness_links server_describe_links(const struct server *server)
{
    const struct replicated_state *state = server->replicated;
    struct fitness_links links = {.with_broker = server->broker_link.is_up ? SERVER_BIT(server->self) : 0};

    for (unsigned i = 1; i <= server->members.count; i++) {
        const struct server_link *link = &state->links[i];
        bool can_send = link->is_up || uses_return_path(link);
        if (i != server->self && can_send && link->quiet_ms < state->timeout_ms / 2) {
            links.in_touch |= SERVER_BIT(i);
        }
        if (link->has_broker) {
            links.with_broker |= SERVER_BIT(i);
        }
    }
    return links;
}

uint64_t server_recovery_misses(const struct server *server)
{
    if (!replication_joins_a_chat(&server->replication)) {
        return 0;
    }
    return replication_recovery_needs(&server->replication) & ~server_describe_links(server).in_touch;
}

struct server_route server_route_to(struct server *server, unsigned peer)
{
    struct replicated_state *state = server->replicated;
    const struct server_link *link = &state->links[peer];

    if (uses_return_path(link)) {
        struct text address = {link->address, link->address_length};
        return (struct server_route){&state->listener, 2, {address, text_of(SERVER_RETURN_FRAME)}};
    }
    return (struct server_route){&state->peers[peer]};
}

void server_log_unreachable(struct server *server, unsigned from, unsigned to)
{
    const struct chat_member *members = server->members.items;
    struct log *log = &server->process.log;

    if (log_begin(log, LOG_WARNING, "unreachable")) {
        log_string(log, "reason",
                   STRING_OF(N_("%s cannot connect to %s at %s"), members[from].name, members[to].name,
                             members[to].address.authority));
        log_string(log, "message",
                   STRING_OF(N_("check that address, and open TCP port %u in its firewall"),
                             (unsigned)members[to].address.port));
        log_end(log);
    }
}

/* ---- greetings ---- */

/* A greeting is not an event of the Lamport clock, and does not wait for the disk. */
static void greet(struct server *server, unsigned peer)
{
    struct server_route route = server_route_to(server, peer);
    struct buffer *encoded = &server->process.encoded;
    const struct identity *own = &server->replicated->identities[server->self];
    const struct chat_message greeting = {.service = SERVICE_HEARTBEAT,
                                          .from = server->self,
                                          .to_rank = peer,
                                          .chat_id = text_of(own->id.text),
                                          .standing = own->standing,
                                          .has_broker = server->broker_link.is_up,
                                          .blocked = is_blocked(&server->replicated->links[peer]),
                                          .waits_for = servers_to_wire(server_recovery_misses(server))};

    buffer_clear(encoded);
    (void)chat_message_encode(&greeting, CHAT_ANSWER, CHAT_MESSAGEPACK, CHAT_PEER_MESSAGE_MAX, encoded,
                              nullptr);
    route.frames[route.count++] = text_of(SERVER_ANSWER_FRAME);
    route.frames[route.count++] = text_of(greeting_frame);
    route.frames[route.count++] = buffer_text(encoded);
    (void)zmq_socket_send(route.socket, route.frames, route.count, nullptr); /* the next one repeats it */
}

/* `address` is that of the greeting's connection at the listener, or SERVER_RETURN_FRAME. */
static void count_greeting(struct server_link *link, struct text address)
{
    if (!text_equal(address, (struct text){link->address, link->address_length})) {
        link->address_length = MIN(address.length, sizeof link->address);
        memcpy(link->address, address.bytes, link->address_length);
        link->greetings = 0;
    }
    link->greetings += !text_is(address, SERVER_RETURN_FRAME);
}

bool server_hear_greeting(struct server *server, const struct text *frames, size_t count)
{
    const struct chat_message *greeting = &server->process.received;

    if (count != 4 || !text_is(frames[1], SERVER_ANSWER_FRAME) || !text_is(frames[2], greeting_frame)) {
        return false;
    }
    if (process_decode(&server->process, CHAT_ANSWER, frames[3], nullptr) != 0 ||
        !server_is_peer(server, (unsigned)greeting->from) || greeting->to_rank != server->self) {
        return true;
    }
    struct server_link *link = &server->replicated->links[greeting->from];
    struct identity *identity = &server->replicated->identities[greeting->from];

    count_greeting(link, frames[0]);
    if (greeting->blocked && !link->peer_is_blocked) {
        server_log_unreachable(server, (unsigned)greeting->from, server->self);
    }
    link->peer_is_blocked = greeting->blocked;
    link->has_broker = greeting->has_broker;
    link->waits_for = servers_from_wire(greeting->waits_for);
    link->quiet_ms = link->greeting_age_ms = 0;
    text_copy(identity->id.text, sizeof identity->id.text, greeting->chat_id);
    identity->standing = (enum chat_standing)greeting->standing;
    return true;
}

/* ---- time ---- */

static void tick_link(struct server *server, unsigned peer, uint64_t passed_ms)
{
    struct replicated_state *state = server->replicated;
    struct server_link *link = &state->links[peer];
    bool was_blocked = is_blocked(link);
    bool is_up = zmq_socket_connections(&state->peers[peer]).is_up;

    if (is_up != link->is_up) {
        link->next_greeting_ms = 0;
        link->greetings = MIN(link->greetings, 1); /* the peer may have crashed: wait for one more */
    }
    link->is_up = is_up;
    link->quiet_ms += passed_ms;
    link->greeting_age_ms += passed_ms;
    if (link->greeting_age_ms >= state->timeout_ms) {
        link->greetings = 0;
        link->has_broker = false;
        link->waits_for = 0;
        state->identities[peer] = (struct identity){};
    }
    link->return_path_ms = uses_return_path(link) ? link->return_path_ms + passed_ms : 0;
    if (is_blocked(link) && !was_blocked) {
        server_log_unreachable(server, server->self, peer);
    }

    link->next_greeting_ms -= MIN(passed_ms, link->next_greeting_ms);
    if (link->next_greeting_ms == 0 && (link->is_up || uses_return_path(link))) {
        link->next_greeting_ms = state->timeout_ms / SERVER_HEARTBEATS_PER_TIMEOUT;
        greet(server, peer);
    }
}

void server_tick_links(struct server *server, uint64_t passed_ms)
{
    for (unsigned peer = 1; peer <= server->members.count; peer++) {
        if (peer != server->self) {
            tick_link(server, peer, passed_ms);
        }
    }
}

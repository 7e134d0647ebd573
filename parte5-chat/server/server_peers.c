/* Messages between servers. server_links.c chooses the connection. The first frame gives the kind:
 *
 *     [][request]                       a request of the replication gets no answer
 *     [answer][answer]
 *     [pass][name][client][][request]   forwarded by server `name`; the primary answers through the broker
 *
 * The field `from` names the sender. A request without it, as from a third-party REQ socket, is answered
 * directly. */
#include "parte5-chat/server/server_replicated.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/net/bind_host.h"

static const char pass_frame[] = "pass";

/* ---- batches ---- */

/* Replication messages are batched. Within one turn of the loop, consecutive changes become one message, and
 * only the last acknowledgement is sent. While a backup owes an acknowledgement, further changes wait for it
 * or for the next ping (like Nagle's algorithm, RFC 896). Under load many clients thus share one flush, and a
 * single client does not wait. */

/* Returns true if the message's changes directly follow the batch and fit into it. */
static bool follows(const struct replication_message *batch, const struct replication_message *message)
{
    size_t count = batch->changes.list.count;
    const struct change *last = count > 0 ? batch->changes.list.items[count - 1] : nullptr;

    bool is_next = last != nullptr && last->seq == message->changes.after_seq &&
                   last->epoch == message->changes.after_epoch;
    bool fits = count + message->changes.list.count <= REPLICATION_CHANGES_MAX;
    return is_next && fits && !batch->changes.from_start && !message->changes.from_start;
}

/* Merges the message into the batch, if possible. */
static bool join(struct replication_message *batch, const struct replication_message *message)
{
    if (batch->type != message->type || batch->epoch != message->epoch) {
        return false;
    }
    if (message->type == MESSAGE_CHANGES && follows(batch, message)) {
        change_list_copy(&batch->changes.list, &message->changes.list, 0);
        batch->seq = message->seq;
        batch->last_epoch = message->last_epoch;
        return true;
    }
    if (message->type == MESSAGE_ACK) {
        *batch = *message; /* an ACK owns no changes */
        return true;
    }
    return false;
}

static void send_now(struct server *server, unsigned to, const struct replication_message *message)
{
    if (message->changes.list.count > 0) {
        server->replicated->sent_seq[to] = message->changes.list.items[message->changes.list.count - 1]->seq;
    }
    struct chat_message wire = message_from_replication(message);
    server_send_to_peer(server, to, &wire, CHAT_REQUEST);
    if (message->type == MESSAGE_CHANGES && replication_leads(&server->replication) &&
        store_has_promised(&server->store)) {
        server_send_before_commit(server); /* the backups flush in parallel with the primary */
    }
}

/* Returns true if the backup has not yet acknowledged the last batch. */
static bool owes_ack(const struct server *server, unsigned peer)
{
    const struct replication_member *member = &server->replication.as_primary.members[peer];

    return replication_leads(&server->replication) && member->state != MEMBER_OUT &&
           member->acked < server->replicated->sent_seq[peer];
}

/* Sends the peer's batch, so that later messages do not overtake it. */
static void flush_batch(struct server *server, unsigned to)
{
    struct replicated_state *state = server->replicated;

    if (state->batched & SERVER_BIT(to)) {
        state->batched &= ~SERVER_BIT(to);
        send_now(server, to, &state->batches[to]);
        change_list_free(&state->batches[to].changes.list);
    }
}

void server_drop_batches(struct server *server)
{
    struct replicated_state *state = server->replicated;

    for (unsigned to = 1; to <= server->members.count; to++) {
        change_list_free(&state->batches[to].changes.list);
        state->sent_seq[to] = CHANGE_NO_SEQ;
    }
    state->batched = 0;
}

/* Sends the batches that need not wait for an acknowledgement. */
void server_send_batches(struct server *server)
{
    for (unsigned to = 1; to <= server->members.count; to++) {
        if (server->replicated->batches[to].type != MESSAGE_CHANGES || !owes_ack(server, to)) {
            flush_batch(server, to);
        }
    }
}

void server_send_replication(struct server *server, unsigned to, const struct replication_message *message)
{
    struct replicated_state *state = server->replicated;

    if ((state->batched & SERVER_BIT(to)) && join(&state->batches[to], message)) {
        return;
    }
    flush_batch(server, to); /* keep the order */
    if (message->type == MESSAGE_CHANGES || message->type == MESSAGE_ACK) {
        state->batches[to] = *message;
        state->batches[to].changes.list = (struct change_list){};
        change_list_copy(&state->batches[to].changes.list, &message->changes.list, 0);
        state->batched |= SERVER_BIT(to);
    } else {
        send_now(server, to, message);
    }
}

/* ---- sending ---- */

/* Changes and their acknowledgements flow only between servers that have compared their chats already. */
static bool needs_chat_id(const struct chat_message *message)
{
    return message->changes.count == 0 && message->service != SERVICE_REPLICATE_ACK;
}

void server_send_to_peer(struct server *server, unsigned to, struct chat_message *message,
                         enum chat_direction direction)
{
    if (!server_is_peer(server, to)) {
        return;
    }
    struct server_route route = server_route_to(server, to);
    route.frames[route.count++] = text_of(direction == CHAT_ANSWER ? SERVER_ANSWER_FRAME : "");
    message->to_rank = to;
    if (needs_chat_id(message)) {
        message->chat_id = identity_of(&server->chat);
    }
    server_send(server, route.socket, route.frames, route.count, message, direction);
}

void server_send_coordination(struct server *server, const struct coordination *action)
{
    const struct coordination_message *message = &action->message;
    struct chat_message wire = message_from_coordination(message, text_of(server->process.id));

    flush_batch(server, action->to);
    server_send_to_peer(server, action->to, &wire,
                        message->type == MESSAGE_ELECTION_OK ? CHAT_ANSWER : CHAT_REQUEST);
}

void server_ask_reference(struct server *server, uint64_t now_ms)
{
    struct replicated_state *state = server->replicated;
    struct text empty = text_of("");
    struct chat_message heartbeat = {.service = state->ranked ? SERVICE_HEARTBEAT : SERVICE_RANK,
                                     .user = text_of(server->process.id),
                                     .message = text_of(server->members.names)};

    if (server_is_mute(server) || now_ms < state->next_heartbeat_ms) {
        return;
    }
    state->next_heartbeat_ms = now_ms + state->timeout_ms / SERVER_HEARTBEATS_PER_TIMEOUT;
    if (state->ranked && state->identities[server->self].standing == STANDING_SERVED) {
        heartbeat.chat_id = identity_of(&server->chat);
    }
    if (candidacy_stage(&state->candidacy, now_ms) != CANDIDACY_WITHDRAWN) {
        server_send(server, &state->reference, &empty, 1, &heartbeat, CHAT_REQUEST);
    }
    server_send(server, &state->reference, &empty, 1, &(struct chat_message){SERVICE_LIST}, CHAT_REQUEST);
}

bool server_forward(struct server *server, const struct text *frames, size_t count)
{
    const struct replicated_state *state = server->replicated;
    unsigned to = state->candidacy.bully.coordinator;

    if (!server_is_peer(server, to) || state->candidacy.bully.coordinator_quiet_ms >= state->timeout_ms ||
        count + 4 > ZMQ_FRAMES_MAX) {
        return false;
    }
    struct server_route route = server_route_to(server, to);
    route.frames[route.count++] = text_of(pass_frame);
    route.frames[route.count++] = text_of(server->process.id);
    memcpy(route.frames + route.count, frames, count * sizeof *frames);
    server_send_frames(server, route.socket, route.frames, route.count + count);
    server_send_before_commit(server);
    return true;
}

/* ---- messages of other servers ---- */

static int decode(struct server *server, enum chat_direction direction, struct text bytes,
                  struct error *error)
{
    return chat_message_decode(&server->process.received, direction, bytes, CHAT_PEER_MESSAGE_MAX, error);
}

static void hear_replication(struct server *server, const struct replication_message *message)
{
    struct replication_actions actions = {};

    server->replicated->loading_peers &= ~SERVER_BIT(message->from);
    if (!server_is_mute(server)) {
        if (message->type == MESSAGE_FETCH) {
            server->replicated->sent_seq[message->from] = CHANGE_NO_SEQ; /* a fetching peer owes no ACK */
        }
        bool was_recovering = server->replication.recovery.is_active;
        replication_hear(&server->replication, message, server_rules_ms(server), &actions);
        if (!was_recovering && server->replication.recovery.is_active) {
            log_say(&server->process.log, LOG_WARNING, "connect",
                    "this server has run in another folder since it last used %s, so it recovers first",
                    server->store.folder);
        }
        server_do_replication(server, &actions);
        server_hear_primary(server, message->from);
    }
    if (message->type == MESSAGE_PING && message->epoch >= server->replication.epoch) {
        server_hear_coordination(server, &(struct coordination_message){.type = MESSAGE_COORDINATOR,
                                                                        .from = message->from,
                                                                        .epoch = message->epoch});
    }
}

/* Handles `parte5 give-up`. */
static int hear_give_up(struct server *server, struct text names, struct error *error)
{
    struct replication_actions actions = {};
    int code = replication_give_up(&server->replication, names, &actions, error);

    if (code != 0) {
        return code;
    }
    server->replicated->waits_since_ms = 0;
    if (log_begin(&server->process.log, LOG_WARNING, "elect")) {
        log_string(&server->process.log, "state", "gives up");
        log_text(&server->process.log, "server", names);
        log_end(&server->process.log);
    }
    server_do_replication(server, &actions);
    return 0;
}

/* Answers a request that names no sending server. */
static void answer_directly(struct server *server, const struct text *envelope, size_t count)
{
    const struct chat_message *request = &server->process.received;
    struct chat_message answer = chat_message_answer(request, STATUS_OK);
    struct error error;

    if (request->service == SERVICE_ELECTION) {
        answer.election = text_of("OK");
    } else if (request->service == SERVICE_CLOCK) {
        answer.time = server_now_ms(server);
    } else if (request->service != SERVICE_GIVE_UP) {
        error_set(&error, ERROR_FIELD_VALUE, "service: \"%s\" is not one that servers answer here",
                  chat_service_name(request->service));
        answer = chat_message_refusal(request, error.text);
    } else if (hear_give_up(server, request->message, &error) != 0) {
        answer = chat_message_refusal(request, error.text);
    }
    server_send(server, &server->replicated->listener, envelope, count, &answer, CHAT_ANSWER);
}

/* Passes a decoded message to the replication, the election or the clocks. */
static void hear_message(struct server *server, const struct text *frames, size_t count,
                         enum chat_direction direction)
{
    const struct chat_message *message = &server->process.received;
    struct replication_message for_replication;
    struct coordination_message for_coordination;

    if (replication_from_message(message, &for_replication)) {
        hear_replication(server, &for_replication);
    } else if (coordination_from_message(message, direction, &for_coordination)) {
        if (!server_is_mute(server)) { /* a mute server must not answer elections */
            server_hear_coordination(server, &for_coordination);
        }
    } else if (!server_hear_clock(server, message, direction) && direction == CHAT_REQUEST) {
        answer_directly(server, frames, count - 1);
    }
}

static bool is_forwarded(const struct text *frames, size_t count)
{
    return count > 3 && text_is(frames[1], pass_frame) && envelope_check(frames + 3, count - 3, nullptr) == 0;
}

static enum chat_direction direction_of(const struct text *frames, size_t count)
{
    return count > 2 && text_is(frames[1], SERVER_ANSWER_FRAME) ? CHAT_ANSWER : CHAT_REQUEST;
}

/* Decodes and checks the frames that arrive at the listener. */
static void hear_peer(struct server *server, const struct text *frames, size_t count)
{
    const struct chat_message *message = &server->process.received;
    struct error error;

    if (is_forwarded(frames, count)) {
        server_hear_client(server, frames + 3, count - 3, true);
        return;
    }
    enum chat_direction direction = direction_of(frames, count);
    int code = decode(server, direction, frames[count - 1], &error);
    if (code == 0 && direction == CHAT_REQUEST) {
        code = envelope_check(frames, count, &error);
    }
    /* A sender keeps the last address of a dead server, and Docker may give that address to this one. */
    if (code == 0 && message->to_rank != NO_SERVER && message->to_rank != server->self) {
        code = error_set(&error, ERROR_FIELD_VALUE,
                         "the message is for rank %d, but this server has rank %u, by its NODE_ID=%s",
                         (int)message->to_rank, server->self, server->process.id);
    }
    if (code == 0 && message->chat_id.length > 0 &&
        identity_differs(message->chat_id, identity_of(&server->chat))) {
        error_set(&error, ERROR_FIELD_VALUE, "the sender holds another chat's data");
        process_discard(&server->process, &error, server->members.items[message->from].name);
        return;
    }
    if (code == 0) {
        server->replicated->links[message->from].quiet_ms = 0;
        process_follow(&server->process, frames[count - 1]);
        hear_message(server, frames, count, direction);
        return;
    }
    process_discard(&server->process, &error, "a server");
    if (direction == CHAT_REQUEST) {
        struct chat_message refusal = chat_message_refusal(message, error.text);
        server_send(server, &server->replicated->listener, frames, envelope_length(frames, count), &refusal,
                    CHAT_ANSWER);
    }
}

/* ---- answers of the reference server ---- */

/* The rank must be this server's position in SERVERS, or a new one behind all positions. */
static void hear_rank(struct server *server, int64_t rank)
{
    server->replicated->ranked = rank == server->self || rank > server->members.count;
    if (!server->replicated->ranked) {
        struct error error;
        error_set(&error, ERROR_CONFIG,
                  "the reference server assigned rank %d, but this server is number %u in SERVERS", (int)rank,
                  server->self);
        process_discard(&server->process, &error, "the reference server");
    }
}

/* Logs the reference server's warning, once. Otherwise two chats would share one broker unnoticed. */
static void log_lists_warning(struct server *server, struct text warning)
{
    struct replicated_state *state = server->replicated;

    if (warning.length >= sizeof state->lists_warning || text_is(warning, state->lists_warning)) {
        return;
    }
    text_copy(state->lists_warning, sizeof state->lists_warning, warning);
    if (log_begin(&server->process.log, LOG_WARNING, "discard")) {
        log_string(&server->process.log, "from", NAME_OF_REFERENCE);
        log_text(&server->process.log, "reason", warning);
        log_end(&server->process.log);
    }
}

static void hear_reference(struct server *server, struct text bytes)
{
    struct replicated_state *state = server->replicated;
    const struct chat_message *answer = &server->process.received;

    if (!process_receive(&server->process, CHAT_ANSWER, bytes, "the reference server")) {
        return;
    }
    peer_watch_hear(&state->reference_watch, &server->process.log, N_("the reference server"));
    if (answer->status != STATUS_ERROR && answer->description.length > 0) {
        log_lists_warning(server, answer->description);
    }
    if (answer->service == SERVICE_LIST) {
        server_hear_served_chat(server, answer);
    }
    if (answer->service == SERVICE_RANK && answer->status != STATUS_ERROR) {
        hear_rank(server, answer->rank);
    } else if (answer->service == SERVICE_HEARTBEAT && answer->status == STATUS_ERROR) {
        state->ranked = false; /* the reference server has lost its ranks: ask again */
    } else if (answer->service == SERVICE_HEARTBEAT) {
        server->summary.heartbeats++;
    } else if (answer->service == SERVICE_LIST && answer->status != STATUS_ERROR && state->ranked &&
               !server_is_mute(server)) {
        struct coordination_message message =
            coordination_from_list(&answer->list, state->names, server->members.count, server->self);
        message.timeout_ms = (uint64_t)answer->timeout_ms;
        server_hear_coordination(server, &message);
    }
}

/* ---- sockets ---- */

/* Receives the messages of the listener and of the reference server that have passed the simulated faults. */
static void on_frames(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct server *server = container_of(socket->hub, struct server, process.hub);

    if (socket == &server->replicated->reference) {
        hear_reference(server, frames[count - 1]);
    } else {
        hear_peer(server, frames, count);
    }
}

/* Returns no text if the message names no server. */
static struct text sender_of(struct server *server, const struct zmq_socket *socket,
                             const struct text *frames, size_t count)
{
    if (socket == &server->replicated->reference) {
        return text_of(NAME_OF_REFERENCE);
    }
    if (is_forwarded(frames, count)) {
        return frames[2];
    }
    (void)decode(server, direction_of(frames, count), frames[count - 1],
                 nullptr); /* an error leaves `from` 0 */
    return server->replicated->names[server->process.received.from];
}

/* Answers at once, because commits start only after the load. */
static void refuse_while_loading(struct server *server, const struct text *frames, size_t count)
{
    const struct chat_message *request = &server->process.received;

    if (decode(server, CHAT_REQUEST, frames[count - 1], nullptr) == 0 &&
        request->service != SERVICE_REPLICATE_PING) {
        struct chat_message refusal = chat_message_refusal(request, CHAT_READS_FILES);
        process_answer(&server->replicated->listener, frames, count,
                       process_encode(&server->process, &refusal, CHAT_ANSWER));
    }
}

static void on_message(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct server *server = container_of(socket->hub, struct server, process.hub);
    struct text sender = {}; /* only the simulated faults need it */

    if (socket == &server->replicated->listener && server_hear_greeting(server, frames, count)) {
        return;
    }
    if (bad_network_is_bad(&server->network)) {
        sender = sender_of(server, socket, frames, count);
    }
    if (server->loading) {
        refuse_while_loading(server, frames, count);
    } else if (sender.bytes != nullptr) {
        bad_network_receive(&server->network, sender, socket, frames, count);
    } else {
        on_frames(socket, frames, count);
    }
}

/* A peer sends on this socket while it loads its files, or if it cannot connect. On that return path, the
 * first frame takes the place of the listener's address. */
static void on_peer_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct server *server = container_of(socket->hub, struct server, process.hub);

    if (count > 2 && text_is(frames[0], SERVER_RETURN_FRAME)) {
        on_message(&server->replicated->listener, frames, count);
    } else if (decode(server, CHAT_ANSWER, frames[count - 1], nullptr) == 0 &&
               text_is(server->process.received.description, CHAT_READS_FILES)) {
        server->replicated->loading_peers |= SERVER_BIT(socket - server->replicated->peers);
    }
}

void server_listen(struct server *server)
{
    struct replicated_state *state = server->replicated;
    const struct zmq_options options = {.type = ZMQ_ROUTER,
                                        .frame_max = CHAT_PEER_MESSAGE_MAX,
                                        .outage_ms = SERVER_OUTAGE_MS};
    const struct target *own = &server->members.items[server->self].address;
    struct error error;

    process_require(&server->process, bind_host_check_own(own, "SERVERS", &error), &error);
    state->listener.on_message = state->listener.on_malformed = on_message;
    process_listen(&server->process, &state->listener, options, "SERVER_PORT", own->port);
}

void server_connect_peers(struct server *server)
{
    struct replicated_state *state = server->replicated;
    const struct zmq_options reference = {.type = ZMQ_DEALER, .outage_ms = SERVER_OUTAGE_MS};
    const struct zmq_options peer = {.type = ZMQ_DEALER,
                                     .frame_max = CHAT_PEER_MESSAGE_MAX,
                                     .outage_ms = SERVER_OUTAGE_MS,
                                     .is_watched = true};

    server->network.on_frames = on_frames;
    bad_network_open(&server->network, &server->process, server->process.id);
    for (unsigned i = 1; i <= server->members.count; i++) {
        if (i != server->self) {
            state->peers[i].on_message = on_peer_answer;
            process_connect_to(&server->process, &state->peers[i], peer, &server->members.items[i].address);
        }
    }
    state->reference.on_message = on_message;
    process_connect(&server->process, &state->reference, reference, "REFERENCE", "127.0.0.1:5559");
}

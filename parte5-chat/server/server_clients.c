/* Decides for each request of a client whether this server answers, forwards or refuses it.
 *
 * The primary acknowledges a write once every in-sync backup has it. A server answers a read from its own
 * data, unless it may lack acknowledged changes; then it forwards the read to the primary. If it knows no
 * primary, it answers with possibly stale data, so reads continue while no server can write. An empty server
 * leaves those reads to the peers that have the chat. */
#include "parte5-chat/server/server.h"

#include "parte5-chat/wire/refusal.h"
#include "parte5-chat/wire/ticket.h"

struct uuid client_request_id(const struct client_request *request)
{
    struct ticket ticket;
    struct uuid id = {};

    if (request->message->request_id.length > 0) {
        text_copy(id.text, sizeof id.text, request->message->request_id);
        return id;
    }
    return ticket_read(request->frames[0], &ticket) ? uuid_from_bytes(ticket.number) : uuid_new();
}

/* ---- answers and refusals ---- */

void server_reply(struct server *server, const struct client_request *request, struct chat_message *answer)
{
    server_send(server, &server->clients, request->frames, request->count - 1, answer, CHAT_ANSWER);
}

bool server_has_applied(const struct server *server, struct text request_id)
{
    return request_id.length > 0 && chat_find_request(&server->chat, request_id) != nullptr;
}

void server_refuse(struct server *server, const struct client_request *request, const char *why)
{
    struct chat_message refusal = chat_message_refusal(request->message, why);

    refusal_set_outcome(&refusal, server_has_applied(server, refusal.request_id));
    server_reply(server, request, &refusal);
}

void server_refuse_reused_id(struct server *server, const struct client_request *request)
{
    struct chat_message refusal = chat_message_refusal(request->message, CHAT_REUSED_ID);

    refusal_set_outcome(&refusal, false);
    server_reply(server, request, &refusal);
}

/* ---- requests ---- */

bool server_leads(const struct server *server)
{
    return server->mode->may_serve(server) && replication_leads(&server->replication);
}

/* Forwards a request to the leader, unless a backup has forwarded it already. */
static bool forward(struct server *server, const struct client_request *request)
{
    return !request->forwarded && server->mode->forward(server, request->frames, request->count);
}

void server_forward_or_refuse(struct server *server, const struct client_request *request)
{
    if (!forward(server, request)) {
        server_refuse(server, request, server_refusal_reason(server));
    }
}

/* Without a known leader, the answer may be stale. */
static void forward_or_read(struct server *server, const struct client_request *request)
{
    bool is_empty = chat_last_seq(&server->chat) == CHANGE_NO_SEQ;

    if (forward(server, request)) {
        return;
    }
    if (server->replication.awaited != 0) { /* the leader may be about to reconnect */
        server_refuse(server, request, CHAT_NO_PRIMARY);
    } else if (is_empty && replication_joins_a_chat(&server->replication)) {
        server_refuse(server, request, server_refusal_reason(server));
    } else {
        server_answer_read(server, request);
    }
}

static void answer_request(struct server *server, const struct client_request *request)
{
    struct change change;
    bool writes = change_from_request(request->message, &change);
    bool leads = server_leads(server);

    if (leads && !chat_message_is_check(request->message)) { /* an idle chat needs no clock rounds */
        server_count_message(server);
    }
    if (request->message->service == SERVICE_REGISTER) {
        server_refuse(server, request, CHAT_NO_PASSWORDS);
    } else if (writes && leads) {
        server_submit_write(server, request, change);
    } else if (writes) {
        server_forward_or_refuse(server, request);
    } else if (request->forwarded && !leads) { /* a newer primary may have later changes */
        server_refuse(server, request, CHAT_NO_PRIMARY);
    } else if (leads || server_backup_can_answer(server, request->message)) {
        server_answer_read(server, request);
    } else {
        forward_or_read(server, request);
    }
}

void server_hear_client(struct server *server, const struct text *frames, size_t count, bool forwarded)
{
    struct chat_message *message = &server->process.received;
    struct text marked[ZMQ_FRAMES_MAX];
    const struct client_request request = {message, marked, count, forwarded};
    struct ticket ticket;
    struct error error;

    memcpy(marked, frames, count * sizeof *frames);
    if (ticket_read(frames[0], &ticket)) { /* the answer tells the broker whether it may repeat requests */
        bool is_roll_call = ticket.mark == TICKET_ROLL_CALL;
        ticket.mark = server_leads(server) ? TICKET_PRIMARY : TICKET_BACKUP;
        marked[0] = ticket_frame(&ticket);
        if (is_roll_call) {
            process_answer(&server->clients, marked, count, text_of(""));
            return;
        }
    }
    if (process_decode(&server->process, CHAT_REQUEST, frames[count - 1], &error) != 0 ||
        process_follow_client(&server->process, frames[count - 1], &error) != 0) {
        process_discard(&server->process, &error, "a client");
        server_refuse(server, &request, error.text);
    } else if (!server->mode->followers_read && !server_leads(server)) {
        server_refuse(server, &request, CHAT_NO_PRIMARY);
    } else if (server_admit(server, &request)) {
        answer_request(server, &request);
    }
}

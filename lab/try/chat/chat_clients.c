/* The clients of the simulated chat, and its subscriber. A client logs in, creates the channel and posts.
 * After a time-out it retries at another server. */
#include "lab/try/chat/chat_world.h"

#define RETRY_MS 400

/* The body is two ASCII characters: the numbers of the client and of its request. */
struct change *chat_request_change(const struct chat_world *world, const struct chat_request *request)
{
    static const enum change_type first_types[] = {CHANGE_LOGIN, CHANGE_CHANNEL};
    bool forgets = world->options.variant == CHAT_FORGETS_REQUESTS;
    const char body[] = {(char)('0' + request->client), (char)('0' + request->number), '\0'};
    char id[40];
    char user[16];

    snprintf(id, sizeof id, "%08x-%04x-4000-8000-%012x", request->client,
             forgets ? request->attempt & 0xFFFF : 0, request->number);
    snprintf(user, sizeof user, "client%u", request->client);
    enum change_type type =
        request->number < COUNT_OF(first_types) ? first_types[request->number] : CHANGE_PUBLISH;
    const char *channel = type == CHANGE_LOGIN ? "" : "geral";
    return change_new(&(struct change){.type = type,
                                       .request_id = text_of(id),
                                       .user = text_of(user),
                                       .target = text_of(channel),
                                       .body = text_of(body)});
}

/* Returns false if no client has requested the change. */
bool chat_request_of(const struct change *change, struct chat_request *request)
{
    if (change->type == CHANGE_IN_SYNC_SET || change->body.length != 2) {
        return false;
    }
    *request =
        (struct chat_request){.client = change->body.bytes[0] - '0', .number = change->body.bytes[1] - '0'};
    return true;
}

/* The broker asks the servers in turn, except those that have left it. */
static unsigned next_server(const struct chat_world *world, unsigned server)
{
    for (unsigned tries = 0; tries < world->options.servers; tries++) {
        server = server % world->options.servers + 1;
        bool is_silent = !world->servers[server].up || world->servers[server].paused;
        bool is_gone = chat_misses_broker(world, server) || (!world->faulty && is_silent);
        if (!is_gone && fitness_may_answer(&world->servers[server].candidacy.fitness)) {
            break;
        }
    }
    return server;
}

void chat_client_ask(struct chat_world *world, unsigned number)
{
    struct chat_client *client = &world->clients[number];

    if (client->number >= client->requests) {
        return;
    }
    struct chat_event event = {.kind = EVENT_REQUEST, .request = {number, client->number, client->attempt}};
    client->attempt++;
    client->server = next_server(world, client->server);
    chat_send(world, CHAT_CLIENT + number, client->server, &event);
    if (world->repeats_requests || chat_fails(world, 10)) {
        chat_send(world, CHAT_CLIENT + number, client->server % world->options.servers + 1, &event);
    }
    chat_later(world, RETRY_MS,
               &(struct chat_event){.kind = EVENT_RETRY,
                                    .to = CHAT_CLIENT + number,
                                    .request = event.request});
}

void chat_client_handle(struct chat_world *world, const struct chat_event *event)
{
    const struct chat_request *request = &event->request;
    struct chat_client *client = &world->clients[request->client];

    if (request->number != client->number) {
        return; /* answered already */
    }
    if (event->kind == EVENT_ANSWER) {
        client->number++;
        client->attempt = 0;
    }
    bool is_latest_attempt = request->attempt + 1 == client->attempt;
    if (event->kind == EVENT_ANSWER || is_latest_attempt) {
        chat_client_ask(world, request->client);
    }
}

/* Like a real client, the subscriber drops publications that are repeated or late. */
void chat_subscriber_handle(struct chat_world *world, const struct change *change)
{
    struct chat_request request;

    if (world->parted_ms > 0) {
        return; /* both sides may publish a request */
    }
    if (change->seq <= world->received_seq || !chat_request_of(change, &request) ||
        world->refused[request.client][request.number]) {
        return;
    }
    world->received_seq = change->seq;
    if (request.number < world->next_published[request.client]) {
        recorder_violation(CHAT_IN_ORDER, _("the subscriber got request %u of client%u after request %u"),
                           request.number, request.client, world->next_published[request.client] - 1);
    }
    world->next_published[request.client] = request.number + 1;
}

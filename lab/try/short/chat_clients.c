/* The simulated clients and the broker of the short chat. The clients post, repeat their requests, and judge
 * the history. They reach the servers through `world` and `mailbox`, the global state of the run
 * (world.h). */
#include "lab/try/short/chat.h"

#include <assert.h>

#define POSTS_MAX 20
#define ASK_AGAIN (2000 * MS) /* as a short client does */

/* One number identifies a request. Below POSTS_MAX it is the index of a post. HISTORY and OTHER_HISTORY ask
 * for the history of a channel. */
enum { HISTORY = POSTS_MAX, OTHER_HISTORY, NO_REQUEST };

static const char *const client_names[CLIENTS] = {"ana", "bia"};

struct client {
    unsigned request; /* that waits for its answer, or NO_REQUEST */
    uint64_t asks_at_us;
};

struct post {
    unsigned client;
    unsigned original; /* the first post with its text; mostly its own index */
    uint32_t earlier;  /* a bit for each post that was acknowledged before this one was typed */
    size_t moment;     /* of its OK, and until then of its typing; for recorder_cite */
};

static struct chat {
    struct client clients[CLIENTS];
    struct post posts[POSTS_MAX]; /* the text of posts[0] is A */
    unsigned post_count;
    unsigned second_post;  /* the one that repeats a text; 0 until it is typed */
    uint32_t acknowledged; /* a bit for each post */
    unsigned last_asked;   /* the broker gives each request to the next server */
} chat;

void clients_begin(void)
{
    chat = (struct chat){.clients = {{NO_REQUEST}, {NO_REQUEST}}};
}

static char text_of_post(unsigned post)
{
    return (char)('A' + chat.posts[post].original);
}

/* True if the post repeats the text of an earlier one. */
static bool is_second(unsigned post)
{
    return chat.posts[post].original != post;
}

static const char *channel_of(unsigned request)
{
    if (request < HISTORY) {
        return conditions_channel(chat.posts[request].original);
    }
    return request == HISTORY ? USUAL_CHANNEL : OTHER_CHANNEL;
}

/* ---- judging the history ---- */

/* Returns a bit for each post of the channel. */
static uint32_t posts_of_channel(const char *channel)
{
    uint32_t posts = 0;

    for (unsigned post = 0; post < chat.post_count; post++) {
        if (strcmp(channel_of(post), channel) == 0) {
            posts |= 1U << post;
        }
    }
    return posts;
}

/* Returns post_count for a post that no client has typed. `listed` has a bit for each earlier item's post. */
static unsigned post_in(const cJSON *item, uint32_t listed)
{
    const char *text = document_string(item, "message");
    unsigned post = conditions_number_of(text);

    if (post >= chat.post_count || is_second(post) || strcmp(text, conditions_text(post)) != 0) {
        return chat.post_count;
    }
    if ((listed & 1U << post) != 0 && chat.second_post > 0 && chat.posts[chat.second_post].original == post) {
        post = chat.second_post;
    }
    bool has_its_user = strcmp(document_string(item, "user"), client_names[chat.posts[post].client]) == 0;
    return has_its_user ? post : chat.post_count;
}

/* Highlights a post, and the history that has just arrived. */
static void cite_with_history(unsigned post)
{
    recorder_cite(chat.posts[post].moment);
    recorder_cite(recorder_now());
}

static void judge_history(const cJSON *answer, const char *server, const char *channel)
{
    const uint32_t of_channel = posts_of_channel(channel);
    const cJSON *items = document_member(answer, "messages");
    const cJSON *item;
    uint32_t listed = 0;
    unsigned too_early = POSTS_MAX;

    cJSON_ArrayForEach(item, items)
    {
        unsigned post = post_in(item, listed);

        if (post == chat.post_count) {
            char text[CONTENT_WORDS_SIZE];
            char user[CONTENT_WORDS_SIZE];

            recorder_violation(FAILURE_DISAGREEMENT,
                               _("The history of %s has the post %s by %s, which was never typed"), server,
                               content_quote(document_string(item, "message"), text),
                               content_quote(document_string(item, "user"), user));
            return;
        }
        if ((of_channel & 1U << post) == 0) {
            cite_with_history(post);
            recorder_violation(FAILURE_DISAGREEMENT,
                               _("%s has the post %c in the channel %s, but it was sent to %s"), server,
                               text_of_post(post), channel, channel_of(post));
        }
        if ((listed & 1U << post) != 0) {
            cite_with_history(post);
            recorder_violation(FAILURE_DISAGREEMENT,
                               is_second(post) ? _("The history of %s has the second post %c twice")
                                               : _("The history of %s has the post %c twice"),
                               server, text_of_post(post));
        }
        if ((chat.posts[post].earlier & of_channel & ~listed) != 0 && too_early == POSTS_MAX) {
            too_early = post;
        }
        listed |= 1U << post;
    }
    if ((chat.acknowledged & of_channel & ~listed) != 0) {
        unsigned lost = (unsigned)__builtin_ctz(chat.acknowledged & of_channel & ~listed);
        cite_with_history(lost);
        recorder_violation(FAILURE_DISAGREEMENT,
                           is_second(lost)
                               ? _("The second post %c was acknowledged, but the history of %s lacks it")
                               : _("The post %c was acknowledged, but the history of %s lacks it"),
                           text_of_post(lost), server);
    } else if (too_early != POSTS_MAX) {
        cite_with_history(too_early);
        recorder_violation(FAILURE_DISAGREEMENT,
                           _("The history of %s has the post %c before one that was acknowledged earlier"),
                           server, text_of_post(too_early));
    }
}

/* ---- the clients and the broker ---- */

static unsigned client_of(unsigned request)
{
    return request < chat.post_count ? chat.posts[request].client : 0;
}

/* An answer does not repeat the text of its post, so the trace adds it: "publish A: OK". */
static void tell_answer(unsigned server, unsigned request, struct text bytes)
{
    char words[CONTENT_WORDS_SIZE];
    struct text rest = text_of(content_words(bytes, words));
    bool is_of_post = request < chat.post_count && text_skip(&rest, "publish ");

    trace_tell_message(name_of(server), client_names[client_of(request)],
                       is_of_post ? STRING_OF("publish %c: %s", text_of_post(request), rest.bytes) : words);
}

/* Only OK ends a request; after any other answer the client asks again. A real short client does that after
 * "possibly done", and its user after a refusal. */
static void on_answer(unsigned server, unsigned request, struct text bytes)
{
    struct client *client = &chat.clients[client_of(request)];
    cJSON *answer = content_parse(bytes);
    bool is_ok = document_is(answer, "status", "OK sucesso");

    if (client->request == request && is_ok) {
        trace_note_change(NO_PROCESS);
    }
    tell_answer(server, request, bytes);
    if (client->request == request && is_ok) {
        client->request = NO_REQUEST;
        if (request >= HISTORY) {
            judge_history(answer, name_of(server), channel_of(request));
        } else {
            chat.acknowledged |= 1U << request;
            chat.posts[request].moment = recorder_now();
        }
    }
    cJSON_Delete(answer);
}

void clients_on_act(unsigned server, const struct act *act, struct text bytes)
{
    if (act->kind == ACT_SEND && strcmp(act->address, ADDRESS_ANSWERS) == 0) {
        on_answer(server, act->number, bytes);
    } else if (act->kind == ACT_LISTEN && strcmp(act->address, ADDRESS_REQUESTS) == 0) {
        TELL(name_of(server), _("%s connects to the broker and starts taking requests"), name_of(server));
    }
}

unsigned clients_next_server(void)
{
    for (unsigned i = 1; i <= world.count; i++) {
        unsigned server = (chat.last_asked + i) % world.count;
        if (world_listener(server, ADDRESS_REQUESTS) != nullptr) {
            return server;
        }
    }
    return NO_PROCESS;
}

/* Returns JSON, which the caller frees. */
static char *write_request(unsigned request)
{
    cJSON *message = cJSON_CreateObject();

    cJSON_AddStringToObject(message, "service", request >= HISTORY ? "history" : "publish");
    cJSON *data = cJSON_AddObjectToObject(message, "data");
    cJSON_AddStringToObject(data, "user", client_names[client_of(request)]);
    cJSON_AddStringToObject(data, "channel", channel_of(request));
    cJSON_AddNumberToObject(data, "clock", 1);
    cJSON_AddStringToObject(data, "request_id", STRING_OF("00000000-0000-4000-8000-%012u", request + 1));
    if (request < HISTORY) {
        cJSON_AddStringToObject(data, "message", conditions_text(chat.posts[request].original));
    }
    char *json = cJSON_PrintUnformatted(message);
    cJSON_Delete(message);
    return json;
}

static void ask(unsigned client)
{
    unsigned request = chat.clients[client].request;
    unsigned server = clients_next_server();
    char words[CONTENT_WORDS_SIZE];

    chat.clients[client].asks_at_us = mailbox->now_us + ASK_AGAIN;
    if (server != NO_PROCESS) {
        struct step_event event = {ON_MESSAGE, world_listener(server, ADDRESS_REQUESTS)->number, request};
        char *json = write_request(request);
        struct text bytes = text_of(json);

        chat.last_asked = server;
        trace_tell_message(client_names[client], name_of(server), content_words(bytes, words));
        chat_after_step(server, world_dispatch(server, event, bytes));
        cJSON_free(json);
    }
}

/* Returns the waiting client that asks again first, or CLIENTS. */
static unsigned next_client(void)
{
    unsigned first = CLIENTS;

    for (unsigned c = 0; c < CLIENTS; c++) {
        bool waits = chat.clients[c].request != NO_REQUEST;
        if (waits && (first == CLIENTS || chat.clients[c].asks_at_us < chat.clients[first].asks_at_us)) {
            first = c;
        }
    }
    return first;
}

bool clients_can_post(unsigned client)
{
    return chat.clients[client].request == NO_REQUEST && chat.post_count + 1 < POSTS_MAX;
}

static void type_post(unsigned client, unsigned original)
{
    const char *name = client_names[client];
    char words[CONTENT_WORDS_SIZE];

    TELL(name, _("%s types the post %s"), name, content_quote(conditions_text(original), words));
    chat.posts[chat.post_count] =
        (struct post){client, original, .earlier = chat.acknowledged, .moment = recorder_now()};
    chat.clients[client].request = chat.post_count++;
    ask(client);
}

void clients_post(unsigned client)
{
    type_post(client, chat.post_count);
}

bool clients_can_post_again(void)
{
    return chat.post_count > 0 && chat.second_post == 0 && next_client() == CLIENTS && clients_can_post(0);
}

const char *clients_post_again(enum repeated_post which)
{
    unsigned original = which == REPEAT_FIRST ? 0 : chat.post_count - 1;

    chat.second_post = chat.post_count;
    type_post(chat.posts[original].client, original);
    return channel_of(original);
}

void clients_ask_for_history(const char *channel)
{
    chat.clients[0].request = strcmp(channel, USUAL_CHANNEL) == 0 ? HISTORY : OTHER_HISTORY;
    ask(0);
}

uint64_t clients_next_asking_us(void)
{
    return next_client() != CLIENTS ? chat.clients[next_client()].asks_at_us : NO_TIMER;
}

void clients_ask_again(void)
{
    unsigned client = next_client();

    assert(client < CLIENTS);
    ask(client);
}

void clients_fail_with_stall(void)
{
    unsigned request = chat.clients[next_client()].request;

    if (request >= HISTORY) {
        recorder_violation(FAILURE_STALL, _("No server answers the request for the history within a minute"));
    } else {
        recorder_cite(chat.posts[request].moment);
        recorder_violation(FAILURE_STALL,
                           is_second(request) ? _("No server acknowledges the second post %c within a minute")
                                              : _("No server acknowledges the post %c within a minute"),
                           text_of_post(request));
    }
}

/* Answers reads from this server's own data. */
#include "parte5-chat/server/server.h"

#include <sys/param.h>

#define HISTORY_DEFAULT 50

/* Returns the channel or the user whose history is requested, or nullptr. */
static const struct chat_topic *topic_of(const struct chat *chat, const struct chat_message *request)
{
    if (request->channel.length > 0) {
        return chat_find(chat->channels, request->channel);
    }
    return chat_find(chat->users, request->user);
}

/* Counts the changes that follow the one with this id; all of them if none has it. */
static size_t count_after(struct change *const *changes, size_t count, struct text id)
{
    size_t later = 0;

    while (later < count && !text_equal(changes[count - 1 - later]->request_id, id)) {
        later++;
    }
    return later;
}

static int64_t last_committed(const struct server *server)
{
    return MIN(server->replication.committed, chat_last_seq(&server->chat));
}

static void add_history(const struct server *server, const struct chat_message *request,
                        struct chat_message *answer)
{
    const struct chat_topic *topic = topic_of(&server->chat, request);
    size_t limit = request->limit > 0 ? (size_t)request->limit : HISTORY_DEFAULT;
    int64_t before = request->before;
    size_t count;

    if (chat_message_is_check(request)) { /* it replaces publications, so it gets only committed messages */
        answer->committed = last_committed(server);
        if (before == 0 || before > answer->committed) {
            before = answer->committed + 1;
        }
    }
    struct change *const *changes = chat_history(topic, limit, before, &count);
    size_t fitting = history_that_fits(changes, count, request->encoding, CHAT_MESSAGE_MAX);
    size_t wanted = count_after(changes, count, request->after_id);

    for (size_t i = count - MIN(fitting, wanted); i < count; i++) {
        change_list_add(&answer->messages, changes[i]);
    }
    if (request->channel.length > 0 && topic == nullptr) {
        answer->description = text_of(CHAT_NO_CHANNEL);
    }
}

void server_answer_read(struct server *server, const struct client_request *request)
{
    const struct chat_message *message = request->message;
    struct chat_message answer = chat_message_answer(message, STATUS_NONE);
    struct error error;

    if (message->service == SERVICE_HISTORY) {
        add_history(server, message, &answer);
    } else if (message->service == SERVICE_TIME) {
        answer.time = server_now_ms(server);
    } else if (message->service != SERVICE_USERS && message->service != SERVICE_CHANNELS) {
        error_set(&error, ERROR_FIELD_VALUE, "service: \"%s\" is not one for clients",
                  chat_service_name(message->service));
        answer = chat_message_refusal(message, error.text);
    } else if (names_answer(&server->chat, message, &answer, &error) != 0) {
        answer = chat_message_refusal(message, error.text);
    }
    server_reply(server, request, &answer);
    chat_message_free(&answer);
}

/* A backup learns a little later than the primary that a message is committed. */
bool server_backup_can_answer(const struct server *server, const struct chat_message *read)
{
    if (chat_message_is_check(read)) {
        size_t count;
        struct change *const *last = chat_history(topic_of(&server->chat, read), 1, read->before, &count);
        if (count > 0 && last[0]->seq > server->replication.committed) {
            return false;
        }
    }
    return replication_is_current(&server->replication, server_rules_ms(server));
}

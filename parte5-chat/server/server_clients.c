/* Requests of clients.
 *
 * The primary acknowledges a write once every in-sync backup has it. A server answers a read from its own
 * data, unless it may lack acknowledged changes; then it forwards the read to the primary. If it knows no
 * primary, it answers with possibly stale data, so reads continue while no server can write. */
#include "parte5-chat/server/server.h"

#include "common/base/container_of.h"
#include "common/config.h"
#include "common/system/clock.h"
#include "parte5-chat/wire/refusal.h"
#include "parte5-chat/wire/ticket.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#define HISTORY_DEFAULT 50

struct client_request {
    struct chat_message *message;
    const struct text *frames; /* the envelope, then the encoded message */
    size_t count;
    bool forwarded; /* it came through a backup */
};

/* Returns the id by which a retry is recognised: the client's, or else that of the broker's ticket. Without
 * both, returns a new one. */
static struct uuid id_of(const struct client_request *request)
{
    struct ticket ticket;
    struct uuid id = {0};

    if (request->message->request_id.length > 0) {
        text_copy(id.text, sizeof id.text, request->message->request_id);
        return id;
    }
    return ticket_read(request->frames[0], &ticket) ? uuid_from_bytes(ticket.number) : uuid_new();
}

/* ---- refusals and reads ---- */

static void reply(struct server *server, const struct client_request *request, struct chat_message *answer)
{
    server_send(server, &server->clients, request->frames, request->count - 1, answer, CHAT_ANSWER);
}

/* Returns true if the request has an id, and a change with that id is in the chat. */
static bool is_applied(const struct server *server, struct text request_id)
{
    return request_id.length > 0 && chat_find_request(&server->chat, request_id) != NULL;
}

static void refuse(struct server *server, const struct client_request *request, const char *why)
{
    struct chat_message refusal = chat_message_refusal(request->message, why);

    refusal_set_outcome(&refusal, is_applied(server, refusal.request_id));
    reply(server, request, &refusal);
}

/* Returns the channel or the user whose history is requested, or NULL. */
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
    if (request->channel.length > 0 && topic == NULL) {
        answer->description = text_of(CHAT_NO_CHANNEL);
    }
}

static void answer_read(struct server *server, const struct client_request *request)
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
    reply(server, request, &answer);
    chat_message_free(&answer);
}

/* ---- tokens ---- */

/* Every request except `register` and `login` needs a token and acts for its user. A request may omit the
 * user. Checks the token and stores its user in the request. Returns false after refusing the request. */
static bool check_token(struct server *server, const struct client_request *request)
{
    struct server_accounts *accounts = &server->accounts;
    struct chat_message *message = request->message;
    struct text *user = message->service == SERVICE_MESSAGE ? &message->source : &message->user;

    if (!token_check(&accounts->key, message->token, clock_wall_us() / 1000000, accounts->token_user)) {
        refuse(server, request, CHAT_LOGIN_AGAIN);
        return false;
    }
    if (user->length > 0 && !text_is(*user, accounts->token_user)) {
        refuse(server, request, "the token is another user's");
        return false;
    }
    *user = text_of(accounts->token_user);
    return true;
}

/* Returns no text if libjwt fails. */
static struct text new_token(struct server *server, struct text user, struct token *token)
{
    struct error error;

    if (token_make(&server->accounts.key, user, clock_wall_us() / 1000000, server->accounts.token_s, token,
                   &error) != 0) {
        log_say(&server->process.log, LOG_ERROR, "discard", "%s", error.text);
        return (struct text){0};
    }
    return text_of(token->text);
}

/* ---- pending writes ---- */

#define PENDING_WRITES_MAX     20000
#define PENDING_WRITES_WAIT_MS 30000 /* by then the client has retried or left */

/* A client that waits for the acknowledgement of a write. */
struct pending_write {
    char request_id[UUID_LENGTH + 1];
    enum chat_service service;
    enum chat_encoding encoding;
    bool has_client_id;                   /* the client chose the id, so the answer repeats it */
    char login_user[NAME_MAX_LENGTH + 1]; /* the user who gets a token in the answer, or "" */
    uint64_t since_ms;
    size_t count;
    struct text frames[ZMQ_FRAMES_MAX]; /* the bytes follow the struct */
    UT_hash_handle hh;
};

static struct pending_write *find_pending(const struct server *server, struct text request_id)
{
    struct pending_write *pending;

    HASH_FIND(hh, server->pending_writes, request_id.bytes, request_id.length, pending);
    return pending;
}

/* Accepts NULL. */
static void forget_pending(struct server *server, struct pending_write *pending)
{
    if (pending == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer misses that the last item frees the table */
    HASH_DEL(server->pending_writes, pending);
    free(pending);
}

void server_forget_pending_writes(struct server *server, bool all)
{
    uint64_t now_ms = server_rules_ms(server);
    struct pending_write *pending = server->pending_writes; /* the oldest is first */

    while (pending != NULL && (all || now_ms - pending->since_ms >= PENDING_WRITES_WAIT_MS)) {
        struct pending_write *next = pending->hh.next;
        forget_pending(server, pending);
        pending = next;
    }
}

static struct chat_message answer_to(const struct pending_write *pending)
{
    struct text request_id = {pending->request_id, pending->has_client_id ? UUID_LENGTH : 0};

    return (struct chat_message){.service = pending->service,
                                 .encoding = pending->encoding,
                                 .request_id = request_id,
                                 .status = STATUS_OK};
}

void server_refuse_pending_writes(struct server *server, const char *why)
{
    for (struct pending_write *pending = server->pending_writes; pending != NULL;
         pending = pending->hh.next) {
        if (!is_applied(server, text_of(pending->request_id))) {
            struct chat_message answer = answer_to(pending);
            answer = chat_message_refusal(&answer, why);
            refusal_set_outcome(&answer, true); /* a backup may have the change */
            server_send(server, &server->clients, pending->frames, pending->count, &answer, CHAT_ANSWER);
        }
    }
    server_forget_pending_writes(server, true);
}

/* Registers the client for the answer. Returns NULL if the table is full. */
static struct pending_write *add_pending(struct server *server, const struct client_request *request,
                                         struct text request_id)
{
    const struct chat_message *message = request->message;
    size_t count = request->count - 1;

    forget_pending(server, find_pending(server, request_id)); /* a retry may have a new envelope */
    if (HASH_COUNT(server->pending_writes) >= PENDING_WRITES_MAX) {
        return NULL;
    }
    struct pending_write *pending = memory_new(sizeof *pending + texts_length(request->frames, count));
    *pending = (struct pending_write){.service = message->service,
                                      .encoding = message->encoding,
                                      .has_client_id = message->request_id.length > 0,
                                      .since_ms = server_rules_ms(server),
                                      .count = count};
    memcpy(pending->request_id, request_id.bytes, UUID_LENGTH);
    if (message->service == SERVICE_LOGIN && server->accounts.on) {
        memcpy(pending->login_user, message->user.bytes, message->user.length);
    }
    texts_copy(pending->frames, (char *)(pending + 1), request->frames, count);
    HASH_ADD(hh, server->pending_writes, request_id, UUID_LENGTH, pending);
    return pending;
}

void server_answer_write(struct server *server, struct change *change)
{
    struct pending_write *pending = find_pending(server, change->request_id);
    struct token token;

    if (pending == NULL) {
        return;
    }
    struct chat_message answer = answer_to(pending);
    server_trace_reply(server, change);
    /* The token is for the user who logged in. change->user may differ, if a client has reused another user's
     * request id. */
    if (pending->login_user[0] != '\0') {
        answer.token = new_token(server, text_of(pending->login_user), &token);
    }
    if (pending->has_client_id && (change->type == CHANGE_LOGIN || change->type == CHANGE_SUBSCRIBE)) {
        answer.seq = change->seq; /* the client's reader starts here */
        answer.after_id = id_before_change(&server->chat, change);
    }
    server_send(server, &server->clients, pending->frames, pending->count, &answer, CHAT_ANSWER);
    server_depends_on(server, change->seq);
    forget_pending(server, pending);
}

/* ---- writes ---- */

/* Submits a write at the leader. */
static void submit_write(struct server *server, const struct client_request *request, struct change change)
{
    struct replication_actions actions = {0};
    struct uuid id = id_of(request);
    struct error error;

    if (server->disk != DISK_WRITABLE) {
        refuse(server, request, server_refusal_reason(server));
        return;
    }
    change.request_id = text_of(id.text);
    struct pending_write *pending = add_pending(server, request, change.request_id);
    if (pending == NULL) {
        refuse(server, request, "too many wait already");
        return;
    }
    change.timestamp_ms = server_now_ms(server);
    change.clock = lamport_send(&server->process.clock);
    if (replication_submit(&server->replication, &change, &actions, &error) != 0) {
        forget_pending(server, pending);
        refuse(server, request, error.text);
    }
    server_do_replication(server, &actions);
}

/* Returns true if this server may accept writes now. */
static bool server_leads(const struct server *server)
{
    return server->mode->may_serve(server) && replication_leads(&server->replication);
}

/* Forwards a request to the leader, unless a backup has forwarded it already. */
static bool forward(struct server *server, const struct client_request *request)
{
    return !request->forwarded && server_forward(server, request->frames, request->count);
}

static void forward_or_refuse(struct server *server, const struct client_request *request)
{
    if (!forward(server, request)) {
        refuse(server, request, server_refusal_reason(server));
    }
}

/* Without a known leader, the answer may be stale. */
static void forward_or_read(struct server *server, const struct client_request *request)
{
    if (forward(server, request)) {
        return;
    }
    if (server->replication.awaited != 0) { /* the leader may be about to reconnect */
        refuse(server, request, CHAT_NO_PRIMARY);
    } else {
        answer_read(server, request);
    }
}

/* A backup learns a little later than the primary that a message is committed. */
static bool backup_can_answer(const struct server *server, const struct chat_message *read)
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

static void answer_request(struct server *server, const struct client_request *request)
{
    struct change change;
    bool writes = change_from_request(request->message, &change);
    bool leads = server_leads(server);

    if (leads && !chat_message_is_check(request->message)) { /* an idle chat needs no clock rounds */
        server_count_message(server);
    }
    if (request->message->service == SERVICE_REGISTER) {
        refuse(server, request, "this chat has no passwords: login is all");
    } else if (writes && leads) {
        submit_write(server, request, change);
    } else if (writes) {
        forward_or_refuse(server, request);
    } else if (request->forwarded && !leads) { /* a newer primary may have later changes */
        refuse(server, request, CHAT_NO_PRIMARY);
    } else if (leads || backup_can_answer(server, request->message)) {
        answer_read(server, request);
    } else {
        forward_or_read(server, request);
    }
}

/* ---- passwords ---- */

/* With ACCOUNTS=passwords, the leader hashes the password of `register` and `login` in another thread
 * (passwords.c). Afterwards the server checks that it still leads. The content of these requests is never
 * logged. */

#define PASSWORD_REQUEST_MAX 16384 /* bytes */

/* A request whose password is being hashed. */
struct password_request {
    struct password_request *prev, *next;
    struct password_task task;
    struct server *server;
    enum chat_service service;
    struct uuid id;
    char user[NAME_MAX_LENGTH + 1];
    size_t count;
    struct text frames[ZMQ_FRAMES_MAX]; /* the envelope and the request */
    char *bytes;                        /* the frames' content; owned */
};

/* A JSON request leaves a copy of its password in `unpacked`. */
static void wipe(struct chat_message *message)
{
    sodium_memzero(message->unpacked.bytes, message->unpacked.length);
}

static void free_frames(struct password_request *entry)
{
    sodium_memzero(entry->bytes, texts_length(entry->frames, entry->count));
    free(entry->bytes);
}

static void copy_frames(struct password_request *entry, const struct client_request *request)
{
    entry->count = request->count;
    entry->bytes = memory_new(texts_length(request->frames, request->count));
    texts_copy(entry->frames, entry->bytes, request->frames, request->count);
}

static void forget_entry(struct password_request *entry)
{
    DL_DELETE(entry->server->accounts.hashing, entry);
    free_frames(entry);
    free(entry);
}

static bool has_password(const struct password_task *task, struct text password)
{
    return task->length == password.length &&
           sodium_memcmp(task->password, password.bytes, password.length) == 0;
}

/* A retry receives the answer to the first attempt, so it must have the same password. */
static struct password_request *find_retry(struct password_request *entry, const struct chat_message *message,
                                           struct uuid id)
{
    for (; entry != NULL; entry = entry->next) {
        bool is_same_request = entry->service == message->service && strcmp(id.text, entry->id.text) == 0 &&
                               text_is(message->user, entry->user);
        if (is_same_request && has_password(&entry->task, message->password)) {
            return entry;
        }
    }
    return NULL;
}

/* Returns true after refusing a login that comes too soon after wrong passwords. */
static bool refuse_if_throttled(struct server *server, const struct client_request *request)
{
    uint64_t wait_ms =
        accounts_wait_ms(&server->accounts.tries, request->message->user, clock_monotonic_ms());
    char why[80];

    if (wait_ms > 0) {
        snprintf(why, sizeof why, "too many wrong passwords: try again in %" PRIu64 " s",
                 (wait_ms + 999) / 1000);
        refuse(server, request, why);
    }
    return wait_ms > 0;
}

static void finish_password_request(struct server *server, const struct client_request *request,
                                    const struct password_task *task)
{
    struct change change;

    (void)change_from_request(request->message, &change);
    if (!server_leads(server)) {
        refuse(server, request, CHAT_NO_PRIMARY);
    } else if (task->no_memory) {
        refuse(server, request, "no memory for that at this moment");
    } else if (change.type == CHANGE_REGISTER) {
        change.body = text_of(task->hash);
        submit_write(server, request, change);
    } else if (!refuse_if_throttled(server, request)) {
        /* The delay is checked again here, or parallel guesses would bypass it. */
        accounts_record(&server->accounts.tries, change.user, task->succeeded, clock_monotonic_ms());
        if (task->succeeded) {
            submit_write(server, request, change);
        } else { /* one text for both causes, so that it does not reveal which users exist */
            refuse(server, request, CHAT_WRONG_PASSWORD);
        }
    }
}

static void on_password_checked(struct password_task *task)
{
    struct password_request *entry = container_of(task, struct password_request, task);
    struct chat_process *process = &entry->server->process;
    const struct client_request request = {&process->received, entry->frames, entry->count};

    if (!process->leaving &&
        process_decode(process, CHAT_REQUEST, entry->frames[entry->count - 1], NULL) == 0) {
        finish_password_request(entry->server, &request, task);
    }
    wipe(&process->received);
    forget_entry(entry);
}

/* Queues the password for hashing. on_password_checked continues with the request. */
static void check_password(struct server *server, const struct client_request *request)
{
    const struct chat_message *message = request->message;
    struct passwords *passwords = &server->accounts.passwords;
    const struct chat_topic *user = chat_find(server->chat.users, message->user);
    struct text hash = user != NULL && user->registered != NULL ? user->registered->body : (struct text){0};
    struct password_request *entry = memory_new(sizeof *entry);
    struct error error;

    *entry = (struct password_request){.server = server,
                                       .service = message->service,
                                       .id = id_of(request),
                                       .task.on_done = on_password_checked};
    text_copy(entry->user, sizeof entry->user, message->user);
    copy_frames(entry, request);
    DL_APPEND(server->accounts.hashing, entry);
    int code;
    if (message->service == SERVICE_REGISTER) {
        code = passwords_hash(passwords, &entry->task, message->password, &error);
    } else {
        code = passwords_compare(passwords, &entry->task, message->password, hash, &error);
    }
    if (code != 0) {
        forget_entry(entry);
        refuse(server, request, error.text);
    }
}

static void hear_password_request(struct server *server, const struct client_request *request)
{
    const struct chat_message *message = request->message;
    struct uuid id = id_of(request);
    struct password_request *retried = find_retry(server->accounts.hashing, message, id);
    bool registers = message->service == SERVICE_REGISTER;
    struct change change;

    if (message->password.length == 0) {
        refuse(server, request, CHAT_PASSWORD_NEEDED);
    } else if (request->frames[request->count - 1].length > PASSWORD_REQUEST_MAX) {
        refuse(server, request, "far more than a name and a password");
    } else if (!server_leads(server)) {
        forward_or_refuse(server, request);
    } else if (retried != NULL) { /* the retry may have a new envelope */
        free_frames(retried);
        copy_frames(retried, request);
    } else if (registers && is_applied(server, text_of(id.text)) && change_from_request(message, &change)) {
        submit_write(server, request, change); /* a retry needs no second hash */
    } else if (registers || !refuse_if_throttled(server, request)) {
        check_password(server, request);
    }
}

/* ---- entry points ---- */

static int open_key(struct token_key *key, const char *folder, struct error *error)
{
    const char *secret = config_text("JWT_SECRET", NULL);

    if (secret != NULL) {
        return token_key_from_text(key, text_of(secret), error);
    }
    if (folder == NULL) {
        return error_set(error, ERROR_CONFIG, "JWT_SECRET is not set: give all servers the same secret");
    }
    return token_key_from_folder(key, folder, error);
}

void server_open_accounts(struct server *server, const char *folder)
{
    static const char *const kinds[] = {"none", "passwords", NULL};
    struct chat_process *process = &server->process;
    struct server_accounts *accounts = &server->accounts;
    struct error error;

    accounts->on = process_read_choice(process, "ACCOUNTS", kinds) == 1;
    accounts->token_s = 3600 * process_read_int(process, "TOKEN_HOURS", 1, 24 * 366, 8);
    if (accounts->on) {
        process_require(process, passwords_open(&accounts->passwords, &process->runtime.loop, &error),
                        &error);
        randombytes_buf(&accounts->tries.seed, sizeof accounts->tries.seed);
        process_require(process, open_key(&accounts->key, folder, &error), &error);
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
        refuse(server, &request, error.text);
    } else if (server->mode == &server_shared && !server_leads(server)) { /* only the leader has data */
        refuse(server, &request, CHAT_NO_PRIMARY);
    } else if (server->accounts.on &&
               (message->service == SERVICE_REGISTER || message->service == SERVICE_LOGIN)) {
        hear_password_request(server, &request);
        wipe(message);
    } else if (!server->accounts.on || check_token(server, &request)) {
        answer_request(server, &request);
    }
}

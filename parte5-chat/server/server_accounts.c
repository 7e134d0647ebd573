/* ACCOUNTS=passwords: a client registers and logs in with a password, and gets a token for its other
 * requests. */
#include "parte5-chat/server/server.h"

#include "common/base/container_of.h"
#include "common/config.h"
#include "common/system/clock.h"
#include "parte5-chat/rules/accounts.h"
#include "parte5-chat/secrets/passwords.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

struct server_accounts {
    int64_t token_s; /* the lifetime of a token */
    struct token_key key;
    struct passwords passwords;
    struct accounts tries;
    struct password_request *hashing;     /* a list; owned */
    char token_user[NAME_MAX_LENGTH + 1]; /* the user of the current request's token */
};

/* ---- tokens ---- */

/* Every request except `register` and `login` needs a token and acts for its user. A request may omit the
 * user. Checks the token and stores its user in the request. Returns false after refusing the request. */
static bool check_token(struct server *server, const struct client_request *request)
{
    struct server_accounts *accounts = server->accounts;
    struct chat_message *message = request->message;
    struct text *user = message->service == SERVICE_MESSAGE ? &message->source : &message->user;

    if (!token_check(&accounts->key, message->token, clock_wall_us() / 1000000, accounts->token_user)) {
        server_refuse(server, request, CHAT_LOGIN_AGAIN);
        return false;
    }
    if (user->length > 0 && !text_is(*user, accounts->token_user)) {
        server_refuse(server, request, CHAT_FOREIGN_TOKEN);
        return false;
    }
    *user = text_of(accounts->token_user);
    return true;
}

struct text server_new_token(struct server *server, struct text user, struct token *token)
{
    struct error error;

    if (token_make(&server->accounts->key, user, clock_wall_us() / 1000000, server->accounts->token_s, token,
                   &error) != 0) {
        log_say(&server->process.log, LOG_ERROR, "discard", "%s", error.text);
        return (struct text){};
    }
    return text_of(token->text);
}

/* ---- passwords ---- */

/* The leader hashes the password of `register` and `login` in another thread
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
    DL_DELETE(entry->server->accounts->hashing, entry);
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
    for (; entry != nullptr; entry = entry->next) {
        bool is_same_request = entry->service == message->service && strcmp(id.text, entry->id.text) == 0 &&
                               text_is(message->user, entry->user);
        if (is_same_request && has_password(&entry->task, message->password)) {
            return entry;
        }
    }
    return nullptr;
}

/* Returns true after refusing a login that comes too soon after wrong passwords. */
static bool refuse_if_throttled(struct server *server, const struct client_request *request)
{
    uint64_t wait_ms =
        accounts_wait_ms(&server->accounts->tries, request->message->user, clock_monotonic_ms());
    char why[80];

    if (wait_ms > 0) {
        snprintf(why, sizeof why, CHAT_THROTTLED "%" PRIu64 " s", (wait_ms + 999) / 1000);
        server_refuse(server, request, why);
    }
    return wait_ms > 0;
}

/* True for a `register` whose id is new. With a known id it is a retry only if it has the stored password, so
 * it is checked like a login. */
static bool needs_new_hash(const struct server *server, const struct client_request *request)
{
    struct uuid id = client_request_id(request);

    return request->message->service == SERVICE_REGISTER && !server_has_applied(server, text_of(id.text));
}

static void check_password(struct server *server, const struct client_request *request);

static void finish_password_request(struct server *server, const struct client_request *request,
                                    const struct password_task *task)
{
    struct change change;

    (void)change_from_request(request->message, &change);
    if (change.type == CHANGE_REGISTER) {
        change.body = text_of(task->hash);
    }
    if (!server_leads(server)) {
        server_refuse(server, request, CHAT_NO_PRIMARY);
    } else if (task->no_memory) {
        server_refuse(server, request, CHAT_NO_MEMORY);
    } else if (needs_new_hash(server, request) != task->makes_hash) { /* the log has changed meanwhile */
        check_password(server, request);
    } else if (task->makes_hash) {
        server_submit_write(server, request, change);
    } else if (!refuse_if_throttled(server, request)) {
        /* The delay is checked again here, or parallel guesses would bypass it. */
        accounts_record(&server->accounts->tries, change.user, task->succeeded, clock_monotonic_ms());
        if (task->succeeded) {
            server_submit_write(server, request, change);
        } else if (change.type == CHANGE_REGISTER) {
            server_refuse_reused_id(server, request);
        } else { /* one text for both causes, so that it does not reveal which users exist */
            server_refuse(server, request, CHAT_WRONG_PASSWORD);
        }
    }
}

static void on_password_checked(struct password_task *task)
{
    struct password_request *entry = container_of(task, struct password_request, task);
    struct chat_process *process = &entry->server->process;
    const struct client_request request = {&process->received, entry->frames, entry->count};

    if (!process->leaving &&
        process_decode(process, CHAT_REQUEST, entry->frames[entry->count - 1], nullptr) == 0) {
        finish_password_request(entry->server, &request, task);
    }
    wipe(&process->received);
    forget_entry(entry);
}

/* Queues the password for hashing. on_password_checked continues with the request. */
static void check_password(struct server *server, const struct client_request *request)
{
    const struct chat_message *message = request->message;
    struct passwords *passwords = &server->accounts->passwords;
    const struct chat_topic *user = chat_find(server->chat.users, message->user);
    struct text hash =
        user != nullptr && user->registered != nullptr ? user->registered->body : (struct text){};
    struct password_request *entry = memory_new(sizeof *entry);
    struct error error;

    *entry = (struct password_request){.server = server,
                                       .service = message->service,
                                       .id = client_request_id(request),
                                       .task.on_done = on_password_checked};
    text_copy(entry->user, sizeof entry->user, message->user);
    copy_frames(entry, request);
    DL_APPEND(server->accounts->hashing, entry);
    int code;
    if (needs_new_hash(server, request)) {
        code = passwords_hash(passwords, &entry->task, message->password, &error);
    } else {
        code = passwords_compare(passwords, &entry->task, message->password, hash, &error);
    }
    if (code != 0) {
        forget_entry(entry);
        server_refuse(server, request, error.text);
    }
}

static void hear_password_request(struct server *server, const struct client_request *request)
{
    const struct chat_message *message = request->message;
    struct uuid id = client_request_id(request);
    struct password_request *retried = find_retry(server->accounts->hashing, message, id);

    if (message->password.length == 0) {
        server_refuse(server, request, CHAT_PASSWORD_NEEDED);
    } else if (request->frames[request->count - 1].length > PASSWORD_REQUEST_MAX) {
        server_refuse(server, request, CHAT_LOGIN_TOO_LONG);
    } else if (!server_leads(server)) {
        server_forward_or_refuse(server, request);
    } else if (retried != nullptr) { /* the retry may have a new envelope */
        free_frames(retried);
        copy_frames(retried, request);
    } else if (needs_new_hash(server, request) || !refuse_if_throttled(server, request)) {
        check_password(server, request);
    }
}

/* ---- entry points ---- */

static int open_key(struct token_key *key, const char *folder, struct error *error)
{
    const char *secret = config_text("JWT_SECRET", nullptr);

    if (secret != nullptr) {
        return token_key_from_text(key, text_of(secret), error);
    }
    if (folder == nullptr) {
        return error_set(error, ERROR_CONFIG, "JWT_SECRET is not set: give all servers the same secret");
    }
    return token_key_from_folder(key, folder, error);
}

void server_open_accounts(struct server *server, const char *folder)
{
    static const char *const kinds[] = {"none", "passwords", nullptr};
    static struct server_accounts accounts;
    struct chat_process *process = &server->process;
    bool has_passwords = process_read_choice(process, "ACCOUNTS", kinds) == 1;
    struct error error;

    accounts.token_s = 3600 * process_read_int(process, "TOKEN_HOURS", 1, 24 * 366, 8);
    if (log_begin(&process->log, LOG_DEBUG, "accounts")) { /* the demo's clients need the same setting */
        log_string(&process->log, "accounts", kinds[has_passwords]);
        log_end(&process->log);
    }
    if (has_passwords) {
        server->accounts = &accounts;
        process_require(process, passwords_open(&accounts.passwords, &process->runtime.loop, &error), &error);
        randombytes_buf(&accounts.tries.seed, sizeof accounts.tries.seed);
        process_require(process, open_key(&accounts.key, folder, &error), &error);
    }
}

void server_check_accounts(struct server *server)
{
    struct error error;

    if (server->accounts != nullptr) {
        return;
    }
    for (const struct chat_topic *user = server->chat.users; user != nullptr; user = user->hh.next) {
        if (user->registered != nullptr) {
            error_set(&error, ERROR_CONFIG,
                      "this chat has passwords: start this server with ACCOUNTS=passwords");
            server_exit(server, &error);
        }
    }
}

void server_close_accounts(struct server *server)
{
    if (server->accounts != nullptr) {
        passwords_close(&server->accounts->passwords);
    }
}

bool server_admit(struct server *server, const struct client_request *request)
{
    enum chat_service service = request->message->service;

    if (server->accounts == nullptr) {
        return true;
    }
    if (service == SERVICE_REGISTER || service == SERVICE_LOGIN) {
        hear_password_request(server, request);
        wipe(request->message);
        return false;
    }
    return check_token(server, request);
}

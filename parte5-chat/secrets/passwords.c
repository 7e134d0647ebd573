#include "parte5-chat/secrets/passwords.h"

#include "common/base/container_of.h"

#include <assert.h>
#include <sodium.h>
#include <utlist.h>

static_assert(PASSWORD_HASH_SIZE == crypto_pwhash_STRBYTES, "an encoded hash must fit");

static const unsigned long long operations = crypto_pwhash_OPSLIMIT_INTERACTIVE;
static const size_t memory = crypto_pwhash_MEMLIMIT_INTERACTIVE;

int passwords_open(struct passwords *passwords, uv_loop_t *loop, struct error *error)
{
    unsigned char random[32];

    *passwords = (struct passwords){.loop = loop};
    if (sodium_init() < 0) {
        return error_set(error, ERROR_PROCESS, "libsodium cannot start");
    }
    randombytes_buf(random, sizeof random);
    if (crypto_pwhash_str_alg(passwords->decoy, (const char *)random, sizeof random, operations, memory,
                              crypto_pwhash_ALG_ARGON2ID13) != 0) {
        return error_set(error, ERROR_PROCESS, "not enough memory: hashing a password needs %zu MiB",
                         memory >> 20);
    }
    return 0;
}

/* ---- in a thread of the pool ---- */

static bool read_base64(struct text text, unsigned char *bytes, size_t size)
{
    size_t length = 0;

    return sodium_base642bin(bytes, size, text.bytes, text.length, nullptr, &length, nullptr,
                             sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0 &&
           length == size;
}

/* Recomputes "$argon2id$VERSION$COSTS$SALT$DIGEST". crypto_pwhash_str_verify would do that, but
 * libsodium 1.0.18 reports a lack of memory there exactly like a wrong password. */
static void compare(struct password_task *task)
{
    struct text rest = text_of(task->hash);
    unsigned char salt[crypto_pwhash_SALTBYTES];
    unsigned char stored[32];
    unsigned char computed[sizeof stored];

    for (int field = 0; field < 4; field++) {
        (void)text_take(&rest, '$');
    }
    if (read_base64(text_take(&rest, '$'), salt, sizeof salt) && read_base64(rest, stored, sizeof stored)) {
        task->no_memory = crypto_pwhash(computed, sizeof computed, task->password, task->length, salt,
                                        operations, memory, crypto_pwhash_ALG_ARGON2ID13) != 0;
        task->succeeded = !task->no_memory && sodium_memcmp(computed, stored, sizeof stored) == 0;
    }
}

static void work(uv_work_t *request)
{
    struct password_task *task = container_of(request, struct password_task, request);

    if (task->makes_hash) {
        task->succeeded = crypto_pwhash_str_alg(task->hash, task->password, task->length, operations, memory,
                                                crypto_pwhash_ALG_ARGON2ID13) == 0;
        task->no_memory = !task->succeeded;
    } else {
        compare(task);
    }
}

/* ---- on the loop ---- */

static void start_next(struct passwords *passwords);

static void finish(struct password_task *task)
{
    sodium_memzero(task->password, sizeof task->password);
    task->on_done(task);
}

static void on_worked(uv_work_t *request, int status)
{
    struct password_task *task = container_of(request, struct password_task, request);
    struct passwords *passwords = task->passwords;

    (void)status; /* running tasks are never cancelled */
    passwords->running--;
    finish(task);
    start_next(passwords);
}

static void start_next(struct passwords *passwords)
{
    while (passwords->waiting != nullptr && passwords->running < PASSWORDS_AT_ONCE) {
        struct password_task *task = passwords->waiting;
        DL_DELETE(passwords->waiting, task);
        passwords->waiting_count--;
        passwords->running++;
        (void)uv_queue_work(passwords->loop, &task->request, work, on_worked); /* cannot fail */
    }
}

static int start(struct passwords *passwords, struct password_task *task, struct text password,
                 struct error *error)
{
    assert(password.length <= CHAT_PASSWORD_MAX); /* the decoder refuses a longer one */
    if (passwords->waiting_count == PASSWORDS_WAITING) {
        return error_set(error, ERROR_FULL, "too many wait already");
    }
    memcpy(task->password, password.bytes, password.length);
    task->length = password.length;
    task->passwords = passwords;
    DL_APPEND(passwords->waiting, task);
    passwords->waiting_count++;
    start_next(passwords);
    return 0;
}

int passwords_hash(struct passwords *passwords, struct password_task *task, struct text password,
                   struct error *error)
{
    task->makes_hash = true;
    return start(passwords, task, password, error);
}

int passwords_compare(struct passwords *passwords, struct password_task *task, struct text password,
                      struct text hash, struct error *error)
{
    task->makes_hash = false;
    memset(task->hash, 0, sizeof task->hash);
    if (hash.length > 0 && hash.length < sizeof task->hash) {
        memcpy(task->hash, hash.bytes, hash.length);
    }
    /* A hash with other cost parameters could demand any amount of memory. */
    if (crypto_pwhash_str_needs_rehash(task->hash, operations, memory) != 0) {
        memcpy(task->hash, passwords->decoy, sizeof task->hash);
    }
    return start(passwords, task, password, error);
}

void passwords_close(struct passwords *passwords)
{
    while (passwords->waiting != nullptr) {
        struct password_task *task = passwords->waiting;
        DL_DELETE(passwords->waiting, task);
        passwords->waiting_count--;
        finish(task);
    }
}

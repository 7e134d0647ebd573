/* The process of the reference server. It answers by the rule in rules/reference.c and stores the ranks.
 *
 *     rank {user}       -> {rank}
 *     list {}           -> {list: [{name, rank}]}, the live ones
 *     heartbeat {user}  -> {}, or erro: ask for a rank first
 *
 * DATA_DIR/ranks.txt has one name per line, in order of the first ranks. A new name is flushed before its
 * rank is sent. The ranks of RETURNING_RANK=new are not stored: after a restart, the first ranks apply again.
 */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "parte5-chat/process/bad_network.h"
#include "parte5-chat/process/members.h"
#include "parte5-chat/rules/identity.h"
#include "parte5-chat/rules/reference.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define RANKS_FILE_MAX (64 * 1024) /* bytes */

/* The connection of a server whose heartbeat has named the served chat. */
struct holder {
    char address[ENVELOPE_ADDRESS_MAX];
    size_t length; /* 0 for any other server */
};

struct reference_process {
    struct chat_process process;
    struct zmq_socket servers;
    struct bad_network network; /* applies to messages from the servers */
    struct reference rule;
    uint64_t heard;                /* the set of servers that have contacted this process */
    char path[512];                /* DATA_DIR/ranks.txt */
    char warning[CHAT_REASON_MAX]; /* the text of the last answer about different SERVERS */

    /* The first chat that a heartbeat has named, until no heartbeat names it for a timeout, or all its
     * holders have disconnected (identity.c). */
    struct uuid served_chat;
    uint64_t served_until_ms;
    struct holder holders[SERVERS_MAX + 1]; /* by number */

    /* By number: the names in SERVERS, as each server reports them. */
    char server_lists[SERVERS_MAX + 1][MEMBERS_NAMES_MAX];
};

/* ---- ranks.txt ---- */

/* `reason` is 0 or an errno. */
static int file_result(const struct reference_process *reference, int reason, struct error *error)
{
    if (reason != 0) {
        return error_set_errno(error, ERROR_FILE, reason,
                               "the record of ranks, %.200s, cannot be read or written", reference->path);
    }
    return 0;
}

static int write_ranks(const struct reference_process *reference, struct error *error)
{
    struct buffer lines = {};

    for (unsigned i = 0; i < reference->rule.count; i++) {
        buffer_add_format(&lines, "%s\n", reference->rule.servers[i].name);
    }
    int reason = file_replace(reference->path, buffer_text(&lines), 0666);
    buffer_free(&lines);
    return file_result(reference, reason, error);
}

static bool has_whole_line(struct text text)
{
    return text.length > 0 && memchr(text.bytes, '\n', text.length) != nullptr;
}

/* Ignores a last line that a crash of an earlier version cut off. That rank was never sent to a server. */
static int read_ranks(struct reference_process *reference, struct error *error)
{
    struct buffer lines = {};
    int reason = file_read(reference->path, RANKS_FILE_MAX, &lines);
    struct text rest = buffer_text(&lines);
    int code;

    if (reason == ENOENT) {
        code = write_ranks(reference, error); /* creates the empty file */
    } else {
        code = file_result(reference, reason, error);
    }
    for (int line = 1; code == 0 && has_whole_line(rest); line++) {
        struct error cause;
        int rank = reference_register(&reference->rule, text_take(&rest, '\n'), &cause);
        if (rank < 0) {
            code = error_set(error, ERROR_FILE, "%.200s is damaged in line %d", reference->path, line);
            error_because_of(error, &cause);
        } else if (rank != line) {
            code = error_set(error, ERROR_FILE, "%.200s: the name of rank %d appears twice", reference->path,
                             rank);
        }
    }
    buffer_free(&lines);
    return code;
}

/* Returns the server's number, or an error. A new name counts only if it reaches the disk. */
static int register_server(struct reference_process *reference, struct text name, struct error *error)
{
    unsigned before = reference->rule.count;
    int number = reference_register(&reference->rule, name, error);

    if (reference->rule.count > before && write_ranks(reference, error) != 0) {
        reference->rule.count--;
        reference->rule.last_rank--;
        return ERROR_FILE;
    }
    return number;
}

/* Ranks the servers of SERVERS by their positions there. A list that is refused leaves the file unchanged. */
static int rank_members(struct reference_process *reference, struct error *error)
{
    struct chat_members members = {};

    if (config_text("SERVERS", nullptr) == nullptr) {
        return 0;
    }
    unsigned before = reference->rule.count;
    int code = members_read(&members, nullptr, error);

    for (unsigned i = 1; code == 0 && i <= members.count; i++) {
        int rank = reference_register(&reference->rule, text_of(members.items[i].name), error);
        if (rank < 0) {
            code = rank;
        } else if (rank != (int)i) {
            code = error_set(error, ERROR_CONFIG,
                             "%s is number %u in SERVERS, but %.150s gives it rank %d: correct SERVERS, or "
                             "delete that file",
                             members.items[i].name, i, reference->path, rank);
        }
    }
    return code == 0 && reference->rule.count > before ? write_ranks(reference, error) : code;
}

/* ---- the chat that is being served ---- */

/* Returns its id, or an empty text. */
static struct text served_chat(const struct reference_process *reference)
{
    return text_of(clock_monotonic_ms() < reference->served_until_ms ? reference->served_chat.text : "");
}

static void hear_chat(struct reference_process *reference, struct text address,
                      const struct chat_message *heartbeat)
{
    if (heartbeat->chat_id.length == 0 || identity_differs(heartbeat->chat_id, served_chat(reference))) {
        return;
    }
    text_copy(reference->served_chat.text, sizeof reference->served_chat.text, heartbeat->chat_id);
    reference->served_until_ms = clock_monotonic_ms() + reference->rule.timeout_ms;

    struct holder *holder =
        &reference->holders[reference_register(&reference->rule, heartbeat->user, nullptr)];
    memcpy(holder->address, address.bytes, address.length);
    holder->length = address.length;
}

static struct text address_of(const struct holder *holder)
{
    return (struct text){holder->address, holder->length};
}

/* A ROUTER reports a closed connection only when it sends. So this function repeats the answer to `rank`,
 * which changes nothing at a live server. */
static bool is_connected(struct reference_process *reference, unsigned number)
{
    struct chat_message answer = {SERVICE_RANK, .status = STATUS_OK,
                                  .rank = reference->rule.servers[number - 1].rank};
    const struct text frames[] = {address_of(&reference->holders[number]), text_of(""),
                                  process_encode(&reference->process, &answer, CHAT_ANSWER)};

    return zmq_socket_send(&reference->servers, frames, COUNT_OF(frames), nullptr) != ERROR_NETWORK;
}

/* `asker` is the address of the current request, and so needs no test. */
static bool has_connected_holder(struct reference_process *reference, struct text asker)
{
    for (unsigned number = 1; number <= reference->rule.count; number++) {
        if (text_equal(address_of(&reference->holders[number]), asker)) {
            return true;
        }
    }
    for (unsigned number = 1; number <= reference->rule.count; number++) {
        if (reference->holders[number].length > 0 && is_connected(reference, number)) {
            return true;
        }
    }
    return false;
}

/* ---- requests ---- */

static void add_server(struct reference_process *reference, unsigned number, const char *reason)
{
    struct log *log = &reference->process.log;

    log_text(log, "server", reference_name(&reference->rule, number));
    log_int(log, "rank", reference->rule.servers[number - 1].rank);
    log_string(log, "reason", reason);
}

/* Logs that a server has entered the list. The rule lists all known servers for a while after its start, so a
 * server's first contact also counts. */
static void log_arrival(struct reference_process *reference, unsigned number, uint64_t listed_before)
{
    struct log *log = &reference->process.log;
    bool is_news = !(listed_before & reference->heard & SERVER_BIT(number));

    reference->heard |= SERVER_BIT(number);
    if (is_news && log_begin(log, LOG_INFO, "connect")) {
        add_server(reference, number, "heartbeat");
        log_sentence(log, "%s is alive", reference->rule.servers[number - 1].name);
        log_end(log);
    }
}

/* Logs that a server has left the list. Our servers report their SERVERS, and send several heartbeats within
 * the time-out. The assignment gives no interval, so a third-party server may still be alive. */
static void log_departure(struct reference_process *reference, unsigned number)
{
    struct log *log = &reference->process.log;
    const char *name = reference->rule.servers[number - 1].name;

    if (!(reference->heard & SERVER_BIT(number))) {
        log_say(log, LOG_INFO, "connect", "waiting for %s", name);
    } else if (log_begin(log, LOG_WARNING, "disconnect")) {
        add_server(reference, number, N_("no heartbeat"));
        if (reference->server_lists[number][0] != '\0') {
            log_sentence(log, "%s counts as dead", name);
        } else {
            log_sentence(log,
                         "%s counts as dead: if its heartbeats are more than %llu ms apart, raise "
                         "HEARTBEAT_TIMEOUT_MS",
                         name, (unsigned long long)reference->rule.timeout_ms);
        }
        log_end(log);
    }
}

static int answer_rank(struct reference_process *reference, struct text name, struct chat_message *answer,
                       struct error *error)
{
    int number = register_server(reference, name, error);

    if (number < 1) {
        return number;
    }
    answer->rank = reference->rule.servers[number - 1].rank;
    return 0;
}

static void answer_list(const struct reference *rule, struct chat_ranks *list)
{
    uint64_t alive = reference_list(rule);

    for (unsigned number = 1; number <= rule->count; number++) {
        if (alive & SERVER_BIT(number)) {
            *memory_add(list->items, list->count, list->capacity) =
                (struct chat_rank){reference_name(rule, number), rule->servers[number - 1].rank};
        }
    }
}

/* Warns a server if a live server, even one of the same name, has other SERVERS. The two would form separate
 * chats at one broker, or wait for each other. */
static void compare_lists(struct reference_process *reference, unsigned number, struct text list,
                          struct chat_message *answer)
{
    uint64_t alive = reference_list(&reference->rule);

    if (list.length == 0 || list.length >= MEMBERS_NAMES_MAX) {
        return; /* a third-party server */
    }
    for (unsigned i = 1; i <= reference->rule.count; i++) {
        struct text other = text_of(reference->server_lists[i]);
        if ((alive & SERVER_BIT(i)) && other.length > 0 && !text_equal(other, list)) {
            const char *warning =
                STRING_OF(N_("SERVERS differs: here it has %.*s, but a live %s has %s"), (int)list.length,
                          list.bytes, reference->rule.servers[i - 1].name, reference->server_lists[i]);
            text_copy(reference->warning, sizeof reference->warning, text_of(warning));
            text_make_printable(reference->warning); /* a name may have been cut */
            answer->description = text_of(reference->warning);
        }
    }
    text_copy(reference->server_lists[number], MEMBERS_NAMES_MAX, list);
}

static int answer_request(struct reference_process *reference, struct text address,
                          const struct chat_message *request, struct chat_message *answer,
                          struct error *error)
{
    switch (request->service) {
    case SERVICE_RANK:
        return answer_rank(reference, request->user, answer, error);
    case SERVICE_LIST:
        answer_list(&reference->rule, &answer->list);
        answer->timeout_ms = (int64_t)reference_list_timeout(&reference->rule);
        if (served_chat(reference).length > 0 && !has_connected_holder(reference, address)) {
            reference->served_until_ms = 0;
        }
        answer->chat_id = served_chat(reference);
        return 0;
    case SERVICE_HEARTBEAT:
        if (!reference_heartbeat(&reference->rule, request->user)) {
            return error_set(error, ERROR_FIELD_VALUE, "user: has no rank yet");
        }
        hear_chat(reference, address, request);
        return 0;
    default:
        return error_set(error, ERROR_FIELD_VALUE, "service: \"%s\" is not one of the reference server's",
                         chat_service_name(request->service));
    }
}

static void on_frames(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct reference_process *reference = container_of(socket, struct reference_process, servers);
    struct chat_process *process = &reference->process;
    const struct chat_message *request = &process->received;
    struct error error;
    int code = process_decode(process, CHAT_REQUEST, frames[count - 1], &error);
    struct chat_message answer = chat_message_answer(request, STATUS_OK);
    uint64_t alive_before = reference_list(&reference->rule);

    if (code == 0) {
        code = envelope_check(frames, count, &error);
    }
    if (code != 0) {
        process_discard(process, &error, "a server");
    } else {
        process_follow(process, frames[count - 1]);
        code = answer_request(reference, frames[0], request, &answer, &error);
    }
    if (code != 0) {
        answer = chat_message_refusal(request, error.text);
    } else if (request->service != SERVICE_LIST) {
        unsigned number = (unsigned)reference_register(&reference->rule, request->user, nullptr);
        log_arrival(reference, number, alive_before);
        compare_lists(reference, number, request->message, &answer);
    }
    struct text bytes = process_encode(process, &answer, CHAT_ANSWER);
    process_trace_sent(process, &answer, bytes);
    process_answer(socket, frames, count, bytes);
    chat_message_free(&answer);
}

/* A `list` request names no sender, so faults do not apply to it. Blocking the heartbeats is enough for a
 * partition. */
static void on_request(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct reference_process *reference = container_of(socket, struct reference_process, servers);
    const struct chat_message *request = &reference->process.received;

    if (bad_network_is_bad(&reference->network) &&
        process_decode(&reference->process, CHAT_REQUEST, frames[count - 1], nullptr) == 0 &&
        request->user.length > 0) {
        bad_network_receive(&reference->network, request->user, socket, frames, count);
    } else {
        on_frames(socket, frames, count);
    }
}

/* ---- the process ---- */

static void on_tick(struct chat_process *process, uint64_t)
{
    struct reference_process *reference = container_of(process, struct reference_process, process);
    uint64_t before = reference_list(&reference->rule);

    reference_tick(&reference->rule, fault_watch_now(&reference->network.watch));
    uint64_t departed = before & ~reference_list(&reference->rule);
    for (unsigned number = 1; number <= reference->rule.count; number++) {
        if (departed & SERVER_BIT(number)) {
            log_departure(reference, number);
        }
    }
}

static void on_leave(struct chat_process *process)
{
    bad_network_close(&container_of(process, struct reference_process, process)->network);
}

int reference_main(void)
{
    static const char *const returning_ranks[] = {"same", "new", nullptr};
    static struct reference_process reference = {
        .process = {.role = "reference", .on_tick = on_tick, .on_leave = on_leave},
        .servers = {.on_message = on_request, .on_malformed = on_request},
        .network = {.on_frames = on_frames}};
    const struct zmq_options servers = {.type = ZMQ_ROUTER, .linger_ms = PROCESS_LINGER_MS};
    struct chat_process *process = &reference.process;
    const char *folder = config_text("DATA_DIR", "data/reference");
    int64_t timeout_ms = process_read_int(process, "HEARTBEAT_TIMEOUT_MS", 100, 3600000, 3000);
    struct error error;
    bool demotes = process_read_choice(process, "RETURNING_RANK", returning_ranks) == 1;

    signal(SIGXFSZ, SIG_IGN); /* treat a file size limit as a full disk */
    process_open(process);
    reference_init(&reference.rule, (uint64_t)timeout_ms, clock_monotonic_ms());
    reference.rule.demotes = demotes;
    snprintf(reference.path, sizeof reference.path, "%.480s/ranks.txt", folder);
    process_require(process, directory_make_private(folder, "DATA_DIR", &error), &error);
    process_require(process, read_ranks(&reference, &error), &error);
    process_require(process, rank_members(&reference, &error), &error);
    bad_network_open(&reference.network, process, NAME_OF_REFERENCE);
    process_listen(process, &reference.servers, servers, "REFERENCE_PORT", 5559);
    process_run(process);
    return EXIT_SUCCESS;
}

/* `parte5 give-up`: tells the servers to stop waiting for servers that are lost for good
 * (rules/replication_sets.c).
 *
 * It first asks the named servers for the time, and stops if one answers. Then it asks the other servers to
 * give them up. A server that waits for them, to take over or to recover, agrees; the rest refuse.
 *
 * The end of a recovery may lead to a takeover that waits for the same servers. So after the first agreement,
 * it repeats the request for a few seconds. */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/system/clock.h"
#include "parte5-chat/process/members.h"
#include "parte5-chat/process/process.h"
#include "parte5-chat/wire/refusal.h"

#include <stdio.h>
#include <stdlib.h>

#define ANSWER_MS 1500 /* the time that a live server has for an answer */
#define REPEAT_MS 500
#define REPEATS   10 /* together they outlast an election */

struct give_up {
    struct chat_process process;
    struct chat_members members;
    struct zmq_socket sockets[SERVERS_MAX + 1];
    struct buffer names; /* "server2,server3" */
    uint64_t named;      /* the same servers as a set */
    bool second_phase;
    bool has_agreement;
    unsigned repeats;
    uint64_t until_ms; /* the end of the current phase */
    char refusal[300]; /* the servers' reasons, one on each line */
};

/* Sends a request to the named servers, or to all the others, and starts the wait for their answers. */
static void ask(struct give_up *command, enum chat_service service, bool to_named)
{
    struct chat_message request = {.service = service, .message = buffer_text(&command->names)};
    const struct text frames[] = {text_of(""), process_encode(&command->process, &request, CHAT_REQUEST)};

    for (unsigned i = 1; i <= command->members.count; i++) {
        bool is_named = (command->named & SERVER_BIT(i)) != 0;
        if (is_named == to_named) {
            (void)zmq_socket_send(&command->sockets[i], frames, 2, nullptr);
        }
    }
    command->until_ms = clock_monotonic_ms() + ANSWER_MS;
}

static void on_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct give_up *command = container_of(socket->hub, struct give_up, process.hub);
    const char *name = command->members.items[socket - command->sockets].name;
    const struct chat_message *answer = &command->process.received;

    if (process_decode(&command->process, CHAT_ANSWER, frames[count - 1], nullptr) != 0 ||
        command->process.leaving) {
        return;
    }
    if (command->has_agreement) {
        if (answer->service != SERVICE_GIVE_UP) { /* a named server has returned */
            process_leave(&command->process);
        }
    } else if (answer->service != SERVICE_GIVE_UP) {
        fprintf(stderr, _("%s still answers, so it cannot be given up; it may be loading its files\n"), name);
        process_leave(&command->process);
    } else if (answer->status == STATUS_OK) {
        printf(_("%s no longer waits for %.*s.\n"
                 "Acknowledged writes that only they stored are lost to this chat.\n"
                 "If they return, they move these writes to a folder kept-... in their DATA_DIR.\n"),
               name, (int)command->names.length, command->names.bytes);
        command->has_agreement = true;
        command->until_ms = clock_monotonic_ms() + REPEAT_MS;
    } else {
        struct text why = refusal_reason(answer);
        size_t length = strlen(command->refusal);
        snprintf(command->refusal + length, sizeof command->refusal - length, "%s: %.*s\n", name,
                 (int)why.length, why.bytes);
    }
}

static void on_tick(struct chat_process *process, uint64_t now_ms)
{
    struct give_up *command = container_of(process, struct give_up, process);

    if (now_ms < command->until_ms) {
        return;
    }
    if (!command->second_phase) {
        command->second_phase = true;
        ask(command, SERVICE_GIVE_UP, false);
    } else if (!command->has_agreement) {
        fprintf(stderr, "%s%s", _("no server was given up\n"), command->refusal);
        process_leave(process);
    } else if (command->repeats++ < REPEATS) {
        ask(command, SERVICE_GIVE_UP, false);
        command->until_ms = now_ms + REPEAT_MS;
    } else {
        process_leave(process);
    }
}

static int read_names(struct give_up *command, char *const names[], size_t count, struct error *error)
{
    if (config_text("SERVERS", nullptr) == nullptr) {
        return error_set(error, ERROR_CONFIG, "SERVERS is not set: use the same value as the servers");
    }
    if (members_read(&command->members, nullptr, error) != 0) {
        return error->code;
    }
    for (size_t i = 0; i < count; i++) {
        unsigned number = members_find(&command->members, text_of(names[i]));
        if (number != NO_SERVER) { /* SERVERS may no longer list it */
            command->named |= SERVER_BIT(number);
        }
        buffer_add_string(&command->names, i > 0 ? "," : "");
        buffer_add_string(&command->names, names[i]);
    }
    if (command->names.length > CHAT_REASON_MAX) {
        return error_set(error, ERROR_TOO_LONG, "the list of names is too long");
    }
    return 0;
}

int give_up_main(char *const names[], size_t count)
{
    static struct give_up command = {.process = {.role = "give-up", .quiet = true, .on_tick = on_tick}};
    const struct zmq_options options = {.type = ZMQ_DEALER};
    struct error error;

    process_require(&command.process, read_names(&command, names, count, &error), &error);
    process_open(&command.process);
    for (unsigned i = 1; i <= command.members.count; i++) {
        command.sockets[i].on_message = on_answer;
        process_connect_to(&command.process, &command.sockets[i], options, &command.members.items[i].address);
    }
    ask(&command, SERVICE_CLOCK, true);
    process_run(&command.process);
    buffer_free(&command.names);
    return command.has_agreement ? EXIT_SUCCESS : EXIT_FAILURE;
}

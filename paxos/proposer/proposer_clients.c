/* POST /propose: the writes and reads of clients, from the request to the answer. */
#include "common/memory.h"
#include "paxos/proposer/proposer_process.h"
#include "paxos/wire/fields.h"
#include "paxos/wire/message_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define LIST_MAX          400   /* bytes of a list of identities */
#define WAIT_MS           10000 /* a client waits this long for a decision or a read */
#define WAIT_FULL_MS      1000  /* the same, while the disks of the acceptors are full */
#define OBSTACLE_PAUSE_MS 10000 /* between two logged obstacles */
#define READS_TOGETHER    256   /* so that a request stays small */
#define SLOW              2     /* heartbeats after which another learner is asked */

/* ---- obstacles ---- */

/* An obstacle is the reason why the cluster cannot serve clients. It is logged, and added to their error messages. */

/* Writes "[81524, 60312, ?]"; identity 0 is unknown. */
static void write_list(char *text, size_t size, const uint32_t *identities, uint32_t count)
{
    size_t length = 0;

    for (uint32_t i = 0; i < count && length < size; i++) {
        const char *before = i == 0 ? "[" : ", ";
        length += (size_t)(identities[i] == 0
                               ? snprintf(text + length, size - length, "%s?", before)
                               : snprintf(text + length, size - length, "%s%" PRIu32, before, identities[i]));
    }
    if (length < size) {
        snprintf(text + length, size - length, "]");
    }
}

static void explain_other_members(const struct proposer *role, struct error *error)
{
    const struct paxos_message *other = proposer_find_other(role);
    uint32_t identities[PAXOS_MEMBERS_MAX];
    char ours[LIST_MAX];
    char theirs[LIST_MAX];

    for (uint32_t i = 0; i < role->options.acceptors; i++) {
        identities[i] = role->answers[i + 1] != NULL ? role->answers[i + 1]->identity : 0;
    }
    if (other != NULL) {
        write_list(ours, sizeof ours, identities, role->options.acceptors);
        write_list(theirs, sizeof theirs, other->members->identities, other->members->count);
        error_set(error, ERROR_CONFIG,
                  "acceptor-%" PRIu32 " decides with the disks %s, and ACCEPTORS names %s: see paxos members",
                  other->from, theirs, ours);
    }
}

/* Explains OBSTACLE_SILENT with the names of the silent acceptors, or OBSTACLE_EMPTY with those that have new disks. */
static void explain_acceptors(const struct proposer *role, struct error *error)
{
    char names[160] = "";
    size_t length = 0;
    unsigned answers = 0;
    bool has_list = false;

    for (uint32_t i = 1; i <= role->options.acceptors; i++) {
        const struct paxos_message *answer = role->answers[i];
        bool is_new = answer != NULL && answer->standing == STANDING_NEW;
        answers += answer != NULL;
        has_list = has_list || (answer != NULL && answer->members != NULL);
        if ((role->obstacle == OBSTACLE_SILENT ? answer == NULL : is_new) && length < sizeof names) {
            length += (size_t)snprintf(names + length, sizeof names - length, "%sacceptor-%" PRIu32,
                                       length > 0 ? ", " : "", i);
        }
    }
    if (role->obstacle == OBSTACLE_EMPTY) {
        error_set(error, ERROR_CONFIG,
                  "other acceptors have a history, and the disk of %s is new: see paxos members", names);
    } else if (length > 0 && !has_list && answers >= members_majority(role->options.acceptors)) {
        error_set(error, ERROR_NETWORK,
                  "no answer from %s, and a new cluster begins when all its acceptors have answered", names);
    } else if (length > 0) {
        error_set(error, ERROR_NETWORK, "no answer from %s", names);
    }
}

/* Notes a learner's answer to a heartbeat. */
static void obstacle_note_learner(struct proposer_process *proposer, uint32_t learner,
                                  const struct peer_reply *reply)
{
    uint32_t bit = members_bit(learner);

    proposer->following &= ~bit;
    if (reply->status == HTTP_OK && text_is(reply->body, MESSAGE_JSON_STRANDED)) {
        proposer->stranded |= bit;
    } else if (reply->status == HTTP_OK) {
        proposer->stranded &= ~bit;
        proposer->following |= bit;
    }
}

/* True if a write could be decided, but no running learner could apply it. */
static bool obstacle_is_stranded(const struct proposer_process *proposer)
{
    return proposer->proposer.phase == PROPOSER_LEADS && proposer->stranded != 0 && proposer->following == 0;
}

/* Leaves `error` unchanged if there is no obstacle. */
static void write_obstacle(const struct proposer_process *proposer, struct error *error)
{
    const struct proposer *role = &proposer->proposer;

    if (proposer->full != 0) {
        uint32_t lowest = (uint32_t)__builtin_ctz(proposer->full);
        error_set(error, ERROR_FULL, "the disk of acceptor-%" PRIu32 " is full", lowest);
    } else if (obstacle_is_stranded(proposer)) {
        error_set(error, ERROR_CONFIG,
                  "the learners cannot catch up: start a learner or store that has the data, or delete the "
                  "data of all members to start afresh");
    } else if (role->obstacle == OBSTACLE_OTHERS) {
        explain_other_members(role, error);
    } else if (role->obstacle == OBSTACLE_LOST) {
        error_set(error, ERROR_CONFIG,
                  "nothing is on the disks of the acceptors, and proposers or learners know of decisions: "
                  "bring those disks back, or remove the data of all of them, too, to begin anew");
    } else if (role->obstacle == OBSTACLE_SILENT || role->obstacle == OBSTACLE_EMPTY) {
        explain_acceptors(role, error);
    }
}

/* True if no majority of acceptors can write. */
static bool obstacle_is_full(const struct proposer_process *proposer)
{
    uint32_t count = proposer->acceptors.count;

    return count - members_count(proposer->full) < members_majority(count);
}

static void obstacle_fail(struct proposer_process *proposer, struct http_exchange *exchange,
                          enum http_status status, const char *sentence)
{
    struct error why = {0};
    char explained[2 * sizeof why.text];

    write_obstacle(proposer, &why);
    snprintf(explained, sizeof explained, "%s (%s)", sentence, why.text);
    http_fail(exchange, status, why.code != ERROR_NONE ? explained : sentence);
}

/* Names an acceptor that is not counted because its disk is not in the member list. */
static void write_stranger(const struct proposer *role, struct error *error)
{
    for (uint32_t i = 1; role->members != NULL && i <= role->options.acceptors; i++) {
        if (role->answers[i] != NULL && !membership_has(role->members, i, role->answers[i]->identity)) {
            error_set(error, ERROR_CONFIG,
                      "acceptor-%" PRIu32
                      " is not counted: its disk is not the one that the others decide with, "
                      "see paxos members",
                      i);
            return;
        }
    }
}

/* Logs an obstacle that needs an operator, once. Its text may change while answers arrive, hence the pause. */
static void obstacle_tick(struct proposer_process *proposer, uint64_t now_ms)
{
    const struct proposer *role = &proposer->proposer;
    struct error error = {0};

    if (obstacle_is_stranded(proposer) || !role->leader_in_sight) {
        write_obstacle(proposer, &error);
    } else if (role->phase == PROPOSER_LEADS) {
        write_stranger(role, &error);
    }
    if (error.code == ERROR_CONFIG && now_ms >= proposer->obstacle_again_ms &&
        strcmp(error.text, proposer->obstacle_logged) != 0) {
        proposer->obstacle_again_ms = now_ms + OBSTACLE_PAUSE_MS;
        snprintf(proposer->obstacle_logged, sizeof proposer->obstacle_logged, "%s", error.text);
        log_say(&proposer->process.log, LOG_WARNING, "fault", "%s", error.text);
    }
}

/* ---- writes ---- */

/* Redirects the client to the leader. If there is no other leader, tells it to try again later. */
static void clients_refuse(struct proposer_process *proposer, struct http_exchange *exchange, uint32_t leader,
                           struct text query)
{
    struct buffer *location = process_body(&proposer->process);

    if (leader > 0 && leader <= proposer->proposers.count && leader != proposer->process.id) {
        buffer_add_format(location, "http://%s/propose%s",
                          proposer->proposers.items[leader - 1].client.target.authority,
                          query.length > 0 ? "?" : "");
        buffer_add_text(location, query);
        http_add_header(exchange, "Location", buffer_text(location));
        http_fail(exchange, HTTP_TEMPORARY_REDIRECT, "another proposer leads: see Location");
        proposer->stats.redirected++;
        return;
    }
    http_add_header(exchange, "Retry-After", text_of("1"));
    if (obstacle_is_stranded(proposer)) {
        obstacle_fail(proposer, exchange, HTTP_UNAVAILABLE, "the command was not proposed");
    } else if (proposer->proposer.phase == PROPOSER_LEADS) {
        http_fail(exchange, HTTP_UNAVAILABLE, "the queue is full: the command was not proposed, ask again");
    } else {
        obstacle_fail(proposer, exchange, HTTP_UNAVAILABLE,
                      "no leader is known: the command was not proposed, ask again");
    }
    proposer->stats.refused++;
}

/* `repeated`: the command was decided before, perhaps with other data, and nothing is written now. */
static void reply_decided(struct proposer_process *proposer, struct http_exchange *exchange,
                          uint64_t instance, bool repeated)
{
    struct buffer *out = process_body(&proposer->process);

    json_add_int(out, "{\"status\":\"decided\",\"instanceId\":", (int64_t)instance);
    json_add_int(out, ",\"proposerId\":", proposer->process.id);
    buffer_add_string(out, repeated ? ",\"repeated\":true}" : "}");
    process_reply(exchange, HTTP_OK, out);
}

static struct open_command *find_open_command(struct proposer_process *proposer,
                                              const struct client_command *command)
{
    const struct command_name name = {command->client, command->timestamp};
    struct open_command *asked;

    HASH_FIND(hh, proposer->asked, &name, sizeof name, asked);
    return asked;
}

static struct http_exchange *take_waiter(struct open_command *asked)
{
    struct waiter *waiter = asked->waiters;
    struct http_exchange *exchange = waiter->exchange;

    LL_DELETE(asked->waiters, waiter);
    free(waiter);
    return exchange;
}

static void settle(struct proposer_process *proposer, const struct client_command *command,
                   enum paxos_action_type type, uint64_t instance)
{
    struct open_command *asked = find_open_command(proposer, command);
    bool repeated =
        type == PAXOS_DECIDED && !sessions_note(&proposer->decided, command->client, command->timestamp);

    if (asked == NULL) {
        return; /* the client sent it to an earlier leader */
    }
    while (asked->waiters != NULL) {
        bool again = repeated || asked->waiters->repeats;
        struct http_exchange *exchange = take_waiter(asked);
        if (type == PAXOS_DECIDED) {
            reply_decided(proposer, exchange, instance, again);
        } else if (type == PAXOS_REFUSE) {
            clients_refuse(proposer, exchange, 0, (struct text){0});
        } else {
            http_fail(exchange, HTTP_GATEWAY_TIMEOUT,
                      "this proposer no longer leads: the command may or may not be decided");
        }
    }
    HASH_DEL(proposer->asked, asked);
    free(asked);
}

/* ---- answering reads ---- */

/* The rule releases a read once it has confirmed the leadership (paxos/rules/proposer_read.c). Then any learner that
 * has applied enough may answer. A stale read skips that, and its answer states its age. */

static const char client_read_bad_answer[] = "a learner's answer is invalid";

/* A read changes nothing, so 503 is always safe. */
static void client_read_fail(struct proposer_process *proposer, struct client_read *read,
                             const char *sentence)
{
    if (read->exchange != NULL) {
        http_add_header(read->exchange, "Retry-After", text_of("1"));
        obstacle_fail(proposer, read->exchange, HTTP_UNAVAILABLE, sentence);
        read->exchange = NULL;
        proposer->stats.reads_failed++;
    }
}

/* Removes a read from its list, and frees it. */
static void client_read_free(struct client_read **list, struct client_read *read)
{
    DL_DELETE(*list, read);
    free(read);
}

/* Fails and frees all reads of a list. */
static void client_reads_fail(struct proposer_process *proposer, struct client_read **list,
                              const char *sentence)
{
    while (*list != NULL) {
        client_read_fail(proposer, *list, sentence);
        client_read_free(list, *list);
    }
}

/* The age is the time since the last heartbeat at which `applied` was still up to date. */
static void write_age(const struct proposer_process *proposer, struct buffer *out, uint64_t applied)
{
    for (uint64_t back = 1; back <= proposer->position_count && back <= PROPOSER_POSITIONS; back++) {
        const struct log_position *position =
            &proposer->positions[(proposer->position_count - back) % PROPOSER_POSITIONS];
        if (position->first <= applied + 1) {
            buffer_add_format(out, ",\"ageMs\":%" PRIu64, proposer_now(proposer) - position->at_ms);
            return;
        }
    }
    buffer_add_string(out, ",\"ageMs\":null");
}

/* `item` is the learner's {"data":…,"version":…} or {"snapshot":{…}}. */
static void client_read_reply(struct proposer_process *proposer, struct client_read *read, uint64_t applied,
                              struct text item)
{
    bool is_one = read->resource.bytes != NULL;
    struct buffer *out = process_body(&proposer->process);

    if (read->exchange == NULL) {
        return;
    }
    (void)json_object_read(&proposer->item, item, NULL); /* an invalid item has no members */
    const struct json_member *data = json_object_get(&proposer->item, is_one ? "data" : "snapshot");
    const struct json_member *version = json_object_get(&proposer->item, "version");
    if (data == NULL) {
        client_read_fail(proposer, read, client_read_bad_answer);
        return;
    }
    buffer_add_format(out, "{\"status\":\"%s\",\"instanceId\":%" PRIu64 ",\"proposerId\":%" PRIu32,
                      read->is_stale ? "stale" : "decided", applied, proposer->process.id);
    if (is_one) {
        json_add_string(out, ",\"resource\":", read->resource);
    }
    buffer_add_string(out, is_one ? ",\"value\":" : ",\"snapshot\":");
    json_write_member(out, data);
    if (is_one && version != NULL) {
        buffer_add_string(out, ",\"version\":");
        json_write_member(out, version);
    }
    if (read->is_stale) {
        write_age(proposer, out, applied);
    }
    buffer_add_char(out, '}');
    process_reply(read->exchange, HTTP_OK, out);
    proposer->stats.reads += !read->is_stale;
    proposer->stats.reads_stale += read->is_stale;
}

/* ---- sending reads to learners ---- */

/* Reads that are released together share a request. If a learner is slow, the next one is asked too, and the first
 * answer counts (Dean and Barroso 2013, "The Tail at Scale": hedged requests). */

/* Fails the reads that are left with `sentence`, and frees the batch. */
static void end_batch(struct proposer_process *proposer, struct read_batch *batch, const char *sentence)
{
    client_reads_fail(proposer, &batch->reads, sentence);
    HASH_DEL(proposer->batches, batch);
    buffer_free(&batch->body);
    free(batch);
}

/* Asks the next untried learner outside the set `skipped`. Batches start with different learners. */
static bool ask_one(struct proposer_process *proposer, struct read_batch *batch, uint32_t skipped)
{
    uint32_t count = proposer->learners.count;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t learner = members_bit(1 + (uint32_t)((batch->tag + i) % count)) & ~(batch->tried | skipped);
        batch->tried |= learner;
        if (peers_post(&proposer->learners, learner, "/read", &batch->body, batch->tag) != 0) {
            batch->asked_ms = proposer_now(proposer);
            batch->pending |= learner;
            return true;
        }
    }
    return false;
}

/* Slow learners come last. While the acceptors' disks are full, no other learner could answer either. */
static void ask(struct proposer_process *proposer, struct read_batch *batch)
{
    bool in_vain = batch->pending != 0 && obstacle_is_full(proposer);

    if (in_vain ||
        (!ask_one(proposer, batch, proposer->slow) && !ask_one(proposer, batch, 0) && batch->pending == 0)) {
        end_batch(proposer, batch, "no learner answers: ask again");
    }
}

void read_batches_tick(struct proposer_process *proposer)
{
    struct read_batch *batch = NULL;
    struct read_batch *next = NULL;

    HASH_ITER(hh, proposer->batches, batch, next)
    {
        if (proposer_now(proposer) - batch->asked_ms >= SLOW * (uint64_t)proposer->process.heartbeat_ms) {
            proposer->slow |= batch->pending;
            ask(proposer, batch);
        }
    }
}

/* Takes over a list of reads, which must see all up to `instance`. */
static void send_batch(struct proposer_process *proposer, struct client_read *reads, uint64_t instance)
{
    struct read_batch *batch = memory_new(sizeof *batch);

    *batch = (struct read_batch){.tag = ++proposer->last_tag, .reads = reads};
    json_add_int(&batch->body, "{\"instanceId\":", (int64_t)instance);
    for (const struct client_read *read = reads; read != NULL; read = read->next) {
        buffer_add_string(&batch->body, read == reads ? ",\"reads\":[" : ",");
        if (read->resource.bytes != NULL) {
            json_add_string(&batch->body, "{\"resource\":", read->resource);
            buffer_add_char(&batch->body, '}');
        } else {
            buffer_add_string(&batch->body, "{\"all\":true}");
        }
    }
    buffer_add_string(&batch->body, "]}");
    HASH_ADD(hh, proposer->batches, tag, sizeof batch->tag, batch);
    ask(proposer, batch);
}

/* Returns NULL after a shutdown has failed the read. The rule ends reads in their order, so the search is short. */
static struct client_read *find_read(const struct proposer_process *proposer, uint64_t token)
{
    struct client_read *read;

    DL_SEARCH_SCALAR(proposer->reads, read, token, token);
    return read;
}

/* Sends the reads that the rule has released. Each batch waits for the highest of its instances. */
void read_batches_send(struct proposer_process *proposer, const struct paxos_actions *actions)
{
    struct client_read *reads = NULL;
    uint64_t instance = 0;
    unsigned count = 0;

    for (size_t i = 0; i < actions->count; i++) {
        const struct paxos_action *action = &actions->items[i];
        struct client_read *read = action->type == PAXOS_READ ? find_read(proposer, action->token) : NULL;
        if (read == NULL) {
            continue;
        }
        DL_DELETE(proposer->reads, read);
        DL_APPEND(reads, read);
        instance = action->instance > instance ? action->instance : instance;
        if (++count % READS_TOGETHER == 0) {
            send_batch(proposer, reads, instance);
            reads = NULL;
        }
    }
    if (reads != NULL) {
        send_batch(proposer, reads, instance);
    }
}

/* ---- answers of learners ---- */

/* Answers the reads for which {"instanceId":…,"values":[…]} has a value. */
static void reply_batch(struct proposer_process *proposer, struct read_batch *batch, struct text body)
{
    struct json_scan values;
    struct text item;
    struct error error;
    uint64_t applied;

    if (field_read_batch(&proposer->object, body, &error) != 0 ||
        field_number(&proposer->object, "instanceId", 0, PAXOS_INSTANCE_MAX, &applied, &error) != 0 ||
        field_array(&proposer->object, "values", &values, &error) != 0) {
        return;
    }
    while (batch->reads != NULL && field_next(&values, &item)) {
        client_read_reply(proposer, batch->reads, applied, item);
        client_read_free(&batch->reads, batch->reads);
    }
}

void read_batches_answered(struct peer *peer, const struct peer_reply *answer)
{
    struct proposer_process *proposer = proposer_of(peer->peers->process);
    struct read_batch *batch;

    if (answer->tag == 0) {
        obstacle_note_learner(proposer, peer->number, answer);
    }
    if (answer->status > 0) {
        proposer->slow &= ~members_bit(peer->number);
    }
    HASH_FIND(hh, proposer->batches, &answer->tag, sizeof answer->tag, batch);
    if (batch == NULL) {
        return; /* a heartbeat, or another learner was faster */
    }
    batch->pending &= ~members_bit(peer->number);
    if (answer->status == HTTP_CANCELLED) {
        end_batch(proposer, batch, "this proposer is shutting down");
    } else if (answer->status != HTTP_OK) {
        ask(proposer, batch);
    } else {
        reply_batch(proposer, batch, answer->body);
        proposer->stats.bad_replies += batch->reads != NULL;
        end_batch(proposer, batch, client_read_bad_answer);
    }
}

/* ---- outcomes and time-outs ---- */

void clients_answer(struct proposer_process *proposer, const struct paxos_action *action)
{
    size_t count = action->value != NULL ? action->value->count : 0;
    struct client_read *read = action->type == PAXOS_REFUSE_READ ? find_read(proposer, action->token) : NULL;

    if (read != NULL) {
        client_read_fail(proposer, read, "this proposer no longer leads: ask again");
        client_read_free(&proposer->reads, read);
    }
    if (action->type == PAXOS_REFUSE) {
        settle(proposer, &(struct client_command){action->client, action->token}, PAXOS_REFUSE, 0);
    }
    for (size_t i = 0; i < count; i++) {
        settle(proposer, &action->value->commands[i], action->type, action->instance);
    }
    proposer->stats.instances += action->type == PAXOS_DECIDED;
    proposer->stats.decided += action->type == PAXOS_DECIDED ? count : 0;
    proposer->stats.unknown += action->type == PAXOS_UNKNOWN ? count : 0;
}

void client_read_note_position(struct proposer_process *proposer)
{
    proposer->positions[proposer->position_count++ % PROPOSER_POSITIONS] =
        (struct log_position){proposer_now(proposer), proposer->proposer.first};
}

/* After a time-out, a command stays under way and may still be decided. A read stays until the rule ends it. */
void clients_tick(struct proposer_process *proposer, uint64_t now_ms)
{
    bool full = obstacle_is_full(proposer);
    struct open_command *asked = proposer->asked;
    struct client_read *read = proposer->reads;

    obstacle_tick(proposer, now_ms);
    for (; asked != NULL && proposer_now(proposer) - asked->since_ms >= (full ? WAIT_FULL_MS : WAIT_MS);
         asked = asked->hh.next) {
        while (asked->waiters != NULL) {
            obstacle_fail(proposer, take_waiter(asked), HTTP_GATEWAY_TIMEOUT,
                          full ? "no decision so far: it may still come"
                               : "no decision within ten seconds: it may still come");
            proposer->stats.late++;
        }
    }
    for (; read != NULL && proposer_now(proposer) - read->since_ms >= WAIT_MS; read = read->next) {
        client_read_fail(proposer, read, "no majority confirms that this proposer leads: ask again");
    }
}

void clients_leave(struct proposer_process *proposer)
{
    struct open_command *asked = proposer->asked;

    HASH_CLEAR(hh, proposer->asked);
    while (asked != NULL) {
        struct open_command *next = asked->hh.next;
        while (asked->waiters != NULL) {
            http_fail(take_waiter(asked), HTTP_GATEWAY_TIMEOUT,
                      "this proposer is shutting down: the command may or may not be decided");
        }
        free(asked);
        asked = next;
    }
    client_reads_fail(proposer, &proposer->reads, "this proposer is shutting down");
}

/* ---- POST /propose ---- */

/* Call it after passing a command or a read to the rule, whose only possible action is a refusal. */
static bool was_refused(struct proposer_process *proposer, struct process_request *request)
{
    if (proposer->actions.count == 0) {
        return false;
    }
    clients_refuse(proposer, request->exchange, proposer->actions.items[0].number, request->query);
    paxos_actions_clear(&proposer->actions);
    return true;
}

static void take_read(struct proposer_process *proposer, struct process_request *request,
                      struct text resource, bool is_stale)
{
    uint64_t token = ++proposer->last_token;
    struct client_read *alone = NULL;

    if (!is_stale) {
        proposer_read(&proposer->proposer, token, &proposer->actions);
    }
    if (was_refused(proposer, request)) {
        return;
    }
    struct client_read *read = memory_new(sizeof *read + resource.length);
    *read = (struct client_read){token, request->exchange, proposer_now(proposer), is_stale};
    if (resource.bytes != NULL) {
        texts_copy(&read->resource, (char *)(read + 1), &resource, 1);
    }
    if (is_stale) {
        DL_APPEND(alone, read);
        send_batch(proposer, alone, 0); /* waits for no instance */
    } else {
        DL_APPEND(proposer->reads, read);
    }
}

/* Returns NULL after refusing the command. */
static struct open_command *submit(struct proposer_process *proposer, struct process_request *request,
                                   const struct paxos_operation *operation,
                                   const struct client_command *command)
{
    if (obstacle_is_stranded(proposer)) {
        clients_refuse(proposer, request->exchange, 0, request->query);
        return NULL;
    }
    proposer_submit(&proposer->proposer, command, &proposer->actions);
    if (was_refused(proposer, request)) {
        return NULL;
    }
    struct open_command *asked = memory_new(sizeof *asked);
    *asked = (struct open_command){{command->client, command->timestamp}, proposer_now(proposer)};
    HASH_ADD(hh, proposer->asked, name, sizeof asked->name, asked);
    proposer->stats.submitted++;
    if (proposer_logs_commands(proposer)) {
        struct uuid uuid;
        const struct message message = command_json_message(operation, command, &uuid);
        event_submit(&proposer->process.log, &message);
    }
    return asked;
}

static void take_command(struct proposer_process *proposer, struct process_request *request,
                         const struct paxos_operation *operation, const struct client_command *command,
                         bool waits)
{
    struct open_command *known = find_open_command(proposer, command);
    struct open_command *asked = known != NULL ? known : submit(proposer, request, operation, command);

    proposer->stats.joined += known != NULL;
    if (asked != NULL && waits) {
        struct waiter *waiter = memory_new(sizeof *waiter);
        *waiter = (struct waiter){.exchange = request->exchange, .repeats = known != NULL};
        LL_PREPEND(asked->waiters, waiter);
    } else if (asked != NULL) {
        struct buffer *out = process_format(&proposer->process, "{\"status\":\"accepted\",\"proposerId\":%u}",
                                            proposer->process.id);
        process_reply(request->exchange, HTTP_ACCEPTED, out);
    }
}

/* Reads ?wait=decided or ?stale=true. Any other value is an error. */
static int read_query(struct process_request *request, const char *name, const char *allowed, bool *is_set)
{
    struct text value = process_query(request, name);

    *is_set = value.bytes != NULL;
    if (*is_set && !text_is(value, allowed)) {
        return error_set(&request->error, ERROR_FIELD_VALUE, "%s is \"%.*s\", it must be %s or not be there",
                         name, (int)(value.length < 40 ? value.length : 40), value.bytes, allowed);
    }
    return 0;
}

int post_propose(struct process_request *request)
{
    struct proposer_process *proposer = proposer_of(request->process);
    struct paxos_operation operation;
    struct client_command command;
    bool waits;
    bool is_stale;

    if (command_json_read(request->object, &proposer->bytes, &operation, &command, &request->error) != 0 ||
        read_query(request, "wait", "decided", &waits) != 0 ||
        read_query(request, "stale", "true", &is_stale) != 0) {
        return request->error.code;
    }
    if (operation.type != COMMAND_SET && (waits || is_stale)) {
        take_read(proposer, request, operation.resource, is_stale);
    } else {
        take_command(proposer, request, &operation, &command, waits);
    }
    return 0;
}

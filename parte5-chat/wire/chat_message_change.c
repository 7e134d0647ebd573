#include "parte5-chat/wire/chat_message_change.h"

#include "parte5-chat/rules/reader.h"

#pragma GCC diagnostic error "-Wswitch" /* a new type of change must get its case */

#define OVERHEAD_MAX 512 /* bytes of an answer without its list, or of an item without its texts */

/* ---- changes ---- */

/* True if a client's request for this service causes a change of this type. */
static bool causes(enum chat_service service, enum change_type type)
{
    switch (type) {
    case CHANGE_REGISTER:
        return service == SERVICE_REGISTER;
    case CHANGE_LOGIN:
        return service == SERVICE_LOGIN;
    case CHANGE_CHANNEL:
        return service == SERVICE_CHANNEL;
    case CHANGE_SUBSCRIBE:
        return service == SERVICE_SUBSCRIBE;
    case CHANGE_LEAVE:
        return service == SERVICE_LEAVE;
    case CHANGE_PUBLISH:
        return service == SERVICE_PUBLISH;
    case CHANGE_MESSAGE:
        return service == SERVICE_MESSAGE;
    case CHANGE_IN_SYNC_SET:
    case CHANGE_TYPE_COUNT:
        break;
    }
    return false;
}

/* Returns false if the service is not a write. */
static bool find_change_type(enum chat_service service, enum change_type *type)
{
    for (*type = 0; *type < CHANGE_TYPE_COUNT; (*type)++) {
        if (causes(service, *type)) {
            return true;
        }
    }
    return false;
}

bool change_from_request(const struct chat_message *request, struct change *fields)
{
    bool is_private = request->service == SERVICE_MESSAGE;
    enum change_type type;

    if (!find_change_type(request->service, &type)) {
        return false;
    }
    *fields = (struct change){.type = type,
                              .request_id = request->request_id,
                              .user = is_private ? request->source : request->user,
                              .target = is_private ? request->receiver : request->channel,
                              .body = request->message};
    return true;
}

struct chat_message message_from_change(const struct change *change)
{
    struct chat_message message = {.timestamp_ms = change->timestamp_ms,
                                   .clock = change->clock,
                                   .request_id = change->request_id,
                                   .message = change->body,
                                   .seq = change->seq,
                                   .epoch = change->epoch};

    if (change->type == CHANGE_MESSAGE) {
        message.service = SERVICE_PRIVATE_MESSAGE;
        message.source = change->user;
        message.receiver = change->target;
    } else {
        message.service = SERVICE_PUBLICATION;
        message.user = change->user;
        message.channel = change->target;
    }
    return message;
}

struct change change_from_publication(const struct chat_message *publication)
{
    bool is_private = publication->source.bytes != nullptr;

    return (struct change){.type = is_private ? CHANGE_MESSAGE : CHANGE_PUBLISH,
                           .request_id = publication->request_id,
                           .user = is_private ? publication->source : publication->user,
                           .target = is_private ? publication->receiver : publication->channel,
                           .body = publication->message,
                           .timestamp_ms = publication->timestamp_ms,
                           .clock = publication->clock,
                           .seq = publication->seq,
                           .epoch = publication->epoch};
}

struct text id_before_change(const struct chat *chat, const struct change *change)
{
    bool is_private = change->type == CHANGE_LOGIN || change->type == CHANGE_MESSAGE;
    struct text name = change->type == CHANGE_LOGIN ? change->user : change->target;
    const struct chat_topic *topic = chat_find(is_private ? chat->users : chat->channels, name);
    size_t count;
    struct change *const *previous = chat_history(topic, 1, change->seq, &count);

    return count > 0 ? previous[0]->request_id : text_of(READER_NO_POST);
}

size_t history_that_fits(struct change *const *changes, size_t count, enum chat_encoding encoding,
                         size_t limit)
{
    size_t escaped = encoding == CHAT_JSON ? 6 : 1; /* a byte may become \u0000 */
    size_t left = limit > OVERHEAD_MAX ? limit - OVERHEAD_MAX : 0;
    size_t fitting = 0;

    while (fitting < count) {
        const struct change *change = changes[count - 1 - fitting];
        size_t size =
            OVERHEAD_MAX + escaped * (change->user.length + change->target.length + change->body.length);
        if (size > left) {
            break;
        }
        left -= size;
        fitting++;
    }
    return fitting;
}

/* ---- messages of the replication ---- */

static const enum chat_service replication_services[] = {[MESSAGE_ASK] = SERVICE_REPLICATE_ASK,
                                                         [MESSAGE_ANSWER] = SERVICE_REPLICATE_ANSWER,
                                                         [MESSAGE_FETCH] = SERVICE_REPLICATE_FETCH,
                                                         [MESSAGE_CHANGES] = SERVICE_REPLICATE_CHANGES,
                                                         [MESSAGE_ACK] = SERVICE_REPLICATE_ACK,
                                                         [MESSAGE_REFUSE] = SERVICE_REPLICATE_REFUSE,
                                                         [MESSAGE_PING] = SERVICE_REPLICATE_PING};

/* The service for a message with a single change. The assignment names four of them. */
static enum chat_service service_of_change(enum change_type type)
{
    switch (type) {
    case CHANGE_LOGIN:
        return SERVICE_REPLICATE_LOGIN;
    case CHANGE_CHANNEL:
        return SERVICE_REPLICATE_CHANNEL;
    case CHANGE_PUBLISH:
        return SERVICE_REPLICATE_PUBLISH;
    case CHANGE_MESSAGE:
        return SERVICE_REPLICATE_MESSAGE;
    default:
        return SERVICE_REPLICATE_CHANGES;
    }
}

int64_t servers_to_wire(uint64_t servers)
{
    return (int64_t)(servers >> 1);
}

uint64_t servers_from_wire(int64_t number)
{
    return (uint64_t)number << 1;
}

/* On the wire, `counted` and `ack_ms` each stand for two fields, depending on the service. */
struct chat_message message_from_replication(const struct replication_message *source)
{
    const struct changes_fields *changes = &source->changes;
    struct chat_message message = {.service = replication_services[source->type],
                                   .from = source->from,
                                   .epoch = source->epoch,
                                   .seq = source->seq,
                                   .last_epoch = source->last_epoch,
                                   .generation = source->generation,
                                   .to_generation = source->receiver_generation,
                                   .idle_epoch = source->idle_set.epoch,
                                   .idle_seq = source->idle_set.seq,
                                   .idle_set = servers_to_wire(source->idle_set.servers)};

    if (source->type == MESSAGE_ANSWER) {
        message.committed = source->answer.committed;
        message.counted = source->answer.vouches;
    } else if (source->type == MESSAGE_CHANGES) {
        message.changes = changes->list;
        message.after_seq = changes->after_seq;
        message.after_epoch = changes->after_epoch;
        message.whole = changes->from_start;
        message.lacked_seq = changes->lacked_seq;
        if (changes->list.count == 1 && !changes->from_start) {
            message.service = service_of_change(changes->list.items[0]->type);
        }
    } else if (source->type == MESSAGE_ACK) {
        message.status = STATUS_OK;
        message.ack_ms = source->ack.sent_ms;
        message.list_digest = source->ack.list_digest;
    } else if (source->type == MESSAGE_PING) {
        message.committed = source->ping.committed;
        message.counted = source->ping.gets_changes;
        message.ack_ms = source->ping.in_sync_at_ms;
        message.list_digest = source->ping.list_digest;
    }
    return message;
}

bool replication_from_message(const struct chat_message *message, struct replication_message *result)
{
    enum replication_message_type type = MESSAGE_CHANGES;

    if (message->status == STATUS_ERROR || message->service < SERVICE_REPLICATE_LOGIN ||
        message->service > SERVICE_REPLICATE_PING) {
        return false;
    }
    for (enum replication_message_type other = MESSAGE_ASK; other <= MESSAGE_PING; other++) {
        if (replication_services[other] == message->service) {
            type = other;
        }
    }
    *result = (struct replication_message){.type = type,
                                           .from = (unsigned)message->from,
                                           .epoch = message->epoch,
                                           .seq = message->seq,
                                           .last_epoch = message->last_epoch,
                                           .generation = message->generation,
                                           .receiver_generation = message->to_generation,
                                           .idle_set = {message->idle_epoch, message->idle_seq,
                                                        servers_from_wire(message->idle_set)}};
    if (type == MESSAGE_ANSWER) {
        result->answer = (struct answer_fields){message->committed, message->counted};
    } else if (type == MESSAGE_CHANGES) {
        result->changes = (struct changes_fields){message->changes, message->after_seq, message->after_epoch,
                                                  message->whole, message->lacked_seq};
    } else if (type == MESSAGE_ACK) {
        result->ack = (struct ack_fields){message->ack_ms, message->list_digest};
    } else if (type == MESSAGE_PING) {
        result->ping =
            (struct ping_fields){message->committed, message->counted, message->ack_ms, message->list_digest};
    }
    return true;
}

/* ---- messages of the coordination ---- */

/* The encoder skips the fields that the service does not have. */
struct chat_message message_from_coordination(const struct coordination_message *source, struct text self)
{
    enum chat_service service = source->type == MESSAGE_COORDINATOR ? SERVICE_SERVERS : SERVICE_ELECTION;

    return (struct chat_message){.service = service,
                                 .from = source->from,
                                 .epoch = source->epoch,
                                 .coordinator = service == SERVICE_SERVERS ? self : (struct text){},
                                 .election = text_of("OK")};
}

bool coordination_from_message(const struct chat_message *message, enum chat_direction direction,
                               struct coordination_message *result)
{
    bool answers = direction == CHAT_ANSWER;

    if (message->status == STATUS_ERROR) {
        return false;
    }
    *result = (struct coordination_message){.from = (unsigned)message->from, .epoch = message->epoch};
    if (message->service == SERVICE_ELECTION) {
        result->type = answers ? MESSAGE_ELECTION_OK : MESSAGE_ELECTION;
    } else if (message->service == SERVICE_SERVERS && !answers) {
        result->type = MESSAGE_COORDINATOR;
    } else {
        return false;
    }
    return result->from != NO_SERVER;
}

/* ---- pages of names ---- */

/* Returns the encoded size of a name in a list. */
static size_t size_in_list(struct text name, enum chat_encoding encoding)
{
    size_t size = name.length + 3; /* two quotes and a comma */

    if (encoding == CHAT_MESSAGEPACK) {
        return name.length + (name.length < 32 ? 1 : 2);
    }
    for (size_t i = 0; i < name.length; i++) {
        size += name.bytes[i] == '"'; /* no other byte of a name has an escape */
    }
    return size;
}

int names_answer(const struct chat *chat, const struct chat_message *request, struct chat_message *answer,
                 struct error *error)
{
    struct chat_topic *topic = request->service == SERVICE_USERS ? chat->users : chat->channels;
    struct chat_names *names = request->service == SERVICE_USERS ? &answer->users : &answer->channels;
    size_t copies = request->service == SERVICE_USERS ? 1 : 2; /* the encoder writes channels twice */
    size_t size = OVERHEAD_MAX;

    if (request->after.length > 0) {
        topic = chat_find(topic, request->after);
        if (topic == nullptr) {
            return error_set(error, ERROR_FIELD_VALUE, "after: %.*s is not known", (int)request->after.length,
                             request->after.bytes);
        }
        topic = topic->hh.next;
    }
    for (; topic != nullptr; topic = topic->hh.next) {
        size += copies * size_in_list(topic->name, request->encoding);
        if (size > CHAT_MESSAGE_MAX) {
            break;
        }
        *memory_add(names->items, names->count, names->capacity) = topic->name;
    }
    answer->more = topic != nullptr;
    return 0;
}

/* Returns 0 if the list lacks that server. */
static int64_t rank_of(const struct chat_ranks *list, struct text name)
{
    for (size_t i = 0; i < list->count; i++) {
        if (text_equal(list->items[i].name, name)) {
            return list->items[i].rank;
        }
    }
    return 0;
}

struct coordination_message coordination_from_list(const struct chat_ranks *list, const struct text *names,
                                                   unsigned count, unsigned self)
{
    struct coordination_message result = {.type = MESSAGE_LIST};
    int64_t own_rank = rank_of(list, names[self]);

    for (unsigned number = 1; number <= count; number++) {
        int64_t rank = rank_of(list, names[number]);
        if (rank > 0) {
            result.servers |= SERVER_BIT(number);
        }
        if (rank > 0 && own_rank > 0 && (rank < own_rank) != (number < self)) {
            result.swapped |= SERVER_BIT(number);
        }
    }
    return result;
}

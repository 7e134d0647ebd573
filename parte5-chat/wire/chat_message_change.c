#include "parte5-chat/wire/chat_message_change.h"

#include "parte5-chat/rules/reader.h"

#define OVERHEAD_MAX 512 /* bytes of an answer without its list, or of an item without its texts */

/* ---- changes ---- */

bool change_from_request(const struct chat_message *request, struct change *fields)
{
    bool is_private = request->service == SERVICE_MESSAGE;

    if (request->service >= SERVICE_USERS) { /* the first service after the writes */
        return false;
    }
    *fields = (struct change){.type = (enum change_type)request->service,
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
    bool is_private = publication->source.bytes != NULL;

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

/* ---- notes of the replication ---- */

static const enum chat_service note_services[] = {
    [NOTE_ASK] = SERVICE_REPLICATE_ASK,     [NOTE_ANSWER] = SERVICE_REPLICATE_ANSWER,
    [NOTE_FETCH] = SERVICE_REPLICATE_FETCH, [NOTE_CHANGES] = SERVICE_REPLICATE_CHANGES,
    [NOTE_ACK] = SERVICE_REPLICATE_ACK,     [NOTE_REFUSE] = SERVICE_REPLICATE_REFUSE,
    [NOTE_PING] = SERVICE_REPLICATE_PING};

/* The service for a note with a single change. The assignment names four of them. */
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

struct chat_message message_from_note(const struct replication_note *note)
{
    bool single = note->type == NOTE_CHANGES && !note->whole && note->changes.count == 1;
    enum chat_service service =
        single ? service_of_change(note->changes.items[0]->type) : note_services[note->type];

    return (struct chat_message){.service = service,
                                 .status = note->type == NOTE_ACK ? STATUS_OK : STATUS_NONE,
                                 .from = note->from,
                                 .epoch = note->epoch,
                                 .seq = note->seq,
                                 .last_epoch = note->last_epoch,
                                 .committed = note->committed,
                                 .counted = note->counted,
                                 .ack_ms = note->ack_ms,
                                 .stores_idle = note->stores_idle_sets,
                                 .idle_epoch = note->idle_set.epoch,
                                 .idle_seq = note->idle_set.seq,
                                 .idle_set = (int64_t)(note->idle_set.servers >> 1),
                                 .whole = note->whole,
                                 .after_seq = note->after_seq,
                                 .after_epoch = note->after_epoch,
                                 .changes = note->changes};
}

bool note_from_message(const struct chat_message *message, struct replication_note *note)
{
    enum replication_note_type type = NOTE_CHANGES;

    if (message->status == STATUS_ERROR || message->service < SERVICE_REPLICATE_LOGIN ||
        message->service > SERVICE_REPLICATE_PING) {
        return false;
    }
    for (enum replication_note_type other = NOTE_ASK; other <= NOTE_PING; other++) {
        if (note_services[other] == message->service) {
            type = other;
        }
    }
    *note = (struct replication_note){.type = type,
                                      .from = (unsigned)message->from,
                                      .epoch = message->epoch,
                                      .seq = message->seq,
                                      .last_epoch = message->last_epoch,
                                      .committed = message->committed,
                                      .counted = message->counted,
                                      .ack_ms = message->ack_ms,
                                      .stores_idle_sets = message->stores_idle,
                                      .idle_set = {message->idle_epoch, message->idle_seq,
                                                   (uint64_t)message->idle_set << 1},
                                      .whole = message->whole,
                                      .after_seq = message->after_seq,
                                      .after_epoch = message->after_epoch,
                                      .changes = message->changes};
    return true;
}

/* ---- notices of the coordination ---- */

/* The encoder skips the fields that the service does not have. */
struct chat_message message_from_notice(const struct notice *notice, struct text self)
{
    enum chat_service service = notice->type == NOTICE_COORDINATOR ? SERVICE_SERVERS : SERVICE_ELECTION;

    return (struct chat_message){.service = service,
                                 .from = notice->from,
                                 .epoch = notice->epoch,
                                 .coordinator = service == SERVICE_SERVERS ? self : (struct text){0},
                                 .election = text_of("OK")};
}

bool notice_from_message(const struct chat_message *message, enum chat_direction direction,
                         struct notice *notice)
{
    bool answers = direction == CHAT_ANSWER;

    if (message->status == STATUS_ERROR) {
        return false;
    }
    *notice = (struct notice){.from = (unsigned)message->from, .epoch = message->epoch};
    if (message->service == SERVICE_ELECTION) {
        notice->type = answers ? NOTICE_ELECTION_OK : NOTICE_ELECTION;
    } else if (message->service == SERVICE_SERVERS && !answers) {
        notice->type = NOTICE_COORDINATOR;
    } else {
        return false;
    }
    return notice->from != NO_SERVER;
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
        if (topic == NULL) {
            return error_set(error, ERROR_FIELD_VALUE, "after: %.*s is not known", (int)request->after.length,
                             request->after.bytes);
        }
        topic = topic->hh.next;
    }
    for (; topic != NULL; topic = topic->hh.next) {
        size += copies * size_in_list(topic->name, request->encoding);
        if (size > CHAT_MESSAGE_MAX) {
            break;
        }
        *memory_add(names->items, names->count, names->capacity) = topic->name;
    }
    answer->more = topic != NULL;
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

struct notice notice_from_list(const struct chat_ranks *list, const struct text *names, unsigned count,
                               unsigned self)
{
    struct notice notice = {.type = NOTICE_LIST};
    int64_t own_rank = rank_of(list, names[self]);

    for (unsigned number = 1; number <= count; number++) {
        int64_t rank = rank_of(list, names[number]);
        if (rank > 0) {
            notice.servers |= SERVER_BIT(number);
        }
        if (rank > 0 && own_rank > 0 && (rank < own_rank) != (number < self)) {
            notice.swapped |= SERVER_BIT(number);
        }
    }
    return notice;
}

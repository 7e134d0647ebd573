#include "lab/run/race/held.h"

#include "common/config.h"
#include "common/json/document.h"
#include "common/memory.h"
#include "common/net/faults/faults.h"
#include "lab/plan/part_plan.h"

#include <inttypes.h>
#include <stdlib.h>

#define TEXT_KEPT 32 /* bytes of a key or a value; the lab's own are shorter */

struct held_item {
    char member[CONFIG_NODE_ID_MAX + 1]; /* that holds it */
    char sender[CONFIG_NODE_ID_MAX + 1], receiver[CONFIG_NODE_ID_MAX + 1];
    int64_t number; /* each member numbers the messages that it holds */
    char key[TEXT_KEPT], value[TEXT_KEPT];
    bool is_ordered; /* `orders` names it */
};

/* ---- orders ---- */

bool held_list_is_done(const struct held_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].is_ordered) {
            return false;
        }
    }
    return true;
}

static void add_order(struct held_list *list, struct held_item *item)
{
    if (held_list_is_done(list)) { /* NET_NEXT has a limited length */
        buffer_clear(&list->orders);
    }
    buffer_add_format(&list->orders, "%s%s/%" PRId64, list->orders.length > 0 ? "," : "", item->member,
                      item->number);
    item->is_ordered = true;
    list->has_new_orders = true;
}

static bool is_write(const struct held_item *item, const char *receiver, const char *key, const char *value)
{
    return strcmp(item->receiver, receiver) == 0 && strcmp(item->key, key) == 0 &&
           strcmp(item->value, value) == 0;
}

unsigned held_list_count(const struct held_list *list, const char *receiver, const char *key,
                         const char *value)
{
    unsigned count = 0;

    for (size_t i = 0; i < list->count; i++) {
        count += is_write(&list->items[i], receiver, key, value);
    }
    return count;
}

static bool is_on_same_way(const struct held_item *a, const struct held_item *b)
{
    return strcmp(a->receiver, b->receiver) == 0 && strcmp(a->sender, b->sender) == 0;
}

static void release_up_to(struct held_list *list, const struct held_item *last)
{
    for (struct held_item *item = list->items; item <= last; item++) {
        if (is_on_same_way(item, last) && !item->is_ordered) {
            add_order(list, item);
        }
    }
}

void held_list_release(struct held_list *list, const char *receiver, const char *key, const char *value)
{
    for (size_t i = 0; i < list->count; i++) {
        if (is_write(&list->items[i], receiver, key, value)) {
            release_up_to(list, &list->items[i]);
            return;
        }
    }
}

void held_list_overtake(struct held_list *list, const char *receiver, const char *key, const char *value)
{
    for (size_t i = 0; i < list->count; i++) {
        if (is_write(&list->items[i], receiver, key, value) && !list->items[i].is_ordered) {
            add_order(list, &list->items[i]);
        }
    }
}

void held_list_overtake_once(struct held_list *list, const char *receiver, const char *key, const char *value)
{
    for (size_t i = 0; i < list->count; i++) {
        if (is_write(&list->items[i], receiver, key, value)) {
            add_order(list, &list->items[i]);
            return;
        }
    }
}

/* True if the message carries that value, or follows one on its way that does. */
static bool is_behind(const struct held_list *list, const struct held_item *last, const char *value)
{
    for (const struct held_item *item = list->items; item <= last; item++) {
        if (is_on_same_way(item, last) && strcmp(item->value, value) == 0) {
            return true;
        }
    }
    return false;
}

void held_list_release_others(struct held_list *list, const char *receiver, const char *value)
{
    for (struct held_item *item = list->items; item < list->items + list->count; item++) {
        bool has_room = list->orders.length < FAULTS_PARTITION_MAX / 2 || held_list_is_done(list);
        bool is_waiting = strcmp(item->receiver, receiver) == 0 && !item->is_ordered;
        if (has_room && is_waiting && (value == nullptr || !is_behind(list, item, value))) {
            add_order(list, item);
        }
    }
}

/* ---- following the logs ---- */

static void read_command(struct held_item *item, const struct json_object *line)
{
    struct text forwarder = json_object_text(line, "forwarder_id");

    text_copy(item->sender, sizeof item->sender,
              forwarder.length > 0 ? forwarder : json_object_text(line, "sender_id"));
    text_copy(item->receiver, sizeof item->receiver, json_object_text(line, "node"));
    text_copy(item->key, sizeof item->key, json_object_text(line, "key"));
    text_copy(item->value, sizeof item->value, json_object_text(line, "value"));
}

/* Reads the first command in an acceptor's message to a learner (paxos/wire/message_json.h). */
static void read_vote(struct held_item *item, const struct json_object *line)
{
    struct text json = json_object_text(line, "body");
    cJSON *body = cJSON_ParseWithLength(json.bytes, json.length);
    const cJSON *proposal = cJSON_GetArrayItem(document_member(body, "accepted"), 0);
    const cJSON *command = cJSON_GetArrayItem(document_member(proposal, "value"), 0);

    text_copy(item->sender, sizeof item->sender, json_object_text(line, "node"));
    text_copy(item->receiver, sizeof item->receiver, json_object_text(line, "peer"));
    text_copy(item->key, sizeof item->key, document_text(command, "key"));
    text_copy(item->value, sizeof item->value, document_text(command, "value"));
    cJSON_Delete(body);
}

static void add_item(struct held_list *list, const struct json_object *line, int64_t number)
{
    struct held_item *item = memory_add(list->items, list->count, list->capacity);

    *item = (struct held_item){.number = number};
    text_copy(item->member, sizeof item->member, json_object_text(line, "node"));
    if (text_is(json_object_text(line, "kind"), "learn")) {
        read_vote(item, line);
    } else {
        read_command(item, line);
    }
    if (strcmp(item->member, member_settings[MEMBER_SEQUENCER].role) == 0) {
        add_order(list, item);
    }
}

static void remove_item(struct held_list *list, struct text member, int64_t number)
{
    size_t kept = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].number != number || !text_is(member, list->items[i].member)) {
            list->items[kept++] = list->items[i];
        }
    }
    list->count = kept;
}

void held_list_read(struct held_list *list, const struct json_object *line)
{
    struct text fault = json_object_text(line, "fault");
    int64_t number;

    if (!json_object_int(line, "number", 1, INT64_MAX, &number)) {
        return;
    }
    if (text_is(fault, "hold")) {
        add_item(list, line, number);
    } else if (text_is(fault, "release")) {
        remove_item(list, json_object_text(line, "node"), number);
    }
}

void held_list_free(struct held_list *list)
{
    buffer_free(&list->orders);
    free(list->items);
}

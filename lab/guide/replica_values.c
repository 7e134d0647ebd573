#include "lab/guide/replica_values.h"

#include "common/base/random.h"
#include "lab/report/columns.h"

#include <inttypes.h>

/* ---- what a replica has ---- */

bool replica_has_delivered(const struct watched_replica *replica, size_t key, const struct write *write)
{
    const struct deliveries *latest = &replica->deliveries[key];

    for (size_t i = 0; i < latest->count; i++) { /* these outlast `delivered` if the key is rarely written */
        if (latest->items[i].write.age_rank == write->age_rank) {
            return true;
        }
    }
    return recent_find(&replica->delivered, text_of(write->id.text), NULL);
}

bool replica_lacks(const struct watched_replica *replica, size_t key, const struct write *write)
{
    bool may_be_in_origin = replica->origin_seq > 0 && write->seq <= replica->origin_seq;

    return !may_be_in_origin && !replica_has_delivered(replica, key, write);
}

/* ---- keys ---- */

static void mark_changed(struct replica_values *values, size_t key, const struct log_record *line)
{
    values->keys[key].change = ++values->changes;
    values->keys[key].has_news = true;
    values->has_news = true;
    values->changed_us = line->wall_us;
}

void replica_values_mark_shown(struct replica_values *values)
{
    for (size_t key = 0; key < values->key_count; key++) {
        values->keys[key].has_news = false;
    }
    values->has_news = false;
}

/* Gives the index of a key to another key. An index that was never used has the state of the other keys. */
static void reuse_index(struct store_view *store, size_t key)
{
    if (store->other_keys == VALUE_NOT_SET && store->values[key].state != VALUE_NOT_SET) {
        store->other_keys = VALUE_FORGOTTEN;
    }
    store->values[key].state = store->other_keys;
}

static size_t find_or_add_key(struct replica_values *values, struct text name)
{
    size_t oldest = 0;

    for (size_t key = 0; key < values->key_count; key++) {
        if (text_is(name, values->keys[key].name)) {
            return key;
        }
        if (values->keys[key].change < values->keys[oldest].change) {
            oldest = key;
        }
    }
    size_t key = values->key_count < KEYS_KEPT ? values->key_count++ : oldest;

    text_copy(values->keys[key].name, sizeof values->keys[key].name, name);
    for (size_t r = 0; r < values->replica_count; r++) {
        struct watched_replica *replica = &values->replicas[r];
        reuse_index(&replica->store, key);
        reuse_index(&replica->before_restart, key);
        replica->deliveries[key].count = 0;
        replica->deliveries[key].follows_origin = false;
    }
    return key;
}

/* ---- a replica gets another store ---- */

/* The table on the screen is then no longer true, so each key counts as changed. */
static void replace_store(struct replica_values *values, struct watched_replica *replica,
                          enum value_state state, const struct log_record *line)
{
    replica->store.other_keys = state;
    for (size_t key = 0; key < KEYS_KEPT; key++) {
        replica->store.values[key].state = state;
    }
    for (size_t key = 0; key < values->key_count; key++) {
        replica->deliveries[key].count = 0;
        replica->deliveries[key].follows_origin = true;
        mark_changed(values, key, line);
    }
    recent_free(&replica->delivered);
}

static void add_start(struct replica_values *values, struct watched_replica *replica,
                      const struct log_record *line)
{
    replica->before_restart = replica->store;
    replace_store(values, replica, VALUE_NOT_SET, line);
    replica->store.seq = 0;
    replica->ordem_local = 0;
    replica->origin = ORIGIN_START;
    replica->origin_seq = 0;
}

/* `next_seq` is the number of the delivery after the gap, or LOG_RECORD_NO_NUMBER. */
static void add_gap(struct replica_values *values, struct watched_replica *replica, int64_t next_seq,
                    const struct log_record *line)
{
    replace_store(values, replica, VALUE_IN_GAP, line);
    replica->origin = ORIGIN_GAP;
    replica->origin_seq = next_seq != LOG_RECORD_NO_NUMBER ? next_seq - 1 : INT64_MAX;
}

/* Returns the store that a copy was made from, if the log has followed it at least as far as the copy goes. A
 * store of a later epoch may have replaced that one. */
static const struct store_view *find_source(const struct replica_values *values,
                                            const struct watched_replica *replica,
                                            const struct log_record *copy)
{
    const struct store_view *source = text_is(copy->from, "disk") ? &replica->before_restart : NULL;

    for (size_t r = 0; r < values->replica_count; r++) {
        if (text_is(copy->from, values->replicas[r].name)) {
            source = &values->replicas[r].store;
        }
    }
    bool is_followed = source != NULL && source->seq >= copy->installed_seq && source->epoch <= copy->epoch;
    return is_followed ? source : NULL;
}

/* A copy has each value of its source that no later write has changed there. */
static void add_copy(struct replica_values *values, struct watched_replica *replica,
                     const struct log_record *line)
{
    const struct store_view *source = line->keys != 0 ? find_source(values, replica, line) : NULL;

    replace_store(values, replica, line->keys != 0 ? VALUE_IN_COPY : VALUE_NOT_SET, line);
    for (size_t key = 0; source != NULL && key < KEYS_KEPT; key++) {
        const struct held_value *value = &source->values[key];
        bool is_unchanged = value->state == VALUE_KNOWN && value->write.seq <= line->installed_seq;
        if (is_unchanged || value->state == VALUE_NOT_SET) {
            replica->store.values[key] = *value;
        }
    }
    if (source != NULL && source->other_keys == VALUE_NOT_SET) {
        replica->store.other_keys = VALUE_NOT_SET;
    }
    replica->store.seq = line->installed_seq;
    replica->store.epoch = line->epoch;
    replica->origin = ORIGIN_COPY;
    replica->origin_seq = line->installed_seq;
}

/* ---- deliveries ---- */

/* The id also covers the key and the value, because an edited rule may change them on the way. */
static struct write read_write(struct replica_values *values, const struct log_record *line)
{
    const uint64_t hashes[] = {random_hash(line->message_uuid),
                               random_mix(random_hash(line->key), random_hash(line->value))};
    struct write write = {.id = uuid_format((const uint8_t *)hashes), .seq = line->seq};
    struct text value = json_as_typed(line->value);
    struct text kept = text_cut(value, VALUE_KEPT);

    snprintf(write.value, sizeof write.value, "%.*s%s", (int)kept.length, kept.bytes,
             kept.length < value.length ? STRING_OF(" %016" PRIx64, random_hash(value)) : "");
    for (size_t r = 0; r < values->replica_count; r++) {
        if (recent_find(&values->replicas[r].delivered, text_of(write.id.text), &write.age_rank)) {
            return write;
        }
    }
    write.age_rank = ++values->writes;
    return write;
}

static void add_write(struct replica_values *values, struct watched_replica *replica,
                      const struct log_record *line)
{
    size_t key = find_or_add_key(values, line->key);
    const struct write write = read_write(values, line);
    bool is_repeat = replica_has_delivered(replica, key, &write);
    struct deliveries *latest = &replica->deliveries[key];

    if (latest->count == DELIVERIES_KEPT) {
        memmove(latest->items, latest->items + 1, --latest->count * sizeof *latest->items);
        latest->follows_origin = false;
    }
    mark_changed(values, key, line);
    latest->items[latest->count++] = (struct delivery){write, values->changes, is_repeat};
    replica->store.values[key] = (struct held_value){VALUE_KNOWN, write};
    recent_add(&replica->delivered, text_of(write.id.text), write.age_rank);
}

static void add_delivery(struct replica_values *values, struct watched_replica *replica,
                         const struct log_record *line)
{
    if (line->ordem_local != replica->ordem_local + 1) {
        add_gap(values, replica, line->seq, line);
    }
    replica->ordem_local = line->ordem_local;
    replica->store.seq = line->seq;
    replica->store.epoch = line->epoch;
    if (text_is(line->command_type, "SET") && line->value.length > 0) {
        add_write(values, replica, line);
    }
}

/* ---- the log ---- */

/* The log may have lost its beginning. So a replica's store is unknown until its `start` line. */
void replica_values_watch(struct replica_values *values, const char *name)
{
    if (values->replica_count < REPLICAS_MAX) {
        struct watched_replica *replica = &values->replicas[values->replica_count++];
        replica->name = name;
        add_gap(values, replica, LOG_RECORD_NO_NUMBER, &(struct log_record){0});
    }
}

void replica_values_add(struct replica_values *values, const struct log_record *line)
{
    for (size_t r = 0; r < values->replica_count; r++) {
        struct watched_replica *replica = &values->replicas[r];
        if (!text_is(line->node, replica->name)) {
            continue;
        }
        if (text_is(line->event, "start")) {
            add_start(values, replica, line);
        } else if (text_is(line->event, "recover") && line->installed_seq != LOG_RECORD_NO_NUMBER) {
            add_copy(values, replica, line);
        } else if (text_is(line->event, "deliver")) {
            add_delivery(values, replica, line);
        }
    }
}

void replica_values_free(struct replica_values *values)
{
    for (size_t r = 0; r < values->replica_count; r++) {
        recent_free(&values->replicas[r].delivered);
    }
}

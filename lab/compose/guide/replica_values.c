#include "lab/compose/guide/replica_values.h"

#include "common/base/random.h"
#include "lab/compose/guide/key_verdict.h"

#include <sys/param.h>

#define NOT_KEPT SIZE_MAX

/* ---- keys ---- */

bool replica_values_is_hidden(const struct replica_values *values, size_t key)
{
    return values->hidden_key != nullptr && strcmp(values->keys[key].name, values->hidden_key) == 0 &&
           values->keys[key].rank <= values->hidden_rank;
}

void replica_values_hide(struct replica_values *values, const char *name)
{
    values->hidden_key = name;
    values->hidden_rank = values->write_count;
    values->has_news = values->has_dropped_news;
    for (size_t key = 0; key < values->key_count; key++) {
        values->keys[key].has_news &= !replica_values_is_hidden(values, key);
        values->has_news |= values->keys[key].has_news;
    }
}

static void mark_changed(struct replica_values *values, size_t key, const struct log_record *line)
{
    if (replica_values_is_hidden(values, key)) {
        return;
    }
    values->keys[key].has_news = true;
    values->has_news = true;
    values->changed_us = line->wall_us;
}

void replica_values_mark_shown(struct replica_values *values)
{
    for (size_t key = 0; key < values->key_count; key++) {
        values->keys[key].has_news = false;
    }
    values->has_news = values->has_dropped_news = false;
}

static void clear_steps(struct steps *steps, bool follows_origin)
{
    steps->count = steps->total = 0;
    steps->follows_origin = follows_origin;
}

static size_t find_key(const struct replica_values *values, struct text name)
{
    for (size_t key = 0; key < values->key_count; key++) {
        if (text_is(name, values->keys[key].name)) {
            return key;
        }
    }
    return NOT_KEPT;
}

void replica_values_forget_steps(struct replica_values *values, const char *name)
{
    size_t key = find_key(values, text_of(name));

    for (size_t r = 0; key != NOT_KEPT && r < values->replica_count; r++) {
        clear_steps(&values->replicas[r].steps[key], false);
    }
}

static struct compared all_replicas(const struct replica_values *values)
{
    struct compared all = {.count = values->replica_count};

    for (size_t r = 0; r < all.count; r++) {
        all.items[r] = &values->replicas[r];
    }
    return all;
}

static bool stays_different(const struct replica_values *values, size_t key)
{
    const struct compared all = all_replicas(values);
    enum agreement worst = replicas_compare(&all, key).worst;

    return worst == AGREEMENT_BROKEN || worst == AGREEMENT_SUSPENDED;
}

/* Returns the key with the oldest write. A key that stays different is spared, so that later tables still
 * name it. At most half of the keys are spared, so that new keys always find room. */
static size_t choose_key_to_forget(const struct replica_values *values)
{
    size_t oldest = NOT_KEPT;
    size_t spared = 0;

    for (size_t key = 0; key < KEYS_KEPT; key++) {
        if (spared < KEYS_KEPT / 2 && stays_different(values, key)) {
            spared++;
        } else if (oldest == NOT_KEPT || values->keys[key].rank < values->keys[oldest].rank) {
            oldest = key;
        }
    }
    return oldest;
}

static void forget_key(struct replica_values *values, struct text name, bool has_news)
{
    const struct recent_key digest = {.hashes = {random_hash(name)}};

    recent_put(&values->forgotten_keys, digest, 0, 0);
    values->has_dropped_news |= has_news;
}

static bool may_be_forgotten(const struct replica_values *values, struct text name)
{
    const struct recent_key digest = {.hashes = {random_hash(name)}};

    return recent_count(&values->forgotten_keys) == RECENT_MAX ||
           recent_get(&values->forgotten_keys, digest, nullptr);
}

static void reset_value(struct store_view *store, size_t key, bool is_forgotten)
{
    bool may_be_set = is_forgotten && store->other_keys == VALUE_NOT_SET;

    store->values[key].state = may_be_set ? VALUE_FORGOTTEN : store->other_keys;
}

/* Returns NOT_KEPT if the key would replace a newer one, as when a late replica delivers an old write. */
static size_t add_key(struct replica_values *values, struct text name, int64_t rank)
{
    size_t key = values->key_count < KEYS_KEPT ? values->key_count : choose_key_to_forget(values);
    struct watched_key *slot = &values->keys[key];
    bool is_forgotten = may_be_forgotten(values, name);

    if (key == values->key_count) {
        values->key_count++;
    } else if (rank < slot->rank) {
        forget_key(values, name, true);
        return NOT_KEPT;
    } else {
        forget_key(values, text_of(slot->name), slot->has_news);
    }
    text_copy(slot->name, sizeof slot->name, name);
    for (size_t r = 0; r < values->replica_count; r++) {
        struct watched_replica *replica = &values->replicas[r];
        reset_value(&replica->store, key, is_forgotten);
        reset_value(&replica->before_restart, key, is_forgotten);
        clear_steps(&replica->steps[key], false);
    }
    return key;
}

/* ---- a replica gets another store ---- */

/* The table on the screen is then no longer true, so each key counts as changed. */
static void set_all_values(struct replica_values *values, struct watched_replica *replica,
                           enum value_state state, const struct log_record *line)
{
    replica->store.other_keys = state;
    for (size_t key = 0; key < KEYS_KEPT; key++) {
        replica->store.values[key].state = state;
    }
    for (size_t key = 0; key < values->key_count; key++) {
        mark_changed(values, key, line);
    }
}

static void replace_store(struct replica_values *values, struct watched_replica *replica,
                          enum value_state state, const struct log_record *line)
{
    set_all_values(values, replica, state, line);
    for (size_t key = 0; key < values->key_count; key++) {
        clear_steps(&replica->steps[key], true);
    }
    watched_forget_writes(replica);
    replica->delivered = (struct write_set){};
    replica->highest_seq = 0;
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
    replica->delays = (struct delays){};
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
    const struct store_view *source = text_is(copy->from, "disk") ? &replica->before_restart : nullptr;

    for (size_t r = 0; r < values->replica_count; r++) {
        if (text_is(copy->from, values->replicas[r].name)) {
            source = &values->replicas[r].store;
        }
    }
    bool is_followed =
        source != nullptr && source->seq >= copy->installed_seq && source->epoch <= copy->epoch;
    return is_followed ? source : nullptr;
}

/* A copy has each value of its source that no later write has changed there. */
static void add_copy(struct replica_values *values, struct watched_replica *replica,
                     const struct log_record *line)
{
    const struct store_view *source = line->keys != 0 ? find_source(values, replica, line) : nullptr;

    replace_store(values, replica, line->keys != 0 ? VALUE_IN_COPY : VALUE_NOT_SET, line);
    for (size_t key = 0; source != nullptr && key < KEYS_KEPT; key++) {
        const struct held_value *value = &source->values[key];
        bool is_unchanged = value->state == VALUE_KNOWN && value->write.seq <= line->installed_seq;
        if (is_unchanged || value->state == VALUE_NOT_SET) {
            replica->store.values[key] = *value;
        }
    }
    if (source != nullptr && source->other_keys == VALUE_NOT_SET) {
        replica->store.other_keys = VALUE_NOT_SET;
    }
    replica->store.seq = replica->highest_seq = line->installed_seq;
    replica->store.epoch = line->epoch;
    replica->origin = ORIGIN_COPY;
    replica->origin_seq = line->installed_seq;
}

/* ---- steps ---- */

static struct logged_write read_ranked_write(struct replica_values *values, const struct log_record *line)
{
    struct logged_write write = logged_write_of(line);

    if (!recent_get(&values->ranks, write.id, &write.rank)) {
        write.rank = ++values->write_count;
        recent_put(&values->ranks, write.id, write.rank, 0);
    }
    return write;
}

static void append_step(struct steps *latest, const struct step *step)
{
    if (latest->count == STEPS_KEPT) {
        memmove(latest->items, latest->items + 1, --latest->count * sizeof *latest->items);
    }
    latest->items[latest->count++] = *step;
}

/* True if a replica holds this form of the write, or has it in its latest steps. */
static bool is_form_kept(const struct replica_values *values, size_t key, const struct logged_write *write)
{
    if (key == NOT_KEPT) {
        return false;
    }
    const struct compared all = all_replicas(values);
    const struct writes kept = writes_of_key(&all, key);

    for (size_t i = 0; i < kept.count; i++) {
        if (logged_write_has_form_of(kept.items[i], write)) {
            return true;
        }
    }
    return false;
}

static void write_set_add(struct write_set *set, const struct logged_write *write)
{
    set->count++;
    set->digest += random_mix(write->id.hashes[0], write->id.hashes[1]);
}

/* `stored` is the value that the line reports for this key, if it has one. */
static void apply_delivery(struct held_value *value, const struct step *delivery, struct text stored,
                           const struct log_record *line)
{
    const struct logged_write *write = &delivery->write;

    if (value->state != VALUE_KNOWN) {
        *value = (struct held_value){.shows_all = value->state == VALUE_NOT_SET};
    }
    value->write = *write;
    value->is_stored = stored.bytes != nullptr;
    value->state = value->is_stored || write->effect != EFFECT_UNKNOWN ? VALUE_KNOWN : VALUE_UNKNOWN;
    if (value->is_stored) {
        logged_value_copy(value->json, text_is(stored, "null") ? text_of("") : stored);
        value->has_repeat |= delivery->is_repeat;
    } else {
        logged_value_copy(value->json, write->effect == EFFECT_SETS ? line->value : text_of(""));
        value->base_rank = write->rank;
        value->since_base = (struct write_set){};
        value->has_repeat = delivery->is_repeat;
    }
    if (!delivery->is_repeat) {
        write_set_add(&value->all, write);
        write_set_add(&value->since_base, write);
    }
}

static void add_step_of_key(struct replica_values *values, struct watched_replica *replica, struct text name,
                            const struct step *step, struct text stored, const struct log_record *line)
{
    size_t key = find_key(values, name);

    if (key == NOT_KEPT) {
        key = add_key(values, name, step->write.rank);
    }
    if (key == NOT_KEPT) {
        return;
    }
    if (step->kind == EVENT_DELIVER) {
        apply_delivery(&replica->store.values[key], step, stored, line);
    }
    append_step(&replica->steps[key], step);
    replica->steps[key].total += text_equal(name, line->key);
    values->keys[key].rank = MAX(values->keys[key].rank, step->write.rank);
    mark_changed(values, key, line);
}

static void add_step_of_other_keys(struct replica_values *values, struct watched_replica *replica,
                                   const struct step *delivery, const struct log_record *line)
{
    struct buffer stored = {};

    replica->sets_other_keys = true;
    for (size_t i = 0; i < line->also_stored->count; i++) {
        const struct json_member *other = &line->also_stored->members[i];
        add_step_of_key(values, replica, other->name, delivery, log_record_value(&stored, other), line);
    }
    buffer_free(&stored);
}

static void add_step(struct replica_values *values, struct watched_replica *replica, enum event_kind kind,
                     const struct log_record *line)
{
    struct step step = {.kind = kind,
                        .write = read_ranked_write(values, line),
                        .number = ++values->step_count};
    bool is_compared = is_form_kept(values, find_key(values, line->key), &step.write);

    if (!watched_take_step(replica, &step, line, is_compared)) {
        return;
    }
    if (kind == EVENT_HOLD) {
        step.delayed_seq = delays_find_due(&replica->delays, replica->highest_seq, line->seq);
    } else if (kind == EVENT_DELIVER && !step.is_repeat) {
        write_set_add(&replica->delivered, &step.write);
    }
    add_step_of_key(values, replica, line->key, &step, line->stored, line);
    if (kind == EVENT_DELIVER && line->also_stored != nullptr) {
        add_step_of_other_keys(values, replica, &step, line);
    }
}

static void add_delivery(struct replica_values *values, struct watched_replica *replica,
                         const struct log_record *line)
{
    if (line->ordem_local != replica->ordem_local + 1) {
        add_gap(values, replica, line->seq, line);
    }
    replica->ordem_local = line->ordem_local;
    replica->highest_seq = MAX(replica->highest_seq, line->seq);
    replica->store.seq = line->seq;
    replica->store.epoch = line->epoch;
    if (values->has_positions && line->seq > 0) {
        watched_fill_position(replica, line);
    }
    if (!line_is_about_write(line)) {
        return;
    }
    if (line->key.length > 0) {
        add_step(values, replica, EVENT_DELIVER, line);
    } else { /* a write without a key may change any */
        set_all_values(values, replica, VALUE_UNKNOWN, line);
    }
}

/* ---- the log ---- */

/* The log may have lost its beginning. So a replica's store is unknown until its `start` line. */
void replica_values_watch(struct replica_values *values, const char *name)
{
    if (values->replica_count < REPLICAS_MAX) {
        struct watched_replica *replica = &values->replicas[values->replica_count++];
        replica->name = name;
        add_gap(values, replica, LOG_RECORD_NO_NUMBER, &(struct log_record){});
    }
}

static void add_replicas_line(struct replica_values *values, struct watched_replica *replica,
                              const struct log_record *line)
{
    if (text_is(line->event, "start")) {
        add_start(values, replica, line);
    } else if (text_is(line->event, "recover") && line->installed_seq != LOG_RECORD_NO_NUMBER) {
        add_copy(values, replica, line);
    } else if (text_is(line->event, "fault")) {
        delays_add_fault(&replica->delays, line);
    } else if (text_is(line->event, "receive")) {
        delays_add_arrival(&replica->delays, line);
        watched_add_arrival(replica, line);
    } else if (text_is(line->event, "deliver")) {
        add_delivery(values, replica, line);
    } else if (text_is_one_of(line->event, "hold discard") && line_is_about_write(line) &&
               line->key.length > 0) {
        add_step(values, replica, text_is(line->event, "hold") ? EVENT_HOLD : EVENT_DISCARD, line);
    }
}

static void add_guests_delivery(struct replica_values *values, const struct log_record *line)
{
    const struct recent_key id = logged_write_id_of(line);
    size_t key = find_key(values, line->key);

    guests_add_delivery(&values->guests, line->node, id);
    if (key != NOT_KEPT && recent_get(&values->ranks, id, nullptr)) {
        mark_changed(values, key, line); /* the table on the screen does not name this guest yet */
    }
}

void replica_values_add(struct replica_values *values, const struct log_record *line)
{
    if (text_is(line->event, "send") && line->seq > 0) {
        numberer_add(&values->numberer, line->node);
    }
    for (size_t r = 0; r < values->replica_count; r++) {
        if (text_is(line->node, values->replicas[r].name)) {
            add_replicas_line(values, &values->replicas[r], line);
            return;
        }
    }
    if (values->replica_count > 0 && text_is(line->event, "deliver") && line_is_about_write(line)) {
        add_guests_delivery(values, line);
    }
}

void replica_values_free(struct replica_values *values)
{
    for (size_t r = 0; r < values->replica_count; r++) {
        watched_forget_writes(&values->replicas[r]);
    }
    recent_free(&values->ranks);
    guests_free(&values->guests);
    recent_free(&values->forgotten_keys);
}

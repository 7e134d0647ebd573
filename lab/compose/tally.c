#include "lab/compose/tally.h"

#include "common/memory.h"

#include <assert.h>
#include <stdlib.h>

#define NO_WRITE RACE_WRITES

const char *race_key(enum race_write write)
{
    return write == WRITE_THIRD ? "k2" : "k1";
}

const char *race_value(enum race_write write)
{
    static const char *const values[RACE_WRITES] = {"A", "B", "C"};

    assert(write < RACE_WRITES);
    return values[write];
}

/* ---- reading the log ---- */

/* Returns the write that the line mentions, or NO_WRITE. */
static unsigned find_write(const struct group_log *log)
{
    struct text key = group_log_text(log, "key");
    struct text value = group_log_text(log, "value");

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        bool has_key = text_is(key, race_key(write)) || text_is(key, RACE_CHANNEL);
        if (has_key && text_is(value, race_value(write))) {
            return write;
        }
    }
    return NO_WRITE;
}

static struct tally_replica *find_replica(struct tally *tally, const struct group_log *log)
{
    struct text node = group_log_text(log, "node");

    if (tally->is_shared) {
        return text_skip(&node, "server") ? &tally->replicas[0] : NULL;
    }
    for (size_t i = 0; i < tally->replica_count; i++) {
        if (text_is(node, tally->replicas[i].name)) {
            return &tally->replicas[i];
        }
    }
    return NULL;
}

static void apply(struct tally_replica *replica, unsigned write)
{
    replica->has_applied[write] = true;
    *memory_add(replica->order, replica->count, replica->capacity) = write;
}

/* Returns the write with the lowest seq above `after`, or NO_WRITE. */
static unsigned find_next_write(const struct tally *tally, int64_t after)
{
    unsigned next = NO_WRITE;

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        int64_t seq = tally->seq[write];
        if (seq > after && (next == NO_WRITE || seq < tally->seq[next])) {
            next = write;
        }
    }
    return next;
}

/* A copied store has the effect of all writes up to its seq, in the order of their seqs. */
static void install(const struct tally *tally, struct tally_replica *replica, int64_t installed_seq)
{
    unsigned write = find_next_write(tally, 0);

    while (write != NO_WRITE && tally->seq[write] <= installed_seq) {
        apply(replica, write);
        write = find_next_write(tally, tally->seq[write]);
    }
}

bool tally_add(struct tally *tally, const struct group_log *log)
{
    struct tally_replica *replica = find_replica(tally, log);
    struct text event = group_log_text(log, "event");
    unsigned write = find_write(log);
    int64_t seq;

    if (write != NO_WRITE && json_object_int(&log->event, "seq", 1, INT64_MAX, &seq)) {
        tally->seq[write] = seq;
    }
    if (text_is(event, "complete") && text_is(group_log_text(log, "key"), race_key(WRITE_FIRST))) {
        tally->answers++;
    }
    if (replica == NULL) {
        return false;
    }
    size_t before = replica->count;
    if (text_is(event, "deliver") && write != NO_WRITE && tally->is_sent[write]) {
        apply(replica, write);
    } else if (text_is(event, "recover") &&
               json_object_int(&log->event, "installed_seq", 1, INT64_MAX, &seq)) {
        install(tally, replica, seq);
    } else if (text_is(group_log_text(log, "fault"), "settings")) {
        replica->knows_network = true;
    } else if (write != NO_WRITE) {
        replica->has_lost[write] |= text_is(group_log_text(log, "fault"), "loss");
        replica->has_held_back |= text_is(event, "hold");
    }
    return replica->count > before;
}

/* ---- results ---- */

unsigned tally_count_sent(const struct tally *tally)
{
    unsigned count = 0;

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        count += tally->is_sent[write];
    }
    return count;
}

bool tally_has_arrived(const struct tally *tally, enum race_write write)
{
    bool is_everywhere = tally->is_sent[write];

    for (size_t i = 0; i < tally->replica_count; i++) {
        is_everywhere &= tally->replicas[i].has_applied[write];
    }
    return is_everywhere;
}

const char *tally_winner(const struct tally_replica *replica)
{
    for (size_t i = replica->count; i > 0; i--) {
        if (replica->order[i - 1] != WRITE_THIRD) {
            return race_value(replica->order[i - 1]);
        }
    }
    return NULL;
}

bool tally_has_diverged(const struct tally *tally)
{
    bool differ = false;

    for (size_t i = 1; i < tally->replica_count; i++) {
        differ |= tally_winner(&tally->replicas[i]) != tally_winner(&tally->replicas[0]);
    }
    return differ && tally_has_arrived(tally, WRITE_FIRST) && tally_has_arrived(tally, WRITE_SECOND);
}

void tally_free(struct tally *tally)
{
    for (size_t i = 0; i < tally->replica_count; i++) {
        free(tally->replicas[i].order);
    }
}

#include "lab/race/tally.h"

#include "common/memory.h"

#include <stdlib.h>

#define NO_WRITE RACE_WRITES

void tally_add_replica(struct tally *tally, const char *name)
{
    *memory_add(tally->replicas, tally->replica_count, tally->replica_capacity) =
        (struct tally_replica){name};
}

/* ---- reading the log ---- */

/* Returns the write that the line mentions, or NO_WRITE. */
static unsigned find_write(const struct tally *tally, const struct json_object *line)
{
    struct text key = json_object_text(line, "key");
    struct text value = json_object_text(line, "value");

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        if (text_is(key, tally->sets[write].key) && text_is(value, tally->sets[write].value)) {
            return write;
        }
    }
    return NO_WRITE;
}

static struct tally_replica *find_replica(struct tally *tally, const struct json_object *line)
{
    struct text node = json_object_text(line, "node");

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

/* Applies all writes up to `installed_seq`, in their order, to a replica that has copied the store of
 * another. */
static void install(const struct tally *tally, struct tally_replica *replica, int64_t installed_seq)
{
    unsigned write = find_next_write(tally, 0);

    while (write != NO_WRITE && tally->seq[write] <= installed_seq) {
        apply(replica, write);
        write = find_next_write(tally, tally->seq[write]);
    }
}

void tally_add(struct tally *tally, const struct json_object *line)
{
    struct tally_replica *replica = find_replica(tally, line);
    struct text event = json_object_text(line, "event");
    unsigned write = find_write(tally, line);
    int64_t seq;

    if (write != NO_WRITE && json_object_int(line, "seq", 1, INT64_MAX, &seq)) {
        tally->seq[write] = seq;
    }
    if (text_is(event, "complete") && text_is(json_object_text(line, "key"), tally->sets[WRITE_FIRST].key)) {
        tally->answers++;
    }
    if (replica == NULL) {
        return;
    }
    replica->steps += text_is_one_of(event, "receive hold deliver");
    if (text_is(event, "deliver") && write != NO_WRITE && tally->is_sent[write]) {
        apply(replica, write);
    } else if (text_is(event, "recover") && json_object_int(line, "installed_seq", 1, INT64_MAX, &seq)) {
        install(tally, replica, seq);
    } else if (write != NO_WRITE) {
        replica->has_lost[write] |= text_is(json_object_text(line, "fault"), "loss");
        replica->has_discarded[write] |= text_is(event, "discard");
    }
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

bool tally_is_final(const struct tally *tally)
{
    for (size_t i = 0; i < tally->replica_count; i++) {
        const struct tally_replica *replica = &tally->replicas[i];
        for (unsigned write = 0; write < RACE_WRITES; write++) {
            if (tally->is_sent[write] && !replica->has_applied[write] && !replica->has_discarded[write]) {
                return false;
            }
        }
    }
    return true;
}

const char *tally_winner(const struct tally *tally, const struct tally_replica *replica)
{
    for (size_t i = replica->count; i > 0; i--) {
        if (replica->order[i - 1] != WRITE_THIRD) {
            return tally->sets[replica->order[i - 1]].value;
        }
    }
    return NULL;
}

bool tally_has_diverged(const struct tally *tally)
{
    bool differ = false;

    for (size_t i = 1; i < tally->replica_count; i++) {
        differ |= tally_winner(tally, &tally->replicas[i]) != tally_winner(tally, &tally->replicas[0]);
    }
    return differ && tally_has_arrived(tally, WRITE_FIRST) && tally_has_arrived(tally, WRITE_SECOND);
}

void tally_free(struct tally *tally)
{
    for (size_t i = 0; i < tally->replica_count; i++) {
        free(tally->replicas[i].order);
    }
    free(tally->replicas);
}

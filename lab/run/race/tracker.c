#include "lab/run/race/tracker.h"

#include "common/memory.h"

#include <stdlib.h>

#define NO_WRITE RACE_WRITES

void tracker_add_replica(struct tracker *tracker, const char *name)
{
    *memory_add(tracker->replicas, tracker->replica_count, tracker->replica_capacity) =
        (struct tracked_replica){name};
}

/* ---- reading the log ---- */

/* Returns the write that the line mentions, or NO_WRITE. */
static unsigned find_write(const struct tracker *tracker, const struct json_object *line)
{
    struct text key = json_object_text(line, "key");
    struct text value = json_object_text(line, "value");

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        if (text_is(key, tracker->sets[write].key) && text_is(value, tracker->sets[write].value)) {
            return write;
        }
    }
    return NO_WRITE;
}

static struct tracked_replica *find_replica(struct tracker *tracker, const struct json_object *line)
{
    struct text node = json_object_text(line, "node");

    if (tracker->is_shared) {
        return text_skip(&node, "server") ? &tracker->replicas[0] : nullptr;
    }
    for (size_t i = 0; i < tracker->replica_count; i++) {
        if (text_is(node, tracker->replicas[i].name)) {
            return &tracker->replicas[i];
        }
    }
    return nullptr;
}

static void apply(struct tracked_replica *replica, unsigned write)
{
    replica->has_applied[write] = true;
    *memory_add(replica->order, replica->count, replica->capacity) = write;
}

/* Returns the write with the lowest seq above `after`, or NO_WRITE. */
static unsigned find_next_write(const struct tracker *tracker, int64_t after)
{
    unsigned next = NO_WRITE;

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        int64_t seq = tracker->seq[write];
        if (seq > after && (next == NO_WRITE || seq < tracker->seq[next])) {
            next = write;
        }
    }
    return next;
}

/* Applies all writes up to `installed_seq`, in their order, to a replica that has copied the store of
 * another. */
static void install(const struct tracker *tracker, struct tracked_replica *replica, int64_t installed_seq)
{
    unsigned write = find_next_write(tracker, 0);

    while (write != NO_WRITE && tracker->seq[write] <= installed_seq) {
        apply(replica, write);
        write = find_next_write(tracker, tracker->seq[write]);
    }
}

void tracker_add(struct tracker *tracker, const struct json_object *line)
{
    struct tracked_replica *replica = find_replica(tracker, line);
    struct text event = json_object_text(line, "event");
    unsigned write = find_write(tracker, line);
    int64_t seq;

    if (write != NO_WRITE && json_object_int(line, "seq", 1, INT64_MAX, &seq)) {
        tracker->seq[write] = seq;
    }
    if (text_is(event, "complete") &&
        text_is(json_object_text(line, "key"), tracker->sets[WRITE_FIRST].key)) {
        tracker->answers++;
    }
    if (replica == nullptr) {
        return;
    }
    replica->steps += text_is_one_of(event, "receive hold deliver");
    if (text_is(event, "deliver") && write != NO_WRITE && tracker->is_sent[write]) {
        apply(replica, write);
    } else if (text_is(event, "recover") && json_object_int(line, "installed_seq", 1, INT64_MAX, &seq)) {
        install(tracker, replica, seq);
    } else if (write != NO_WRITE) {
        replica->has_lost[write] |= text_is(json_object_text(line, "fault"), "loss");
        replica->has_discarded[write] |= text_is(event, "discard");
    }
}

/* ---- results ---- */

unsigned tracker_count_sent(const struct tracker *tracker)
{
    unsigned count = 0;

    for (unsigned write = 0; write < RACE_WRITES; write++) {
        count += tracker->is_sent[write];
    }
    return count;
}

bool tracker_has_arrived(const struct tracker *tracker, enum race_write write)
{
    bool is_everywhere = tracker->is_sent[write];

    for (size_t i = 0; i < tracker->replica_count; i++) {
        is_everywhere &= tracker->replicas[i].has_applied[write];
    }
    return is_everywhere;
}

bool tracker_is_final(const struct tracker *tracker)
{
    for (size_t i = 0; i < tracker->replica_count; i++) {
        const struct tracked_replica *replica = &tracker->replicas[i];
        for (unsigned write = 0; write < RACE_WRITES; write++) {
            if (tracker->is_sent[write] && !replica->has_applied[write] && !replica->has_discarded[write]) {
                return false;
            }
        }
    }
    return true;
}

const char *tracker_winner(const struct tracker *tracker, const struct tracked_replica *replica)
{
    for (size_t i = replica->count; i > 0; i--) {
        if (replica->order[i - 1] != WRITE_THIRD) {
            return tracker->sets[replica->order[i - 1]].value;
        }
    }
    return nullptr;
}

bool tracker_has_diverged(const struct tracker *tracker)
{
    bool differ = false;

    for (size_t i = 1; i < tracker->replica_count; i++) {
        differ |=
            tracker_winner(tracker, &tracker->replicas[i]) != tracker_winner(tracker, &tracker->replicas[0]);
    }
    return differ && tracker_has_arrived(tracker, WRITE_FIRST) && tracker_has_arrived(tracker, WRITE_SECOND);
}

void tracker_free(struct tracker *tracker)
{
    for (size_t i = 0; i < tracker->replica_count; i++) {
        free(tracker->replicas[i].order);
    }
    free(tracker->replicas);
}

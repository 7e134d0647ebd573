/* A sequencer that starts at an empty broker continues after the highest number that a node reports. An
 * absent node may be further ahead, and then has other commands under the next numbers.
 *
 * So each numbering has a random *group id*, and each such *takeover* begins a numbering with a new id. That
 * numbering lists the earlier ones, with the last number that it keeps of each. After takeovers at 3 and at
 * 7:
 *
 *     id   takeovers    commands
 *     A                 a1 a2 a3 a4 a5
 *     B    A:3          a1 a2 a3 b4 b5 b6 b7 b8
 *     C    A:3 B:7      a1 a2 a3 b4 b5 b6 b7 c8 c9
 *
 * Guarantees: a process follows another numbering only if that one has all its commands. C continues a node
 * that has a2 or b7 as its last command, but not one that has a4 or b8.
 *
 * Does not guarantee: recognising a numbering that has left the list, which has room for the last six or
 * more. No I/O. */
#include "numbering.h"

#include "common/base/min_max.h"

struct takeover {
    int64_t group;
    int64_t last_seq; /* the last number that is kept of that numbering */
};

struct numbering numbering_of_process(const struct recovery *notes)
{
    return (struct numbering){notes->group, text_of(notes->takeovers)};
}

struct numbering numbering_of_note(const struct recovery_note *note)
{
    return (struct numbering){note->group, note->takeovers};
}

struct numbering numbering_of_command(const struct message *command)
{
    return (struct numbering){command->route.group, command->route.takeovers};
}

/* Removes the first entry of the list. Returns false at its end, and at an invalid entry. */
static bool take_entry(struct text *list, struct takeover *takeover)
{
    struct text entry = text_take(list, ' ');

    return text_to_int(text_take(&entry, ':'), 1, INT64_MAX, &takeover->group) &&
           text_to_int(entry, 0, INT64_MAX, &takeover->last_seq);
}

/* ---- comparing ---- */

/* Returns the last number up to which `numbering` has the commands of the one with the id `group`. */
static int64_t last_kept_seq(struct numbering numbering, int64_t group)
{
    struct takeover takeover;

    if (numbering.group == group) {
        return INT64_MAX;
    }
    while (take_entry(&numbering.takeovers, &takeover)) {
        if (takeover.group == group) {
            return takeover.last_seq;
        }
    }
    return 0;
}

/* Either numbering may be the later one, and both may continue a third. */
int64_t numbering_last_common_seq(struct numbering first, struct numbering second)
{
    int64_t last_seq = last_kept_seq(second, first.group);
    struct takeover takeover;

    while (first.group != second.group && take_entry(&first.takeovers, &takeover)) {
        int64_t common_seq = MIN(takeover.last_seq, last_kept_seq(second, takeover.group));
        last_seq = MAX(last_seq, common_seq);
    }
    return last_seq;
}

bool numbering_continues(struct numbering other, int64_t seq, struct numbering own, int64_t own_seq)
{
    int64_t last_common_seq = numbering_last_common_seq(other, own);

    return other.group == own.group || (own_seq <= last_common_seq && last_common_seq <= seq);
}

/* ---- changing ---- */

void numbering_adopt(struct recovery *notes, struct numbering numbering)
{
    if (numbering.group != 0 && numbering.group != notes->group) {
        notes->group = numbering.group;
        text_copy(notes->takeovers, sizeof notes->takeovers, numbering.takeovers);
    }
}

void numbering_take_over(struct recovery *notes, int64_t group, int64_t seq)
{
    struct text earlier = text_of(notes->takeovers);
    struct takeover takeover;
    struct buffer list = {0};

    while (take_entry(&earlier, &takeover)) {
        buffer_add_format(&list, "%lld:%lld ", (long long)takeover.group,
                          (long long)MIN(takeover.last_seq, seq));
    }
    buffer_add_format(&list, "%lld:%lld", (long long)notes->group, (long long)seq);

    struct text newest = buffer_text(&list);
    while (newest.length > MESSAGE_TAKEOVERS_MAX) {
        text_take(&newest, ' ');
    }
    numbering_adopt(notes, (struct numbering){group, newest});
    buffer_free(&list);
}

/* A sequencer that starts at an empty broker counts from 1 again. A node from an earlier run would take the
 * new numbers for its own: it would discard commands as duplicates, or replace the new store by its old one.
 *
 * So each numbering has a random *group id*, which travels with each note and each command. A node that has
 * commands ignores all other groups. It exits when the sequencer announces another one.
 *
 * A sequencer that has learned the last number n from the nodes continues with the id g + n, where g is
 * theirs. A node that returns late can thus tell whether the new numbering has reused any of its numbers. */
#include "group.h"

#include "../node.h"

#include <stdlib.h>

/* Either id may be the later one: the sequencer with the id g may take over again from a spare with g + n. */
bool group_continues(int64_t group, int64_t seq, int64_t own_group, int64_t own_seq)
{
    int64_t last_common_seq = llabs(group - own_group);

    return own_seq <= last_common_seq && last_common_seq <= seq;
}

/* Joins the sequencer's group, unless this node would then have other commands under the same numbers. */
static bool follow_sequencer(struct node *node, int64_t group, int64_t seq)
{
    int64_t *own = &node->replica.links.recovery.group;

    if (group == 0 || group == *own) { /* a short sequencer has no id, nor has one that numbered nothing */
        return true;
    }
    if (*own == 0 || node->seen_seq == 0 || group_continues(group, seq, *own, node->seen_seq)) {
        *own = group;
    }
    return *own == group;
}

static void exit_as_of_earlier_run(struct node *node)
{
    struct error error;

    error_set(&error, ERROR_NETWORK,
              "this node has commands of an earlier run, and the sequencer has given their numbers to "
              "others: restart this node to join the new run, without its old store");
    shell_die(&node->replica.shell, &error);
}

/* A sequencer with the id g may take over again although it has missed some of the first n commands. It then
 * reuses their numbers. Once it has reached n, the ids alone would no longer show that. */
static bool is_from_stale_sequencer(struct node *node, const struct message *command)
{
    int64_t last_common_seq = node->replica.links.recovery.group - command->route.group;

    return 0 < last_common_seq && last_common_seq <= node->seen_seq &&
           replica_is_seq_reused(&node->replica, command);
}

bool group_admits_command(struct node *node, const struct message *command)
{
    if (is_from_stale_sequencer(node, command)) {
        exit_as_of_earlier_run(node);
    }
    return follow_sequencer(node, command->route.group, command->seq);
}

bool group_admits(struct node *node, const struct recovery_note *note)
{
    int64_t *own = &node->replica.links.recovery.group;

    if (note->type == NOTE_LEADER && !follow_sequencer(node, note->group, note->seq)) {
        exit_as_of_earlier_run(node);
    }
    if (note->type == NOTE_STATE && *own == 0) {
        *own = note->group;
    }
    return recovery_may_share_group(&node->replica.links.recovery, note->group);
}

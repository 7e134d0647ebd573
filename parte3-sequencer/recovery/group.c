/* A sequencer that starts at an empty broker counts from 1 again. A node from an earlier run would take the
 * new numbers for its own: it would discard commands as duplicates, or replace the new store by its old one.
 *
 * So the id of a numbering (numbering.c) travels with each note and each command. A node that has commands
 * ignores all other numberings, unless one has all its commands. It exits when the sequencer announces one
 * that lacks some. */
#include "../node.h"
#include "numbering.h"

static struct recovery *notes_of(struct node *node)
{
    return &node->replica.links.recovery;
}

/* Joins the sequencer's numbering, unless this node would then have other commands under the same numbers. */
static bool follow_sequencer(struct node *node, struct numbering numbering, int64_t seq)
{
    struct numbering own = numbering_of_process(notes_of(node));
    /* A short sequencer has no id, nor has one that has numbered nothing. */
    bool can_compare = numbering.group != 0 && own.group != 0 && node->seen_seq > 0;

    if (can_compare && !numbering_continues(numbering, seq, own, node->seen_seq)) {
        return false;
    }
    numbering_adopt(notes_of(node), numbering);
    return true;
}

static void exit_as_of_earlier_run(struct node *node)
{
    struct error error;

    error_set(&error, ERROR_NETWORK,
              "this node has commands of an earlier run, and the sequencer has given their numbers to "
              "others: restart this node to join the new run, without its old store");
    shell_die(&node->replica.shell, &error);
}

/* An earlier sequencer may take over again although it has missed some of the commands that a spare has kept
 * of its numbering. It then reuses their numbers. Once it has passed them, the ids no longer show that. */
static bool is_from_stale_sequencer(struct node *node, const struct message *command)
{
    int64_t last_common_seq =
        numbering_last_common_seq(numbering_of_process(notes_of(node)), numbering_of_command(command));

    return command->seq <= last_common_seq && last_common_seq <= node->seen_seq &&
           replica_is_seq_reused(&node->replica, command);
}

bool group_admits_command(struct node *node, const struct message *command)
{
    if (is_from_stale_sequencer(node, command)) {
        exit_as_of_earlier_run(node);
    }
    return follow_sequencer(node, numbering_of_command(command), command->seq);
}

bool group_admits(struct node *node, const struct recovery_note *note)
{
    if (note->type == NOTE_CALL) {
        return true; /* the sequencer has not chosen its numbering yet */
    }
    if (note->type == NOTE_LEADER && !follow_sequencer(node, numbering_of_note(note), note->seq)) {
        exit_as_of_earlier_run(node);
    }
    if (note->type == NOTE_STATE && notes_of(node)->group == 0) {
        numbering_adopt(notes_of(node), numbering_of_note(note));
    }
    return recovery_may_share_group(notes_of(node), note->group);
}

#include "lab/try/paxos/paxos_replacement.h"

#include "lab/try/paxos/paxos_members.h"

#define INTERRUPTIONS 2 /* this many attempts may stop before all disks are written */

/* Lists the disks of all acceptors, and replaces some of them by new ones. */
static size_t gather_disks(struct change_disk *disks, uint64_t draw)
{
    size_t count = world.options.acceptors;

    for (uint32_t i = 0; i < world.options.acceptors; i++) {
        struct paxos_member *member = &world.acceptors[i];
        member_restore_acceptor(member);
        disks[i] =
            (struct change_disk){.acceptor = member->acceptor, .was_member = !member->is_new, .stays = true};
        member->acceptor = (struct acceptor){};
        if (!member->is_new && (draw >> i) % 2 == 0) {
            disks[count] = disks[i];
            disks[count++].stays = false;
            disks[i] = (struct change_disk){.stays = true};
            member->identity += WORLD_ACCEPTORS;
            acceptor_init(&disks[i].acceptor, member->id, WORLD_LEARNERS, member->identity, STANDING_NEW);
        }
    }
    return count;
}

/* Rewrites at most `most` disks, to simulate an interrupted change. */
static void write_disks(struct change_disk *disks, size_t count, const struct acceptor *all, size_t most)
{
    struct paxos_actions records = {};

    succession_record(all, &records);
    for (unsigned turn = 0; turn <= SUCCESSION_TURNS; turn++) {
        for (size_t i = 0; i < count && most > 0; i++) {
            if (succession_turn(&disks[i]) != turn) {
                continue;
            }
            proposal_map_free(&disks[i].acceptor.accepted);
            for (size_t j = 0; j < records.count; j++) {
                acceptor_restore(&disks[i].acceptor, &records.items[j].record);
            }
            most--;
        }
    }
    paxos_actions_free(&records);
}

/* Runs while all members are stopped. An interrupted change is repeated. */
static void change_members(uint64_t draw)
{
    struct change_disk disks[2 * WORLD_ACCEPTORS];
    size_t count = gather_disks(disks, draw);
    struct acceptor all;
    size_t foreign;
    unsigned tries = 0;
    enum succession verdict = succession_judge(disks, count, &all, &foreign);

    for (; verdict == SUCCESSION_READY; tries++) {
        size_t most = count;
        if (tries < INTERRUPTIONS) { /* one byte of the draw for each attempt */
            most = (draw >> (8 + 8 * tries)) % (count + 1);
        }
        write_disks(disks, count, &all, most);
        acceptor_free(&all);
        for (size_t i = 0; i < count; i++) {
            disks[i].is_merged = false;
        }
        verdict = succession_judge(disks, count, &all, &foreign);
    }
    if (verdict != SUCCESSION_DONE) {
        recorder_violation(PAXOS_LIVENESS, _("a change of acceptors is refused after %u attempts"), tries);
    }
    for (size_t i = 0; i < count; i++) {
        if (tries > 0 && disks[i].stays) {
            succession_record(&disks[i].acceptor, &world.actions);
            member_install_records(&world.acceptors[disks[i].acceptor.id - 1]);
        }
        acceptor_free(&disks[i].acceptor);
    }
    world.counts.changes += tries > 0;
}

void members_replace_acceptors(uint64_t draw)
{
    bool was_up[WORLD_MEMBERS] = {false};
    bool recorded = recorder.on;

    RECORD(RECORD_MAIN, _("the operator stops the cluster, replaces acceptors and restarts it"));
    recorder.on = false;
    for (unsigned i = 0; i < world.count; i++) {
        was_up[i] = world.members[i].up;
        member_crash(&world.members[i], 0);
    }
    change_members(draw);
    for (unsigned i = 0; i < world.count; i++) {
        if (was_up[i]) {
            member_start(&world.members[i]);
        }
    }
    recorder.on = recorded && !recorder.failed;
}

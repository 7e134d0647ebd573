#include "lab/sim/short/levels.h"

#include "common/base/text.h"
#include "common/base/words.h"

#define FIRST  1U /* the sequencer, or the leader */
#define OTHERS 6U
#define ANY    (FIRST | OTHERS)

static const struct short_part parts[] = {
    {"parte1", .runs = 1000,
     .members = {{"ana", "node", .reads_sets = true, .is_replica = true},
                 {"bia", "node", .reads_sets = true, .is_replica = true}},
     .levels = {{"order", N_("messages overtake each other")}}},

    {"parte2", .keeps_order = true, .runs = 1000,
     .members = {{"ana", "node", .reads_sets = true, .is_replica = true},
                 {"bia", "node", .reads_sets = true, .is_replica = true}},
     .levels = {{"order", N_("two senders' messages overtake each other")}}},

    {"parte3", .runs = 1000,
     .members = {{"sequencer", "sequencer"},
                 {"ana", "node", .reads_sets = true, .is_replica = true},
                 {"bia", "node", .reads_sets = true, .is_replica = true}},
     .levels = {{"order", N_("messages overtake each other")},
                {"catch-up", N_("a node is killed, and no SET follows"), OTHERS, .lacks_last_set = true},
                {"restart", N_("the sequencer is killed"), FIRST},
                {"both", N_("any process is killed, and no SET follows"), ANY, .lacks_last_set = true}}},

    {"parte4", .runs = 1000,
     .members = {{"leader", "leader", .reads_sets = true, .is_replica = true},
                 {"ana", "follower", .is_replica = true},
                 {"bia", "follower", .is_replica = true}},
     .levels = {{"order", N_("messages overtake each other")},
                {"catch-up", N_("a follower is killed, and no SET follows"), OTHERS, .lacks_last_set = true},
                {"restart", N_("the leader is killed"), FIRST},
                {"both", N_("any process is killed, and no SET follows"), ANY, .lacks_last_set = true}}},

    {"paxos", .is_paxos = true, .loses_messages = true, .runs = 1600,
     .members = {{"node1", "node1", .reads_sets = true, .is_replica = true},
                 {"node2", "node2", .reads_sets = true, .is_replica = true},
                 {"node3", "node3", .reads_sets = true, .is_replica = true}},
     .levels = {{"order", N_("messages are late or lost")},
                {"catch-up", N_("messages are lost, and no SET follows"), .lacks_last_set = true},
                {"restart", N_("any node is killed"), ANY},
                {"both", N_("any node is killed, and no SET follows"), ANY, .lacks_last_set = true}}},

    {"parte5", .is_chat = true, .keeps_order = true, .runs = 300,
     .members = {{"server1", "server1"}, {"server2", "server2"}, {"server3", "server3"}},
     .levels = {{"crash", N_("one server is killed at a time"), ANY},
                {"restart", N_("all servers are killed at once"), ANY, .kills_all = true},
                {"cut", N_("a server is cut off from the others"), .cuts = true}}},
};

const struct short_part *short_part_find(const char *name)
{
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        if (strcmp(parts[i].name, name) == 0) {
            return &parts[i];
        }
    }
    return NULL;
}

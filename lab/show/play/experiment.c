#include "lab/show/play/experiment.h"

#include "common/base/words.h"

#define STEPS_MAX    8
#define LINE_COLUMNS 24 /* the remarks begin after them */

struct experiment {
    const char *parts; /* separated by spaces */
    enum member_kind kind;
    unsigned least; /* members of that kind */
    const char *aim;
    struct step {
        const char *line, *remark;
    } steps[STEPS_MAX];
};

static const struct experiment experiments[] = {
    {"parte1 parte2 parte1-short parte2-short",
     MEMBER_NODE,
     3,
     N_("To make the replicas disagree, type:"),
     {{"hold", N_("messages now wait in transit")},
      {"node1 SET x 1"},
      {"node2 SET x 2"},
      {"let x=2 to node3", N_("overlapping writes may reach node3 in this order")},
      {"let all", N_("node3 ends with x = 1, the others with x = 2")},
      {"compare", N_("total order is violated")}}},
    {"parte3 parte3-short",
     MEMBER_NODE,
     3,
     N_("To see one publisher make the replicas agree, type:"),
     {{"hold", N_("messages now wait in transit")},
      {"node1 SET x 1"},
      {"node2 SET x 2"},
      {"let all to sequencer", N_("the commands get the numbers 1 and 2")},
      {"let x=2 to node3", N_("RabbitMQ would not swap them; node3 waits for #1")},
      {"let all", N_("all nodes end with x = 2")},
      {"compare", N_("total order holds")}}},
    {"parte4",
     MEMBER_NODE,
     2,
     N_("To read a stale value, type:"),
     {{"node1 SET x 1", N_("node1 is the leader")},
      {"hold", N_("messages now wait in transit")},
      {"node1 SET x 2", N_("the leader answers ok")},
      {"node2 GET x", N_("the follower still answers 1")},
      {"flow", N_("the follower catches up")},
      {"compare", N_("total order holds, but reads are not linearizable")}}},
    {"paxos",
     MEMBER_PROPOSER,
     2,
     N_("To see two proposers duel, type:"),
     {{"hold accept", N_("phase 2 now waits in transit")},
      {"SET x 1"},
      {"time follower", N_("a follower takes the lead with a higher ballot")},
      {"time follower", N_("another outbids it; x is still undecided")},
      {"flow", N_("old ballots are refused; the last one decides x = 1")},
      {"compare", N_("the duel has broken no guarantee")}}},
    {"parte5 parte5-ha",
     MEMBER_NODE, /* --nodes counts the servers */
     2,
     N_("To see the chat survive its primary, type:"),
     {{"login ana"},
      {"create sala"},
      {"pub sala bom dia"},
      {"kill primary"},
      {"pub sala de novo", N_("waits until another server has taken over")},
      {"history sala", N_("has each message once")}}},
    {"parte4-short",
     MEMBER_NODE,
     2,
     N_("To read a stale value, type:"),
     {{"node1 SET x 1", N_("node1 is the leader")},
      {"hold", N_("messages now wait in transit")},
      {"node1 SET x 2"},
      {"node2 GET x", N_("the follower still answers 1")},
      {"flow", N_("the follower catches up")}}},
    {"paxos-short",
     MEMBER_NODE,
     3,
     N_("To see what a majority can do, type:"),
     {{"kill node3"},
      {"node1 SET x 1", N_("two of three nodes decide it")},
      {"kill node2"},
      {"node1 SET x 2", N_("node1 tries again and again, and delivers nothing")}}},
    {"parte5-short",
     MEMBER_NODE,
     2,
     N_("To see the chat survive its primary, type:"),
     {{"client1 bom dia"},
      {"kill server1"},
      {"client2 de novo", N_("waits until another server has taken over")}}},
};

static void write_steps(const struct experiment *experiment, struct buffer *out)
{
    buffer_add_format(out, "%s\n", _(experiment->aim));
    for (const struct step *step = experiment->steps;
         step < experiment->steps + STEPS_MAX && step->line != nullptr; step++) {
        if (step->remark == nullptr) {
            buffer_add_format(out, "  %s\n", step->line);
        } else {
            buffer_add_format(out, "  %-*s%s\n", LINE_COLUMNS, step->line, _(step->remark));
        }
    }
}

void experiment_write(const struct group *group, struct buffer *out)
{
    const char *program = STRING_OF("%s%s", group->plan->name, group->plan->is_short ? "-short" : "");

    for (size_t i = 0; i < COUNT_OF(experiments); i++) {
        const struct experiment *experiment = &experiments[i];
        if (text_is_one_of(text_of(program), experiment->parts) &&
            group->options->members[experiment->kind] >= experiment->least) {
            write_steps(experiment, out);
        }
    }
}

struct text experiment_without_remark(struct text line)
{
    for (size_t i = 0; i < COUNT_OF(experiments); i++) {
        for (const struct step *step = experiments[i].steps; step < experiments[i].steps + STEPS_MAX;
             step++) {
            struct text rest = text_trim(line);
            if (step->remark != nullptr && text_skip(&rest, step->line) && text_skip(&rest, "  ") &&
                text_is(text_trim(rest), _(step->remark))) {
                return text_of(step->line);
            }
        }
    }
    return line;
}

#include "common/lab/plan/part_plan.h"

#include "common/buffer.h"

#include <stdio.h>
#include <stdlib.h>

static const struct {
    const char *prefix;
    bool is_one;             /* its name has no number */
    enum member_kind counts; /* the kind whose option sets their number */
    struct member_settings settings;
} kinds[MEMBER_KINDS] = {
    [MEMBER_NODE] = {"node", false, MEMBER_NODE, {.host = "RPC_HOST", .port = "RPC_PORT"}},
    [MEMBER_SEQUENCER] = {.prefix = "sequencer", .is_one = true},
    [MEMBER_PROPOSER] = {"proposer-", false, MEMBER_PROPOSER, {"HOST", "PORT", "PROPOSERS", true}},
    [MEMBER_ACCEPTOR] = {"acceptor-", false, MEMBER_ACCEPTOR, {"HOST", "PORT", "ACCEPTORS", true}},
    [MEMBER_LEARNER] = {"learner-", false, MEMBER_LEARNER, {"HOST", "PORT", "LEARNERS", true}},
    [MEMBER_STORE] = {"store-", false, MEMBER_STORE, {"HOST", "PORT", "STORES", true}},
    [MEMBER_BROKER] = {.prefix = "broker",
                       .is_one = true,
                       .settings = {"BIND_HOST", "CLIENTS_PORT", "BROKER", .inner_port = "SERVERS_PORT",
                                    .only_forwards = true}},
    [MEMBER_PROXY] = {.prefix = "proxy",
                      .is_one = true,
                      .settings = {"BIND_HOST", "CLIENTS_PORT", "PROXY", .inner_port = "SERVERS_PORT",
                                   .only_forwards = true}},
    [MEMBER_REFERENCE] = {.prefix = "reference",
                          .is_one = true,
                          .settings = {"BIND_HOST", "REFERENCE_PORT", "REFERENCE"}},
    [MEMBER_SERVER] = {"server",
                       false,
                       MEMBER_NODE,
                       {"BIND_HOST", "SERVER_PORT", "SERVERS", .named = true,
                        .clock_drift = "CLOCK_DRIFT_MS"}},
};

const struct member_settings *part_plan_settings(enum member_kind kind)
{
    return &kinds[kind].settings;
}

const struct part_plan *part_plan_find(const char *name)
{
    for (const struct part_plan *plan = part_plans; plan->name != NULL; plan++) {
        if (strcmp(plan->name, name) == 0) {
            return plan;
        }
    }
    return NULL;
}

const char *part_plan_names(void)
{
    static char names[200];
    size_t length = 0;

    for (const struct part_plan *plan = part_plans; plan->name != NULL && length < sizeof names; plan++) {
        length += (size_t)snprintf(names + length, sizeof names - length, "%s%s",
                                   plan == part_plans ? "" : ", ", plan->name);
    }
    return names;
}

/* ---- members ---- */

void part_plan_name(enum member_kind kind, unsigned number, char *out, size_t size)
{
    snprintf(out, size, kinds[kind].is_one ? "%s" : "%s%u", kinds[kind].prefix, number);
}

bool part_plan_member(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], size_t index,
                      struct part_member *member)
{
    for (const struct part_group *group = plan->groups; group->role != NULL; group++) {
        unsigned count = kinds[group->kind].is_one ? 1 : counts[kinds[group->kind].counts];
        if (index < count) {
            *member =
                (struct part_member){.kind = group->kind, .number = (unsigned)index + 1, .role = group->role};
            if (index == 0 && group->first_role != NULL) {
                member->role = group->first_role;
            }
            part_plan_name(group->kind, member->number, member->name, sizeof member->name);
            return true;
        }
        index -= count;
    }
    return false;
}

/* ---- schedules ---- */

unsigned part_plan_broker(const char *target)
{
    if (strncmp(target, "broker", 6) != 0) {
        return 0;
    }
    return target[6] == '\0' ? 1 : (unsigned)strtoul(target + 6, NULL, 10);
}

/* Resolves the aliases that do not depend on an election. */
static const char *resolve(const struct part_plan *plan, unsigned brokers, const char *name)
{
    if (plan->first_alias != NULL && strcmp(name, plan->first_alias) == 0) {
        return "node1";
    }
    if (plan->leader_other != NULL && strcmp(name, plan->leader_other) == 0) {
        return plan->leader_alias;
    }
    return brokers > 1 && strcmp(name, "broker") == 0 ? "broker1" : name;
}

static void resolve_aliases(const struct part_plan *plan, unsigned brokers, char *target)
{
    char resolved[SCHEDULE_TARGET_MAX] = "";
    char name[SCHEDULE_TARGET_MAX];

    for (const char *rest = target; schedule_next_name(&rest, name, sizeof name);) {
        schedule_add_name(resolved, text_of(resolve(plan, brokers, name)));
    }
    memcpy(target, resolved, sizeof resolved);
}

/* Processes that only forward messages (RabbitMQ, the chat's broker and proxy) cannot be partitioned. */
static bool only_forwards(const char *name)
{
    bool found = part_plan_broker(name) > 0;

    for (enum member_kind kind = 0; kind < MEMBER_KINDS; kind++) {
        found |= kinds[kind].settings.only_forwards && strcmp(kinds[kind].prefix, name) == 0;
    }
    return found;
}

static int check_partitions(const struct schedule *schedule, struct error *error)
{
    for (size_t i = 0; i < schedule->count; i++) {
        const struct schedule_event *event = &schedule->events[i];
        char name[SCHEDULE_TARGET_MAX];
        const char *rest = event->action == SCHEDULE_PARTITION ? event->target : "";
        while (schedule_next_name(&rest, name, sizeof name)) {
            if (only_forwards(name)) {
                return error_set(error, ERROR_CONFIG,
                                 "--%s: %s only forwards messages: cut off a member that uses it",
                                 schedule_action_name(event->action), name);
            }
        }
    }
    return 0;
}

static void add_name(struct buffer *names, const char *name)
{
    if (name != NULL) {
        buffer_add_format(names, "%s%s", names->length > 0 ? ", " : "", name);
    }
}

int part_plan_complete(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], unsigned brokers,
                       struct schedule *schedule, struct error *error)
{
    struct buffer names = {0};
    struct part_member member;

    for (size_t i = 0; i < schedule->count; i++) {
        struct schedule_event *event = &schedule->events[i];
        resolve_aliases(plan, brokers, event->target);
        if (plan->has_broker && brokers == 0 && part_plan_broker(event->target) > 0) { /* others may use it */
            return error_set(error, ERROR_CONFIG, "--%s: this works only on a private broker; unset AMQP_URL",
                             schedule_action_name(event->action));
        }
    }
    for (size_t i = 0; part_plan_member(plan, counts, i, &member); i++) {
        add_name(&names, member.name);
    }
    for (unsigned i = 1; i <= brokers; i++) { /* RabbitMQ's */
        snprintf(member.name, sizeof member.name, brokers > 1 ? "broker%u" : "broker", i);
        add_name(&names, member.name);
    }
    add_name(&names, plan->leader_alias);
    add_name(&names, plan->follower_alias);
    int code = schedule_complete(schedule, buffer_string(&names), error);
    buffer_free(&names);
    return code == 0 ? check_partitions(schedule, error) : code;
}

#include "lab/plan/part_plan.h"

#include "common/base/buffer.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const struct member_settings member_settings[MEMBER_KINDS] = {
    [MEMBER_NODE] = {"node", "RPC_PORT"},
    [MEMBER_SEQUENCER] = {"sequencer", .is_one = true},
    [MEMBER_PROPOSER] = {"proposer", "PORT", "PROPOSERS", .numbered_id = true},
    [MEMBER_ACCEPTOR] = {"acceptor", "PORT", "ACCEPTORS", .numbered_id = true},
    [MEMBER_LEARNER] = {"learner", "PORT", "LEARNERS", .numbered_id = true},
    [MEMBER_STORE] = {"store", "PORT", "STORES", .numbered_id = true},
    [MEMBER_BROKER] = {"broker", "CLIENTS_PORT", "BROKER", .is_one = true, .inner_port = "SERVERS_PORT",
                       .only_forwards = true},
    [MEMBER_PROXY] = {"proxy", "CLIENTS_PORT", "PROXY", .is_one = true, .inner_port = "SERVERS_PORT",
                      .only_forwards = true},
    [MEMBER_REFERENCE] = {"reference", "REFERENCE_PORT", "REFERENCE", .is_one = true},
    [MEMBER_SERVER] = {"server", "SERVER_PORT", "SERVERS", .named = true, .clock_drift = "CLOCK_DRIFT_MS"},
    [MEMBER_CLIENT] = {"client"},
};

const char *part_plan_folder(const struct part_plan *plan)
{
    if (plan->folder != nullptr) {
        return plan->folder;
    }
    return part_is_chat(plan) ? "parte5-chat" : "paxos";
}

/* True if `path` names the part's folder, and not a teacher's exercise with the same name, such as
 * ./paxos. */
static bool is_folder_of(const struct part_plan *plan, const char *path)
{
    struct text rest = text_of(path);

    (void)text_skip(&rest, "./");
    struct text folder = text_take(&rest, '/');
    return rest.length == 0 && text_is(folder, part_plan_folder(plan)) &&
           access(STRING_OF("%s/exercise.txt", path), F_OK) != 0;
}

const struct part_plan *part_plan_find(const char *name)
{
    for (const struct part_plan *plan = part_plans; plan->name != nullptr; plan++) {
        if (strcmp(plan->name, name) == 0 || is_folder_of(plan, name)) {
            return plan;
        }
    }
    return nullptr;
}

bool part_has(struct text name, unsigned abilities)
{
    for (const struct part_plan *plan = part_plans; plan->name != nullptr; plan++) {
        if (text_is(name, plan->name)) {
            return (plan->abilities & abilities) != 0;
        }
    }
    return false;
}

const char *part_plan_names(void)
{
    static char names[200];
    size_t length = 0;

    for (const struct part_plan *plan = part_plans; plan->name != nullptr && length < sizeof names; plan++) {
        length += (size_t)snprintf(names + length, sizeof names - length, "%s%s",
                                   plan == part_plans ? "" : ", ", plan->name);
    }
    return names;
}

/* ---- members ---- */

void part_plan_name(enum member_kind kind, unsigned number, char *out, size_t size)
{
    const struct member_settings *settings = &member_settings[kind];

    if (settings->is_one) {
        snprintf(out, size, "%s", settings->role);
    } else {
        snprintf(out, size, "%s%s%u", settings->role, settings->numbered_id ? "-" : "", number);
    }
}

static unsigned count_members(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS],
                              enum member_kind kind)
{
    if ((plan->kinds & 1U << kind) == 0) {
        return 0;
    }
    if (member_settings[kind].is_one) {
        return 1;
    }
    return counts[kind == MEMBER_SERVER ? MEMBER_NODE : kind]; /* --nodes also counts the chat's servers */
}

bool part_plan_member(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], size_t index,
                      struct part_member *member)
{
    for (enum member_kind kind = 0; kind < MEMBER_KINDS; kind++) {
        unsigned count = count_members(plan, counts, kind);
        if (index < count) {
            const char *role = index == 0 ? plan->first_role : plan->other_role;
            *member = (struct part_member){.kind = kind,
                                           .number = (unsigned)index + 1,
                                           .role = role != nullptr ? role : member_settings[kind].role};
            part_plan_name(kind, member->number, member->name, sizeof member->name);
            return true;
        }
        index -= count;
    }
    return false;
}

/* ---- schedules ---- */

/* A schedule may call a member by an alias or by a role. An alias, such as follower1, always means the same
 * member, so it is replaced before the run. A role, such as backup, is resolved when its event is due. */

unsigned part_plan_broker(const char *target)
{
    struct text number = text_of(target);

    if (!text_skip(&number, "broker")) {
        return 0;
    }
    return number.length == 0 ? 1 : (unsigned)strtoul(number.bytes, nullptr, 10);
}

unsigned part_plan_find_alias(const struct part_plan *plan, unsigned nodes, struct text name)
{
    for (unsigned number = 1; plan->first_role != nullptr && number <= nodes; number++) {
        const char *alias = number == 1 ? plan->first_role : STRING_OF("%s%u", plan->other_role, number - 1);
        if (text_is_caseless(name, alias)) {
            return number;
        }
    }
    return 0;
}

void part_plan_resolve(const struct part_plan *plan, unsigned nodes, char name[SCHEDULE_TARGET_MAX])
{
    unsigned number = part_plan_find_alias(plan, nodes, text_of(name));

    if (number == 1 && plan->is_short) { /* another node may take over, so this name is a role */
        text_copy(name, SCHEDULE_TARGET_MAX, text_of(plan->first_role));
    } else if (number > 0) {
        part_plan_name(MEMBER_NODE, number, name, SCHEDULE_TARGET_MAX);
    } else if (plan->elects == MEMBER_SERVER && text_is_one_of(text_of(name), "leader primary")) {
        text_copy(name, SCHEDULE_TARGET_MAX, text_of(plan->leader_alias));
    }
}

static void resolve_aliases(const struct part_plan *plan, unsigned nodes, unsigned brokers, char *target)
{
    char resolved[SCHEDULE_TARGET_MAX] = "";
    char name[SCHEDULE_TARGET_MAX];

    for (const char *rest = target; schedule_next_name(&rest, name, sizeof name);) {
        bool is_first_broker = brokers > 1 && strcmp(name, "broker") == 0;
        part_plan_resolve(plan, nodes, name);
        schedule_add_name(resolved, text_of(is_first_broker ? "broker1" : name));
    }
    memcpy(target, resolved, sizeof resolved);
}

/* Processes that only forward messages (RabbitMQ, the chat's broker and proxy) cannot be partitioned. */
static bool only_forwards(const char *name)
{
    bool found = part_plan_broker(name) > 0;

    for (enum member_kind kind = 0; kind < MEMBER_KINDS; kind++) {
        found |= member_settings[kind].only_forwards && strcmp(member_settings[kind].role, name) == 0;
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
                                 "--%s: %s only forwards messages: isolate a member that uses it",
                                 schedule_action_name(event->action), name);
            }
        }
    }
    return 0;
}

static void add_name(struct buffer *names, const char *name)
{
    if (name != nullptr) {
        buffer_add_format(names, "%s%s", names->length > 0 ? ", " : "", name);
    }
}

/* Lists the members and the roles. */
static void list_targets(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], unsigned brokers,
                         struct buffer *names)
{
    struct part_member member;

    for (size_t i = 0; part_plan_member(plan, counts, i, &member); i++) {
        add_name(names, member.name);
    }
    for (unsigned i = 1; i <= brokers; i++) { /* the nodes of RabbitMQ */
        add_name(names, brokers > 1 ? STRING_OF("broker%u", i) : "broker");
    }
    add_name(names, plan->is_short ? plan->first_role : nullptr);
    add_name(names, plan->leader_alias);
    add_name(names, plan->follower_alias);
}

int part_plan_complete(const struct part_plan *plan, const unsigned counts[MEMBER_KINDS], unsigned brokers,
                       struct schedule *schedule, struct error *error)
{
    struct buffer names = {};

    for (size_t i = 0; i < schedule->count; i++) {
        struct schedule_event *event = &schedule->events[i];
        resolve_aliases(plan, counts[MEMBER_NODE], brokers, event->target);
        struct text target = text_of(event->target);
        event->is_role = text_is(target, plan->first_role) || text_is(target, plan->leader_alias) ||
                         text_is(target, plan->follower_alias);
        if (plan->has_broker && brokers == 0 && part_plan_broker(event->target) > 0) {
            /* The lab must not kill or pause the broker in AMQP_URL, because other programs may use it. */
            return error_set(error, ERROR_CONFIG, "--%s: this works only on a private broker; unset AMQP_URL",
                             schedule_action_name(event->action));
        }
    }
    list_targets(plan, counts, brokers, &names);
    int code = schedule_complete(schedule, buffer_string(&names), error);
    buffer_free(&names);
    return code != 0 ? code : check_partitions(schedule, error);
}

const char *part_plan_program(const struct part_plan *plan)
{
    return plan->program != nullptr ? plan->program : plan->name;
}

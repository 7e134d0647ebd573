/* Removes a run's queues and exchanges from the broker in AMQP_URL, which outlives the run. */
#include "lab/run/group.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/net/amqp/amqp_link.h"

#include <stdio.h>
#include <stdlib.h>

/* A link whose only steps delete the run's queues and exchanges. */
struct queue_removal {
    struct amqp_link link;
    struct amqp_step *steps;
    size_t count;
    char (*names)[AMQP_NAME_MAX + 1]; /* one for each step */
    size_t untried;                   /* brokers in AMQP_URL that have not failed yet */
    char failure[320];                /* "" after a success */
};

static void add_removal(struct queue_removal *removal, enum amqp_step_type type, const char *name,
                        const char *suffix)
{
    snprintf(removal->names[removal->count], sizeof *removal->names, "%s%s", name, suffix);
    removal->steps[removal->count] = (struct amqp_step){type, removal->names[removal->count]};
    removal->count++;
}

/* Adds a step for each node's own queue, and for each queue or exchange that the members share. */
static void plan_removals(struct queue_removal *removal, const struct group *group)
{
    const struct part_plan *plan = group->plan;

    for (unsigned i = 0; i < group->options->members[MEMBER_NODE]; i++) {
        add_removal(removal, AMQP_DELETE_QUEUE, STRING_OF("node%u%s", i + 1, plan->queue_ending),
                    group->suffix);
    }
    for (size_t i = 0; i < COUNT_OF(plan->queues) && plan->queues[i].default_name != nullptr; i++) {
        const struct part_queue *shared = &plan->queues[i];
        enum amqp_step_type type = shared->is_exchange ? AMQP_DELETE_EXCHANGE : AMQP_DELETE_QUEUE;
        add_removal(removal, type, config_text(shared->variable, shared->default_name), group->suffix);
    }
}

/* A link reports a connection after it has executed its steps. The removal ends then, or after each broker
 * has failed once. */
static void on_removal_state(struct amqp_link *link, const struct amqp_connection_state *state)
{
    struct queue_removal *removal = container_of(link, struct queue_removal, link);

    text_copy(removal->failure, sizeof removal->failure, text_of(state->reason));
    if (!state->connected) {
        removal->untried--;
    }
    if (state->connected || removal->untried == 0) {
        amqp_link_close(link);
    }
}

void group_remove_queues(const struct group *group)
{
    size_t most = group->count + COUNT_OF(group->plan->queues);
    struct queue_removal removal = {.link.on_state = on_removal_state,
                                    .steps = memory_new_zeroed(most, sizeof *removal.steps),
                                    .names = memory_new_zeroed(most, sizeof *removal.names)};
    struct log silent = {.options.node = "lab", .screen.descriptor = -1, .file.descriptor = -1};
    struct amqp_options options;
    struct error error;

    plan_removals(&removal, group);
    for (struct text urls = text_of(group->host->url); urls.length > 0; text_take(&urls, ',')) {
        removal.untried++;
    }
    /* With invalid settings no member has connected, so there is nothing to remove. */
    if (amqp_options_read(&options, group->host->url, &error) == 0) {
        (void)amqp_link_open(&removal.link, &group->host->loop, &silent, "cleaner", &options, removal.steps,
                             removal.count, &error);
    }
    while (removal.link.client != nullptr) {
        run_host_turn(group->host, GROUP_TURN_MS);
    }
    if (removal.failure[0] != '\0' && !group->keeps_data) {
        fprintf(stderr, _("lab: the queues and exchanges whose names end in %s could not be removed: %s\n"),
                group->suffix, removal.failure);
    }
    free(removal.steps);
    free(removal.names);
}

#include "lab/engine/real/real_cost.h"

#include "common/memory.h"
#include "lab/engine/base/body.h"
#include "lab/engine/real/real_view.h"

#include <stdlib.h>

bool real_cost_counts(const struct real_event *event)
{
    return event->kind == REAL_FINALLY || (event->kind == REAL_REQUEST && event->begins_script);
}

static bool share_member(const struct real_event *a, const struct real_event *b, const char *name)
{
    struct text own = body_member(symbol_text(a->body), name);

    return own.bytes != NULL && text_equal(own, body_member(symbol_text(b->body), name));
}

/* The answer has the request's `id`; or the script awaits it; or it has the request's `value`. A request
 * without fields is answered by any output. */
static bool answers(const struct real_event *output, const struct real_event *request)
{
    bool has_fields = strchr(request->body->string, ',') != NULL;

    if (body_member(symbol_text(request->body), "id").bytes != NULL) {
        return share_member(request, output, "id");
    }
    if (request->awaited != NULL) {
        return output->type == request->awaited;
    }
    return !has_fields || share_member(request, output, "value");
}

int64_t real_cost_wait_us(const struct real_run *run, size_t request)
{
    const struct real_event *asked = &run->stage.events[request];

    for (const struct real_event *event = asked + 1; event < run->stage.events + run->count; event++) {
        if (event->node == asked->node && event->kind == REAL_CRASH) {
            break;
        }
        if (event->node == asked->node && event->kind == REAL_OUTPUT && real_view_has_output(run, event) &&
            !exercise_is_optional(run->setup->exercise, event->type) && answers(event, asked)) {
            return event->at_us - asked->at_us;
        }
    }
    return REAL_NO_WAIT;
}

static int compare_waits(const void *a, const void *b)
{
    int64_t first = *(const int64_t *)a;
    int64_t second = *(const int64_t *)b;

    return (first > second) - (first < second);
}

static int64_t percentile(const int64_t *sorted, int64_t count, int percent)
{
    return count > 0 ? sorted[(count * percent + 99) / 100 - 1] : REAL_NO_WAIT;
}

struct real_cost real_cost_of(const struct real_run *run)
{
    struct real_cost cost = {0};
    int64_t *waits = memory_new((run->count + 1) * sizeof *waits);
    bool uses_rmi = false;

    for (size_t at = 0; at < run->count; at++) {
        const struct real_event *event = &run->stage.events[at];
        if (event->kind == REAL_SEND && event->peer != event->node) {
            cost.messages++;
            cost.bytes += event->bytes;
        } else if (real_cost_counts(event)) {
            cost.requests++;
            waits[cost.answered] = real_cost_wait_us(run, at);
            cost.answered += waits[cost.answered] != REAL_NO_WAIT;
        }
        cost.outputs += event->kind == REAL_OUTPUT && real_view_has_output(run, event);
        uses_rmi |= event->kind == REAL_USES_RMI;
        if (event->at_us - run->began_us > cost.duration_us) {
            cost.duration_us = event->at_us - run->began_us;
        }
    }
    cost.sees_traffic = !run->setup->options->has_program || (cost.messages > 0 && !uses_rmi);
    qsort(waits, (size_t)cost.answered, sizeof *waits, compare_waits);
    cost.median_us = percentile(waits, cost.answered, 50);
    cost.p99_us = percentile(waits, cost.answered, 99);
    cost.longest_us = percentile(waits, cost.answered, 100);
    free(waits);
    return cost;
}

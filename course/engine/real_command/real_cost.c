#include "course/engine/real_command/real_cost.h"

#include "common/memory.h"
#include "course/engine/real/real_view.h"

#include <stdlib.h>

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

/* The requests of the calm ending come after a pause, so they do not count. */
static double rate_of(const struct real_run *run)
{
    int64_t first_us = INT64_MAX;
    int64_t last_us = 0;
    int answered = 0;

    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->count;
         event++) {
        if (event->kind == REAL_REQUEST && event->is_counted && event->wait_us != REAL_NO_WAIT) {
            first_us = event->at_us < first_us ? event->at_us : first_us;
            last_us = event->at_us + event->wait_us > last_us ? event->at_us + event->wait_us : last_us;
            answered++;
        }
    }
    return answered > 1 && last_us > first_us ? answered * 1e6 / (double)(last_us - first_us) : 0;
}

struct real_cost real_cost_of(const struct real_run *run)
{
    struct real_cost cost = {.rate = rate_of(run)};
    int64_t *waits = memory_new((run->count + 1) * sizeof *waits);
    bool uses_rmi = false;

    for (size_t at = 0; at < run->count; at++) {
        const struct real_event *event = &run->stage.events[at];
        if (event->kind == REAL_SEND && event->peer != event->node) {
            cost.messages++;
            cost.bytes += event->bytes;
        } else if (event->is_counted) {
            cost.requests++;
            if (event->wait_us != REAL_NO_WAIT) {
                waits[cost.answered++] = event->wait_us;
            }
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

/* The service that the clients got: their results, their latency, and the longest time without an answer. */
#include "lab/judge/judge_parts.h"

static int compare_latencies(const void *a, const void *b)
{
    const int64_t *first = a;
    const int64_t *second = b;
    return (*first > *second) - (*first < *second);
}

void latency_sort(int64_t *latencies, size_t count)
{
    qsort(latencies, count, sizeof *latencies, compare_latencies);
}

int64_t latency_percentile(const int64_t *sorted, size_t count, size_t percent)
{
    if (count == 0) {
        return -1;
    }
    size_t rank = (count * percent + 99) / 100;
    return sorted[rank - 1];
}

struct clients_summary summarize_operations(const struct operation *operations, size_t count)
{
    struct clients_summary clients = {.operations = count, .silence = {-1, HISTORY_NONE}};
    int64_t *latencies = memory_new(count * sizeof *latencies);
    size_t timed = 0;

    for (size_t i = 0; i < count; i++) {
        clients.ok += operations[i].status == OPERATION_OK;
        clients.errors += operations[i].status == OPERATION_ERROR;
        clients.unknown += operations[i].status == OPERATION_UNKNOWN;
        if (operations[i].status == OPERATION_OK && operations[i].latency_us != LOG_RECORD_NO_NUMBER) {
            latencies[timed++] = operations[i].latency_us;
        }
    }
    latency_sort(latencies, timed);
    clients.p50_us = latency_percentile(latencies, timed, 50);
    clients.p99_us = latency_percentile(latencies, timed, 99);
    free(latencies);
    return clients;
}

static bool is_successful_answer(const struct history *history, const struct event *event)
{
    if (event->kind != EVENT_COMPLETE) {
        return false;
    }
    const struct operation *operation = history_operation_of(history, event->command);
    return operation != nullptr && operation->status == OPERATION_OK;
}

struct silence history_find_silence(const struct history *history, int64_t from_us, int64_t to_us)
{
    struct silence silence = {-1, HISTORY_NONE};
    int64_t last_us = from_us;

    if (history->operations_unclear || history->operations_merged) {
        return silence;
    }
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (!is_successful_answer(history, event) || event->wall_us < from_us || event->wall_us > to_us) {
            continue;
        }
        if (event->wall_us - last_us > silence.longest_us) {
            silence = (struct silence){event->wall_us - last_us, number};
        }
        last_us = event->wall_us;
    }
    if (to_us - last_us > silence.longest_us) {
        silence = (struct silence){to_us - last_us, HISTORY_NONE};
    }
    return silence;
}

/* Returns when the last request ended, or INT64_MIN. */
static int64_t find_last_end_us(const struct history *history)
{
    int64_t last_us = INT64_MIN;

    for (size_t i = 0; i < history->operation_count; i++) {
        if (history->operations[i].complete != HISTORY_NONE) {
            last_us = MAX(last_us, history_time(history, history->operations[i].complete));
        }
    }
    return last_us;
}

void summarize_clients(const struct history *history, struct clients_summary *clients)
{
    int64_t from_us = INT64_MAX;

    *clients = summarize_operations(history->operations, history->operation_count);
    for (size_t i = 0; i < history->intervention_count; i++) {
        from_us = MIN(from_us, history_time(history, history->interventions[i].event));
    }
    if (from_us == INT64_MAX) {
        return;
    }
    int64_t to_us = find_last_end_us(history);
    if (from_us < to_us) {
        clients->silence = history_find_silence(history, from_us, to_us);
    }
}

#include "course/engine/real/other_orders.h"

#include "common/memory.h"
#include "course/engine/real/real_view.h"

#include <stdlib.h>

#define WORK_MAX 3000000 /* observations that the checker reads in one search */

/* An observation, and its place in the order that the lab saw. */
struct placed {
    struct observation item;
    size_t seen_at;
    bool is_opening; /* the level, or a first start */
};

struct order_search {
    const struct real_run *run;
    size_t count;
    struct placed *order, *candidate;
    bool *is_pulled;
    struct observations question;
    size_t work;
};

static unsigned judge(const struct real_run *run, const struct observations *observations, size_t count)
{
    struct ruling ruling;

    real_view_judge_prefix(run, observations, count, &ruling);
    return ruling.broken;
}

size_t other_orders_first_failure(const struct real_run *run, const struct observations *observations,
                                  unsigned guarantees)
{
    size_t passing = 0;
    size_t failing = observations->count;

    while (failing - passing > 1) {
        size_t middle = passing + (failing - passing) / 2;
        *((judge(run, observations, middle) & guarantees) != 0 ? &failing : &passing) = middle;
    }
    return failing;
}

static bool is_request(const struct observation *item)
{
    return item->kind == OBSERVED_REQUEST || item->kind == OBSERVED_FINALLY;
}

static bool certainly_precedes(const struct placed *a, const struct placed *b)
{
    bool is_b_output = b->item.kind == OBSERVED_OUTPUT;

    if (a->seen_at > b->seen_at) {
        return false;
    }
    if (is_b_output && !a->is_opening && (is_request(&a->item) || a->item.node != b->item.node)) {
        return false;
    }
    return !is_request(&a->item) || !is_request(&b->item) || a->item.node == b->item.node;
}

static const struct observations *question_of(struct order_search *search, const struct placed *order)
{
    for (size_t i = 0; i < search->count; i++) {
        search->question.items[i] = order[i].item;
    }
    return &search->question;
}

/* Makes the candidate in which the events with `is_pulled` come first among those from `to` to `from`. */
static void pull(struct order_search *search, size_t from, size_t to)
{
    size_t next = to;

    memcpy(search->candidate, search->order, search->count * sizeof *search->order);
    for (int turn = 0; turn < 2; turn++) {
        for (size_t i = to; i <= from; i++) {
            if (search->is_pulled[i] == (turn == 0)) {
                search->candidate[next++] = search->order[i];
            }
        }
    }
}

/* Moves the event at `from` forward, one place after the other. Returns true if an order passes through all
 * of the first `failing` events; that order is then the candidate. */
static bool try_pulling(struct order_search *search, size_t from, size_t failing)
{
    size_t pulled_from_later = 0; /* these push the first `failing` events back */

    for (size_t to = from + 1; to-- > 0 && search->work < WORK_MAX;) {
        search->is_pulled[to] = to == from;
        for (size_t i = to + 1; i <= from && !search->is_pulled[to]; i++) {
            search->is_pulled[to] =
                search->is_pulled[i] && certainly_precedes(&search->order[to], &search->order[i]);
        }
        pulled_from_later += search->is_pulled[to] && to >= failing;
        if (!search->is_pulled[to] && to < failing) {
            pull(search, from, to);
            search->work += failing + pulled_from_later;
            if (judge(search->run, question_of(search, search->candidate), failing + pulled_from_later) ==
                0) {
                return true;
            }
        }
    }
    return false;
}

static bool repair_first_failure(struct order_search *search)
{
    size_t failing = other_orders_first_failure(search->run, question_of(search, search->order), ~0U);

    for (size_t distance = 0; distance < search->count; distance++) { /* near events first */
        bool has_earlier = distance < failing;
        bool has_later = failing + distance < search->count;
        if ((has_earlier && try_pulling(search, failing - 1 - distance, failing)) ||
            (has_later && try_pulling(search, failing + distance, failing))) {
            memcpy(search->order, search->candidate, search->count * sizeof *search->order);
            return true;
        }
    }
    return false;
}

bool other_orders_may_excuse(const struct real_run *run, const struct observations *observations)
{
    size_t count = observations->count;
    struct order_search search = {
        run,
        count,
        .order = memory_new(count * sizeof *search.order),
        .candidate = memory_new(count * sizeof *search.candidate),
        .is_pulled = memory_new(count * sizeof *search.is_pulled),
        .question = {.items = memory_new(count * sizeof *search.question.items), .count = count},
    };
    bool passes = false;

    for (size_t i = 0; i < count; i++) {
        search.order[i] = (struct placed){observations->items[i], i, i <= (size_t)run->conditions.size};
    }
    while (!passes && repair_first_failure(&search)) {
        passes = judge(run, question_of(&search, search.order), count) == 0;
    }
    free(search.order);
    free(search.candidate);
    free(search.is_pulled);
    free(search.question.items);
    return passes || search.work >= WORK_MAX;
}

#include "course/engine/real/other_orders.h"

#include "common/memory.h"
#include "course/engine/real/real_view.h"

#include <stdlib.h>

#define WORK_MAX 3000000 /* observations that the checker reads in one search */

#define ALL_GUARANTEES (~0U)

/* ---- judging the beginning of a run ---- */

static unsigned broken_in_prefix(const struct real_run *run, const struct observations *observations,
                                 size_t length)
{
    struct ruling ruling;

    real_view_judge_prefix(run, observations, length, &ruling);
    return ruling.broken;
}

/* A binary search: a broken safety guarantee stays broken in each longer prefix. */
size_t other_orders_first_failure(const struct real_run *run, const struct observations *observations,
                                  unsigned guarantees)
{
    size_t passing = 0;
    size_t failing = observations->count;

    while (failing - passing > 1) {
        size_t middle = passing + (failing - passing) / 2;
        if ((broken_in_prefix(run, observations, middle) & guarantees) != 0) {
            failing = middle;
        } else {
            passing = middle;
        }
    }
    return failing;
}

/* ---- what the lab knows of the true order ---- */

struct event {
    struct observation observation;
    size_t seen_at;  /* its place in the order that the lab saw */
    bool is_opening; /* the level, or a first start */
};

static bool is_request(const struct event *event)
{
    return event->observation.kind == OBSERVED_REQUEST || event->observation.kind == OBSERVED_FINALLY;
}

static bool certainly_precedes(const struct event *first, const struct event *second)
{
    bool is_at_same_node = first->observation.node == second->observation.node;

    if (first->seen_at > second->seen_at) {
        return false;
    }
    if (second->observation.kind == OBSERVED_OUTPUT) {
        return first->is_opening || (is_at_same_node && !is_request(first));
    }
    if (is_request(first) && is_request(second)) {
        return is_at_same_node;
    }
    return true;
}

/* ---- moving an event ---- */

/* Consecutive events of an order, which move towards its beginning together. */
struct block {
    size_t start, end;
};

static bool must_stay_before(const struct event *order, const struct event *event, struct block block)
{
    for (size_t i = block.start; i < block.end; i++) {
        if (certainly_precedes(event, &order[i])) {
            return true;
        }
    }
    return false;
}

/* Lets the block overtake the event before it. Returns the new place of the block. */
static struct block overtake(struct event *order, struct block block)
{
    struct event overtaken = order[block.start - 1];

    memmove(&order[block.start - 1], &order[block.start], (block.end - block.start) * sizeof *order);
    order[block.end - 1] = overtaken;
    return (struct block){block.start - 1, block.end - 1};
}

/* ---- the search ---- */

struct order_search {
    const struct real_run *run;
    size_t count;
    struct event *order;          /* with the repairs so far */
    struct event *candidate;      /* that order, with one more move */
    struct observations question; /* room for an order, as the checker takes it */
    size_t work;
};

static const struct observations *question_of(struct order_search *search, const struct event *order)
{
    for (size_t i = 0; i < search->count; i++) {
        search->question.items[i] = order[i].observation;
    }
    return &search->question;
}

static bool prefix_passes(struct order_search *search, const struct event *order, size_t length)
{
    return broken_in_prefix(search->run, question_of(search, order), length) == 0;
}

/* Moves the event at `place` towards the beginning. An event that certainly precedes it joins its block, and
 * the block overtakes any other. The first `failing` events of the order break a guarantee. Returns true as
 * soon as the candidate passes up to the last of them. */
static bool try_moving(struct order_search *search, size_t place, size_t failing)
{
    struct event *candidate = search->candidate;
    struct block block = {place, place + 1};
    /* The failing events, and those that the block brings from behind them. */
    size_t prefix = place < failing ? failing : failing + 1;

    memcpy(candidate, search->order, search->count * sizeof *candidate);
    while (block.start > 0 && search->work < WORK_MAX) {
        bool meets_prefix = block.start <= failing;

        if (must_stay_before(candidate, &candidate[block.start - 1], block)) {
            block.start--;
            prefix += !meets_prefix;
            continue;
        }
        block = overtake(candidate, block);
        if (meets_prefix) {
            search->work += prefix;
            if (prefix_passes(search, candidate, prefix)) {
                return true;
            }
        }
    }
    return false;
}

/* Tries the events on both sides of the first failure, the nearest ones first. */
static bool repair_first_failure(struct order_search *search)
{
    size_t failing =
        other_orders_first_failure(search->run, question_of(search, search->order), ALL_GUARANTEES);

    for (size_t distance = 0; distance < search->count; distance++) {
        bool has_earlier = distance < failing;
        bool has_later = failing + distance < search->count;
        if ((has_earlier && try_moving(search, failing - 1 - distance, failing)) ||
            (has_later && try_moving(search, failing + distance, failing))) {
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
        .run = run,
        .count = count,
        .order = memory_new(count * sizeof *search.order),
        .candidate = memory_new(count * sizeof *search.candidate),
        .question = {.items = memory_new(count * sizeof *search.question.items), .count = count},
    };
    bool passes = false;

    for (size_t i = 0; i < count; i++) {
        bool is_opening = i <= (size_t)run->conditions.size;
        search.order[i] = (struct event){observations->items[i], .seen_at = i, .is_opening = is_opening};
    }
    while (!passes && repair_first_failure(&search)) {
        passes = prefix_passes(&search, search.order, count);
    }
    free(search.order);
    free(search.candidate);
    free(search.question.items);
    return passes || search.work >= WORK_MAX;
}

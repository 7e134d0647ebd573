#include "lab/judge/linearizability.h"

#include "common/base/random.h"
#include "common/memory.h"

#include "common/base/min_max.h"
#include <stdlib.h>

#define VALUE_INITIAL 0
#define HEAD          0 /* the sentinel of the search's circular list */

/* An operation as the checks see it. */
struct step {
    int64_t seq;
    uint32_t invoked, completed;
    uint32_t value; /* renumbered, so that it can index an array */
    bool is_write;
    size_t number; /* index of the original operation */
};

/* The operations on one register, or a prefix of them (take_prefix). */
struct steps {
    struct step *items; /* by `invoked` */
    size_t count;
    uint32_t values; /* the number of different values */
};

/* An index with the value by which memory_sort orders it. */
struct sort_entry {
    int64_t order;
    uint32_t index;
};

/* Returns the steps in the order of their ends, then of their indices. The caller frees the array. */
static struct sort_entry *sort_by_end(const struct steps *steps)
{
    struct sort_entry *by_end = memory_new(steps->count * sizeof *by_end);

    for (uint32_t i = 0; i < steps->count; i++) {
        by_end[i] = (struct sort_entry){steps->items[i].completed, i};
    }
    memory_sort(by_end, steps->count, sizeof *by_end);
    return by_end;
}

/* ---- by seq ---- */

/* Returns true if all steps have a seq, and that order is a linearization. */
static bool steps_fit_seq(const struct steps *steps)
{
    struct step *sorted = memory_new(steps->count * sizeof *sorted);
    uint32_t value = VALUE_INITIAL;
    uint32_t last_invoked = 0;
    bool fits = true;

    for (size_t i = 0; fits && i < steps->count; i++) {
        sorted[i] = steps->items[i];
        fits = sorted[i].seq != REGISTER_NO_SEQ;
    }
    if (fits) {
        memory_sort(sorted, steps->count, sizeof *sorted);
    }
    for (size_t i = 0; fits && i < steps->count; i++) {
        const struct step *step = &sorted[i];
        bool has_own_seq = i == 0 || step->seq != sorted[i - 1].seq;
        bool too_late = step->completed < last_invoked; /* it ended before a predecessor began */
        fits = has_own_seq && !too_late && (step->is_write || step->value == value);
        value = step->value;
        last_invoked = MAX(last_invoked, step->invoked);
    }
    free(sorted);
    return fits;
}

/* ---- by zones ---- */

/* A write and the reads of its value: the earliest end and the latest beginning among them. */
struct zone {
    uint32_t first_end, last_begin;
    bool is_written, is_read;
    uint32_t written_from; /* when the write began */
};

/* The precondition for zones: each value is written at most once, and the initial value never. */
static bool steps_have_unique_writes(const struct steps *steps)
{
    bool *written = memory_new_zeroed(steps->values, sizeof *written);
    bool unique = true;

    written[VALUE_INITIAL] = true;
    for (size_t i = 0; i < steps->count; i++) {
        if (steps->items[i].is_write) {
            unique &= !written[steps->items[i].value];
            written[steps->items[i].value] = true;
        }
    }
    free(written);
    return unique;
}

static struct zone *make_zones(const struct steps *steps)
{
    struct zone *zones = memory_new(steps->values * sizeof *zones);

    for (uint32_t value = 0; value < steps->values; value++) {
        zones[value] = (struct zone){.first_end = REGISTER_NEVER};
    }
    /* The initial value counts as written before all operations. */
    zones[VALUE_INITIAL] = (struct zone){.is_written = true};
    for (size_t i = 0; i < steps->count; i++) {
        const struct step *step = &steps->items[i];
        struct zone *zone = &zones[step->value];
        zone->first_end = MIN(zone->first_end, step->completed);
        zone->last_begin = MAX(zone->last_begin, step->invoked);
        zone->is_read |= !step->is_write;
        if (step->is_write) {
            zone->is_written = true;
            zone->written_from = step->invoked;
        }
    }
    return zones;
}

/* In a forward zone, `first_end` is before `last_begin`: the register had the value in between. Two zones
 * contradict each other if each must come before the other. That happens if two forward zones overlap, or if
 * a backward zone lies within a forward zone. Two backward zones never contradict each other. */
static bool steps_fit_zones(const struct steps *steps)
{
    struct zone *zones = make_zones(steps);
    struct sort_entry *sorted = memory_new(steps->values * sizeof *sorted);
    uint32_t forward_until = 0; /* the end of the last forward zone */
    bool fits = true;

    /* Sort the zones by their earlier bound. A zone then comes after any forward zone that contains it. */
    for (uint32_t value = 0; value < steps->values; value++) {
        sorted[value] = (struct sort_entry){MIN(zones[value].first_end, zones[value].last_begin), value};
    }
    memory_sort(sorted, steps->values, sizeof *sorted);
    for (uint32_t i = 0; fits && i < steps->values; i++) {
        const struct zone *zone = &zones[sorted[i].index];
        bool never_written = zone->is_read && !zone->is_written;
        bool read_too_early = zone->is_written && zone->first_end < zone->written_from;
        fits = !never_written && !read_too_early && zone->first_end >= forward_until;
        if (zone->first_end < zone->last_begin) {
            forward_until = zone->last_begin;
        }
    }
    free(sorted);
    free(zones);
    return fits;
}

/* ---- explaining a conflict of zones ---- */

/* Returns an operation on `value` that ended before `moment`: the write, or else the first to end. */
static size_t find_ended(const struct steps *steps, uint32_t value, uint32_t moment)
{
    const struct step *found = nullptr;

    for (size_t i = 0; i < steps->count; i++) {
        const struct step *step = &steps->items[i];
        if (step->value != value || step->completed >= moment) {
            continue;
        }
        if (step->is_write) {
            return step->number;
        }
        if (found == nullptr || step->completed < found->completed) {
            found = step;
        }
    }
    return found != nullptr ? found->number : REGISTER_NONE;
}

/* Returns an operation on `value` that began after `moment`: the write, or else the last to begin. */
static const struct step *find_begun(const struct steps *steps, uint32_t value, uint32_t moment)
{
    const struct step *found = nullptr;

    for (size_t i = 0; i < steps->count; i++) {
        const struct step *step = &steps->items[i];
        if (step->value != value || step->invoked <= moment) {
            continue;
        }
        if (step->is_write) {
            return step;
        }
        if (found == nullptr || step->invoked > found->invoked) {
            found = step;
        }
    }
    return found;
}

/* Fills the verdict with the operations that conflict with `read`. */
static void steps_explain(const struct steps *steps, const struct step *read,
                          struct register_verdict *verdict)
{
    struct zone *zones = make_zones(steps);
    const struct zone *own = &zones[read->value];
    uint32_t other = read->value;

    for (uint32_t value = 0; value < steps->values; value++) { /* finds the newest conflicting zone */
        const struct zone *zone = &zones[value];
        bool conflicts =
            value != read->value && own->first_end < zone->last_begin && zone->first_end < read->invoked;
        if (conflicts && (other == read->value || zone->first_end > zones[other].first_end)) {
            other = value;
        }
    }
    if (other != read->value && own->is_written) {
        const struct step *newer = find_begun(steps, other, own->first_end);
        verdict->newer_begun = newer->number;
        verdict->newer_ended = find_ended(steps, other, read->invoked);
        verdict->older =
            read->value != VALUE_INITIAL ? find_ended(steps, read->value, newer->invoked) : REGISTER_NONE;
    }
    free(zones);
}

/* ---- by a read ---- */

/* Even with repeated values, a read is wrong without any search if no write of its value had begun, or if all
 * such writes had surely been overwritten. */

/* Two of the finished writes. `first` is the one that began last. `second` is the one that began last among
 * those with a different value. */
struct newest_writes {
    const struct step *first, *second;
};

/* Maps each read to a write of its value, or to nullptr. Of the writes that began before the read ended, it
 * takes the one that ends last. The caller frees the array. */
static const struct step **find_latest(const struct steps *steps, const struct sort_entry *by_end)
{
    const struct step **found = memory_new(steps->count * sizeof(struct step *));
    const struct step **latest = memory_new_zeroed(steps->values, sizeof(struct step *)); /* by value */
    size_t begun = 0;

    for (size_t i = 0; i < steps->count; i++) {
        const struct step *read = &steps->items[by_end[i].index];
        for (; begun < steps->count && steps->items[begun].invoked < read->completed; begun++) {
            const struct step *step = &steps->items[begun];
            const struct step **of_value = &latest[step->value];
            if (step->is_write && (*of_value == nullptr || step->completed >= (*of_value)->completed)) {
                *of_value = step;
            }
        }
        found[by_end[i].index] = latest[read->value];
    }
    free(latest);
    return found;
}

static void take_write(struct newest_writes *newest, const struct step *write)
{
    if (newest->first == nullptr || write->invoked > newest->first->invoked) {
        if (newest->first != nullptr && newest->first->value != write->value) {
            newest->second = newest->first;
        }
        newest->first = write;
    } else if (write->value != newest->first->value &&
               (newest->second == nullptr || write->invoked > newest->second->invoked)) {
        newest->second = write;
    }
}

static const struct step *newest_with_other_value(const struct newest_writes *newest, uint32_t value)
{
    if (newest->first != nullptr && newest->first->value == value) {
        return newest->second;
    }
    return newest->first;
}

/* Returns true if some read is wrong without a search. The verdict gets the wrong read that ends first. */
static bool steps_find_impossible(const struct steps *steps, struct register_verdict *verdict)
{
    struct sort_entry *by_end = sort_by_end(steps);
    const struct step **latest_of = find_latest(steps, by_end);
    struct newest_writes newest = {nullptr, nullptr};
    const struct step *found = nullptr;
    size_t ended = 0;

    for (size_t i = 0; i < steps->count; i++) {
        const struct step *read = &steps->items[i];
        const struct step *latest = latest_of[i];
        for (; by_end[ended].order < read->invoked; ended++) {
            if (steps->items[by_end[ended].index].is_write) {
                take_write(&newest, &steps->items[by_end[ended].index]);
            }
        }
        if (read->is_write || (found != nullptr && read->completed >= found->completed)) {
            continue;
        }
        bool unwritten = latest == nullptr && read->value != VALUE_INITIAL;
        const struct step *newer = newest_with_other_value(&newest, read->value);
        bool overwritten = newer != nullptr && (latest == nullptr || latest->completed < newer->invoked);
        if (unwritten || overwritten) {
            found = read;
            verdict->read = read->number;
            verdict->older = latest != nullptr ? latest->number : REGISTER_NONE;
            verdict->newer_begun = verdict->newer_ended = unwritten ? REGISTER_NONE : newer->number;
        }
    }
    free(by_end);
    free(latest_of);
    return found != nullptr;
}

/* ---- by search ---- */

/* A list has the beginnings and ends of all operations, by time. An operation may come next if it begins
 * before the first end; both of its marks then leave the list. If the first entry is an end, the search
 * backtracks. */

struct mark {
    int64_t time; /* 2 * time, plus 1 for an end, so that beginnings sort first */
    uint32_t step;
    bool is_end;
    uint32_t next, before; /* neighbours in the list */
};

/* A 128-bit fingerprint of the linearized operations and the value (Zobrist 1970). Among a few million, a
 * collision is less likely than a memory fault. */
struct configuration {
    uint64_t a, b;
};

/* A linearized step, kept for backtracking. */
struct order_choice {
    uint32_t step;
    uint32_t value_before;
    bool forced; /* a matching read, which has no alternative */
};

struct order_search {
    const struct steps *steps;
    struct mark *marks;         /* by time, from 1; owned */
    uint32_t *begin, *end;      /* by step: its two marks; `end` is HEAD for an unanswered step; owned */
    struct configuration *seen; /* a hash table with open addressing; free slots are zero; owned */
    size_t seen_count, seen_capacity;
    struct order_choice *choices; /* owned */
    size_t choice_count;
    uint32_t value;
    struct configuration now;
    size_t remaining;      /* answered operations that are not linearized yet */
    uint32_t furthest_end; /* the latest end that blocked the search */
};

/* ---- configurations seen ---- */

enum fingerprint_kind { OF_STEP, OF_VALUE };

static struct configuration fingerprint(enum fingerprint_kind kind, uint64_t number)
{
    return (struct configuration){random_mix(number, 2 * kind + 1), random_mix(~number, 2 * kind + 2)};
}

static struct configuration combine(struct configuration x, struct configuration y)
{
    return (struct configuration){x.a ^ y.a, x.b ^ y.b};
}

/* Returns false if the configuration is in the table already. */
static bool insert(struct configuration *table, size_t capacity, struct configuration entry)
{
    size_t at = entry.a & (capacity - 1);

    for (; table[at].a != 0 || table[at].b != 0; at = (at + 1) & (capacity - 1)) {
        if (table[at].a == entry.a && table[at].b == entry.b) {
            return false;
        }
    }
    table[at] = entry;
    return true;
}

static void grow(struct order_search *search)
{
    size_t capacity = search->seen_capacity > 0 ? 2 * search->seen_capacity : 1024;
    struct configuration *table = memory_new_zeroed(capacity, sizeof *table);

    for (size_t i = 0; i < search->seen_capacity; i++) {
        if (search->seen[i].a != 0 || search->seen[i].b != 0) {
            insert(table, capacity, search->seen[i]);
        }
    }
    free(search->seen);
    search->seen = table;
    search->seen_capacity = capacity;
}

/* Records the configuration of these linearized steps and this value. Returns false if it was seen before. */
static bool visit(struct order_search *search, struct configuration set, uint32_t value)
{
    if (2 * (search->seen_count + 1) > search->seen_capacity) {
        grow(search);
    }
    bool added = insert(search->seen, search->seen_capacity, combine(set, fingerprint(OF_VALUE, value)));
    search->seen_count += added;
    return added;
}

/* ---- the list ---- */

static void unlink_mark(struct order_search *search, uint32_t mark)
{
    search->marks[search->marks[mark].before].next = search->marks[mark].next;
    search->marks[search->marks[mark].next].before = search->marks[mark].before;
}

static void relink_mark(struct order_search *search, uint32_t mark)
{
    search->marks[search->marks[mark].before].next = mark;
    search->marks[search->marks[mark].next].before = mark;
}

static void linearize(struct order_search *search, uint32_t step, bool forced)
{
    const struct step *coming = &search->steps->items[step];

    search->choices[search->choice_count++] = (struct order_choice){step, search->value, forced};
    unlink_mark(search, search->begin[step]);
    if (search->end[step] != HEAD) {
        unlink_mark(search, search->end[step]);
        search->remaining--;
    }
    search->now = combine(search->now, fingerprint(OF_STEP, step));
    search->value = coming->value;
}

static struct order_choice undo_choice(struct order_search *search)
{
    struct order_choice choice = search->choices[--search->choice_count];

    search->value = choice.value_before;
    search->now = combine(search->now, fingerprint(OF_STEP, choice.step));
    if (search->end[choice.step] != HEAD) {
        relink_mark(search, search->end[choice.step]);
        search->remaining++;
    }
    relink_mark(search, search->begin[choice.step]);
    return choice;
}

/* ---- the search ---- */

/* Linearizes every read that may come next and matches the value. Each may enable more. */
static void take_reads(struct order_search *search)
{
    uint32_t mark = search->marks[HEAD].next;

    while (mark != HEAD && !search->marks[mark].is_end) {
        uint32_t step = search->marks[mark].step;
        const struct step *read = &search->steps->items[step];
        mark = search->marks[mark].next;
        if (!read->is_write && read->value == search->value) {
            linearize(search, step, true);
            if (mark != HEAD && search->marks[mark].is_end) {
                mark = search->marks[HEAD].next;
            }
        }
    }
}

/* Linearizes the first write from `mark` on that gives a new configuration. Returns false without one. */
static bool choose_write(struct order_search *search, uint32_t mark)
{
    while (mark != HEAD && !search->marks[mark].is_end) {
        uint32_t step = search->marks[mark].step;
        const struct step *write = &search->steps->items[step];
        if (write->is_write &&
            visit(search, combine(search->now, fingerprint(OF_STEP, step)), write->value)) {
            linearize(search, step, false);
            return true;
        }
        mark = search->marks[mark].next;
    }
    search->furthest_end = MAX(search->furthest_end, mark);
    return false;
}

/* Undoes the last choice, and returns the mark at which to continue, or HEAD if no choice is left. */
static uint32_t backtrack(struct order_search *search)
{
    while (search->choice_count > 0) {
        struct order_choice choice = undo_choice(search);
        uint32_t behind = search->marks[search->begin[choice.step]].next;
        if (!choice.forced && behind != HEAD) {
            return behind;
        }
    }
    return HEAD;
}

static enum register_outcome run(struct order_search *search, uint64_t configurations_max)
{
    for (take_reads(search); search->remaining > 0; take_reads(search)) {
        uint32_t mark = search->marks[HEAD].next;
        while (!choose_write(search, mark)) {
            mark = backtrack(search);
            if (mark == HEAD) {
                return REGISTER_NOT_LINEARIZABLE;
            }
        }
        if (search->seen_count > configurations_max) {
            return REGISTER_GAVE_UP;
        }
    }
    return REGISTER_LINEARIZABLE;
}

static void make_list(struct order_search *search)
{
    size_t count = 1;

    for (uint32_t step = 0; step < search->steps->count; step++) {
        const struct step *item = &search->steps->items[step];
        search->marks[count++] = (struct mark){.time = 2 * (int64_t)item->invoked, .step = step};
        if (item->completed != REGISTER_NEVER) {
            search->marks[count++] =
                (struct mark){.time = 2 * (int64_t)item->completed + 1, .step = step, .is_end = true};
            search->remaining++;
        }
    }
    memory_sort(search->marks + 1, count - 1, sizeof *search->marks);
    for (uint32_t mark = 0; mark < count; mark++) {
        search->marks[mark].next = mark + 1 < count ? mark + 1 : HEAD;
        search->marks[mark].before = mark > 0 ? mark - 1 : (uint32_t)count - 1;
        if (mark != HEAD) {
            uint32_t *place = search->marks[mark].is_end ? search->end : search->begin;
            place[search->marks[mark].step] = mark;
        }
    }
}

/* Fills the outcome, the count of configurations and, on a violation, the read. */
static void steps_search(const struct steps *steps, uint64_t configurations_max,
                         struct register_verdict *verdict)
{
    size_t marks = 2 * steps->count + 1;
    struct order_search search = {.steps = steps, .value = VALUE_INITIAL};

    search.marks = memory_new_zeroed(marks, sizeof *search.marks);
    search.begin = memory_new_zeroed(steps->count, sizeof *search.begin);
    search.end = memory_new_zeroed(steps->count, sizeof *search.end);
    search.choices = memory_new(steps->count * sizeof *search.choices);
    make_list(&search);
    verdict->outcome = run(&search, configurations_max);
    verdict->configurations = search.seen_count;
    if (verdict->outcome == REGISTER_NOT_LINEARIZABLE) {
        verdict->read = steps->items[search.marks[search.furthest_end].step].number;
    }
    free(search.marks);
    free(search.begin);
    free(search.end);
    free(search.seen);
    free(search.choices);
}

/* ---- prefixes ---- */

/* Returns all operations as steps, with their values numbered from 1. The caller frees the items. */
static struct steps load_steps(const struct register_operation *operations, size_t count, uint32_t initial)
{
    struct steps all = {memory_new(count * sizeof *all.items), count, 1};
    struct sort_entry *by_value = memory_new(count * sizeof *by_value);

    for (uint32_t i = 0; i < count; i++) {
        by_value[i] = (struct sort_entry){operations[i].value, i};
    }
    memory_sort(by_value, count, sizeof *by_value);
    for (size_t i = 0; i < count; i++) {
        const struct register_operation *operation = &operations[by_value[i].index];
        if (i == 0 || by_value[i].order != by_value[i - 1].order) {
            all.values++;
        }
        uint32_t value = operation->value == initial ? VALUE_INITIAL : all.values - 1;
        all.items[by_value[i].index] = (struct step){.seq = operation->seq,
                                                     .invoked = operation->invoked,
                                                     .completed = operation->completed,
                                                     .value = value,
                                                     .is_write = operation->is_write,
                                                     .number = by_value[i].index};
    }
    free(by_value);
    return all;
}

/* Fills `prefix` with the operations that began before `end`. Those that had not ended by then count as
 * unanswered. Unanswered reads are left out, and so are unanswered writes that no read saw. */
static void take_prefix(const struct steps *all, uint32_t end, struct steps *prefix)
{
    bool *is_read = memory_new_zeroed(all->values, sizeof *is_read);
    size_t count = 0;

    for (; count < all->count && all->items[count].invoked < end; count++) {
        is_read[all->items[count].value] |= !all->items[count].is_write && all->items[count].completed < end;
    }
    prefix->count = 0;
    for (size_t i = 0; i < count; i++) {
        struct step step = all->items[i];
        if (step.completed >= end) {
            step.completed = REGISTER_NEVER;
        }
        if (step.completed != REGISTER_NEVER || (step.is_write && is_read[step.value])) {
            prefix->items[prefix->count++] = step;
        }
    }
    free(is_read);
}

/* Finds the first read at whose end a prefix fits no order, and explains it. Only the end of a read can make
 * a prefix fail, because an unanswered write can always come last. Every prefix of a linearizable history is
 * linearizable, so the search doubles the number of reads until they fail, and then bisects. */
static void find_shortest(const struct steps *all, struct steps *prefix, struct register_verdict *verdict)
{
    struct sort_entry *reads = sort_by_end(all);
    size_t fitting = 0; /* this many reads fit an order */
    size_t failing = 0; /* this many reads fit no order */

    for (size_t i = 0; i < all->count; i++) {
        if (!all->items[reads[i].index].is_write && reads[i].order != REGISTER_NEVER) {
            reads[failing++] = reads[i];
        }
    }
    while (failing - fitting > 1) {
        size_t tried = MIN(2 * fitting + 1, fitting + (failing - fitting) / 2);
        take_prefix(all, (uint32_t)reads[tried - 1].order + 1, prefix);
        if (steps_fit_zones(prefix)) {
            fitting = tried;
        } else {
            failing = tried;
        }
    }
    verdict->read = reads[failing - 1].index;
    take_prefix(all, (uint32_t)reads[failing - 1].order + 1, prefix);
    steps_explain(prefix, &all->items[verdict->read], verdict);
    free(reads);
}

void register_judge(const struct register_operation *operations, size_t count, uint32_t initial,
                    uint64_t configurations_max, struct register_verdict *verdict)
{
    struct steps all = load_steps(operations, count, initial);
    struct steps steps = {.items = memory_new(count * sizeof *steps.items), .values = all.values};

    *verdict = (struct register_verdict){.outcome = REGISTER_LINEARIZABLE,
                                         .read = REGISTER_NONE,
                                         .older = REGISTER_NONE,
                                         .newer_begun = REGISTER_NONE,
                                         .newer_ended = REGISTER_NONE};
    take_prefix(&all, REGISTER_NEVER, &steps);
    if (steps_fit_seq(&steps)) {
        verdict->method = REGISTER_BY_SEQ;
    } else if (steps_have_unique_writes(&steps)) {
        verdict->method = REGISTER_BY_ZONES;
        if (!steps_fit_zones(&steps)) {
            verdict->outcome = REGISTER_NOT_LINEARIZABLE;
            find_shortest(&all, &steps, verdict);
        }
    } else if (steps_find_impossible(&steps, verdict)) {
        verdict->method = REGISTER_BY_READ;
        verdict->outcome = REGISTER_NOT_LINEARIZABLE;
    } else {
        verdict->method = REGISTER_BY_SEARCH;
        verdict->outcome = REGISTER_GAVE_UP;
        if (configurations_max > 0) {
            steps_search(&steps, configurations_max, verdict);
        }
    }
    free(all.items);
    free(steps.items);
}

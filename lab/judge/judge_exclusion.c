/* Mutual exclusion (Ricart and Agrawala 1981). A node logs `request`, `enter` and `leave`. In the logs of
 * `lab try`, the send of a command is the request, and its delivery is the entry. */
#include "lab/judge/judge_parts.h"

/* ---- visits ---- */

/* A client's stay in the critical section. */
struct visit {
    int64_t from_us; /* the time of `enter`; visits are sorted by it */
    uint32_t enter;
    uint32_t inside;  /* the last event at which the client was surely still inside */
    uint32_t outside; /* the first event at which it was surely outside again, or HISTORY_NONE */
};

struct visits {
    struct visit *items; /* owned */
    size_t count, capacity;
};

/* Ends a visit that has no leave before the end of its incarnation. */
static void end_with_incarnation(const struct history *history, const struct incarnation *incarnation,
                                 struct visit *visit)
{
    uint32_t last = incarnation->events[incarnation->event_count - 1];

    /* A program that never logs a leave may have left long before its last line. */
    if (history->logs_leave && !history->processes[incarnation->process].truncated) {
        visit->inside = last;
    }
    if (history->events[last].kind == EVENT_STOP) {
        visit->outside = last;
    } else if (incarnation->kill_event != HISTORY_NONE) {
        visit->outside = incarnation->kill_event;
    } else if (incarnation != history->processes[incarnation->process].last_incarnation) {
        visit->outside = incarnation[1].events[0];
    }
}

static void add_visits(const struct history *history, const struct incarnation *incarnation,
                       struct visits *visits)
{
    struct visit *open = nullptr;

    for (size_t i = 0; i < incarnation->event_count; i++) {
        uint32_t number = incarnation->events[i];
        const struct event *event = &history->events[number];
        if (event->kind == history_entry_kind(history)) {
            open = memory_add(visits->items, visits->count, visits->capacity);
            *open = (struct visit){event->wall_us, number, number, HISTORY_NONE};
        } else if (event->kind == EVENT_LEAVE && open != nullptr) {
            open->inside = open->outside = number;
            open = nullptr;
        }
    }
    if (open != nullptr && !history->trusted) {
        end_with_incarnation(history, incarnation, open);
    }
}

/* ---- at most one client is inside ---- */

/* Returns true if the logs prove that `later` began while the client of `earlier` was inside. */
static bool overlaps(const struct history *history, const struct visit *earlier, const struct visit *later)
{
    if (history->trusted && earlier->outside == HISTORY_NONE) {
        return true; /* no line is missing, so the client never left */
    }
    return !history->untimed && history_is_before(history, later->enter, earlier->inside) &&
           history_is_before(history, earlier->enter, later->inside);
}

/* Returns true if the logs prove that `earlier` had ended when `later` began. Within one file, the order of
 * lines decides between equal times. */
static bool ended_before(const struct history *history, const struct visit *earlier,
                         const struct visit *later)
{
    if (history->untimed || earlier->outside == HISTORY_NONE) {
        return false;
    }
    const struct event *end = &history->events[earlier->outside];
    const struct event *enter = &history->events[later->enter];
    bool is_above = end->place.source == enter->place.source && earlier->outside < later->enter;
    bool same_time =
        end->wall_us == enter->wall_us && history_slack(history, end->process, enter->process) == 0;

    return history_is_before(history, earlier->outside, later->enter) || (same_time && is_above);
}

static void explain_overlap(struct verdict *verdict, const struct visit *earlier, const struct visit *later)
{
    verdict_explain(verdict, _("{1} entered while {2} was still inside"), the_writer(later->enter),
                    the_writer(earlier->enter));
    verdict_cite(verdict, earlier->enter, later->enter);
    if (!verdict->history->trusted) {
        verdict_cite(verdict, earlier->inside);
    }
}

static void doubt_overlap(struct verdict *verdict, const struct visit *earlier, const struct visit *later)
{
    const char *reason = _("the times do not show whether {1} had left when {2} entered: log finer times, "
                           "from one clock");

    if (verdict->history->untimed) {
        reason =
            _("the lines have no time of day, so they do not show who was inside together: add the group "
              "time");
    } else if (earlier->inside != earlier->outside) {
        reason = _("{1} logged no leave event before {2} entered: log leave before each release");
    }
    verdict_doubt_that(verdict, reason, the_writer(earlier->enter), the_writer(later->enter));
}

/* Compares each visit with the latest earlier visit of every other process. */
static void compare_visits(const struct visits *visits, struct verdict *verdict)
{
    const struct history *history = verdict->history;
    uint32_t *latest = names_new_none(history->process_count); /* by process: an index in `visits` */
    const struct visit *unclear_earlier = nullptr;             /* the first pair that may overlap */
    const struct visit *unclear_later = nullptr;

    for (uint32_t i = 0; i < visits->count; i++) {
        const struct visit *visit = &visits->items[i];
        uint32_t process = history->events[visit->enter].process;
        const struct visit *inside = nullptr;
        for (uint32_t p = 0; p < history->process_count; p++) {
            if (p == process || latest[p] == HISTORY_NONE) {
                continue;
            }
            const struct visit *other = &visits->items[latest[p]];
            if (overlaps(history, other, visit)) {
                inside = other;
            } else if (unclear_earlier == nullptr && !ended_before(history, other, visit)) {
                unclear_earlier = other;
                unclear_later = visit;
            }
        }
        if (inside != nullptr && verdict_break(verdict)) {
            explain_overlap(verdict, inside, visit);
        }
        latest[process] = i;
    }
    free(latest);
    if (verdict->count == 0 && unclear_earlier != nullptr) {
        doubt_overlap(verdict, unclear_earlier, unclear_later);
    }
}

void judge_exclusion(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    struct visits visits = {};

    for (size_t i = 0; i < history->incarnation_count && history->about_exclusion; i++) {
        add_visits(history, &history->incarnations[i], &visits);
    }
    if (visits.count == 0) {
        verdict_exempt(verdict, _("no log has an enter event"));
        return;
    }
    memory_sort(visits.items, visits.count, sizeof *visits.items);
    compare_visits(&visits, verdict);
    free(visits.items);
    if (verdict->outcome != OUTCOME_UNKNOWN) {
        verdict_conclude(verdict, "%" PRIu64 " entry while another client was inside",
                         "%" PRIu64 " entries while another client was inside",
                         _("at most one client was inside at a time"));
    }
}

/* ---- every client that asks enters ---- */

static bool is_request(const struct history *history, const struct event *event)
{
    return event->kind == EVENT_REQUEST ||
           (event->kind == EVENT_SEND && history_entry_kind(history) == EVENT_DELIVER);
}

/* Returns the first request after the incarnation's last entry, or HISTORY_NONE. A client may log one request
 * for each peer, so an entry answers all requests before it. */
static uint32_t find_open_request(const struct history *history, const struct incarnation *incarnation,
                                  bool *asked)
{
    uint32_t open = HISTORY_NONE;

    for (size_t i = 0; i < incarnation->event_count; i++) {
        const struct event *event = &history->events[incarnation->events[i]];
        if (event->kind == history_entry_kind(history)) {
            open = HISTORY_NONE;
        } else if (is_request(history, event)) {
            open = MIN(open, incarnation->events[i]);
            *asked = true;
        }
    }
    return open;
}

void judge_entry(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    uint32_t still_waiting = HISTORY_NONE; /* a request in a log that has not ended */
    bool asked = false;

    for (uint32_t p = 0; p < history->process_count && history->about_exclusion; p++) {
        const struct process *process = &history->processes[p];
        if (process->incarnation_count == 0) {
            continue;
        }
        uint32_t request = find_open_request(history, process->last_incarnation, &asked);
        if (request == HISTORY_NONE || !process_is_correct(history, p)) {
            continue;
        }
        if (!process->stopped && !history->trusted) {
            still_waiting = MIN(still_waiting, request);
        } else if (verdict_break(verdict)) {
            verdict_explain(verdict, _("{1} asked to enter, and never got in"), the_process(p));
            verdict_cite(verdict, request);
        }
    }
    if (!asked && (!history->trusted || history->reports_leading)) {
        verdict_exempt(verdict, _("no log has a request event"));
    } else if (verdict->count == 0 && still_waiting != HISTORY_NONE) {
        verdict_doubt_that(verdict, _("{1} still waits to enter: judge again after the nodes log stop"),
                           the_writer(still_waiting));
    } else {
        verdict_conclude(verdict, "%" PRIu64 " client never got in", "%" PRIu64 " clients never got in",
                         _("every client that asked got in"));
    }
}

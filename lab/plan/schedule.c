#include "lab/plan/schedule.h"

#include "common/base/words.h"

#include <stdio.h>
#include <stdlib.h>

const char *schedule_action_name(enum schedule_action action)
{
    static const char *const names[] = {[SCHEDULE_RESUME] = "resume",       [SCHEDULE_KILL] = "kill",
                                        [SCHEDULE_RESTART] = "restart",     [SCHEDULE_PAUSE] = "pause",
                                        [SCHEDULE_PARTITION] = "partition", [SCHEDULE_HEAL] = "heal"};
    return names[action];
}

enum schedule_action schedule_end_of(enum schedule_action action)
{
    static const enum schedule_action ends[SCHEDULE_PARTITION + 1] = {[SCHEDULE_KILL] = SCHEDULE_RESTART,
                                                                      [SCHEDULE_PAUSE] = SCHEDULE_RESUME,
                                                                      [SCHEDULE_PARTITION] = SCHEDULE_HEAL};
    return ends[action];
}

bool schedule_has(const struct schedule *schedule, enum schedule_action action)
{
    bool found = false;

    for (size_t i = 0; i < schedule->count; i++) {
        found |= schedule->events[i].action == action;
    }
    return found;
}

/* Counts the events before `index` that have this action, and the target of that event. */
static size_t count_earlier(const struct schedule *schedule, size_t index, enum schedule_action action)
{
    size_t count = 0;

    for (size_t i = 0; i < index; i++) {
        const struct schedule_event *event = &schedule->events[i];
        count += event->action == action && strcmp(event->target, schedule->events[index].target) == 0;
    }
    return count;
}

size_t schedule_find_end(const struct schedule *schedule, size_t index)
{
    const struct schedule_event *event = &schedule->events[index];
    enum schedule_action action = event->action;
    bool begins = action == SCHEDULE_KILL || action == SCHEDULE_PAUSE || action == SCHEDULE_PARTITION;

    for (size_t i = index + 1; begins && i < schedule->count; i++) {
        const struct schedule_event *end = &schedule->events[i];
        if (end->action != schedule_end_of(action) || strcmp(end->target, event->target) != 0) {
            continue;
        }
        if (action != SCHEDULE_KILL ||
            count_earlier(schedule, i, end->action) == count_earlier(schedule, index, action)) {
            return i;
        }
    }
    return schedule->count;
}

/* ---- reading ---- */

/* Parses "1.5s" or "500ms". A bare number has the unit `unit_ms`; if that is 0, it is refused. A hyphen or a
 * NUL must follow the text. */
static bool read_time(struct text time, unsigned unit_ms, uint32_t *ms)
{
    size_t length = strspn(time.bytes, "0123456789.");
    struct text unit = {time.bytes + length, time.length - length};
    char *end;

    if (text_is(unit, "s")) {
        unit_ms = 1000;
    } else if (text_is(unit, "ms")) {
        unit_ms = 1;
    } else if (unit.length > 0 || unit_ms == 0) {
        return false;
    }
    double number = strtod(time.bytes, &end) * unit_ms;
    if (length == 0 || time.bytes[0] == '.' || end != unit.bytes || number > SCHEDULE_LIMIT_MS) {
        return false;
    }
    *ms = (uint32_t)(number + 0.5);
    return true;
}

int schedule_read_time(const char *option, const char *text, uint32_t *ms, struct error *error)
{
    if (!read_time(text_of(text), 0, ms)) {
        return error_set(error, ERROR_CONFIG,
                         "--%s must be a time of up to a day, such as 3s, 1.5s or 500ms, not \"%.60s\"",
                         option, text);
    }
    return 0;
}

static int add(struct schedule *schedule, const struct schedule_event *event, struct error *error)
{
    if (schedule->count == SCHEDULE_EVENTS_MAX) {
        return error_set(error, ERROR_CONFIG, "a run can have at most %d events", SCHEDULE_EVENTS_MAX);
    }
    schedule->events[schedule->count++] = *event;
    return 0;
}

/* Adds the event that ends `event`. */
static int add_end(struct schedule *schedule, struct schedule_event event, uint32_t after_ms,
                   struct error *error)
{
    event.action = schedule_end_of(event.action);
    event.at_ms += after_ms;
    return add(schedule, &event, error);
}

/* Copies the name before the @ into the event. Returns the text after it, or "". */
static struct text read_target(const char *text, struct schedule_event *event)
{
    size_t length = strcspn(text, "@");

    if (length == 0 || length >= SCHEDULE_TARGET_MAX || text[length] != '@') {
        return text_of("");
    }
    text_copy(event->target, sizeof event->target, (struct text){text, length});
    return text_of(text + length + 1);
}

/* Parses "2s-4s". A start without a unit has the unit of the end, as in "200-500ms". */
static bool read_period(struct text period, uint32_t *start_ms, uint32_t *end_ms)
{
    struct text end = period;
    struct text start = text_take(&end, '-');

    if (end.length == 0 || !read_time(end, 0, end_ms)) {
        return false;
    }
    unsigned unit_ms = strstr(end.bytes, "ms") != nullptr ? 1 : 1000;
    return read_time(start, unit_ms, start_ms) && *start_ms < *end_ms;
}

int schedule_add_asked(struct schedule *schedule, enum schedule_action action, const char *text,
                       struct error *error)
{
    struct schedule_event event = {.action = action};
    struct text rest = read_target(text, &event);
    uint32_t end_ms;

    if (read_time(rest, 0, &event.at_ms)) {
        event.open = action != SCHEDULE_KILL; /* A pause or a partition gets its end from --for. */
        return add(schedule, &event, error);
    }
    if (action == SCHEDULE_KILL) {
        return error_set(error, ERROR_CONFIG,
                         "--kill must be a member and a time, such as node2@5s, not \"%.60s\"", text);
    }
    if (!read_period(rest, &event.at_ms, &end_ms)) {
        return error_set(error, ERROR_CONFIG,
                         "--%s must be a member and two times, such as node2@2s-4s, not \"%.60s\"",
                         schedule_action_name(action), text);
    }
    if (add(schedule, &event, error) != 0) {
        return ERROR_CONFIG;
    }
    return add_end(schedule, event, end_ms - event.at_ms, error);
}

int schedule_add_event(struct schedule *schedule, const char *text, struct error *error)
{
    struct text rest = text_of(text);
    struct text name = text_take(&rest, ' ');
    struct schedule_event event = {};

    for (; rest.length > 0 && event.action <= SCHEDULE_PARTITION; event.action++) {
        if (text_is(name, schedule_action_name(event.action)) &&
            read_time(read_target(rest.bytes, &event), 0, &event.at_ms)) {
            return add(schedule, &event, error);
        }
    }
    return error_set(error, ERROR_CONFIG,
                     "\"%.60s\" is not an event: write action, member and time, as in kill node2@500ms",
                     text);
}

int schedule_add_restarts(struct schedule *schedule, uint32_t after_ms, struct error *error)
{
    int code = 0;

    for (size_t i = 0; code == 0 && i < schedule->count; i++) {
        if (schedule->events[i].action == SCHEDULE_KILL) {
            code = add_end(schedule, schedule->events[i], after_ms, error);
        }
    }
    return code;
}

int schedule_add_ends(struct schedule *schedule, uint32_t after_ms, struct error *error)
{
    int code = 0;

    for (size_t i = 0; code == 0 && i < schedule->count; i++) {
        struct schedule_event *event = &schedule->events[i];
        if (event->open && after_ms == 0) {
            return error_set(error, ERROR_CONFIG, "--%s of %s has no end: write node2@2s-4s, or add --for 2s",
                             schedule_action_name(event->action), event->target);
        }
        if (event->open) {
            event->open = false;
            code = add_end(schedule, *event, after_ms, error);
        }
    }
    return code;
}

/* ---- lists of names ---- */

bool schedule_next_name(const char **rest, char *name, size_t size)
{
    size_t length = strcspn(*rest, ",");

    if (**rest == '\0') {
        return false;
    }
    snprintf(name, size, "%.*s", (int)length, *rest);
    *rest += length;
    if (**rest == ',') {
        (*rest)++;
    }
    return true;
}

void schedule_add_name(char list[SCHEDULE_TARGET_MAX], struct text name)
{
    size_t used = strlen(list);

    snprintf(list + used, SCHEDULE_TARGET_MAX - used, "%s%.*s", used > 0 ? "," : "", (int)name.length,
             name.bytes);
}

bool schedule_is_named(const char *list, const char *name)
{
    for (struct text rest = text_of(list); rest.length > 0;) {
        if (text_is(text_trim(text_take(&rest, ',')), name)) {
            return true;
        }
    }
    return false;
}

/* ---- checking ---- */

static bool comes_before(const struct schedule_event *a, const struct schedule_event *b)
{
    if (a->at_ms != b->at_ms) {
        return a->at_ms < b->at_ms;
    }
    return a->action < b->action;
}

/* Insertion sort, because it is stable. */
static void sort(struct schedule *schedule)
{
    for (size_t i = 1; i < schedule->count; i++) {
        struct schedule_event event = schedule->events[i];
        size_t place = i;
        for (; place > 0 && comes_before(&event, &schedule->events[place - 1]); place--) {
            schedule->events[place] = schedule->events[place - 1];
        }
        schedule->events[place] = event;
    }
}

static bool is_about_network(enum schedule_action action)
{
    return action == SCHEDULE_PARTITION || action == SCHEDULE_HEAL;
}

bool schedule_concern_same(const struct schedule_event *a, const struct schedule_event *b)
{
    if (is_about_network(a->action) || is_about_network(b->action)) {
        return is_about_network(a->action) && is_about_network(b->action);
    }
    return strcmp(a->target, b->target) == 0;
}

static int check_name(enum schedule_action action, const char *name, const char *members, struct error *error)
{
    if (schedule_is_named(members, name)) {
        return 0;
    }
    return error_set(error, ERROR_CONFIG, "--%s: there is no \"%s\" in this run; it has %.199s",
                     schedule_action_name(action), name, members);
}

static int check_target(const struct schedule_event *event, const char *members, struct error *error)
{
    char name[SCHEDULE_TARGET_MAX];
    int code = 0;

    if (!is_about_network(event->action)) {
        return check_name(event->action, event->target, members, error);
    }
    for (const char *rest = event->target; code == 0 && schedule_next_name(&rest, name, sizeof name);) {
        code = check_name(event->action, name, members, error);
    }
    return code;
}

/* The state of an event's target: a member, or the network. There is at most one partition at a time. */
enum target_state { MEMBER_RUNNING, MEMBER_PAUSED, MEMBER_DOWN, NETWORK_WHOLE, NETWORK_PARTITIONED };

static enum target_state state_after(enum schedule_action action)
{
    static const enum target_state states[] = {[SCHEDULE_KILL] = MEMBER_DOWN,
                                               [SCHEDULE_RESTART] = MEMBER_RUNNING,
                                               [SCHEDULE_PAUSE] = MEMBER_PAUSED,
                                               [SCHEDULE_RESUME] = MEMBER_RUNNING,
                                               [SCHEDULE_PARTITION] = NETWORK_PARTITIONED,
                                               [SCHEDULE_HEAL] = NETWORK_WHOLE};

    return states[action];
}

/* After a kill, another member takes the role. So the target of a restart is a member that was killed in this
 * role, and the target of any other event is the member that has the role now. */
static enum target_state find_state_of_role(const struct schedule *schedule, size_t index)
{
    bool has_dead_member =
        count_earlier(schedule, index, SCHEDULE_KILL) > count_earlier(schedule, index, SCHEDULE_RESTART);
    bool is_paused =
        count_earlier(schedule, index, SCHEDULE_PAUSE) > count_earlier(schedule, index, SCHEDULE_RESUME);

    if (schedule->events[index].action == SCHEDULE_RESTART && has_dead_member) {
        return MEMBER_DOWN;
    }
    return is_paused ? MEMBER_PAUSED : MEMBER_RUNNING;
}

/* Returns the state in which event `index` finds its target. All earlier events must be possible. */
static enum target_state find_state(const struct schedule *schedule, size_t index)
{
    const struct schedule_event *event = &schedule->events[index];

    if (event->is_role && !is_about_network(event->action)) {
        return find_state_of_role(schedule, index);
    }
    for (size_t i = index; i-- > 0;) {
        if (schedule_concern_same(&schedule->events[i], event)) {
            return state_after(schedule->events[i].action);
        }
    }
    return is_about_network(event->action) ? NETWORK_WHOLE : MEMBER_RUNNING;
}

static bool is_possible(enum schedule_action action, enum target_state state)
{
    switch (action) {
    case SCHEDULE_KILL:
        return state != MEMBER_DOWN;
    case SCHEDULE_RESTART:
        return state == MEMBER_DOWN;
    case SCHEDULE_PAUSE:
        return state == MEMBER_RUNNING;
    case SCHEDULE_RESUME:
        return state == MEMBER_PAUSED;
    case SCHEDULE_PARTITION:
        return state == NETWORK_WHOLE;
    default: /* SCHEDULE_HEAL */
        return state == NETWORK_PARTITIONED;
    }
}

/* Checks that an event is possible after the earlier ones. */
static int check_state(const struct schedule *schedule, size_t index, struct error *error)
{
    static const char *const descriptions[] = {[MEMBER_RUNNING] = N_("it is running at that time"),
                                               [MEMBER_PAUSED] = N_("it is paused at that time"),
                                               [MEMBER_DOWN] = N_("it is down at that time"),
                                               [NETWORK_WHOLE] =
                                                   N_("the network is not partitioned at that time"),
                                               [NETWORK_PARTITIONED] =
                                                   N_("the network is already partitioned at that time")};
    const struct schedule_event *event = &schedule->events[index];
    enum target_state state = find_state(schedule, index);

    if (is_possible(event->action, state)) {
        return 0;
    }
    return error_set_because(error, ERROR_CONFIG, descriptions[state], "%s of %s at %u ms",
                             schedule_action_name(event->action), event->target, event->at_ms);
}

int schedule_complete(struct schedule *schedule, const char *members, struct error *error)
{
    int code = 0;

    sort(schedule);
    for (size_t i = 0; code == 0 && i < schedule->count; i++) {
        code = check_target(&schedule->events[i], members, error);
        if (code == 0) {
            code = check_state(schedule, i, error);
        }
    }
    return code;
}

/* Elections. Only the final state counts (E1 and E2 in Coulouris, Dollimore and Kindberg, Distributed
 * Systems). */
#include "lab/judge/judge_parts.h"

#include <ctype.h>

#define SETTLE_US 300000 /* after a change of leader, the nodes get this long to learn of it */

/* The lines with which the nodes log their choice of a leader. */
enum choice_form {
    CHOICE_NAMED,     /* `leader`: the node follows the leader that the line names */
    CHOICE_NAMELESS,  /* `leader` without a name: the logs do not show which node the others follow */
    CHOICE_DELIVERED, /* `deliver`, in the logs of `lab try`: the node follows the command's sender */
    CHOICE_OWN_LEAD   /* `elect` and `step_down`, in a short program: the node itself leads, or not */
};

struct election {
    const struct history *history;
    enum choice_form form;
    int64_t last_change_us; /* the time of the last choice of any node */
};

static enum choice_form choice_form_of(const struct history *history)
{
    if (!history->about_election) {
        return CHOICE_OWN_LEAD;
    }
    if (!history->logs_leader) {
        return CHOICE_DELIVERED;
    }
    return history->names_leader ? CHOICE_NAMED : CHOICE_NAMELESS;
}

static bool is_choice(enum choice_form form, const struct event *event)
{
    if (form == CHOICE_OWN_LEAD) {
        return event->kind == EVENT_ELECT || event->kind == EVENT_STEP_DOWN;
    }
    return event->kind == (form == CHOICE_DELIVERED ? EVENT_DELIVER : EVENT_LEADER);
}

static struct election election_of(const struct history *history)
{
    struct election election = {history, choice_form_of(history), INT64_MIN};

    for (size_t i = 0; i < history->event_count; i++) {
        if (is_choice(election.form, &history->events[i])) {
            election.last_change_us = MAX(election.last_change_us, history->events[i].wall_us);
        }
    }
    return election;
}

/* ---- the leader that a node follows ---- */

static struct text trailing_digits(struct text name)
{
    size_t start = name.length;

    while (start > 0 && isdigit((unsigned char)name.bytes[start - 1])) {
        start--;
    }
    return (struct text){name.bytes + start, name.length - start};
}

/* Returns the name of the only process that has the same number as `name`: "3" may mean node3. Returns `name`
 * if a process has that name, or if the number does not identify one. */
static struct text complete_name(const struct history *history, struct text name)
{
    struct text number = trailing_digits(name);
    struct text completed = name;
    size_t matches = 0;

    if (number.length == 0 || names_find(&history->process_names, name) != NAMES_NONE) {
        return name;
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (text_equal(trailing_digits(history_process_name(history, p)), number)) {
            completed = history_process_name(history, p);
            matches++;
        }
    }
    return matches == 1 ? completed : name;
}

struct choice {
    uint32_t line;      /* without a choice, the first line of the incarnation */
    struct text leader; /* empty for "no leader" */
};

/* Returns the last choice in the process's last incarnation. */
static struct choice last_choice(const struct election *election, uint32_t process)
{
    const struct history *history = election->history;
    const struct incarnation *incarnation = history->processes[process].last_incarnation;

    for (size_t i = incarnation->event_count; i-- > 0;) {
        const struct event *event = &history->events[incarnation->events[i]];
        if (is_choice(election->form, event)) {
            uint32_t name =
                event->kind == EVENT_LEADER ? event->target : history->commands[event->command].sender;
            return (struct choice){incarnation->events[i],
                                   complete_name(history, history_text(history, name))};
        }
    }
    return (struct choice){incarnation->events[0], text_of("")};
}

/* ---- the nodes that count ---- */

/* Returns true if the node stopped before the others made their last choice. Students often stop a leader to
 * make it fail. */
static bool left_early(const struct election *election, uint32_t process)
{
    const struct history *history = election->history;
    const struct process *log = &history->processes[process];

    return !history->trusted && log->stopped && log->stopped_us < election->last_change_us;
}

static bool is_live(const struct election *election, uint32_t process)
{
    return process_is_correct(election->history, process) && !left_early(election, process);
}

/* Returns true if the last choice was made while the group was shutting down. */
static bool ends_in_shutdown(const struct election *election)
{
    bool some_left = false;
    bool some_stopped_soon = false;

    for (uint32_t p = 0; p < election->history->process_count; p++) {
        const struct process *log = &election->history->processes[p];
        some_left |= left_early(election, p);
        some_stopped_soon |=
            is_live(election, p) && log->stopped && log->stopped_us < election->last_change_us + SETTLE_US;
    }
    return some_left && some_stopped_soon;
}

/* Turns a violation into "unknown" if the election may not have ended. The explanation becomes part of the
 * reason. */
static void doubt_unless_settled(const struct election *election, struct verdict *verdict)
{
    const struct history *history = election->history;
    const char *reason = nullptr;

    if (verdict->count == 0 || history->trusted) {
        return;
    }
    if (history->running) {
        reason = _("{1}; if a node has failed, log its stop");
    } else if (history->incomplete) {
        reason = _("{1}, but a log is incomplete: pass the whole logs");
    } else if (history->untimed) {
        reason = _("{1}, but the lines do not show which node stopped first: add the group time");
    } else if (ends_in_shutdown(election)) {
        reason = _("{1}, but the nodes stopped during an election: let them run longer");
    } else {
        return;
    }
    struct buffer explanation = verdict->explanation;
    verdict->explanation = (struct buffer){};
    verdict_doubt_that(verdict, reason, the_text(buffer_text(&explanation)));
    buffer_free(&explanation);
}

static void doubt_nameless(struct verdict *verdict)
{
    verdict_doubt(verdict,
                  _("no leader event has the field leader: each node must log which node it follows"));
}

/* ---- same leader, if the nodes report only whether they themselves lead ---- */

uint32_t find_lead_report(const struct history *history, const struct incarnation *incarnation,
                          uint32_t event)
{
    uint32_t report = HISTORY_NONE;

    for (size_t i = 0; i < incarnation->event_count && incarnation->events[i] != event; i++) {
        enum event_kind kind = history->events[incarnation->events[i]].kind;
        if (kind == EVENT_ELECT || kind == EVENT_STEP_DOWN) {
            report = kind == EVENT_ELECT ? incarnation->events[i] : HISTORY_NONE;
        }
    }
    return report;
}

/* Returns the latest report of a live node that still leads, but not that of the process `except`; or
 * HISTORY_NONE. */
static uint32_t find_latest_leader(const struct election *election, uint32_t except)
{
    const struct history *history = election->history;
    uint32_t latest = HISTORY_NONE;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (p == except || !is_live(election, p)) {
            continue;
        }
        uint32_t report = find_lead_report(history, history->processes[p].last_incarnation, HISTORY_NONE);
        if (report != HISTORY_NONE &&
            (latest == HISTORY_NONE || history_time(history, report) > history_time(history, latest))) {
            latest = report;
        }
    }
    return latest;
}

/* A killed leader also never steps down. So unless the lab knows all kills, a later line must show that the
 * old leader is still there. */
static void judge_reported_leaders(const struct election *election, struct verdict *verdict)
{
    const struct history *history = election->history;
    uint32_t newer = find_latest_leader(election, HISTORY_NONE);

    if (newer == HISTORY_NONE) {
        verdict_doubt(verdict,
                      _("no live node reports that it leads: let the nodes run until one takes over"));
        return;
    }
    uint32_t older = find_latest_leader(election, history->events[newer].process);
    if (older == HISTORY_NONE) {
        sentence_add(&verdict->finding, history, _("only {1} leads in the end"), the_writer(newer));
        return;
    }
    const struct incarnation *old_leader = history_incarnation_of(history, older);
    uint32_t last_line = old_leader->events[old_leader->event_count - 1];
    if (!history->trusted && !history_is_before(history, newer, last_line)) {
        verdict_doubt_that(
            verdict, _("{1} has logged nothing since {2} took over: type a SET at {1}, or add --killed {1}"),
            the_writer(older), the_writer(newer));
    } else if (verdict_break(verdict)) {
        sentence_add(&verdict->finding, history, _("two leaders: {1} and {2}"), the_writer(older),
                     the_writer(newer));
        verdict_explain(verdict, _("{1} took over, but {2} is up and has not stepped down"),
                        the_writer(newer), the_writer(older));
        verdict_cite(verdict, older, newer,
                     history_is_before(history, newer, last_line) ? last_line : HISTORY_NONE);
    }
}

/* ---- same leader, if each node logs which node it follows ---- */

static void judge_followers(const struct election *election, struct verdict *verdict)
{
    struct choice first = {.line = HISTORY_NONE}; /* of the first live node */

    for (uint32_t p = 0; p < election->history->process_count; p++) {
        if (!is_live(election, p)) {
            continue;
        }
        struct choice choice = last_choice(election, p);
        if (first.line == HISTORY_NONE) {
            first = choice;
        }
        if (choice.leader.length == 0) {
            if (verdict_break(verdict)) {
                verdict_explain(verdict, _("{1} has no leader"), the_process(p));
                verdict_cite(verdict, choice.line);
            }
        } else if (!text_equal(choice.leader, first.leader) && verdict_break(verdict)) {
            verdict_explain(verdict, _("{1} follows {2}, and {3} follows {4}"), the_writer(first.line),
                            the_text(first.leader), the_process(p), the_text(choice.leader));
            verdict_cite(verdict, first.line, choice.line);
        }
    }
    buffer_add_string(&verdict->finding, verdict->count > 0 ? _("the nodes do not all follow the same leader")
                                                            : _("all nodes follow the same leader"));
    doubt_unless_settled(election, verdict);
}

void judge_same_leader(struct judging *judging, struct verdict *verdict)
{
    const struct election election = election_of(judging->history);

    if (election.form == CHOICE_OWN_LEAD) {
        judge_reported_leaders(&election, verdict);
    } else if (election.form == CHOICE_NAMELESS) {
        doubt_nameless(verdict);
    } else {
        judge_followers(&election, verdict);
    }
}

/* ---- highest leads ---- */

/* Returns the live process with the highest name. Numbers compare by value: node10 is above node9. */
static uint32_t find_highest(const struct election *election)
{
    const struct history *history = election->history;
    uint32_t highest = HISTORY_NONE;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (!is_live(election, p)) {
            continue;
        }
        const char *name = history_process_name(history, p).bytes;
        if (highest == HISTORY_NONE || strverscmp(name, history_process_name(history, highest).bytes) > 0) {
            highest = p;
        }
    }
    return highest;
}

void judge_highest_leads(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    const struct election election = election_of(history);
    uint32_t highest = find_highest(&election);
    struct text without_log = {}; /* a leader that has no log */
    bool led = false;

    if (history->about_commands) { /* Raft, for example, does not prefer the highest node */
        verdict_exempt(verdict, _("a leader that orders commands may be any node"));
        return;
    }
    if (election.form == CHOICE_NAMELESS) {
        doubt_nameless(verdict);
        return;
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (!is_live(&election, p)) {
            continue;
        }
        struct choice choice = last_choice(&election, p);
        struct text leader = choice.leader;
        if (leader.length == 0) {
            continue;
        }
        led = true;
        if (!history->trusted && names_find(&history->process_names, leader) == NAMES_NONE) {
            without_log = leader;
        } else if (!text_equal(leader, history_process_name(history, highest)) && verdict_break(verdict)) {
            verdict_explain(verdict, _("{1} follows {2}, and the highest that is up is {3}"), the_process(p),
                            the_text(leader), the_process(highest));
            verdict_cite(verdict, choice.line);
        }
    }
    if (!led) {
        verdict_exempt(verdict, _("no live node follows a leader"));
    } else if (verdict->count == 0 && without_log.length > 0) {
        verdict_doubt_that(verdict, _("the log of the leader {1} is not among the files: add it"),
                           the_text(without_log));
    } else {
        buffer_add_string(&verdict->finding, verdict->count > 0 ? _("the leader is not the highest node")
                                                                : _("the highest leads"));
        doubt_unless_settled(&election, verdict);
    }
}

#include "lab/race/stories.h"

#include "common/base/words.h"

/* A story's texts are formats, which may leave out their last argument. msgfmt checks their translations. */
#pragma GCC diagnostic ignored "-Wformat-nonliteral"

const struct story stories[EXPERIMENT_COUNT] = {
    [EXPERIMENT_RACE] = {.success = N_("the replicas agree"),
                         .failure = N_("the replicas differ"),
                         .reason = N_("each applied both writes, but in its own order"),
                         .gain = N_("all replicas apply the writes in one order (total order)"),
                         .loss = N_("the replicas may differ"),
                         .failing = FINDING_DIFFER},
    [EXPERIMENT_LOSS] = {.heading = N_("Then a client writes %s, and the network loses the packet for %s."),
                         .success = N_("the packet is sent again"),
                         .failure = N_("%s never gets the write"),
                         .reason = N_("UDP does not send a lost datagram again"),
                         .gain = N_("a lost packet no longer loses a write (reliable delivery)"),
                         .loss = N_("a lost packet loses a write"),
                         .failing = FINDING_UNDELIVERED},
    [EXPERIMENT_ANY_NODE] = {.heading = N_("Then a client writes %s at %s."),
                             .success = N_("%s takes the write"),
                             .failure = N_("%s refuses: it is a follower"),
                             .gain = N_("every node takes writes"),
                             .loss = N_("only the leader takes writes"),
                             .failing = FINDING_REFUSED},
    [EXPERIMENT_CRASH] = {.heading = N_("Then the leader is killed, and stays dead. A client writes %s."),
                          .success = N_("a new leader takes the write"),
                          .failure = N_("no process takes over: writes stop"),
                          .gain = N_("a dead leader is replaced (failover)"),
                          .loss = N_("one crash stops all writes"),
                          .failing = FINDING_UNDELIVERED},
};

#define WORDS_OF(set) STRING_OF("%s = %s", (set).key, (set).value)

void story_add_race(struct buffer *out, const struct race_set *sets, const char *replica)
{
    buffer_add_format(out, _("The writes %s and %s are in flight together. %s receives %s first."),
                      WORDS_OF(sets[WRITE_FIRST]), WORDS_OF(sets[WRITE_SECOND]), replica,
                      WORDS_OF(sets[WRITE_SECOND]));
}

void story_add_heading(struct buffer *out, const struct story *story, struct race_set third,
                       const char *replica)
{
    buffer_add_format(out, _(story->heading), WORDS_OF(third), replica);
}

void story_add_finding(struct buffer *out, const struct story *story, enum finding finding,
                       const char *replica)
{
    if (finding == FINDING_AGREE || finding == story->failing) {
        buffer_add_format(out, _(finding == FINDING_AGREE ? story->success : story->failure), replica);
    } else if (finding == FINDING_UNKNOWN) {
        buffer_add_string(out, _("no result"));
    } else if (finding == FINDING_DIFFER) {
        buffer_add_string(out, _("the replicas differ"));
    } else {
        buffer_add_string(out, _("a write is not delivered"));
    }
}

/* ---- the cause of the order ---- */

/* The user may have edited the program, so the logs show the cause, and the part's design does not. */

static bool has_key(const struct history *history, uint32_t command, const char *key)
{
    return command != HISTORY_NONE && command_is_set(&history->commands[command]) &&
           text_is(history_text(history, history->commands[command].key), key);
}

unsigned story_count_publishers(const struct history *history, const char *key)
{
    uint32_t previous = NAMES_NONE;
    unsigned count = 0;

    for (uint32_t c = 0; c < history->command_count; c++) {
        const struct command_record *command = &history->commands[c];
        uint32_t publisher = command->sender;
        if (command->number_event != HISTORY_NONE) {
            publisher = history->processes[history->events[command->number_event].process].name;
        }
        if (has_key(history, c, key) && publisher != previous) { /* a race has only two such writes */
            previous = publisher;
            count++;
        }
    }
    return count;
}

static bool is_held_back(const struct history *history, const char *key)
{
    for (size_t i = 0; i < history->event_count; i++) {
        if (history->events[i].kind == EVENT_HOLD && has_key(history, history->events[i].command, key)) {
            return true;
        }
    }
    return false;
}

/* A queue of RabbitMQ keeps the order of one publisher. */
static const char *find_cause(const struct part_plan *plan, const struct history *history, const char *key)
{
    if (part_is_paxos(plan)) {
        return _("One leader numbers all writes.\nThe votes may arrive in any order.");
    }
    if (!plan->has_broker) {
        return _("Each datagram travels on its own,\nso the network chooses each order.");
    }
    if (story_count_publishers(history, key) > 1) {
        return _("Two publishers, so the broker may\norder each queue differently.");
    }
    if (is_held_back(history, key)) {
        return _("One publisher, so all queues agree.\nIf the lab swaps two, %s waits.");
    }
    return _("One publisher, so all queues agree.\nThe lab swaps two, to test the rule.");
}

void story_add_cause(struct buffer *out, const struct part_plan *plan, const struct history *history,
                     const char *key, const char *replica, char separator)
{
    struct text rest = text_of(STRING_OF(find_cause(plan, history, key), replica));

    buffer_add_text(out, text_take(&rest, '\n'));
    buffer_add_char(out, separator);
    buffer_add_text(out, rest);
}

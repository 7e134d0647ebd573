#include "lab/run/race/captions.h"

#include "common/base/words.h"

/* An experiment's captions are formats, which may leave out their last argument. msgfmt checks their
 * translations. */
#pragma GCC diagnostic ignored "-Wformat-nonliteral"

const struct captions experiment_captions[EXPERIMENT_COUNT] = {
    [EXPERIMENT_RACE] = {.success = N_("the replicas agree"),
                         .failure = N_("the replicas differ"),
                         .reason = N_("each applied both writes, but in its own order"),
                         .gain = N_("the replicas end with the same value (convergence)"),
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

void captions_add_race(struct buffer *out, const struct race_set *sets, const char *replica)
{
    buffer_add_format(out, _("The writes %s and %s are in flight together. %s receives %s first."),
                      WORDS_OF(sets[WRITE_FIRST]), WORDS_OF(sets[WRITE_SECOND]), replica,
                      WORDS_OF(sets[WRITE_SECOND]));
}

void captions_add_heading(struct buffer *out, const struct captions *captions, struct race_set third,
                          const char *replica)
{
    buffer_add_format(out, _(captions->heading), WORDS_OF(third), replica);
}

void captions_add_finding(struct buffer *out, const struct captions *captions, enum finding finding,
                          const char *replica)
{
    if (finding == FINDING_AGREE || finding == captions->failing) {
        buffer_add_format(out, _(finding == FINDING_AGREE ? captions->success : captions->failure), replica);
    } else if (finding == FINDING_UNKNOWN) {
        buffer_add_string(out, _("no result"));
    } else if (finding == FINDING_DIFFER) {
        buffer_add_string(out, _("the replicas differ"));
    } else {
        buffer_add_string(out, _("a write is not delivered"));
    }
}

bool captions_is_by_design(const struct captions *captions, enum finding finding)
{
    return finding == FINDING_REFUSED && captions->failing == FINDING_REFUSED;
}

/* ---- the cause of the order ---- */

/* These functions find the cause in the logs, and not in the part's design, because the user may have edited
 * the program. */

static bool has_key(const struct history *history, uint32_t command, const char *key)
{
    return command != HISTORY_NONE && command_is_set(&history->commands[command]) &&
           text_is(history_text(history, history->commands[command].key), key);
}

/* True if the event sends a command to all replicas. A full node of Parte 3 does not log that its commands go
 * to the sequencer. */
static bool is_publication(const struct part_plan *plan, const struct history *history,
                           const struct event *line)
{
    bool goes_to_sequencer = (plan->abilities & HAS_SEQUENCER) != 0 && line->seq == LOG_RECORD_NO_NUMBER &&
                             !history->processes[line->process].is_short;

    return line->kind == EVENT_SEND && line->message.receiver == NAMES_NONE && !goes_to_sequencer;
}

/* How the racing writes have reached the replicas. */
struct publications {
    unsigned publishers;           /* 0 unless two writes were published */
    int64_t first_seq, second_seq; /* their numbers, or LOG_RECORD_NO_NUMBER */
};

static struct publications find_publications(const struct part_plan *plan, const struct history *history,
                                             const char *key)
{
    struct publications found = {.first_seq = LOG_RECORD_NO_NUMBER, .second_seq = LOG_RECORD_NO_NUMBER};
    struct names publishers = {};
    const struct event *previous = nullptr;
    bool has_two_writes = false;

    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *line = &history->events[i];
        if (!is_publication(plan, history, line) || !has_key(history, line->command, key)) {
            continue;
        }
        names_number(&publishers, history_process_name(history, line->process));
        if (previous != nullptr && previous->command != line->command) {
            has_two_writes = true;
            found.first_seq = previous->seq;
            found.second_seq = line->seq;
        }
        previous = line;
    }
    found.publishers = has_two_writes ? (unsigned)publishers.count : 0;
    names_free(&publishers);
    return found;
}

unsigned captions_count_publishers(const struct part_plan *plan, const struct history *history,
                                   const char *key)
{
    return find_publications(plan, history, key).publishers;
}

static bool is_held_back(const struct history *history, const char *key, int64_t seq)
{
    for (size_t i = 0; i < history->event_count; i++) {
        const struct event *line = &history->events[i];
        if (line->kind == EVENT_HOLD && line->seq == seq && has_key(history, line->command, key)) {
            return true;
        }
    }
    return false;
}

/* Says why the replicas got the writes in their orders. A queue of RabbitMQ keeps the order of one publisher,
 * so with a broker the number of publishers decides. */
static void describe_cause(struct buffer *out, const struct part_plan *plan, const struct history *history,
                           const char *key, const char *replica)
{
    struct publications sent = find_publications(plan, history, key);
    bool are_numbered = sent.first_seq != LOG_RECORD_NO_NUMBER && sent.second_seq != LOG_RECORD_NO_NUMBER;
    bool numbers_clash = plan->agrees && are_numbered && sent.first_seq == sent.second_seq;

    if (part_is_paxos(plan)) {
        buffer_add_string(out, _("One leader numbers all writes.\nThe votes may arrive in any order."));
    } else if (!plan->has_broker) {
        buffer_add_string(out, _("Each datagram travels on its own,\nso the network chooses each order."));
    } else if (numbers_clash && sent.publishers == 2) {
        buffer_add_format(out, _("Two processes number the writes,\nso both writes have the number %d."),
                          (int)sent.first_seq);
    } else if (numbers_clash) {
        buffer_add_format(out, _("Both writes have the number %d."), (int)sent.first_seq);
    } else if (sent.publishers == 2) {
        buffer_add_string(out, _("Two publishers, so the broker may\norder each queue differently."));
    } else if (sent.publishers == 1 && are_numbered && is_held_back(history, key, sent.second_seq)) {
        buffer_add_format(out, _("One publisher. The lab delays #%d on\npurpose, so %s holds #%d back."),
                          (int)sent.first_seq, replica, (int)sent.second_seq);
    } else if (sent.publishers == 1) {
        buffer_add_string(out, _("One publisher. The lab delays one\nwrite on purpose, to test the rule."));
    }
}

void captions_add_cause(struct buffer *out, const struct part_plan *plan, const struct history *history,
                        const char *key, const char *replica, char separator)
{
    size_t start = out->length;

    describe_cause(out, plan, history, key, replica);
    char *newline = strchr(buffer_string(out) + start, '\n');
    if (newline != nullptr) {
        *newline = separator;
    }
}

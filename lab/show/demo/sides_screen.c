/* The screen of `lab demo PART PART`: the race, the third write, the cost, and what the second part gains and
 * pays. With the parts' own rules it has at most 23 lines, and leaves one for the shell's prompt. */
#include "common/base/words.h"
#include "lab/base/arguments.h"
#include "lab/base/program_image.h"
#include "lab/report/columns.h"
#include "lab/run/staged_race.h"
#include "lab/show/demo/sides.h"

#include "common/system/program.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <unistd.h>

#define COLUMNS       80
#define REPLICA_WIDTH 17
#define GAP           "  "
#define SIDE_WIDTH    (2 * REPLICA_WIDTH + 2)
#define LABEL_WIDTH   15 /* of the last lines */
#define NAME_MAX_SIZE 40

#define LAST_NODE "node3"
#define SHOW_CODE "make lessons PART="

static const char *const margins[SIDES_MAX] = {"  ", " │  "};

static const struct captions *captions_of(const struct sides *sides, enum side_stage stage)
{
    return &experiment_captions[stage == SIDE_RACE ? EXPERIMENT_RACE : sides->experiment];
}

/* True if the prepared sentences describe this side. Those for parts 1 and 2 assume the part's own rule and
 * its usual result. Those for the other parts are chosen from the logs. */
static bool fits_captions(const struct side *side)
{
    return side->plan->agrees || (!run_has_own_rule(&side->run) && !side_is_unexpected(side));
}

static bool shows_own_rule(const struct sides *sides)
{
    return run_has_own_rule(&sides->items[0].run) || run_has_own_rule(&sides->items[sides->count - 1].run);
}

static bool shows_paxos(const struct sides *sides)
{
    return part_is_paxos(sides->items[0].plan) || part_is_paxos(sides->items[sides->count - 1].plan);
}

/* The node that the experiment's captions are about. */
static const char *subject_of(enum run_experiment experiment)
{
    return experiment == EXPERIMENT_ANY_NODE ? "node2" : LAST_NODE;
}

static bool each_has_one_publisher(const struct sides *sides)
{
    for (const struct side *side = sides->items; side < sides->items + sides->count; side++) {
        if (!part_is_paxos(side->plan) &&
            captions_count_publishers(side->plan, &side->report.history, EXPERIMENT_RACE_KEY) != 1) {
            return false;
        }
    }
    return true;
}

/* Appends the heading of the race. A screen with a third write has no room for add_cause, so there the
 * heading says that the lab swaps the writes. */
static void add_heading_of_race(struct buffer *out, const struct sides *sides)
{
    bool has_learners = shows_paxos(sides);
    const char *heading = nullptr;

    if (shows_own_rule(sides)) {
        heading = _("The writes x = 1 and x = 2 are in flight together. x = 1 is late at node3.");
    } else if (sides->experiment != EXPERIMENT_RACE && each_has_one_publisher(sides)) {
        heading = has_learners
                      ? _("One process orders x = 1 and x = 2. As a test, the lab swaps them at replica 3.")
                      : _("One publisher orders x = 1 and x = 2. As a test, the lab swaps them at node3.");
    } else if (has_learners) {
        heading = _("The writes x = 1 and x = 2 are in flight together. Replica 3 gets x = 2 first.");
    }
    if (heading != nullptr) {
        buffer_add_string(out, heading);
    } else {
        captions_add_race(out, staged_sets, LAST_NODE);
    }
}

static void add_heading_of_third_write(struct buffer *out, const struct sides *sides)
{
    for (size_t i = 0; sides->experiment == EXPERIMENT_CRASH && i < sides->count; i++) {
        if ((sides->items[i].plan->abilities & HAS_SEQUENCER) != 0) {
            buffer_add_string(
                out, _("Then the only sequencer and the leader die for good. A client writes y = 3."));
            return;
        }
    }
    captions_add_heading(out, &experiment_captions[sides->experiment], staged_sets[WRITE_THIRD],
                         subject_of(sides->experiment));
}

static void print_heading(const struct page *page, const struct sides *sides,
                          void (*add)(struct buffer *, const struct sides *))
{
    struct buffer heading = {};

    add(&heading, sides);
    page_print_sentence(page, STYLE_PLAIN, buffer_string(&heading));
    buffer_free(&heading);
}

/* Writes "Parte 3" for parte3, and "Paxos" for paxos. Returns `room`. */
static const char *name_of(char room[NAME_MAX_SIZE], const struct side *side)
{
    const char *name = side->plan->name;
    int letters = (int)strcspn(name, "0123456789");

    snprintf(room, NAME_MAX_SIZE, "%.*s%s%s", letters, name, name[letters] != '\0' ? " " : "",
             name + letters);
    room[0] = (char)toupper((unsigned char)room[0]);
    return room;
}

/* ---- rows with a column for each part, or for each replica ---- */

static void print_for_parts(const struct page *page, const struct sides *sides,
                            void (*fill)(struct column *, const struct side *))
{
    struct column columns[SIDES_MAX];

    for (size_t i = 0; i < sides->count; i++) {
        columns[i] = (struct column){.margin = margins[i], .width = SIDE_WIDTH};
        fill(&columns[i], &sides->items[i]);
    }
    columns_print(page, columns, sides->count);
}

static void print_for_replicas(const struct page *page, const struct sides *sides,
                               void (*fill)(struct column *, const struct side *, uint32_t replica))
{
    struct column columns[SIDES_MAX * SIDE_REPLICAS];
    size_t count = 0;

    for (size_t i = 0; i < sides->count; i++) {
        const struct side *side = &sides->items[i];
        for (size_t r = 0; r < SIDE_REPLICAS; r++) {
            struct column *column = &columns[count++];
            *column = (struct column){.margin = r == 0 ? margins[i] : GAP, .width = REPLICA_WIDTH};
            if (r < side->shown_count) {
                fill(column, side, side->shown[r]);
            }
        }
    }
    columns_print(page, columns, count);
}

/* ---- the experiment ---- */

static void add_title(struct column *column, const struct side *side)
{
    char name[NAME_MAX_SIZE];
    const char *title = STRING_OF(_("%s (full)"), _(side->plan->title));

    if (side->run.is_short) {
        title = run_program_title(&side->run);
    } else if (run_has_own_rule(&side->run)) {
        title = _("your rule");
    }
    column_add(column, STYLE_STRONG, text_of(STRING_OF("%s: %s", name_of(name, side), title)));
}

static void add_cause(struct column *column, const struct side *side)
{
    struct buffer lines = {};

    if (fits_captions(side)) {
        captions_add_cause(&lines, side->plan, &side->report.history, EXPERIMENT_RACE_KEY, LAST_NODE, '\n');
    }
    for (struct text rest = buffer_text(&lines); rest.length > 0;) {
        column_add(column, STYLE_PLAIN, text_take(&rest, '\n'));
    }
    buffer_free(&lines);
}

static void add_race(struct column *column, const struct side *side, uint32_t replica)
{
    column_add(column, STYLE_FAINT, history_process_name(&side->report.history, replica));
    column_add_steps(column, &side->report.history, replica, EXPERIMENT_RACE_KEY);
}

static void add_third_write(struct column *column, const struct side *side, uint32_t replica)
{
    column_add_steps(column, &side->report.history, replica, EXPERIMENT_THIRD_KEY);
}

static void add_final_value(struct column *column, const struct side *side, uint32_t replica)
{
    uint32_t value = side_final_value(side, replica);

    if (value == NAMES_NONE) {
        column_add(column, STYLE_STRONG, text_of(_("x is not set")));
        return;
    }
    struct text text = value_as_typed(&side->report.history, value);
    column_add(column, STYLE_STRONG, text_of(STRING_OF(_("x is %.*s"), (int)text.length, text.bytes)));
}

static void add_finding(struct column *column, const struct side *side, const struct captions *captions,
                        enum finding finding)
{
    enum outcome outcome = finding == FINDING_AGREE ? OUTCOME_HOLDS : OUTCOME_VIOLATED;
    struct buffer words = {};

    if (finding == FINDING_UNKNOWN) {
        outcome = OUTCOME_UNKNOWN;
    }
    struct outcome_mark mark =
        captions_is_by_design(captions, finding) ? neutral_mark : outcome_marks[outcome];
    buffer_add_string(&words, mark.sign);
    captions_add_finding(&words, captions, finding, subject_of(side->run.experiment));
    column_add(column, mark.style, buffer_text(&words));
    buffer_free(&words);
}

static void add_finding_of_race(struct column *column, const struct side *side)
{
    add_finding(column, side, &experiment_captions[EXPERIMENT_RACE], side->findings[SIDE_RACE]);
}

static void add_finding_of_third_write(struct column *column, const struct side *side)
{
    struct captions captions = experiment_captions[side->run.experiment];

    if (!fits_captions(side) && side->run.experiment == EXPERIMENT_LOSS) {
        captions.success = N_("%s gets the write");
    }
    add_finding(column, side, &captions, side->findings[SIDE_THIRD_WRITE]);
}

/* ---- the cost ---- */

static void describe_messages(struct buffer *out, const struct write_cost *cost)
{
    char number[WORDS_NUMBER_MAX];

    buffer_add_format(out, cost->messages == 1 ? _("%s message") : _("%s messages"),
                      write_cost_number(number, cost->messages));
}

static void describe_delays(struct buffer *out, const struct write_cost *cost)
{
    buffer_add_format(out, ngettext("%d delay", "%d delays", cost->delays), cost->delays);
}

static const char *heading_of_cost(const struct sides *sides)
{
    if (sides->items[0].plan->has_broker || sides->items[sides->count - 1].plan->has_broker) {
        return _("The cost of one write. Each → is one network delay, and MQ is the broker.");
    }
    return _("The cost of one write. Each → is one network delay.");
}

static void add_route(struct column *column, const struct side *side)
{
    const struct write_cost *cost = &side->sizes[0].cost;
    const char *hop = side->plan->has_broker ? _("node → MQ → nodes") : _("node → nodes");

    switch (cost->route) {
    case ROUTE_OF_PART:
        column_add(column, STYLE_PLAIN, text_of(_(side->plan->route)));
        break;
    case ROUTE_BROADCASTS:
        column_add(column, STYLE_PLAIN,
                   text_of(cost->hops == 1 ? hop : STRING_OF("%d × (%s)", cost->hops, hop)));
        break;
    case ROUTE_UNICASTS:
        column_add(column, STYLE_PLAIN, text_of(_("some messages go to one node")));
        break;
    case ROUTE_OTHER:
        break;
    }
}

static double in_tenths(double count)
{
    return round(10 * count) / 10;
}

/* Shows how the messages add up. The second term of a sum takes the rounding error, because a reader would
 * doubt 1.7 + 2.7 = 4.3. */
static void add_sum(struct column *column, const struct side *side)
{
    const struct side_size *size = &side->sizes[0];
    char sent[WORDS_NUMBER_MAX];
    char received[WORDS_NUMBER_MAX];
    char rest[WORDS_NUMBER_MAX];
    struct buffer sum = {};

    write_cost_number(sent, size->cost.sent);
    write_cost_number(received, size->cost.received);
    double total = in_tenths(size->cost.sent + size->cost.received);
    write_cost_number(rest, in_tenths(total - in_tenths(size->cost.sent)));
    if (side->plan->has_broker && !size->cost.bypasses_broker) {
        buffer_add_format(&sum, _("%s to the broker + %s from it"), sent, rest);
    } else if (part_is_paxos(side->plan)) {
        buffer_add_format(&sum, _("%s accepts + %s votes"), sent, rest);
    } else if (size->cost.route == ROUTE_UNICASTS || size->cost.route == ROUTE_OTHER) {
        buffer_add_format(&sum, _("%s sent, %s received"), sent, received);
    } else {
        buffer_add_format(&sum, _("%s to each of %u nodes"), sent, size->nodes);
    }
    column_add(column, STYLE_PLAIN, buffer_text(&sum));
    buffer_free(&sum);
}

static void add_total(struct column *column, const char *label, const struct write_cost *cost)
{
    struct buffer total = {};

    buffer_add_string(&total, label);
    if (cost->state == COST_KNOWN) {
        describe_messages(&total, cost);
        buffer_add_string(&total, ", ");
        describe_delays(&total, cost);
    } else {
        buffer_add_string(&total, _("? messages, ? delays"));
    }
    column_add(column, STYLE_STRONG, buffer_text(&total));
    buffer_free(&total);
}

static void add_cost(struct column *column, const struct side *side)
{
    if (side->sizes[0].cost.state == COST_KNOWN) {
        add_route(column, side);
        add_sum(column, side);
    }
    add_total(column, "", &side->sizes[0].cost);
}

static void add_cost_by_size(struct column *column, const struct side *side)
{
    add_route(column, side);
    for (const struct side_size *size = side->sizes; size < side->sizes + side->size_count; size++) {
        add_total(column, STRING_OF(ngettext("%u node: ", "%u nodes: ", size->nodes), size->nodes),
                  &size->cost);
    }
}

/* ---- what the second part gains and pays ---- */

struct balance {
    struct buffer gains, pays;
};

/* Returns the list that gets the next item, after a separator. */
static struct buffer *begin_item(struct balance *balance, bool is_gain)
{
    struct buffer *list = is_gain ? &balance->gains : &balance->pays;

    if (list->length > 0) {
        buffer_add_string(list, "; ");
    }
    return list;
}

/* Asks the judge too, because replicas can end with the same value after different orders. */
static bool has_total_order(const struct side *side)
{
    return side->findings[SIDE_RACE] == FINDING_AGREE &&
           side->report.judgement.verdicts[GUARANTEE_TOTAL].outcome == OUTCOME_HOLDS;
}

static void weigh_findings(struct balance *balance, const struct sides *sides)
{
    for (enum side_stage stage = 0; stage < SIDE_STAGES; stage++) {
        const struct captions *captions = captions_of(sides, stage);
        bool first_succeeds = sides->items[0].findings[stage] == FINDING_AGREE;
        bool second_succeeds = sides->items[1].findings[stage] == FINDING_AGREE;
        bool differ_in_order =
            stage == SIDE_RACE && has_total_order(&sides->items[0]) != has_total_order(&sides->items[1]);
        if (differ_in_order && has_total_order(&sides->items[1])) {
            buffer_add_string(begin_item(balance, true),
                              _("all replicas apply the writes in one order (total order)"));
        } else if (differ_in_order && second_succeeds) {
            buffer_add_string(begin_item(balance, false),
                              _("the replicas apply the writes in different orders"));
        } else if (first_succeeds != second_succeeds) {
            buffer_add_string(begin_item(balance, second_succeeds),
                              _(second_succeeds ? captions->gain : captions->loss));
        }
    }
}

static void weigh_costs(struct balance *balance, const struct write_cost *first,
                        const struct write_cost *second)
{
    char number[WORDS_NUMBER_MAX];

    if (second->messages != first->messages) {
        struct buffer *list = begin_item(balance, second->messages < first->messages);
        describe_messages(list, second);
        buffer_add_format(list, _(" instead of %s"), write_cost_number(number, first->messages));
    }
    if (second->delays != first->delays) {
        struct buffer *list = begin_item(balance, second->delays < first->delays);
        describe_delays(list, second);
        buffer_add_format(list, _(" instead of %s"), write_cost_number(number, first->delays));
    }
}

/* True if one process orders all writes, and no other can replace it. */
static bool has_fixed_coordinator(const struct part_plan *plan)
{
    return part_plan_keeps(plan, PROMISE_TOTAL) && !part_plan_keeps(plan, PROMISE_COORDINATOR);
}

static void weigh_coordinators(struct balance *balance, const struct part_plan *first,
                               const struct part_plan *second)
{
    if (has_fixed_coordinator(first) && !has_fixed_coordinator(second)) {
        buffer_add_string(begin_item(balance, true), _("it needs no sequencer or leader"));
    } else if (!has_fixed_coordinator(first) && has_fixed_coordinator(second)) {
        buffer_add_string(begin_item(balance, false), second->first_takes_sets
                                                          ? _("the leader is a single point of failure")
                                                          : _("writes stop while no sequencer runs"));
    }
}

/* If both parts need as many network delays, lists Paxos's wait for a majority as their difference. The other
 * part spends its second delay at the broker. */
static void weigh_majority(struct balance *balance, const struct side *first, const struct side *second)
{
    if (first->sizes[0].cost.delays != second->sizes[0].cost.delays) {
        return;
    }
    if (part_is_paxos(second->plan)) {
        buffer_add_string(begin_item(balance, false), _("each write waits for a majority"));
    } else if (part_is_paxos(first->plan)) {
        buffer_add_string(begin_item(balance, true), _("no write waits for a majority"));
    }
}

static void print_label(const struct page *page, enum style style, const char *label)
{
    page_set_style(page, style);
    page_print_padded(page, STRING_OF("%s ", label), LABEL_WIDTH);
    page_set_style(page, STYLE_PLAIN);
}

static void print_list(const struct page *page, const char *label, const struct buffer *list)
{
    print_label(page, STYLE_STRONG, label);
    page_print_wrapped(page, list->length > 0 ? buffer_text(list) : text_of(_("nothing in this experiment")),
                       LABEL_WIDTH, LABEL_WIDTH);
    fputc('\n', page->out);
}

static void print_balance(const struct page *page, const struct sides *sides)
{
    struct balance balance = {};
    char name[NAME_MAX_SIZE];

    name_of(name, &sides->items[1]);
    weigh_findings(&balance, sides);
    weigh_costs(&balance, &sides->items[0].sizes[0].cost, &sides->items[1].sizes[0].cost);
    bool are_as_designed = !shows_own_rule(sides) && sides->items[0].sizes[0].cost.route == ROUTE_OF_PART &&
                           sides->items[1].sizes[0].cost.route == ROUTE_OF_PART;
    if (are_as_designed) {
        weigh_majority(&balance, &sides->items[0], &sides->items[1]);
    }
    /* Compare the coordinators, unless the crash experiment has shown their difference. The coordinator of a
     * user's rule is unknown. */
    if (sides->experiment != EXPERIMENT_CRASH && are_as_designed) {
        weigh_coordinators(&balance, sides->items[0].plan, sides->items[1].plan);
    }
    print_list(page, STRING_OF(_("%s gains:"), name), &balance.gains);
    print_list(page, STRING_OF(_("%s pays:"), name), &balance.pays);
    buffer_free(&balance.gains);
    buffer_free(&balance.pays);
}

/* Prints nothing if the part has behaved as it is designed to, and all its results are known. */
static void print_surprise(const struct page *page, const struct side *side)
{
    const char *name = side->plan->name;
    enum guarantee broken = side_broken_promise(side);
    bool has_only_successes =
        side->findings[SIDE_RACE] == FINDING_AGREE &&
        (side->run.experiment == EXPERIMENT_RACE || side->findings[SIDE_THIRD_WRITE] == FINDING_AGREE);
    /* The columns show that each replica has discarded a write, and the caption says why. */
    bool is_explained =
        broken == GUARANTEE_DELIVERY && side->findings[SIDE_RACE] == FINDING_DIFFER && side->plan->agrees;

    if (side->is_violation) {
        page_print_sentence(page, STYLE_BAD, STRING_OF("✗ %s: %s", name, side->obstacle));
        return;
    }
    if (broken != GUARANTEE_COUNT && !is_explained) {
        struct text explanation = buffer_text(&side->report.judgement.verdicts[broken].explanation);
        page_print_sentence(page, STYLE_BAD,
                            STRING_OF(_("✗ %s promises \"%s\", but %.*s."), name, guarantee_title(broken),
                                      (int)explanation.length, explanation.bytes));
    } else if (side_is_unexpected(side) && has_only_successes) {
        page_print_sentence(page, STYLE_PLAIN,
                            STRING_OF(_("This program succeeds where the original %s fails. The exit status "
                                        "is 1, because it says whether a part behaves as designed."),
                                      name));
    } else if (side_is_unexpected(side)) {
        page_print_sentence(
            page, STYLE_DOUBT,
            STRING_OF(_("The original rule of %s gives a different result, so the exit status is 1."), name));
    }
    if (side->obstacle[0] != '\0') {
        page_print_sentence(page, STYLE_DOUBT, STRING_OF("? %s: %s", name, side->obstacle));
    }
}

static bool can_be_weighed(const struct side *side)
{
    return side->obstacle[0] == '\0' && side_broken_promise(side) == GUARANTEE_COUNT;
}

/* ---- a partition ---- */

/* Adds a row with a cell for each side of the partition. */
static void add_pair(struct column *column, enum style style, const char *old_side, const char *new_side)
{
    int padding = REPLICA_WIDTH - (int)text_width(text_of(old_side));

    column_add(column, style, text_of(STRING_OF("%s%*s" GAP "%s", old_side, padding, "", new_side)));
}

/* `describe` returns the words that follow a write's value. */
static void add_writes(struct column *column, const struct side *side,
                       const char *(*describe)(const struct write_fate *))
{
    const struct write_fate *writes = side->partition.writes;

    add_pair(column, STYLE_PLAIN,
             STRING_OF("%s %s", partition_writes[PARTITION_OLD].value, describe(&writes[PARTITION_OLD])),
             STRING_OF("%s %s", partition_writes[PARTITION_NEW].value, describe(&writes[PARTITION_NEW])));
}

static const char *describe_answer(const struct write_fate *write)
{
    if (write->has_waited) {
        return _("waits");
    }
    return write->is_acknowledged ? _("gets OK") : _("gets an error");
}

static const char *describe_fate(const struct write_fate *write)
{
    if (write->is_kept) {
        return _("is everywhere");
    }
    return write->is_acknowledged ? _("is gone") : _("never got OK");
}

static void add_answers(struct column *column, const struct side *side)
{
    const char *rule = run_needs_majority(&side->run) ? _("OK needs a majority") : _("any leader may say OK");
    char name[NAME_MAX_SIZE];

    column_add(column, STYLE_STRONG, text_of(STRING_OF("%s: %s", name_of(name, side), rule)));
    add_pair(column, STYLE_FAINT, _("old side, 1 of 3"), _("new side, 2 of 3"));
    add_writes(column, side, describe_answer);
}

static void add_fates(struct column *column, const struct side *side)
{
    switch (side->partition.outcome) {
    case PARTITION_UNKNOWN: /* such a side has no column */
        break;
    case PARTITION_KEPT:
        add_writes(column, side, describe_fate);
        column_add(column, STYLE_GOOD, text_of(_("✓ no acknowledged write is lost")));
        break;
    case PARTITION_LOST:
        add_writes(column, side, describe_fate);
        column_add(column, STYLE_BAD, text_of(_("✗ an acknowledged write is lost")));
        break;
    case PARTITION_DIFFER:
        column_add(column, STYLE_BAD, text_of(STRING_OF("✗ %s", _("the replicas differ"))));
        break;
    }
}

static bool has_late_write(const struct sides *sides)
{
    for (size_t i = 0; i < sides->count; i++) {
        const struct partition_result *result = &sides->items[i].partition;
        const struct write_fate *write = &result->writes[PARTITION_OLD];
        if (result->outcome == PARTITION_KEPT && write->has_waited && write->is_kept) {
            return true;
        }
    }
    return false;
}

static bool shows_chat_without_majority(const struct sides *sides)
{
    for (size_t i = 0; i < sides->count; i++) {
        if (run_has_quorum(&sides->items[i].run) && !run_needs_majority(&sides->items[i].run)) {
            return true;
        }
    }
    return false;
}

static void print_partition(const struct page *page, const struct sides *sides)
{
    page_print_sentence(
        page, STYLE_PLAIN,
        _("A partition isolates the leader. The others time out, and elect a new one. One client "
          "writes A at the old leader, and another writes B at the new one."));
    print_for_parts(page, sides, add_answers);
    if (shows_chat_without_majority(sides)) {
        page_print_sentence(page, STYLE_PLAIN,
                            _("Here the chat has QUORUM=none. By default, it needs a majority, too."));
    }

    fputc('\n', page->out);
    page_print_sentence(page, STYLE_PLAIN, _("Then the partition heals."));
    print_for_parts(page, sides, add_fates);
    if (has_late_write(sides)) {
        page_print_sentence(page, STYLE_PLAIN,
                            _("The client that waited has retried, and the new leader has now stored A."));
    }

    fputc('\n', page->out);
    page_print_sentence(page, STYLE_PLAIN,
                        _("A timeout cannot tell a dead leader from an isolated one. But only one side can "
                          "have a majority. The cost of requiring it: the other side cannot write. No store "
                          "can both stay consistent and answer on both sides (the CAP theorem)."));
    fputc('\n', page->out);
}

/* ---- where to go from here ---- */

static void print_next_command(const struct page *page, const struct sides *sides,
                               const struct part_plan *stronger)
{
    const char *lab = program_command();
    const char *partition_pair = "parte5 paxos";

    print_label(page, STYLE_FAINT, _("Next:"));
    if (part_is_paxos(stronger)) {
        fprintf(page->out, "%s demo %s\n", lab, partition_pair);
    } else if (!part_is_chat(stronger)) {
        fprintf(page->out, "%s demo %s %s\n", lab, stronger->name, stronger->next);
    } else if (shows_chat_without_majority(sides)) {
        fprintf(page->out, "QUORUM=majority %s demo %s\n", lab, partition_pair);
    } else {
        fprintf(page->out, "%s play parte5\n", lab);
    }
}

static void print_command_to_play(const struct page *page, const struct run_options *run)
{
    struct buffer options = {};

    buffer_add_string(&options, "--short");
    if (run->rule != nullptr) {
        buffer_add_string(&options, " --rule ");
        argument_quote(run->rule, &options);
    }
    print_label(page, STYLE_FAINT, _("Next:"));
    fprintf(page->out, "%s play %s %s\n", program_command(), run->part, buffer_string(&options));
    buffer_free(&options);
}

static void print_next_steps(const struct page *page, const struct sides *sides, const char *report)
{
    const struct part_plan *first = sides->items[0].plan;
    const struct part_plan *last = sides->items[sides->count - 1].plan;
    const struct part_plan *stronger = last > first ? last : first;
    /* That command needs a clone, and make, which a user of Docker may lack. */
    bool can_show_code = access("tools/lessons", X_OK) == 0 && !program_runs_through_compose();

    if (!part_is_chat(stronger) && can_show_code) {
        print_label(page, STYLE_FAINT, _("The code:"));
        fprintf(page->out, SHOW_CODE "%s\n", stronger->name);
    }
    if (report != nullptr) {
        print_label(page, STYLE_FAINT, _("The report:"));
        fprintf(page->out, "%s\n", report);
    }
    if (sides->are_short && !sides->is_introduction) {
        print_command_to_play(page,
                              &sides->items[sides->items[0].run.rule != nullptr ? 0 : sides->count - 1].run);
    } else if (!sides->is_introduction) {
        print_next_command(page, sides, stronger);
    }
}

/* ---- the whole screen ---- */

static void print_race(const struct page *page, const struct sides *sides)
{
    print_heading(page, sides, add_heading_of_race);
    print_for_parts(page, sides, add_title);
    if (sides->experiment == EXPERIMENT_RACE) {
        print_for_parts(page, sides, add_cause);
    }
    print_for_replicas(page, sides, add_race);
    print_for_replicas(page, sides, add_final_value);
    print_for_parts(page, sides, add_finding_of_race);

    if (sides->experiment != EXPERIMENT_RACE) {
        fputc('\n', page->out);
        print_heading(page, sides, add_heading_of_third_write);
        print_for_replicas(page, sides, add_third_write);
        print_for_parts(page, sides, add_finding_of_third_write);
    }

    fputc('\n', page->out);
    page_print_sentence(page, STYLE_PLAIN, heading_of_cost(sides));
    print_for_parts(page, sides, sides->lists_sizes ? add_cost_by_size : add_cost);
    if (shows_paxos(sides) && !sides->lists_sizes) {
        page_print(page, STYLE_FAINT,
                   _("  (The lesson's Paxos needs 8 messages: there, three roles share each process.)"));
    }
    fputc('\n', page->out);
}

void sides_print(const struct sides *sides, const char *report, bool colour)
{
    const struct page page = {.out = stdout, .colour = colour, .width = COLUMNS};
    bool is_partition = sides->experiment == EXPERIMENT_PARTITION;
    bool has_balance = sides->count == SIDES_MAX && !sides->lists_sizes && !is_partition;
    struct sides shown = *sides;

    shown.count = 0;
    for (size_t i = 0; i < sides->count; i++) {
        if (side_has_result(&sides->items[i])) {
            shown.items[shown.count++] = sides->items[i];
        }
    }
    if (shown.count > 0 && is_partition) {
        print_partition(&page, &shown);
    } else if (shown.count > 0) {
        print_race(&page, &shown);
    }
    for (size_t i = 0; i < sides->count; i++) {
        print_surprise(&page, &sides->items[i]);
        has_balance &= can_be_weighed(&sides->items[i]);
    }
    if (has_balance) {
        print_balance(&page, sides);
    } else if (sides->count == SIDES_MAX && sides->items[0].run.rule != nullptr &&
               !can_be_weighed(&sides->items[0])) {
        page_print_sentence(&page, STYLE_PLAIN,
                            STRING_OF(_("%s ran as %s, because --rule replaces the first part."),
                                      run_program_title(&sides->items[0].run), sides->items[0].plan->name));
    }
    print_next_steps(&page, sides, report);
}

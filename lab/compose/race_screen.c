#include "lab/compose/race_screen.h"

#include "common/base/words.h"
#include "common/config.h"
#include "lab/judge/promise.h"
#include "lab/report/columns.h"
#include "lab/report/luck.h"

#include <sys/param.h>
#include <unistd.h>

#define COLUMNS       80 /* without a terminal */
#define GAP           "  "
#define REPLICA_WIDTH 22

static const struct {
    const char *sign;
    enum style style;
} marks[] = {[OUTCOME_HOLDS] = {"✓ ", STYLE_GOOD},
             [OUTCOME_VIOLATED] = {"✗ ", STYLE_BAD},
             [OUTCOME_UNKNOWN] = {"? ", STYLE_DOUBT}};

struct screen {
    struct page page;
    const struct race *race;
    const struct history *history; /* of the race alone */
};

static struct page open_page(void)
{
    struct page page = page_on(stdout, isatty(STDOUT_FILENO) && config_text("NO_COLOR", NULL) == NULL);

    if (page.width == 0) {
        page.width = COLUMNS;
    }
    return page;
}

static void print_finding(const struct page *page, enum outcome outcome, const char *finding)
{
    fputs(GAP, page->out);
    page_set_style(page, marks[outcome].style);
    page_print_wrapped(page, text_of(STRING_OF("%s%s", marks[outcome].sign, finding)), 2, 4);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

void race_screen_begin(const struct part_plan *plan)
{
    const struct page page = open_page();

    page_print_sentence(&page, STYLE_STRONG,
                        STRING_OF("%s: %s", plan->name, part_is_chat(plan) ? _("a chat") : _(plan->title)));
    fflush(page.out);
}

/* ---- the replicas, side by side ---- */

static void print_replicas(const struct screen *screen,
                           void (*fill)(struct column *, const struct screen *, const struct tally_replica *))
{
    const struct tally *tally = &screen->race->tally;
    struct column columns[RACE_REPLICAS_MAX];

    for (size_t i = 0; i < tally->replica_count; i++) {
        size_t room = COLUMNS / tally->replica_count - strlen(GAP);
        columns[i] = (struct column){.margin = GAP, .width = MIN(REPLICA_WIDTH, room)};
        fill(&columns[i], screen, &tally->replicas[i]);
        if (columns[i].count == 0) {
            column_add(&columns[i], STYLE_FAINT, text_of(_("(nothing)")));
        }
    }
    columns_print(&screen->page, columns, tally->replica_count);
}

static void add_name(struct column *column, const struct screen *screen, const struct tally_replica *replica)
{
    const char *leader = readiness_leader(&screen->race->readiness);
    bool is_primary =
        part_is_chat(screen->race->plan) && leader != NULL && strcmp(leader, replica->name) == 0;

    column_add(column, STYLE_FAINT,
               text_of(is_primary ? STRING_OF(_("%s (primary)"), leader) : replica->name));
}

static void add_steps(struct column *column, const struct history *history, const char *name, const char *key)
{
    column_add_steps(column, history, names_find(&history->process_names, text_of(name)), key);
}

static void add_race(struct column *column, const struct screen *screen, const struct tally_replica *replica)
{
    add_steps(column, screen->history, replica->name, race_key(WRITE_FIRST));
}

static void add_third_write(struct column *column, const struct screen *screen,
                            const struct tally_replica *replica)
{
    add_steps(column, screen->history, replica->name, race_key(WRITE_THIRD));
}

static void add_winner(struct column *column, const struct screen *screen,
                       const struct tally_replica *replica)
{
    const char *value = tally_winner(replica);

    (void)screen;
    column_add(column, STYLE_STRONG,
               text_of(value != NULL ? STRING_OF(_("k1 is %s"), value) : _("k1 is unchanged")));
}

static void add_posts(struct column *column, const struct screen *screen, const struct tally_replica *replica)
{
    (void)screen;
    for (size_t i = 0; i < replica->count; i++) {
        column_add(column, STYLE_PLAIN,
                   text_of(STRING_OF(_("store post %s"), race_value(replica->order[i]))));
    }
}

/* ---- the race ---- */

static void print_finding_of_race(const struct page *page, const struct race *race)
{
    const struct tally *tally = &race->tally;
    const struct tally_replica *last = tally_last_replica(tally);

    if (!tally_has_arrived(tally, WRITE_FIRST) || !tally_has_arrived(tally, WRITE_SECOND)) {
        print_finding(page, OUTCOME_UNKNOWN, _("a write is not delivered"));
    } else if (tally_has_diverged(tally)) {
        print_finding(page, OUTCOME_VIOLATED,
                      _("the replicas differ: each applied both writes, but in its own order"));
    } else if (tally->is_shared) {
        print_finding(page, OUTCOME_HOLDS,
                      _("the leader stored both posts on the volume that the servers share"));
    } else if (tally->replica_count == 1) {
        print_finding(page, OUTCOME_UNKNOWN,
                      _("only one replica is running, so there is nothing to compare"));
    } else if (part_is_chat(race->plan)) {
        print_finding(page, OUTCOME_HOLDS, _("the replicas agree: the backups copy the primary's order"));
    } else if (race->was_reversed && last->has_held_back) {
        print_finding(page, OUTCOME_HOLDS,
                      STRING_OF(_("the replicas agree: even after the swap, %s keeps the one order"),
                                last->name));
    } else {
        print_finding(page, OUTCOME_HOLDS, _("the replicas agree"));
    }
}

static void print_senders(const struct page *page, const struct race *race)
{
    const char *first = race->tally.replicas[0].name;
    const char *last = tally_last_replica(&race->tally)->name;

    if (!race->was_reversed) {
        page_print_sentence(page, STYLE_PLAIN, _("Two clients write k1 = A and k1 = B."));
    } else if (race->plan->first_takes_sets) {
        page_print_sentence(page, STYLE_PLAIN,
                            STRING_OF(_("The leader numbers k1 = A and k1 = B. One publisher, so all queues "
                                        "agree. As a test, the lab swaps the two at %s."),
                                      last));
    } else if ((race->plan->abilities & HAS_SEQUENCER) != 0) {
        page_print_sentence(
            page, STYLE_PLAIN,
            STRING_OF(_("%s sends k1 = A, and %s sends k1 = B. The sequencer numbers them. One publisher, so "
                        "all queues agree. As a test, the lab swaps the two at %s."),
                      first, last, last));
    } else if (race->plan->has_broker) {
        page_print_sentence(page, STYLE_PLAIN,
                            STRING_OF(_("%s sends k1 = A while %s sends k1 = B. Two publishers, so the "
                                        "broker may order each queue differently. The lab stages that."),
                                      first, last));
    } else {
        page_print_sentence(
            page, STYLE_PLAIN,
            STRING_OF(_("%s sends k1 = A, and %s sends k1 = B. Each receives its own write first."), first,
                      last));
    }
}

static void print_race(const struct screen *screen)
{
    if (part_is_chat(screen->race->plan)) {
        page_print_sentence(&screen->page, STYLE_PLAIN,
                            _("Two users post A and B in the channel demo at once."));
        print_replicas(screen, add_name);
        print_replicas(screen, add_posts);
    } else {
        print_senders(&screen->page, screen->race);
        print_replicas(screen, add_name);
        print_replicas(screen, add_race);
        print_replicas(screen, add_winner);
    }
    print_finding_of_race(&screen->page, screen->race);
}

/* ---- the third write ---- */

static void print_loss(const struct screen *screen)
{
    const struct page *page = &screen->page;
    const struct tally_replica *last = tally_last_replica(&screen->race->tally);

    page_print_sentence(page, STYLE_PLAIN,
                        STRING_OF(_("Then a client writes k2 = C, and the network loses the packet for %s."),
                                  last->name));
    print_replicas(screen, add_third_write);
    if (!last->has_lost[WRITE_THIRD]) {
        print_finding(page, OUTCOME_UNKNOWN, _("the lab could not stage this loss"));
    } else if (last->has_applied[WRITE_THIRD]) {
        print_finding(page, OUTCOME_HOLDS, _("the packet is sent again, so no write is lost"));
    } else if (screen->race->plan->has_broker) {
        print_finding(page, OUTCOME_UNKNOWN, _("a write is not delivered"));
    } else {
        print_finding(page, OUTCOME_VIOLATED,
                      STRING_OF(_("%s misses the write: UDP does not send a lost datagram again"),
                                last->name));
    }
}

static void print_write_at_follower(const struct screen *screen)
{
    const struct page *page = &screen->page;
    const char *follower = tally_last_replica(&screen->race->tally)->name;

    page_print_sentence(page, STYLE_PLAIN, STRING_OF(_("Then a client writes k2 = C at %s."), follower));
    print_replicas(screen, add_third_write);
    if (screen->race->was_refused) {
        print_finding(page, OUTCOME_VIOLATED,
                      STRING_OF(_("%s refuses: only the leader accepts writes"), follower));
    } else if (tally_has_arrived(&screen->race->tally, WRITE_THIRD)) {
        print_finding(page, OUTCOME_HOLDS, STRING_OF(_("%s accepts the write"), follower));
    } else {
        print_finding(page, OUTCOME_UNKNOWN, _("a write is not delivered"));
    }
}

static void print_failover(const struct screen *screen)
{
    const struct page *page = &screen->page;
    const struct race *race = screen->race;

    if (race->new_leader == NULL) {
        page_print_sentence(page, STYLE_PLAIN,
                            STRING_OF(_("Then a partition isolates the leader, %s."), race->old_leader));
        print_finding(page, OUTCOME_UNKNOWN,
                      _("the lab timed out waiting for the election of another leader"));
        return;
    }
    page_print_sentence(page, STYLE_PLAIN,
                        STRING_OF(_("Then a partition isolates the leader, %s, until the others elect a new "
                                    "one. A client writes k2 = C."),
                                  race->old_leader));
    print_replicas(screen, add_third_write);
    if (tally_has_arrived(&race->tally, WRITE_THIRD)) {
        print_finding(page, OUTCOME_HOLDS,
                      STRING_OF(_("a majority elects %s, and the writes go on (failover)"),
                                race->new_leader));
    } else {
        print_finding(page, OUTCOME_UNKNOWN, _("a write is not delivered"));
    }
}

static void print_sequel(const struct screen *screen)
{
    static void (*const printers[])(const struct screen *) = {[SEQUEL_LOSS] = print_loss,
                                                              [SEQUEL_FOLLOWER] = print_write_at_follower,
                                                              [SEQUEL_FAILOVER] = print_failover};

    if (screen->race->sequel != SEQUEL_NONE) {
        fputc('\n', screen->page.out);
        printers[screen->race->sequel](screen);
    }
}

/* ---- the verdicts ---- */

/* Leaves out a guarantee that the part does not promise, if it held: three writes prove little. */
static void print_verdicts(const struct page *page, const struct report *report)
{
    const struct judgement *judgement = &report->judgement;
    const char *label = _("Verdicts:");
    size_t column = text_width(text_of(label));

    fprintf(page->out, "\n%s", label);
    for (enum guarantee g = judgement->first; g < judgement->end; g++) {
        const struct verdict *verdict = &judgement->verdicts[g];
        size_t width = strlen(GAP "x ") + text_width(text_of(guarantee_title(g)));
        if (verdict->not_applicable || luck_remark(report, g) != NULL) {
            continue;
        }
        if (column + width >= page->width) {
            fputc('\n', page->out);
            column = 0;
        }
        fputs(GAP, page->out);
        page_print(page, marks[verdict->outcome].style, marks[verdict->outcome].sign);
        fputs(guarantee_title(g), page->out);
        column += width;
    }
    fputc('\n', page->out);
}

/* ---- the whole screen ---- */

enum race_outcome race_screen_end(const struct race *race, const struct report *report)
{
    const struct screen screen = {.page = open_page(), .race = race, .history = &report->history};
    const struct page *page = &screen.page;
    enum guarantee broken = part_broken_promise(race->plan, &report->judgement, GUARANTEE_COUNT);
    unsigned missing = race_count_missing(race);

    print_race(&screen);
    print_sequel(&screen);
    print_verdicts(page, report);
    if (broken != GUARANTEE_COUNT) {
        page_print_sentence(page, STYLE_BAD,
                            STRING_OF(_("%s promises \"%s\", and it broke that promise."), race->plan->name,
                                      guarantee_title(broken)));
        page_print_entry(page, STYLE_BAD, "✗ ", guarantee_title(broken),
                         buffer_text(&report->judgement.verdicts[broken].story));
        return RACE_NOT_AS_PROMISED;
    }
    fputc('\n', page->out);
    if (missing > 0) {
        race_screen_warn(STRING_OF(_("%u of %u writes did not reach all replicas."), missing,
                                   tally_count_sent(&race->tally)));
        if (!race->cannot_order) {
            race_screen_warn(_("Either a member is down or slow, or the rule holds commands back."));
        }
        return RACE_CANNOT_TELL;
    }
    return race->plan->agrees && tally_has_diverged(&race->tally) ? RACE_NOT_AS_PROMISED : RACE_AS_PROMISED;
}

void race_screen_warn(const char *sentence)
{
    const struct page page = open_page();

    page_print_sentence(&page, STYLE_DOUBT, sentence);
}

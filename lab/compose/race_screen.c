#include "lab/compose/race_screen.h"

#include "common/base/words.h"
#include "common/system/terminal.h"
#include "lab/judge/promise.h"
#include "lab/report/columns.h"
#include "lab/report/luck.h"
#include "lab/run/race/captions.h"

#include <sys/param.h>
#include <unistd.h>

#define COLUMNS       80 /* without a terminal */
#define GAP           "  "
#define REPLICA_WIDTH 22

struct screen {
    struct page page;
    const struct containers *group;
    const struct tracker *tracker;
    const struct history *history; /* of the race alone */
};

static struct page open_page(void)
{
    struct page page = page_on(stdout, terminal_has_colours(STDOUT_FILENO));

    if (page.width == 0) {
        page.width = COLUMNS;
    }
    return page;
}

static void print_marked(const struct page *page, struct outcome_mark mark, const char *finding)
{
    fputs(GAP, page->out);
    page_set_style(page, mark.style);
    page_print_wrapped(page, text_of(STRING_OF("%s%s", mark.sign, finding)), 2, 4);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

static void print_finding(const struct page *page, enum outcome outcome, const char *finding)
{
    print_marked(page, outcome_marks[outcome], finding);
}

void race_screen_begin(const struct part_plan *plan)
{
    const struct page page = open_page();

    page_print_sentence(&page, STYLE_STRONG,
                        STRING_OF("%s: %s", plan->name, part_is_chat(plan) ? _("a chat") : _(plan->title)));
    fflush(page.out);
}

/* ---- the replicas, side by side ---- */

static void print_replicas(const struct screen *screen, void (*fill)(struct column *, const struct screen *,
                                                                     const struct tracked_replica *))
{
    const struct tracker *tracker = screen->tracker;
    struct column columns[RACE_REPLICAS_MAX];

    for (size_t i = 0; i < tracker->replica_count; i++) {
        size_t room = COLUMNS / tracker->replica_count - strlen(GAP);
        columns[i] = (struct column){.margin = GAP,
                                     .width = MIN(REPLICA_WIDTH, room),
                                     .omits_key = room < REPLICA_WIDTH};
        fill(&columns[i], screen, &tracker->replicas[i]);
        if (columns[i].count == 0) {
            column_add(&columns[i], STYLE_FAINT, text_of(_("(nothing)")));
        }
    }
    columns_print(&screen->page, columns, tracker->replica_count);
}

static void add_name(struct column *column, const struct screen *screen,
                     const struct tracked_replica *replica)
{
    const char *leader = readiness_leader(&screen->group->readiness);
    bool is_primary =
        part_is_chat(screen->group->plan) && leader != nullptr && strcmp(leader, replica->name) == 0;

    column_add(column, STYLE_FAINT,
               text_of(is_primary ? STRING_OF(_("%s (primary)"), leader) : replica->name));
}

static void add_steps(struct column *column, const struct history *history, const char *name, const char *key)
{
    column_add_steps(column, history, names_find(&history->process_names, text_of(name)), key);
}

static void add_race(struct column *column, const struct screen *screen,
                     const struct tracked_replica *replica)
{
    add_steps(column, screen->history, replica->name, screen->tracker->sets[WRITE_FIRST].key);
}

static void add_third_write(struct column *column, const struct screen *screen,
                            const struct tracked_replica *replica)
{
    add_steps(column, screen->history, replica->name, screen->tracker->sets[WRITE_THIRD].key);
}

static void add_winner(struct column *column, const struct screen *screen,
                       const struct tracked_replica *replica)
{
    const char *value = tracker_winner(screen->tracker, replica);

    column_add(column, STYLE_STRONG,
               text_of(value != nullptr ? STRING_OF(_("demo1 is %s"), value) : _("demo1 is unchanged")));
}

static void add_posts(struct column *column, const struct screen *screen,
                      const struct tracked_replica *replica)
{
    for (size_t i = 0; i < replica->count; i++) {
        column_add(column, STYLE_PLAIN,
                   text_of(STRING_OF(_("store post %s"), screen->tracker->sets[replica->order[i]].value)));
    }
}

/* ---- the findings ---- */

/* A missing write proves nothing here, unless the experiment explains it: a member may be down. */
static void print_caption(const struct screen *screen, enum run_experiment experiment, enum finding finding)
{
    bool is_unexplained = finding == FINDING_UNDELIVERED && containers_count_missing(screen->group) > 0;
    const struct captions *captions = &experiment_captions[is_unexplained ? EXPERIMENT_RACE : experiment];
    enum outcome outcome = finding == FINDING_AGREE ? OUTCOME_HOLDS : OUTCOME_UNKNOWN;
    struct buffer words = {};

    captions_add_finding(&words, captions, finding, tracker_last_replica(screen->tracker)->name);
    if (finding == captions->failing) {
        outcome = OUTCOME_VIOLATED;
    }
    if (finding == captions->failing && captions->reason != nullptr) {
        buffer_add_format(&words, ": %s", _(captions->reason));
    }
    struct outcome_mark mark =
        captions_is_by_design(captions, finding) ? neutral_mark : outcome_marks[outcome];
    print_marked(&screen->page, mark, buffer_string(&words));
    buffer_free(&words);
}

static void print_finding_of_race(const struct screen *screen)
{
    const struct page *page = &screen->page;
    const struct tracker *tracker = screen->tracker;

    if (!tracker_has_arrived(tracker, WRITE_FIRST) || !tracker_has_arrived(tracker, WRITE_SECOND)) {
        print_caption(screen, EXPERIMENT_RACE, FINDING_UNDELIVERED);
    } else if (tracker_has_diverged(tracker)) {
        print_caption(screen, EXPERIMENT_RACE, FINDING_DIFFER);
    } else if (tracker->is_shared) {
        print_finding(page, OUTCOME_HOLDS,
                      _("the leader stored both posts on the volume that the servers share"));
    } else if (tracker->replica_count == 1) {
        print_finding(page, OUTCOME_UNKNOWN,
                      _("only one replica is running, so there is nothing to compare"));
    } else if (part_is_chat(screen->group->plan)) {
        print_finding(page, OUTCOME_HOLDS, _("the replicas agree: the backups copy the primary's order"));
    } else {
        print_caption(screen, EXPERIMENT_RACE, FINDING_AGREE);
    }
}

/* ---- the race ---- */

static void print_heading_of_race(const struct screen *screen)
{
    const struct race_set *sets = screen->tracker->sets;
    const char *last = tracker_last_replica(screen->tracker)->name;
    struct buffer heading = {};

    if (screen->group->race.was_reversed) {
        buffer_add_format(&heading, "%s ", _("The lab stages a race."));
        captions_add_race(&heading, sets, last);
        buffer_add_char(&heading, ' ');
        captions_add_cause(&heading, screen->group->plan, screen->history, sets[WRITE_FIRST].key, last, ' ');
    } else {
        buffer_add_string(&heading, _("Two clients write demo1 = A and demo1 = B."));
    }
    page_print_sentence(&screen->page, STYLE_PLAIN, buffer_string(&heading));
    buffer_free(&heading);
}

static void print_race(const struct screen *screen)
{
    if (part_is_chat(screen->group->plan)) {
        page_print_sentence(&screen->page, STYLE_PLAIN,
                            _("Two users post A and B in the channel demo at once."));
        print_replicas(screen, add_name);
        print_replicas(screen, add_posts);
    } else {
        print_heading_of_race(screen);
        print_replicas(screen, add_name);
        print_replicas(screen, add_race);
        print_replicas(screen, add_winner);
    }
    print_finding_of_race(screen);
}

/* ---- the third write ---- */

static void print_heading_of_third_write(const struct screen *screen)
{
    const struct containers *group = screen->group;
    struct buffer heading = {};

    if (group->experiment != EXPERIMENT_CRASH) {
        captions_add_heading(&heading, &experiment_captions[group->experiment],
                             screen->tracker->sets[WRITE_THIRD], tracker_last_replica(screen->tracker)->name);
    } else if (group->new_leader != nullptr) {
        buffer_add_format(&heading,
                          _("Then a partition isolates the leader, %s, until a majority elects %s "
                            "(failover). A client writes demo2 = C."),
                          group->old_leader, group->new_leader);
    } else {
        buffer_add_format(&heading, _("Then a partition isolates the leader, %s."), group->old_leader);
    }
    page_print_sentence(&screen->page, STYLE_PLAIN, buffer_string(&heading));
    buffer_free(&heading);
}

static void print_third_write(const struct screen *screen)
{
    const struct page *page = &screen->page;
    const struct containers *group = screen->group;

    fputc('\n', page->out);
    print_heading_of_third_write(screen);
    if (group->experiment == EXPERIMENT_CRASH && group->new_leader == nullptr) {
        print_finding(page, OUTCOME_UNKNOWN,
                      _("the lab timed out waiting for the election of another leader"));
        return;
    }
    print_replicas(screen, add_third_write);
    if (group->experiment == EXPERIMENT_LOSS &&
        !tracker_last_replica(screen->tracker)->has_lost[WRITE_THIRD]) {
        print_finding(page, OUTCOME_UNKNOWN, _("the lab could not stage this loss"));
    } else if (tracker_has_arrived(screen->tracker, WRITE_THIRD)) {
        print_caption(screen, group->experiment, FINDING_AGREE);
    } else {
        print_caption(screen, group->experiment, group->was_refused ? FINDING_REFUSED : FINDING_UNDELIVERED);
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
        if (verdict->not_applicable || luck_remark(report, g) != nullptr) {
            continue;
        }
        if (column + width >= page->width) {
            fputc('\n', page->out);
            column = 0;
        }
        fputs(GAP, page->out);
        page_print(page, outcome_marks[verdict->outcome].style, outcome_marks[verdict->outcome].sign);
        fputs(guarantee_title(g), page->out);
        column += width;
    }
    fputc('\n', page->out);
}

/* ---- the whole screen ---- */

enum race_outcome race_screen_end(const struct containers *group, const struct report *report)
{
    const struct screen screen = {.page = open_page(),
                                  .group = group,
                                  .tracker = &group->race.tracker,
                                  .history = &report->history};
    const struct page *page = &screen.page;
    enum guarantee broken = part_broken_promise(group->plan, &report->judgement, GUARANTEE_COUNT);
    unsigned missing = containers_count_missing(group);

    print_race(&screen);
    if (group->experiment != EXPERIMENT_RACE) {
        print_third_write(&screen);
    }
    print_verdicts(page, report);
    if (broken != GUARANTEE_COUNT) {
        page_print_sentence(page, STYLE_BAD,
                            STRING_OF(_("%s promises \"%s\", and it broke that promise."), group->plan->name,
                                      guarantee_title(broken)));
        page_print_entry(page, STYLE_BAD, "✗ ", guarantee_title(broken),
                         buffer_text(&report->judgement.verdicts[broken].explanation));
        return RACE_NOT_AS_PROMISED;
    }
    fputc('\n', page->out);
    if (missing > 0) {
        race_screen_warn(STRING_OF(_("%u of %u writes did not reach all replicas."), missing,
                                   tracker_count_sent(&group->race.tracker)));
        return RACE_CANNOT_TELL;
    }
    return group->plan->agrees && tracker_has_diverged(&group->race.tracker) ? RACE_NOT_AS_PROMISED
                                                                             : RACE_AS_PROMISED;
}

void race_screen_warn(const char *sentence)
{
    const struct page page = open_page();

    page_print_sentence(&page, STYLE_DOUBT, sentence);
}

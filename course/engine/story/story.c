/* The story comes from the world's journal. An episode is one step with its actions, ticks in a row, the
 * routine of a calm stretch, or a loss. */
#include "course/engine/story/story.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/story/citation.h"
#include "course/engine/story/stall.h"
#include "course/engine/story/story_diagram.h"
#include "course/engine/world/replay.h"
#include "course/engine/world/timetable.h"

#include "lab/base/wrap.h"
#include <inttypes.h>
#include <stdlib.h>

#define COLUMNS       80
#define BODY_COLUMNS  160 /* in a short story */
#define PRINTS_MAX    10  /* of one step, in a short story */
#define LOSSES_MAX    6   /* in a row, in a short story */
#define ROUND_MAX     60  /* steps of a round that repeats */
#define FOLDED_MIN    3   /* fewer steps are not worth a line that says that they repeat */
#define CALM_SHORT    24  /* lines of a calm ending that does not help; then only news follow */
#define CALM_FULL     300
#define CALM_NEWS_MAX 12
#define ROUTINE_MIN   8  /* steps that share a line */
#define KINDS_MAX     24 /* of the steps of a calm stretch that are told; then only results follow */
#define MS_PER_DAY    (24 * 3600 * 1000)

struct episode {
    const struct happening *first, *end;
    size_t number;  /* in the story; 0 for the first starts and for losses */
    uint64_t shape; /* equal for steps that repeat each other */
    size_t ticks;   /* if it is several ticks in a row; else 0 */
    size_t routine; /* if it is several steps of routine; else 0 */
    bool is_calm;
    bool has_news; /* an output that differs from the node's last one, or the end of a partition */
    bool is_aside; /* see is_aside */
    bool is_retry; /* see mark_retries */
};

struct teller {
    struct story *story;
    struct world world;
    bool is_full;
    bool lacks_progress;
    bool shows_sends; /* also in a short story: the guarantee is about messages */
    bool shows_times;
    bool shows_clocks;        /* the nodes read clocks that differ */
    bool has_explained_timer; /* that fires although a message is under way */
    int64_t shown_ms;
    struct episode *episodes;
    size_t count, capacity;
    struct story_diagram drawing;
};

/* ---- lines ---- */

static const char *keep(const char *text)
{
    return symbol_of_string(text)->string;
}

/* `head` stands before the text in `lines`. */
static void add_line(struct teller *teller, const char *head, struct story_line line)
{
    struct story *story = teller->story;

    wrap_paragraph(&story->lines, head, line.text);
    line.text = keep(line.text);
    *memory_add(story->parts, story->part_count, story->part_capacity) = line;
}

static void add_remark(struct teller *teller, const char *text)
{
    add_line(teller, "      ", (struct story_line){LINE_REMARK, text});
}

static void add_drawn_remark(struct teller *teller, const char *text)
{
    add_line(teller, "      ", (struct story_line){LINE_DRAWN, text});
}

static size_t index_of(const struct teller *teller, const struct happening *happening)
{
    return (size_t)(happening - teller->world.journal);
}

static const char *show_text(const struct teller *teller, struct text text)
{
    struct buffer shown = {};

    body_show_text(&shown, text, teller->is_full ? SIZE_MAX : BODY_COLUMNS);
    return symbol_take(&shown)->string;
}

static const char *show(const struct teller *teller, const struct symbol *json)
{
    struct buffer whole = {};

    body_show(&whole, symbol_text(json));
    return show_text(teller, symbol_text(symbol_take(&whole)));
}

/* ---- episodes ---- */

static bool is_action(const struct happening *happening, enum node_action_kind kind)
{
    return happening->kind == HAPPENED_ACTION && happening->action->kind == kind;
}

static bool is_first_start(const struct happening *happening)
{
    return happening->kind == HAPPENED_MOVE && happening->move.kind == MOVE_START &&
           happening->move.label <= NODES_MAX && happening->move.label > 0;
}

/* Computes `shape` and `has_news`. In a calm ending, rounds repeat each other even if their numbers grow. */
static void describe(const struct teller *teller, struct episode *episode, const struct symbol **last_outputs)
{
    const struct exercise *exercise = teller->world.harness->exercise;
    const struct move *move = &episode->first->move;

    episode->has_news = episode->first->kind == HAPPENED_MOVE && move->kind == MOVE_RECONNECT;
    if (episode->routine > 0) {
        episode->shape = hash_add(index_of(teller, episode->first), 0);
        return;
    }
    if (episode->ticks > 0) {
        episode->shape = episode->is_calm ? 0 : hash_add(episode->ticks, (uint64_t)move->node);
        return;
    }
    episode->shape =
        hash_add(move->name, (uint64_t)move->kind << 16 | (uint64_t)move->node << 8 | move->peer);
    episode->shape = hash_add(episode->shape, episode->is_calm ? 0 : symbol_hash(episode->first->content));
    for (const struct happening *at = episode->first; at < episode->end; at++) {
        bool is_output = is_action(at, NODE_OUTPUTS);
        bool is_routine = is_output && episode->is_calm && exercise_is_optional(exercise, at->action->name);
        if (is_output && !is_routine) {
            episode->shape = hash_add(episode->shape, at->action->body->hash);
            episode->has_news = episode->has_news || last_outputs[at->node] != at->action->body;
            last_outputs[at->node] = at->action->body;
        } else if (is_action(at, NODE_PRINTS) && !episode->is_calm) {
            episode->shape = hash_add(episode->shape, at->action->name->hash);
        } else if (at->kind == HAPPENED_CRASH_POINT || episode->number == 0) {
            /* The position in the journal makes the shape unique, so the story never folds this episode. */
            episode->shape = hash_add(episode->shape, index_of(teller, at));
        }
    }
}

/* True if a happening belongs to the step before it. A full network loses an old message in the middle of a
 * step, so an action follows such a loss. */
static bool continues_step(const struct happening *at, const struct happening *end)
{
    if (at->kind == HAPPENED_LOSS) {
        return at + 1 < end && at[1].kind == HAPPENED_ACTION;
    }
    return at->kind == HAPPENED_ACTION || at->kind == HAPPENED_CRASH_POINT;
}

/* Counts the ticks in a row from `*at` on, and moves `*at` behind them. Only where the nodes have one clock
 * do the ticks of several nodes share a line. */
static size_t take_ticks(const struct happening **at, const struct happening *end)
{
    const struct happening *first = *at;
    size_t count = 0;

    while (*at < end && (*at)->is_tick && ((*at)->node == first->node || first->time_ms >= 0) &&
           (*at)->move.crash_point == 0) {
        count++;
        do {
            (*at)++;
        } while (*at < end && (*at)->kind == HAPPENED_ACTION);
    }
    return count;
}

static bool is_last_step(const struct happening *step, const struct happening *end)
{
    const struct happening *at = step + 1;

    while (at < end && continues_step(at, end)) {
        at++;
    }
    return at == end;
}

static bool has_result(const struct teller *teller, const struct happening *step, const struct happening *end)
{
    for (const struct happening *at = step + 1; at < end && continues_step(at, end); at++) {
        if (is_action(at, NODE_OUTPUTS) &&
            !exercise_is_optional(teller->world.harness->exercise, at->action->name)) {
            return true;
        }
    }
    return false;
}

/* Returns a flag for each entry of the journal. In a calm stretch, a step is routine if it has no result, and
 * its node has had a step of that kind. A calm ending that lacks progress has a rule of its own: add_news. */
static bool *find_routine(const struct teller *teller)
{
    const struct happening *journal = teller->world.journal;
    const struct happening *end = journal + teller->world.journal_count;
    bool *is_routine = memory_new_zeroed(teller->world.journal_count + 1, sizeof *is_routine);
    struct hash_set kinds = {};
    bool is_ending = false;

    for (const struct happening *at = journal; at < end; at++) {
        bool is_event = at->move.kind == MOVE_DELIVER || at->move.kind == MOVE_TIMER;
        is_ending = is_ending || (at->kind == HAPPENED_CALM && !teller->lacks_progress);
        if (at->kind != HAPPENED_MOVE) {
            is_routine[at - journal] =
                at > journal && is_routine[at - journal - 1] && at->kind != HAPPENED_CALM;
        } else if (is_event && (at->is_in_lull || is_ending)) {
            bool is_new =
                kinds.count < KINDS_MAX && hash_set_add(&kinds, hash_add(at->step_kind, (uint64_t)at->node));
            is_routine[at - journal] = !is_new && !has_result(teller, at, end) && !is_last_step(at, end);
        } else {
            hash_set_free(&kinds);
        }
    }
    hash_set_free(&kinds);
    return is_routine;
}

/* Makes the episode stand for all routine from its beginning on, if that is more than it has. */
static void take_routine(const struct teller *teller, const bool *is_routine, struct episode *episode)
{
    const struct happening *at = episode->first;
    size_t steps = 0;

    for (; is_routine[index_of(teller, at)]; at++) {
        steps += at->kind == HAPPENED_MOVE;
    }
    if (steps >= ROUTINE_MIN && steps > episode->ticks) {
        *episode = (struct episode){episode->first, at, .routine = steps};
    }
}

/* The field whose values the calm ending asks for one by one, such as the key of a read; or nullptr. */
static const char *find_each_field(const struct exercise_level *level)
{
    for (int i = 0; i < level->finally.field_count; i++) {
        if (level->finally.fields[i].kind == FIELD_EACH) {
            return level->finally.fields[i].name;
        }
    }
    return nullptr;
}

static bool has_client_used(const struct world *world, const char *field, struct text value)
{
    for (const struct happening *at = world->journal; at < world->journal + world->journal_count; at++) {
        bool is_request = at->kind == HAPPENED_MOVE && at->move.kind == MOVE_REQUEST;
        if (is_request && text_equal(body_member(symbol_text(at->content), field), value)) {
            return true;
        }
    }
    return false;
}

/* True for a request of the calm ending that has no part in a failure: neither a client nor the verdict names
 * its key, and the node only answers it. */
static bool is_aside(const struct teller *teller, const struct episode *episode)
{
    const struct happening *first = episode->first;
    const char *field = find_each_field(teller->world.level);

    if (teller->is_full || field == nullptr || first->kind != HAPPENED_MOVE ||
        first->move.kind != MOVE_FINALLY || episode->end == first + 1) {
        return false;
    }
    if (!teller->lacks_progress && index_of(teller, episode->end) == teller->world.journal_count) {
        return false; /* the run ends at its violation */
    }
    for (const struct happening *at = first; at < episode->end; at++) {
        if (teller->drawing.cited[index_of(teller, at)] || (at > first && !is_action(at, NODE_OUTPUTS))) {
            return false;
        }
    }
    struct text key = body_member(symbol_text(first->content), field);
    return !citation_names_value(teller->story->why, key) && !has_client_used(&teller->world, field, key);
}

static void find_episodes(struct teller *teller)
{
    bool *is_routine = find_routine(teller);
    const struct happening *end = teller->world.journal + teller->world.journal_count;
    const struct symbol *last_outputs[NODES_MAX] = {};
    size_t number = 0;
    bool is_calm = false;

    for (const struct happening *at = teller->world.journal; at < end;) {
        struct episode episode = {at++};
        bool is_move = episode.first->kind == HAPPENED_MOVE;
        while (is_move && at < end && continues_step(at, end)) {
            at++;
        }
        const struct happening *after_ticks = episode.first;
        size_t ticks = take_ticks(&after_ticks, end);
        if (ticks >= FOLDED_MIN) {
            episode.ticks = ticks;
            at = after_ticks;
        }
        is_calm = is_calm || episode.first->kind == HAPPENED_CALM;
        if (is_move && episode.first->move.kind == MOVE_WAIT) {
            continue; /* the times of the other steps show it */
        }
        episode.end = at;
        if (is_move) {
            take_routine(teller, is_routine, &episode);
            at = episode.end;
        }
        episode.is_calm = is_calm;
        episode.number = is_move && !is_first_start(episode.first) ? ++number : 0;
        teller->story->steps += episode.number > 0 && !is_calm;
        describe(teller, &episode, last_outputs);
        episode.is_aside = is_aside(teller, &episode);
        episode.has_news = episode.has_news && !episode.is_aside;
        *memory_add(teller->episodes, teller->count, teller->capacity) = episode;
    }
    free(is_routine);
}

/* Nodes that get nowhere retry for ever, and the delays of their messages vary, so no two rounds need be the
 * same. Once a timer has fired twice, this function marks each step of a shape that the calm ending has had
 * since its last request or news. */
static void mark_retries(struct teller *teller)
{
    struct hash_set shapes = {};
    bool is_retrying = false;

    for (struct episode *episode = teller->episodes; episode < teller->episodes + teller->count; episode++) {
        enum move_kind kind = episode->first->move.kind;
        if (!episode->is_calm || episode->number == 0) {
            continue;
        }
        if (episode->has_news || (kind != MOVE_DELIVER && kind != MOVE_TIMER)) {
            hash_set_free(&shapes);
            is_retrying = false;
        }
        bool is_known = !hash_set_add(&shapes, episode->shape);
        is_retrying = is_retrying || (is_known && kind == MOVE_TIMER);
        episode->is_retry = is_known && is_retrying;
    }
    hash_set_free(&shapes);
}

/* ---- one step ---- */

static void word_start(const struct teller *teller, const struct happening *start, struct buffer *out)
{
    const struct world *world = &teller->world;

    if (is_first_start(start) && world->level->given_count > 0) {
        buffer_add_format(out, _("starts with %s"),
                          show(teller, world->level->givens[world->trace.givens[start->node]]));
    } else if (is_first_start(start)) {
        buffer_add_string(out, _("starts"));
    } else if (text_is(symbol_text(start->content), "{}")) {
        buffer_add_string(out, _("restarts with an empty disk"));
    } else {
        buffer_add_format(out, _("restarts with %s"), show(teller, start->content));
    }
}

static const char *word_event(const struct teller *teller, const struct happening *first)
{
    const struct move *move = &first->move;
    struct buffer out = {};

    if (move->kind == MOVE_DELIVER) {
        const char *body = show(teller, first->content);
        if (first->is_missed) {
            buffer_add_format(&out, _("is down, and misses %s from %s"), body, node_name(move->peer));
        } else if (move->is_again) {
            buffer_add_format(&out, _("gets %s from %s AGAIN"), body, node_name(move->peer));
        } else {
            buffer_add_format(&out, _("gets %s from %s"), body, node_name(move->peer));
        }
    } else if (move->kind == MOVE_TIMER) {
        buffer_add_format(&out, _("timer %s"), show(teller, first->content));
    } else if (move->kind == MOVE_CRASH) {
        buffer_add_string(&out, _("CRASHES"));
    } else if (move->kind == MOVE_STOP) {
        buffer_add_string(&out, first->is_missed ? _("STAYS DOWN") : _("CRASHES, and stays down"));
    } else if (move->kind == MOVE_RECONNECT) {
        buffer_add_string(&out, _("is RECONNECTED: the partition heals"));
    } else if (move->kind == MOVE_CUT_OFF && teller->world.level->has_partition) {
        buffer_add_string(&out, _("is CUT OFF by a partition"));
    } else if (move->kind == MOVE_CUT_OFF) {
        buffer_add_string(&out, _("is CUT OFF from the majority, and stays so"));
    } else if (move->kind == MOVE_START) {
        word_start(teller, first, &out);
    } else {
        buffer_add_format(&out, _("is asked: %s"), show(teller, first->content));
    }
    return symbol_take(&out)->string;
}

/* Appends nothing for an action that is no send, save or timer. */
static void word_action(const struct teller *teller, const struct node_action *action, struct buffer *out)
{
    const char *name = action->name != nullptr ? show_text(teller, symbol_text(action->name)) : "";

    if (action->kind == NODE_SENDS) {
        buffer_add_format(out, _("sends %s to %s"), show(teller, action->body), node_name(action->to));
    } else if (action->kind == NODE_SAVES) {
        buffer_add_format(out, _("saves %s=%s"), name, show(teller, action->body));
    } else if (action->kind == NODE_SETS_TIMER && action->low_ms == action->high_ms) {
        buffer_add_format(out, _("sets the timer %s to %d ms"), name, action->low_ms);
    } else if (action->kind == NODE_SETS_TIMER) {
        buffer_add_format(out, _("sets the timer %s to between %d and %d ms"), name, action->low_ms,
                          action->high_ms);
    } else if (action->kind == NODE_CANCELS_TIMER) {
        buffer_add_format(out, _("cancels the timer %s"), name);
    }
}

/* `count` is the number of lines that the step has printed, with this one. A short story omits later lines.
 */
static void word_print(const struct teller *teller, const struct node_action *print, int count,
                       struct buffer *out)
{
    if (teller->is_full || count <= PRINTS_MAX) {
        buffer_add_format(out, "| %s", show_text(teller, symbol_text(print->name)));
    } else if (count == PRINTS_MAX + 1) {
        buffer_add_string(out, "| …");
    }
}

/* A short story usually shows what a node sends and saves only if it crashes in the middle of the step. */
static void add_details(struct teller *teller, const struct episode *episode, const char *head)
{
    bool crashes = episode->end[-1].kind == HAPPENED_CRASH_POINT;
    struct buffer text = {};
    int prints = 0;

    for (const struct happening *at = episode->first + 1; at < episode->end; at++) {
        buffer_clear(&text);
        if (at->kind == HAPPENED_CRASH_POINT) {
            buffer_add_string(&text, _("CRASHES, before the rest of this step"));
        } else if (is_action(at, NODE_PRINTS)) {
            prints++;
            word_print(teller, at->action, prints, &text);
        } else if (is_action(at, NODE_OUTPUTS) && (teller->is_full || crashes)) {
            buffer_add_format(&text, "⇒ %s", show(teller, at->action->body));
        } else if (at->kind == HAPPENED_ACTION &&
                   (teller->is_full || (crashes && node_action_is_visible(at->action)) ||
                    (teller->shows_sends && is_action(at, NODE_SENDS)))) {
            word_action(teller, at->action, &text);
        }
        if (text.length > 0) {
            add_line(teller, head, (struct story_line){LINE_DETAIL, buffer_string(&text)});
        }
    }
    buffer_free(&text);
}

static bool is_of_one_node(const struct episode *episode)
{
    for (const struct happening *at = episode->first; at < episode->end; at++) {
        if (at->node != episode->first->node) {
            return false;
        }
    }
    return true;
}

static const char *word_ticks(const struct teller *teller, const struct episode *episode)
{
    const char *timer = show(teller, episode->first->content);
    const char *of_one = STRING_OF(_("timer %s: %zu idle ticks"), timer, episode->ticks);
    const char *of_all =
        STRING_OF(_("timer %s: %zu idle ticks, with those of other nodes"), timer, episode->ticks);

    return symbol_of_string(is_of_one_node(episode) ? of_one : of_all)->string;
}

static void add_clock(struct buffer *out, int64_t now_ms)
{
    int ms = (int)(now_ms % MS_PER_DAY);

    buffer_add_string(out, "  ");
    buffer_add_format(out, _("(clock %02d:%02d:%02d.%03d)"), ms / 3600000, ms / 60000 % 60, ms / 1000 % 60,
                      ms % 1000);
}

/* In a network that loses nothing, a time-out may look like a mistake of the lab. */
static void explain_early_timer(struct teller *teller, const struct episode *episode)
{
    const struct exercise_level *level = teller->world.level;
    const struct happening *first = episode->first;
    const struct packet *packet = &first->packet;
    bool is_late = packet->number > 0 && !episode->is_calm && (!first->is_in_lull || packet->due_ms == NEVER);
    bool is_early = first->move.kind == MOVE_TIMER && !first->is_tick && is_late;

    if (is_early && !level->loses && level->within_ms == 0 && !teller->has_explained_timer) {
        teller->has_explained_timer = true;
        add_remark(teller,
                   STRING_OF(_("This time-out fires although %s is still under way from %s to %s. "
                               "Nothing is lost, but a message may take any time."),
                             show(teller, packet->body), node_name(packet->from), node_name(packet->to)));
    }
}

static void add_step(struct teller *teller, const struct episode *episode)
{
    const struct happening *first = episode->first;
    const char *event = episode->ticks > 0 ? word_ticks(teller, episode) : word_event(teller, first);
    bool lists_outputs = !teller->is_full && episode->end[-1].kind != HAPPENED_CRASH_POINT;
    struct buffer head = {};
    struct buffer text = {};
    struct story_line line = {LINE_STEP, .first = index_of(teller, first),
                              .end = index_of(teller, episode->end)};

    line.number = episode->number > 0 ? keep(STRING_OF("%zu", episode->number)) : "";
    buffer_add_format(&head, "%4s  ", line.number);
    if (teller->shows_times && first->time_ms >= 0) {
        bool is_new = first->time_ms != teller->shown_ms;
        line.time = is_new ? keep(STRING_OF("%" PRId64 " ms", first->time_ms)) : "";
        buffer_add_format(&head, "%8s  ", line.time);
        teller->shown_ms = first->time_ms;
    }
    buffer_add_format(&head, "%s  ", node_name(first->node));
    buffer_add_string(&text, event);
    if (teller->shows_clocks && first->clock_read_ms > 0 && episode->ticks == 0) {
        add_clock(&text, first->clock_read_ms);
    }
    for (const struct happening *at = first; lists_outputs && at < episode->end; at++) {
        if (is_action(at, NODE_OUTPUTS)) {
            buffer_add_format(&text, "  ⇒ %s", show(teller, at->action->body));
        }
    }
    line.text = buffer_string(&text);
    line.event = story_diagram_step(&teller->drawing, first, episode->end, episode->number, event);
    add_line(teller, buffer_string(&head), line);
    if (episode->ticks == 0) {
        add_details(teller, episode, STRING_OF("%*s", (int)head.length + 2, ""));
    }
    explain_early_timer(teller, episode);
    buffer_free(&head);
    buffer_free(&text);
}

/* A first start has a line if the node gets a given, sends, prints, or gives an output that is not optional.
 */
static bool is_worth_a_line(const struct teller *teller, const struct episode *start)
{
    bool is_worth = teller->is_full || teller->world.level->given_count > 0;

    for (const struct happening *at = start->first; at < start->end; at++) {
        bool is_result = is_action(at, NODE_OUTPUTS) &&
                         !exercise_is_optional(teller->world.harness->exercise, at->action->name);
        is_worth = is_worth || is_result || is_action(at, NODE_SENDS) || is_action(at, NODE_PRINTS);
    }
    return is_worth;
}

/* Adds the losses from `at` on, and returns the episode after them. */
static size_t add_losses(struct teller *teller, size_t at)
{
    size_t count = 0;

    for (; at < teller->count && teller->episodes[at].first->kind == HAPPENED_LOSS; at++) {
        const struct packet *packet = &teller->episodes[at].first->packet;
        count++;
        if (count <= LOSSES_MAX || teller->is_full) {
            add_drawn_remark(teller, STRING_OF(_("Lost: %s, from %s to %s."), show(teller, packet->body),
                                               node_name(packet->from), node_name(packet->to)));
        }
        story_diagram_loss(&teller->drawing, teller->episodes[at].first);
    }
    if (count > LOSSES_MAX && !teller->is_full) {
        add_drawn_remark(teller, STRING_OF(_("Other lost messages: %zu."), count - LOSSES_MAX));
    }
    return at;
}

/* ---- many steps ---- */

/* Finds the longest stretch from `at` on that repeats the round just before it. Returns its length. */
static size_t find_repetition(const struct teller *teller, size_t at, size_t with_lines, size_t *round)
{
    size_t longest = 0;

    for (size_t period = 1; period <= ROUND_MAX && period <= with_lines; period++) {
        size_t length = 0;
        while (at + length < teller->count - 1 &&
               teller->episodes[at + length].shape == teller->episodes[at + length - period].shape) {
            length++;
        }
        length -= length % period;
        if (length > longest) {
            longest = length;
            *round = period;
        }
    }
    return longest >= FOLDED_MIN ? longest : 0;
}

static void add_omission(struct teller *teller, size_t from, size_t to, const char *text)
{
    size_t first = teller->episodes[from].number;
    size_t last = teller->episodes[to - 1].number;
    const char *range = first == last ? STRING_OF("%zu", first) : STRING_OF("%zu–%zu", first, last);
    int padding = first < 1000 ? 4 - (int)strcspn(range, "–") : 0; /* aligns `first` with the other numbers */
    size_t event = story_diagram_omit(&teller->drawing, teller->episodes[from].first,
                                      teller->episodes[to - 1].end, STRING_OF("%s: %s", range, text));

    add_line(teller, STRING_OF("%*s%s  ", padding, "", range),
             (struct story_line){LINE_OMISSION, text, keep(range),
                                 .first = index_of(teller, teller->episodes[from].first),
                                 .end = index_of(teller, teller->episodes[to - 1].end), .event = event});
}

static void add_repetition(struct teller *teller, size_t at, size_t length, size_t round)
{
    size_t last = teller->episodes[at - 1].number;
    const char *like_step = STRING_OF(_("like step %zu"), last);
    const char *like_round =
        STRING_OF(_("like steps %zu to %zu; rounds: %zu"), last - round + 1, last, length / round);

    add_omission(teller, at, at + length, round == 1 ? like_step : like_round);
}

/* Returns the number of retries in a row from `at` on. */
static size_t count_retries(const struct teller *teller, size_t at)
{
    size_t end = at;

    while (end < teller->count && teller->episodes[end].is_retry) {
        end++;
    }
    return end - at;
}

/* Adds one line for the asides from `at` on, and returns the episode after them. */
static size_t add_asides(struct teller *teller, size_t at)
{
    size_t end = at;

    while (end < teller->count && teller->episodes[end].is_aside) {
        end++;
    }
    add_omission(teller, at, end,
                 STRING_OF(_("%s, for each %s that no client has used"),
                           teller->world.level->finally.type->string, find_each_field(teller->world.level)));
    return end;
}

/* The rest of a calm ending that does not help. Only new outputs get a line. */
static void add_news(struct teller *teller, size_t at)
{
    int news = 0;

    while (at < teller->count) {
        size_t next = at;
        while (next < teller->count && !(teller->episodes[next].has_news && news < CALM_NEWS_MAX)) {
            next++;
        }
        if (next > at) {
            add_omission(teller, at, next, news < CALM_NEWS_MAX ? _("no new output") : _("more of the same"));
        }
        if (next < teller->count) {
            add_step(teller, &teller->episodes[next++]);
            news++;
        }
        at = next;
    }
}

static bool has_cut_off(const struct trace *trace)
{
    for (size_t i = 0; i < trace->count; i++) {
        if (trace->moves[i].kind == MOVE_CUT_OFF) {
            return true;
        }
    }
    return false;
}

static void add_calm(struct teller *teller)
{
    const char *text = _("From here on, nothing fails and every message arrives.");

    if (teller->world.level->has_partition && has_cut_off(&teller->world.trace)) {
        text = _("From here on, nothing else fails. The partition lasts until the nodes have done "
                 "what they owe during it.");
    } else if ((teller->world.stopped | teller->world.cut_off) != 0) {
        text = _("From here on, nothing else fails. The majority must go on alone.");
    }
    add_drawn_remark(teller, text);
    diagram_mark(&teller->story->diagram, nullptr, DIAGRAM_EVENT, text);
}

static void add_episodes(struct teller *teller)
{
    size_t calm_lines = 0;
    size_t with_lines = 0; /* how many episodes in a row before `at` have a line of their own */

    for (size_t at = 0; at < teller->count;) {
        const struct episode *episode = &teller->episodes[at];
        size_t round = 1;
        size_t repeated = teller->is_full ? 0 : find_repetition(teller, at, with_lines, &round);
        size_t retries = count_retries(teller, at + repeated);
        bool folds_retries = retries > 0 && repeated + retries >= FOLDED_MIN;
        if (episode->first->kind == HAPPENED_LOSS) {
            at = add_losses(teller, at);
        } else if (episode->first->kind == HAPPENED_CALM) {
            add_calm(teller);
            at++;
        } else if (episode->routine > 0) {
            add_omission(teller, at, at + 1,
                         STRING_OF(_("%zu more steps of the same kinds, while nothing fails"),
                                   episode->routine));
            at++;
        } else if (episode->is_aside) {
            at = add_asides(teller, at);
        } else if (folds_retries) {
            repeated += retries;
            add_omission(teller, at, at + repeated, _("steps like those above, again and again"));
            at += repeated;
        } else if (repeated > 0) {
            add_repetition(teller, at, repeated, round);
            at += repeated;
        } else if (teller->lacks_progress && calm_lines >= (teller->is_full ? CALM_FULL : CALM_SHORT)) {
            add_news(teller, at);
            at = teller->count;
        } else {
            if (episode->number > 0 || is_worth_a_line(teller, episode)) {
                add_step(teller, episode);
            }
            calm_lines += episode->is_calm;
            at++;
        }
        with_lines = episode->number > 0 && repeated == 0 && !episode->is_aside ? with_lines + 1 : 0;
    }
}

/* ---- the beginning and the end ---- */

static void add_clock_leads(struct teller *teller)
{
    const struct world *world = &teller->world;

    for (int node = 0; world->has_used_chance && node < world->trace.size; node++) {
        int lead_ms = world->trace.clock_leads_ms[node];
        int drift_ppm = world->trace.clock_drifts_ppm[node];
        teller->shows_clocks = teller->shows_clocks || lead_ms != 0 || drift_ppm != 0;
        if (lead_ms != 0) {
            add_remark(teller, STRING_OF(lead_ms > 0 ? _("The clock of %s is %d ms fast.")
                                                     : _("The clock of %s is %d ms slow."),
                                         node_name(node), abs(lead_ms)));
        }
        if (drift_ppm != 0) {
            add_remark(teller, STRING_OF(drift_ppm > 0 ? _("The clock of %s gains %d ms in 1000 s.")
                                                       : _("The clock of %s loses %d ms in 1000 s."),
                                         node_name(node), abs(drift_ppm)));
        }
    }
}

/* A short tick is no hint, because its program counts to longer times. */
static void add_hint_of_seconds(struct teller *teller)
{
    const struct node_action *timer = world_find_seconds(&teller->world);

    for (size_t i = 0; timer != nullptr && i < teller->count; i++) {
        if (teller->episodes[i].ticks > 0 || teller->episodes[i].routine > 0) {
            return;
        }
    }
    if (timer != nullptr) {
        add_remark(teller,
                   STRING_OF(_("%s: %s was taken as milliseconds. Did you mean seconds?"),
                             show_text(teller, symbol_text(timer->target)), timer->written_ms->string));
    }
}

static void add_pending_timers(struct teller *teller)
{
    const struct world *world = &teller->world;

    for (int index = 0; index < world->trace.size; index++) {
        const struct world_node *node = &world->nodes[index];
        for (const struct node_timer *timer = node->timers; timer < node->timers + node->timer_count;
             timer++) {
            add_remark(teller, STRING_OF(_("Still set: the timer %s of %s, which fires in %ld ms."),
                                         show(teller, timer->json), node_name(index),
                                         (long)(timer->low_ms - world->clock_ms)));
        }
    }
}

static void add_ending(struct teller *teller, bool lacks_progress)
{
    const struct world *world = &teller->world;
    bool has_timers = false;
    bool has_packets = false;

    for (int node = 0; node < world->trace.size; node++) {
        has_timers = has_timers || world->nodes[node].timer_count > 0;
    }
    for (size_t i = 0; i < world->packet_count; i++) {
        has_packets = has_packets || !world->packets[i].was_delivered;
    }
    if (lacks_progress && !has_timers && !has_packets) {
        add_remark(teller, _("Then nothing happens: no message is under way, and no timer is set."));
    } else if (lacks_progress) {
        char seconds[WORDS_NUMBER_MAX];
        add_remark(teller, STRING_OF(_("The lab stops waiting after %s s."),
                                     words_number(seconds, (double)world->clock_ms / 1000, 1)));
        add_pending_timers(teller);
    } else if (has_packets) {
        add_remark(teller, world->level->loses ? _("All other messages are late or lost.")
                                               : _("All other messages are still under way."));
    }
    if (world->last_requests.are_limited) {
        add_remark(teller, STRING_OF(_("The lab has also tried further %s requests. They do not help."),
                                     world->level->finally.type->string));
    }
}

static bool ends_sentence(const char *text)
{
    return text[0] != '\0' && strchr(".?!", text[strlen(text) - 1]) != nullptr;
}

/* A guarantee's title says what should hold. So it follows what happened: after a ✗ it would read as a
 * contradiction. */
static void set_headline(struct teller *teller, int guarantee)
{
    const struct exercise_guarantee *settings = &teller->world.harness->exercise->guarantees[guarantee];
    struct story *story = teller->story;
    struct ruling ruling;

    world_explain(&teller->world, &ruling);
    story->is_broken = has_bit(ruling.broken, guarantee);
    story->why = story->is_broken ? wording_choose(ruling.why[guarantee]) : "";
    if (story->is_broken && guarantee == NO_ERROR) {
        buffer_add_format(&story->headline, _("error: %s"), story->why);
    } else if (story->is_broken) {
        buffer_add_format(&story->headline, "%s%s ", story->why, ends_sentence(story->why) ? "" : ".");
        buffer_add_format(&story->headline, _("Violated: %s"), wording_choose(settings->title));
    } else {
        buffer_add_string(&story->headline, wording_choose(settings->title));
    }
    story->broken = ruling.broken;
    buffer_string(&story->headline);
}

void story_tell(struct harness *harness, const struct trace *trace, int guarantee, enum story_detail detail,
                struct story *story)
{
    unsigned safety = BIT_OF(guarantee) & ~exercise_progress(harness->exercise);
    struct world world = {.keeps_journal = true, .ends_at = safety};

    if (safety == 0) {
        world.last_requests = stall_limit_requests(harness, trace, guarantee);
    }
    replay_trace(&world, harness, trace, PATIENCE_FULL);
    story_tell_played(&world, guarantee, world.journal_count, detail, story);
}

void story_tell_played(struct world *played, int guarantee, size_t broken_at, enum story_detail detail,
                       struct story *story)
{
    struct teller teller = {story, *played, .is_full = detail == STORY_FULL, .shown_ms = -1};
    const struct world *world = &teller.world;
    const struct harness *harness = world->harness;

    *played = (struct world){};
    set_headline(&teller, guarantee);
    teller.shows_times = world->longest_timer_ms > 0 || world->level->has_true_time;
    story_diagram_begin(&teller.drawing, story, &teller.world, guarantee, broken_at);
    bool is_progress = harness->exercise->guarantees[guarantee].is_progress;
    teller.lacks_progress = is_progress;
    teller.shows_sends = harness->exercise->guarantees[guarantee].decider == BY_ALGORITHM;
    find_episodes(&teller);
    if (is_progress && !teller.is_full) {
        mark_retries(&teller);
    }
    add_clock_leads(&teller);
    add_episodes(&teller);
    add_ending(&teller, is_progress && story->is_broken);
    if (story->is_broken && (is_progress || world->fault.kind == FAULT_PACKETS)) {
        add_hint_of_seconds(&teller);
    }
    buffer_string(&story->lines);
    story_diagram_end(&teller.drawing);
    free(teller.episodes);
    replay_record(world, &story->trace);
    story->journal_count = world->journal_count;
    story->journal = teller.world.journal;
    teller.world.journal = nullptr;
    world_free(&teller.world);
}

void story_free(struct story *story)
{
    buffer_free(&story->headline);
    buffer_free(&story->lines);
    diagram_free(&story->diagram);
    trace_free(&story->trace);
    free(story->parts);
    free(story->journal);
    *story = (struct story){};
}

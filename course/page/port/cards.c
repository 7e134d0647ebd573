#include "course/page/port/cards.h"

#include "common/json/json.h"
#include "course/engine/base/body.h"
#include "course/engine/command/scene_text.h"
#include "course/engine/world/world_clock.h"
#include "course/live/board_world.h"
#include "course/page/port/news.h"
#include "lab/base/diagram/label.h"

#define LULL_EVENTS 10

struct dealer {
    struct buffer *out;
    const struct board *board;
    const struct world *world; /* with its offers */
    bool has_ended;
    struct buffer step; /* of the scene, for the next move that is written */
};

static struct dealer dealer_for(struct buffer *out, struct scene_run *run)
{
    struct world *world = &run->world;

    world_offer(world);
    return (struct dealer){out, run->board, world, .has_ended = world->is_calm || world_has_stopped(world)};
}

static void begin_move(struct buffer *out, const char *kind, const char *label)
{
    news_begin_item(out);
    json_add_string(out, "{\"kind\":", text_of(kind));
    json_add_string(out, ",\"label\":", text_of(label));
}

static void add_move(struct dealer *dealer, const char *kind, const char *label)
{
    begin_move(dealer->out, kind, label);
    json_add_string(dealer->out, ",\"step\":", buffer_text(&dealer->step));
    buffer_add_char(dealer->out, '}');
    buffer_clear(&dealer->step);
}

/* The page has the words for each obstacle. */
static void add_impossible_move(struct dealer *dealer, const char *kind, const char *label,
                                const char *obstacle)
{
    begin_move(dealer->out, kind, label);
    json_add_string(dealer->out, ",\"obstacle\":", text_of(obstacle));
    buffer_add_char(dealer->out, '}');
}

/* ---- messages ---- */

static const struct move *find_delivery(const struct dealer *dealer, const struct board_item *item)
{
    const struct world *world = dealer->world;
    struct cue cue = {item->place == PLACE_PAST ? CUE_REPEAT : CUE_LET, .card = item->card, .id = item->id};

    if (dealer->has_ended || board_find_message(dealer->board, &cue) == nullptr) {
        return nullptr;
    }
    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (offer->kind == MOVE_DELIVER && offer->message == item->route.held_as) {
            return offer;
        }
    }
    return nullptr;
}

/* Of a message that has no delivery. */
static const char *find_obstacle(const struct dealer *dealer, const struct board_item *item)
{
    const struct board_card *cards = dealer->board->cards;

    if (dealer->has_ended) {
        return "hasEnded";
    }
    if (cards[item->route.source].is_cut_off != cards[item->card].is_cut_off) {
        return "acrossPartition";
    }
    if (item->route.is_behind) {
        return "behindOlder";
    }
    return board_is_down(dealer->board, item->card) ? "receiverDown" : "tooLate";
}

static void add_message(struct dealer *dealer, const struct board_item *item)
{
    bool can_arrive = find_delivery(dealer, item) != nullptr;
    bool has_arrived = item->place == PLACE_PAST;
    struct buffer label = {};

    if (has_arrived && !can_arrive) {
        return;
    }
    label_write(&(struct label){item->whole, .columns = SIZE_MAX}, &label);
    news_begin_item(dealer->out);
    json_add_int(dealer->out, "{\"number\":", item->route.held_as);
    json_add_string(dealer->out, ",\"from\":", text_of(item->content.from));
    json_add_string(dealer->out, ",\"text\":", text_of(item->whole));
    json_add_string(dealer->out, ",\"label\":", buffer_text(&label));
    news_add_flag(dealer->out, ",\"hasArrived\":", has_arrived);
    if (!can_arrive) {
        json_add_string(dealer->out, ",\"obstacle\":", text_of(find_obstacle(dealer, item)));
    }
    buffer_add_char(dealer->out, '}');
    buffer_free(&label);
}

static bool is_message(const struct board_item *item)
{
    return item->place == PLACE_TRANSIT || item->place == PLACE_PAST;
}

bool cards_move_message(struct scene_run *run, int64_t number, bool is_lost, struct buffer *step)
{
    const struct dealer dealer = dealer_for(nullptr, run);
    const struct world *world = dealer.world;
    const struct board_item *item = run->board->items;

    while (item != nullptr && !(is_message(item) && item->route.held_as == number)) {
        item = item->next;
    }
    if (item == nullptr || dealer.has_ended) {
        return false;
    }
    if (is_lost && world->level->loses && item->place == PLACE_TRANSIT) {
        exercise_scene_add_loss(step, world, world_find_packet(world, (uint32_t)number));
        return scene_run_move(run, item, CUE_LOSE);
    }
    const struct move *delivery = is_lost ? nullptr : find_delivery(&dealer, item);
    if (delivery != nullptr) {
        exercise_scene_add_move(step, world, delivery);
    }
    return delivery != nullptr && scene_run_move(run, item, CUE_LET);
}

/* ---- the other moves of a node ---- */

static const char *label_of(const struct world *world, const struct move *offer)
{
    if (offer->kind == MOVE_REQUEST) {
        return body_shown(world_offered_request(world, offer));
    }
    if (offer->kind == MOVE_TIMER) {
        const struct world_node *node = &world->nodes[offer->node];
        return node->timers[world_find_timer(node, offer->name)].name->string;
    }
    return "";
}

static void add_offer(struct dealer *dealer, const struct move *offer)
{
    static const char *const kinds[MOVE_KINDS] = {[MOVE_TIMER] = "timer",
                                                  [MOVE_REQUEST] = "request",
                                                  [MOVE_CRASH] = "crash",
                                                  [MOVE_START] = "restart",
                                                  [MOVE_WAIT] = "wait"};

    exercise_scene_add_move(&dealer->step, dealer->world, offer);
    add_move(dealer, kinds[offer->kind], label_of(dealer->world, offer));
}

/* Adds a node's offers of one kind; for SCENE_NO_CARD, those of all nodes. Returns false if there are none.
 */
static bool add_offers(struct dealer *dealer, int card, enum move_kind kind)
{
    const struct world *world = dealer->world;
    bool has_any = false;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        if (offer->kind == kind && (card == SCENE_NO_CARD || offer->node == card)) {
            add_offer(dealer, offer);
            has_any = true;
        }
    }
    return has_any;
}

static const char *find_obstacle_to_crash(const struct world *world, int card)
{
    if (has_bit(world->level->spared, card)) {
        return "isSpared";
    }
    return world->crashes >= world->level->crashes ? "noCrashLeft" : "lastNode";
}

static void add_crash_or_restart(struct dealer *dealer, int card)
{
    const struct world *world = dealer->world;

    if (!world->nodes[card].is_up) {
        if (!add_offers(dealer, card, MOVE_START)) {
            add_impossible_move(dealer, "restart", "", "noRestart");
        }
    } else if (world->level->crashes > 0 && !add_offers(dealer, card, MOVE_CRASH)) {
        add_impossible_move(dealer, "crash", STRING_OF("%d", world->level->crashes),
                            find_obstacle_to_crash(world, card));
    }
}

/* Of a running node. */
static void add_timers_and_requests(struct dealer *dealer, int card)
{
    const struct world *world = dealer->world;
    const struct world_node *node = &world->nodes[card];
    int64_t horizon_ms = world_horizon(world, card);

    add_offers(dealer, card, MOVE_TIMER);
    for (const struct node_timer *timer = node->timers; timer < node->timers + node->timer_count; timer++) {
        if (timer->low_ms > horizon_ms) {
            add_impossible_move(dealer, "timer", timer->name->string, "timerNotDue");
        }
    }
    if (world->level->client_count > 0 && !add_offers(dealer, card, MOVE_REQUEST)) {
        add_impossible_move(dealer, "request", "", "noRequest");
    }
}

static unsigned cut_off_side(const struct dealer *dealer)
{
    unsigned side = 0;

    for (int card = 0; card < dealer->world->trace.size; card++) {
        side |= dealer->board->cards[card].is_cut_off ? BIT_OF(card) : 0;
    }
    return side;
}

/* The node changes to the other side of the partition. */
static void add_cut(struct dealer *dealer, int card)
{
    const struct exercise_level *level = dealer->world->level;
    unsigned side = cut_off_side(dealer) ^ BIT_OF(card);
    bool is_allowed = level->loses || level->has_partition || level->minority_is_cut_off;

    if (is_allowed && __builtin_popcount(side) < dealer->world->trace.size) {
        exercise_scene_add_cut(&dealer->step, side);
        add_move(dealer, has_bit(side, card) ? "cut" : "reconnect", "");
    }
}

static void add_outputs(struct dealer *dealer, int card)
{
    for (const struct board_item *item = dealer->board->items; item != nullptr; item = item->next) {
        if (item->card == card && item->place == PLACE_DELIVERED &&
            strcmp(item->content.kind, "output") == 0) {
            news_begin_item(dealer->out);
            json_add_string(dealer->out, "", text_of(item->whole));
        }
    }
}

static void add_card(struct dealer *dealer, int card)
{
    struct buffer *out = dealer->out;

    news_begin_item(out);
    json_add_string(out, "{\"name\":", text_of(node_name(card)));
    news_add_flag(out, ",\"isDown\":", dealer->board->cards[card].state == CARD_KILLED);
    news_add_flag(out, ",\"hasFailed\":", dealer->board->cards[card].state == CARD_CRASHED);
    news_add_flag(out, ",\"isCutOff\":", dealer->board->cards[card].is_cut_off);
    json_add_int(out, ",\"given\":", dealer->world->trace.givens[card]);
    buffer_add_string(out, ",\"messages\":[");
    for (const struct board_item *item = dealer->board->items; item != nullptr; item = item->next) {
        if (item->card == card && is_message(item)) {
            add_message(dealer, item);
        }
    }
    buffer_add_string(out, "],\"outputs\":[");
    add_outputs(dealer, card);
    buffer_add_string(out, "],\"moves\":[");
    if (!dealer->has_ended) {
        add_crash_or_restart(dealer, card);
        add_cut(dealer, card);
        if (dealer->world->nodes[card].is_up) {
            add_timers_and_requests(dealer, card);
        }
    }
    buffer_add_string(out, "]}");
}

/* ---- calm ---- */

/* A lull knows nothing of the board's partition. */
static void add_lull(struct dealer *dealer)
{
    if (!world_is_at_rest(dealer->world) && cut_off_side(dealer) == 0) {
        exercise_scene_add_move(&dealer->step, dealer->world,
                                &(struct move){MOVE_LULL, .events = LULL_EVENTS});
        add_move(dealer, "lull", STRING_OF("%d", LULL_EVENTS));
    }
}

/* The nodes that are down or cut off, if the level lets them all stay so; else 0. */
static unsigned find_minority(const struct dealer *dealer)
{
    const struct world *world = dealer->world;
    unsigned minority = 0;

    for (int node = 0; node < world->trace.size; node++) {
        struct move move = {world->nodes[node].is_up ? MOVE_CUT_OFF : MOVE_STOP, (int8_t)node};
        if (move.kind == MOVE_CUT_OFF && !dealer->board->cards[node].is_cut_off) {
            continue;
        }
        if (!world_may_join_minority(world, move)) {
            return 0;
        }
        minority |= BIT_OF(node);
    }
    return __builtin_popcount(minority) <= level_minority_max(world->level, world->trace.size) ? minority : 0;
}

static void add_endings(struct dealer *dealer)
{
    unsigned minority = find_minority(dealer);

    exercise_scene_add_delivering_calm(&dealer->step, 0);
    add_move(dealer, "calm", "");
    if (minority != 0) {
        exercise_scene_add_delivering_calm(&dealer->step, minority);
        add_move(dealer, "calmApart", "");
    }
}

void cards_add(struct buffer *out, struct scene_run *run)
{
    struct dealer dealer = dealer_for(out, run);

    news_add_flag(out, ",\"hasEnded\":", dealer.has_ended);
    buffer_add_string(out, ",\"cards\":[");
    for (int card = 0; card < run->world.trace.size; card++) {
        add_card(&dealer, card);
    }
    buffer_add_string(out, "],\"moves\":[");
    if (!dealer.has_ended) {
        add_offers(&dealer, SCENE_NO_CARD, MOVE_WAIT);
        add_lull(&dealer);
        add_endings(&dealer);
    }
    buffer_add_char(out, ']');
    buffer_free(&dealer.step);
}

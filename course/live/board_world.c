#include "course/live/board_world.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/world/world_request.h"

#define OUTPUTS_SHOWN   30 /* on each card; older ones are removed */
#define VARIABLES_SHOWN 4
#define WHOLE_COLUMNS   4000
#define DRAWN_ENTRIES   800 /* the diagram has the messages of so many entries at the journal's end */

/* Returns `before` and a JSON value, which may be nullptr, as stories show them. It belongs to a symbol. */
static const char *show(const char *before, const struct symbol *json)
{
    struct buffer whole = {};
    struct buffer shown = {};

    buffer_add_string(&whole, before);
    if (json != nullptr) {
        body_show(&whole, symbol_text(json));
    }
    body_show_text(&shown, buffer_text(&whole), WHOLE_COLUMNS);
    buffer_free(&whole);
    return symbol_take(&shown)->string;
}

static void write_cut(char out[MESSAGE_TEXT_MAX], const char *text)
{
    struct buffer shown = {};

    body_show_text(&shown, text_of(text), MESSAGE_TEXT_MAX - sizeof "…");
    text_copy(out, MESSAGE_TEXT_MAX, text_cut(buffer_text(&shown), MESSAGE_TEXT_MAX - 1));
    buffer_free(&shown);
}

static void set_text(struct board_item *item, const char *before, const struct symbol *json)
{
    item->whole = show(before, json);
    write_cut(item->content.text, item->whole);
}

static void keep_newest(struct board *board, int card, enum item_place place, size_t most)
{
    size_t count = 0;

    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        count += item->card == card && item->place == place;
    }
    for (; count > most; count--) {
        board_drop(board, board_find(board, card, place, nullptr));
    }
}

/* ---- the journal: requests, outputs and prints ---- */

static void add_row(struct board *board, int card, const char *kind, const struct symbol *body)
{
    struct board_item item = {.card = card};

    APPEND(item.content.kind, kind);
    set_text(&item, "", body);
    board_add(board, PLACE_DELIVERED, &item);
    keep_newest(board, card, PLACE_DELIVERED, OUTPUTS_SHOWN);
}

/* A printed line such as "clock = 3" replaces the last one with that name. Any other replaces the last line
 * without a name. */
static void put_print(struct board *board, int card, const struct symbol *line)
{
    struct board_item item = {.card = card};

    set_text(&item, line->string, nullptr);
    const char *sign = strstr(item.content.text, " = ");
    if (sign != nullptr) {
        text_copy(item.name, sizeof item.name,
                  (struct text){item.content.text, (size_t)(sign - item.content.text)});
    }
    board_put(board, PLACE_FACT, &item);
    keep_newest(board, card, PLACE_FACT, VARIABLES_SHOWN);
}

static bool is_move(const struct happening *entry, enum move_kind kind)
{
    return entry->kind == HAPPENED_MOVE && entry->move.kind == kind;
}

static bool is_action(const struct happening *entry, enum node_action_kind kind)
{
    return entry->kind == HAPPENED_ACTION && entry->action->kind == kind;
}

static bool is_crash(const struct happening *entry)
{
    bool stops = is_move(entry, MOVE_STOP) && !entry->is_missed;

    return is_move(entry, MOVE_CRASH) || stops || entry->kind == HAPPENED_CRASH_POINT;
}

static bool is_request(const struct happening *entry)
{
    return is_move(entry, MOVE_REQUEST) || is_move(entry, MOVE_FINALLY);
}

static void read_entry(struct board *board, const struct happening *entry)
{
    if (is_request(entry)) {
        add_row(board, entry->node, "request", entry->content);
    } else if (is_action(entry, NODE_OUTPUTS)) {
        add_row(board, entry->node, "output", entry->action->body);
    } else if (is_action(entry, NODE_PRINTS)) {
        put_print(board, entry->node, entry->action->name);
    } else if (is_crash(entry)) {
        board_clear(board, entry->node, PLACE_FACT);
    }
}

/* ---- the network ---- */

static void add_packet(struct board *board, const struct packet *packet)
{
    struct board_item item = {.card = packet->to,
                              .route = {.source = packet->from, .held_as = packet->number}};

    APPEND(item.content.kind, packet->type != nullptr ? packet->type->string : "");
    APPEND(item.content.from, node_name(packet->from));
    set_text(&item, "", packet->body);
    board_add(board, packet->was_delivered ? PLACE_PAST : PLACE_TRANSIT, &item);
}

/* Updates the messages that the board has, and removes those that the world has forgotten. Returns the number
 * of the newest one that remains, or 0. */
static int64_t update_known_packets(struct board *board, const struct world *world)
{
    int64_t newest = 0;

    for (struct board_item *item = board->items, *next; item != nullptr; item = next) {
        next = item->next;
        const struct packet *packet = world_find_packet(world, (uint32_t)item->route.held_as);
        if (packet != nullptr) {
            newest = item->route.held_as;
            item->place = packet->was_delivered ? PLACE_PAST : PLACE_TRANSIT;
            if (packet->was_delivered) {
                item->route.shortcut = 0;
            }
        } else if (item->route.held_as > 0) {
            board_drop(board, item);
        }
    }
    return newest;
}

/* On a FIFO channel, only the oldest message can arrive. After the end of a run, none can. */
static void mark_blocked_packets(struct board *board, const struct world *world)
{
    bool has_ended = world->is_calm || world_has_stopped(world);
    unsigned busy[NODES_MAX] = {}; /* for each sender, the receivers that have an older message from it */

    for (struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->place == PLACE_TRANSIT) {
            item->route.is_behind =
                has_ended || (world->level->is_fifo && has_bit(busy[item->route.source], item->card));
            busy[item->route.source] |= BIT_OF(item->card);
        }
    }
}

/* The board lists the messages in the world's order, including those that may arrive a second time. */
static void read_packets(struct board *board, const struct world *world)
{
    int64_t newest = update_known_packets(board, world);

    for (size_t i = 0; i < world->packet_count; i++) {
        if (world->packets[i].number > newest) {
            add_packet(board, &world->packets[i]);
        }
    }
    mark_blocked_packets(board, world);
}

/* ---- nodes ---- */

static void read_node(struct board *board, const struct world *world, int card)
{
    const struct world_node *node = &world->nodes[card];
    enum card_state state = node->is_up ? CARD_UP : CARD_KILLED;

    if (world->fault.kind != FAULT_NONE && world->fault.node == card) {
        state = CARD_CRASHED;
    } else if (!node->has_started) {
        state = CARD_STARTING;
    }
    board_set_state(board, card, state, false);
    for (int i = 0; i < node->key_count; i++) {
        struct board_item item = {.card = card};
        write_cut(item.name, node->disk[i].name->string);
        set_text(&item, STRING_OF("%s = ", item.name), node->disk[i].value);
        board_put(board, PLACE_VALUE, &item);
    }
    board_clear(board, card, PLACE_TIMER);
    for (int i = 0; i < node->timer_count; i++) {
        struct board_item item = {.card = card};
        set_text(&item, node->timers[i].name->string, nullptr);
        board_add(board, PLACE_TIMER, &item);
    }
    board_clear(board, card, PLACE_OFFER);
}

const struct symbol *world_offered_request(const struct world *world, const struct move *offer)
{
    int at = world->nodes[offer->node].script_at[offer->client];

    return world_make_request(world, &world->level->clients[offer->client].script[at].request, offer->node,
                              offer->peer);
}

void board_read_world(struct board *board, struct world *world, size_t from)
{
    for (size_t i = from; i < world->journal_count; i++) {
        read_entry(board, &world->journal[i]);
    }
    read_packets(board, world);
    for (int card = 0; card < world->trace.size; card++) {
        read_node(board, world, card);
    }
    size_t offer_count = world->is_calm ? 0 : world_offer(world);
    for (const struct move *offer = world->offers; offer < world->offers + offer_count; offer++) {
        if (offer->kind == MOVE_REQUEST) {
            struct board_item item = {.card = offer->node};
            set_text(&item, "", world_offered_request(world, offer));
            board_add(board, PLACE_OFFER, &item);
        }
    }
    board->changes++;
}

/* ---- the diagram ---- */

static size_t draw_sending(const struct packet *packet, struct journal_arrows *arrows,
                           struct diagram *diagram)
{
    const char *text = show("", packet->body);
    size_t number = diagram_send(diagram, node_name(packet->from), node_name(packet->to), text);
    *memory_add(arrows->items, arrows->count, arrows->capacity) = (struct journal_arrow){packet, number};
    return number;
}

/* Returns the arrow of a message, and draws its sending if the diagram lacks it. The copy of a message has
 * another number, but starts where the original does. */
static size_t find_arrow(const struct packet *packet, struct journal_arrows *arrows, struct diagram *diagram)
{
    const struct journal_arrow *found = nullptr;

    for (size_t i = 0; i < arrows->count; i++) {
        const struct packet *sent = arrows->items[i].packet;
        bool is_original = sent->step == packet->step && sent->body == packet->body &&
                           sent->from == packet->from && sent->to == packet->to;
        if (sent->number == packet->number || (found == nullptr && is_original)) {
            found = &arrows->items[i];
        }
    }
    if (found == nullptr) {
        return draw_sending(packet, arrows, diagram);
    }
    return found->number;
}

static void draw_event(const struct happening *entry, struct journal_arrows *arrows, struct diagram *diagram)
{
    if (is_action(entry, NODE_SENDS)) {
        size_t arrow = draw_sending(&entry->packet, arrows, diagram);
        if (entry->is_missed) { /* a partition drops it */
            diagram_lose(diagram, arrow);
        }
    } else if (entry->kind == HAPPENED_LOSS || (is_move(entry, MOVE_DELIVER) && entry->is_missed)) {
        diagram_lose(diagram, find_arrow(&entry->packet, arrows, diagram));
    } else if (is_move(entry, MOVE_DELIVER)) {
        diagram_arrive(diagram, find_arrow(&entry->packet, arrows, diagram));
    } else if (is_request(entry)) {
        diagram_mark(diagram, node_name(entry->node), DIAGRAM_EVENT, show("", entry->content));
    } else if (is_move(entry, MOVE_TIMER)) {
        diagram_mark(diagram, node_name(entry->node), DIAGRAM_EVENT, show("timer ", entry->content));
    } else if (is_action(entry, NODE_OUTPUTS)) {
        diagram_mark(diagram, node_name(entry->node), DIAGRAM_OUTPUT, show("", entry->action->body));
    } else if (entry->kind == HAPPENED_CALM) {
        diagram_mark(diagram, nullptr, DIAGRAM_EVENT, _("from now on, nothing fails"));
    }
}

void journal_draw(const struct world *world, size_t first, size_t end, const bool *cited,
                  struct journal_arrows *arrows, struct diagram *diagram)
{
    for (size_t i = first; i < end; i++) {
        const struct happening *entry = &world->journal[i];
        bool is_recent = world->journal_count - i <= DRAWN_ENTRIES;
        bool is_restart = is_move(entry, MOVE_START) && entry->move.label > NODES_MAX;
        if (is_crash(entry)) {
            diagram_mark(diagram, node_name(entry->node), DIAGRAM_CRASH, _("is killed"));
        } else if (is_restart) {
            diagram_mark(diagram, node_name(entry->node), DIAGRAM_RESTART, _("starts again"));
        } else if (is_move(entry, MOVE_CUT_OFF)) {
            diagram_mark(diagram, node_name(entry->node), DIAGRAM_CUT, _("is cut off"));
        } else if (is_move(entry, MOVE_RECONNECT)) {
            diagram_mark(diagram, node_name(entry->node), DIAGRAM_HEAL, _("the partition ends"));
        } else if (is_recent) {
            draw_event(entry, arrows, diagram);
        }
        if (cited[i] && is_recent) {
            diagram_cite(diagram);
        }
    }
}

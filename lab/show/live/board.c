#include "lab/show/live/board.h"

#include "common/memory.h"
#include "lab/base/diagram/label.h"

#include <assert.h>
#include <stdlib.h>
#include <utlist.h>

/* The labels on a card. */
#define LABEL_COLUMNS   48 /* two lines */
#define CROWDED_COLUMNS 28 /* one line, if the card has more than ROOMY_MESSAGES in transit */
#define ROOMY_MESSAGES  2

/* ---- changing ---- */

static bool is_shortcut_used(const struct board *board, unsigned shortcut)
{
    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->route.shortcut == shortcut) {
            return true;
        }
    }
    return false;
}

static unsigned lowest_free_shortcut(const struct board *board)
{
    unsigned shortcut = 1;

    while (is_shortcut_used(board, shortcut)) {
        shortcut++;
    }
    return shortcut;
}

struct board_item *board_add(struct board *board, enum item_place place, const struct board_item *item)
{
    struct board_item *copy = memory_new(sizeof *copy);

    assert(item->card < board->scene->card_count);
    assert(item->card >= 0 || place == PLACE_DECIDED || place == PLACE_COMMAND);
    *copy = *item;
    copy->id = ++board->changes;
    copy->place = place;
    copy->moment = board->moment;
    copy->route.shortcut = place == PLACE_TRANSIT ? lowest_free_shortcut(board) : 0;
    DL_APPEND(board->items, copy);
    return copy;
}

void board_drop(struct board *board, struct board_item *item)
{
    if (item != nullptr) {
        DL_DELETE(board->items, item);
        free(item);
        board->changes++;
    }
}

bool board_put(struct board *board, enum item_place place, const struct board_item *item)
{
    struct board_item *known = board_find(board, item->card, place, item->name);
    struct board_item fresh = *item;

    if (known != nullptr &&
        (known->whole != item->whole || strcmp(known->content.text, item->content.text) != 0)) {
        APPEND(fresh.old, known->content.text);
    } else if (known != nullptr && strcmp(known->content.label, item->content.label) == 0 &&
               strcmp(known->content.kind, item->content.kind) == 0) {
        return false;
    }
    board_drop(board, known);
    board_add(board, place, &fresh);
    return true;
}

void board_drop_range(struct board *board, int card, enum item_place place, int64_t first, int64_t last)
{
    for (struct board_item *item = board->items, *next; item != nullptr; item = next) {
        next = item->next;
        if (item->place == place && item->card == card && item->content.number >= first &&
            item->content.number <= last) {
            board_drop(board, item);
        }
    }
}

void board_clear(struct board *board, int card, enum item_place place)
{
    board_drop_range(board, card, place, INT64_MIN, INT64_MAX);
}

void board_set_state(struct board *board, int card, enum card_state state, bool leads)
{
    if (board->cards[card].state != state || board->cards[card].leads != leads) {
        board->changes++;
    }
    board->cards[card].state = state;
    board->cards[card].leads = leads;
}

void board_set_partition(struct board *board, const char *names)
{
    for (int card = 0; card < board->scene->card_count; card++) {
        board->cards[card].is_cut_off = schedule_is_named(names, board->scene->cards[card].name);
    }
    board->changes++;
}

void board_free(struct board *board)
{
    while (board->items != nullptr) {
        board_drop(board, board->items);
    }
}

/* ---- reading ---- */

struct board_item *board_find(const struct board *board, int card, enum item_place place, const char *name)
{
    for (struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->card == card && item->place == place &&
            (name == nullptr || strcmp(item->name, name) == 0)) {
            return item;
        }
    }
    return nullptr;
}

/* An empty `wanted` matches any text. */
static bool matches(const char *wanted, const char *actual)
{
    return wanted[0] == '\0' || strcmp(wanted, actual) == 0;
}

/* True if each word of `wanted` is a word of `actual`. */
static bool has_words(const char *wanted, const char *actual)
{
    for (struct text words = text_of(wanted); words.length > 0;) {
        if (!text_is_one_of(text_take(&words, ' '), actual)) {
            return false;
        }
    }
    return true;
}

/* For an exercise, `wanted` need only name some of the message's fields. */
static bool matches_text(const struct board *board, const char *wanted, const char *actual)
{
    return scene_is_exercise(board->scene) ? has_words(wanted, actual) : matches(wanted, actual);
}

bool board_is_selected(const struct board *board, const struct board_item *item, const struct cue *cue)
{
    const struct log_message *content = &item->content;
    bool has_id = cue->id == 0 || cue->id == item->id;
    bool has_receiver = cue->card == SCENE_NO_CARD || cue->card == item->card;
    bool has_sender = matches(cue->from, content->from) ||
                      scene_find_card(board->scene, text_of(cue->from)) == item->route.source;
    bool has_content = matches(cue->kind, content->kind) && matches(cue->label, content->label) &&
                       matches_text(board, cue->text, content->text);

    return has_id && has_receiver && has_sender && has_content;
}

static bool crosses_partition(const struct board *board, const struct board_item *item)
{
    bool source_is_cut_off =
        item->route.source != SCENE_NO_CARD && board->cards[item->route.source].is_cut_off;

    return source_is_cut_off != board->cards[item->card].is_cut_off;
}

const struct board_item *board_find_message(const struct board *board, const struct cue *cue)
{
    enum item_place place = cue->verb == CUE_REPEAT ? PLACE_PAST : PLACE_TRANSIT;
    int64_t rank = 0;

    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->place != place || !board_is_selected(board, item, cue)) {
            continue;
        }
        bool must_arrive = cue->verb != CUE_LOSE && cue->verb != CUE_EXPECT_MESSAGE;
        bool can_move = !must_arrive || (!crosses_partition(board, item) && !item->route.is_behind);
        rank++;
        if (rank >= cue->rank && can_move) {
            return item;
        }
    }
    return nullptr;
}

bool board_is_state(const struct board *board, const struct board_item *item)
{
    if (item->place == PLACE_DELIVERED) {
        enum member_kind kind = board->scene->cards[item->card].kind;
        return scene_is_exercise(board->scene) || (kind != MEMBER_NODE && kind != MEMBER_LEARNER);
    }
    return item->place == PLACE_VALUE || item->place == PLACE_FACT;
}

bool board_shows(const struct board *board, const struct cue *cue)
{
    if (board->scene->cards[cue->card].kind == MEMBER_SERVER && strcmp(cue->text, "leading") == 0) {
        return board->cards[cue->card].leads;
    }
    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        const struct log_message *content = &item->content;
        bool is_named = matches_text(board, cue->text, content->text) || matches(cue->text, content->label) ||
                        matches(cue->text, content->kind);
        if (item->card == cue->card && board_is_state(board, item) && is_named) {
            return true;
        }
    }
    return false;
}

/* ---- for the page ---- */

/* True if the label of `item` must differ from that of `other` (label.h). The audience compares a variable
 * across the cards, and any other row with those of its own card. */
static bool is_neighbour(const struct board_item *item, const struct board_item *other)
{
    bool is_variable = item->place == PLACE_VALUE || item->place == PLACE_FACT;

    return other->whole != nullptr && other->place == item->place &&
           (is_variable || other->card == item->card);
}

/* Appends the short label of an item that has `whole`, as label_write does. */
static bool write_label(const struct board *board, const struct board_item *item, struct buffer *html)
{
    struct label label = {item->whole, item->content.from};
    size_t count = 0;

    for (const struct board_item *other = board->items; other != nullptr; other = other->next) {
        if (is_neighbour(item, other)) {
            label_add_neighbour(&label, other->whole);
            count++;
        }
    }
    label.columns = item->place == PLACE_TRANSIT && count > ROOMY_MESSAGES ? CROWDED_COLUMNS : LABEL_COLUMNS;
    return label_write(&label, html);
}

/* Adds "brief", which is HTML, and "whole" if that omits a part of the text. */
static void describe_label(const struct board *board, const struct board_item *item, cJSON *row)
{
    struct buffer html = {};

    if (write_label(board, item, &html)) {
        cJSON_AddStringToObject(row, "whole", item->whole);
    }
    cJSON_AddStringToObject(row, "brief", buffer_string(&html));
    buffer_free(&html);
}

static void describe_items(const struct board *board, int card, enum item_place place, cJSON *list)
{
    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->card != card || item->place != place) {
            continue;
        }
        cJSON *row = document_add(list, nullptr, cJSON_CreateObject());
        document_add_int(row, "id", item->id);
        cJSON_AddStringToObject(row, "name", item->name);
        cJSON_AddStringToObject(row, "kind", item->content.kind);
        cJSON_AddStringToObject(row, "from", item->content.from);
        cJSON_AddStringToObject(row, "label", item->content.label);
        cJSON_AddStringToObject(row, "text", item->content.text);
        cJSON_AddStringToObject(row, "detail", item->content.detail);
        document_add_int(row, "number", item->content.number);
        cJSON_AddStringToObject(row, "old", item->old);
        cJSON_AddBoolToObject(row, "fresh", item->moment == board->moment);
        if (item->whole != nullptr) {
            describe_label(board, item, row);
        }
        if (place == PLACE_TRANSIT) {
            document_add_int(row, "source", item->route.source);
            document_add_int(row, "shortcut", item->route.shortcut);
            cJSON_AddBoolToObject(row, "cut", crosses_partition(board, item));
            cJSON_AddBoolToObject(row, "behind", item->route.is_behind);
        }
    }
}

static void describe_card(const struct board *board, int card, cJSON *object)
{
    static const char *const states[] = {"starting", "up", "killed", "crashed"};
    static const char *const places[PLACE_DECIDED] = {"transit", "queued",  "waiting", "delivered", "facts",
                                                      "values",  "tallies", "timers",  "offers"};

    cJSON_AddStringToObject(object, "name", board->scene->cards[card].name);
    cJSON_AddStringToObject(object, "role", board->scene->cards[card].role);
    cJSON_AddStringToObject(object, "state", states[board->cards[card].state]);
    cJSON_AddBoolToObject(object, "leads", board->cards[card].leads);
    cJSON_AddBoolToObject(object, "cut", board->cards[card].is_cut_off);
    cJSON_AddBoolToObject(object, "behind", board->cards[card].is_behind);
    for (enum item_place place = 0; place < PLACE_DECIDED; place++) {
        describe_items(board, card, place, cJSON_AddArrayToObject(object, places[place]));
    }
}

void board_describe(const struct board *board, cJSON *state)
{
    cJSON *cards = cJSON_AddArrayToObject(state, "cards");

    for (int card = 0; card < board->scene->card_count; card++) {
        describe_card(board, card, document_add(cards, nullptr, cJSON_CreateObject()));
    }
    describe_items(board, SCENE_NO_CARD, PLACE_DECIDED, cJSON_AddArrayToObject(state, "decided"));
    describe_items(board, SCENE_NO_CARD, PLACE_COMMAND, cJSON_AddArrayToObject(state, "commands"));
}

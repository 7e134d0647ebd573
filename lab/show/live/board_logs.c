#include "lab/show/live/board_logs.h"

static struct board_item item_of(int card, const cJSON *line)
{
    struct board_item item = {.card = card, .content = log_message_of_line(line)};

    APPEND(item.name, item.content.uuid);
    return item;
}

static void put_value(struct board *board, int card, const char *key, const cJSON *value)
{
    struct board_item item = {.card = card};

    APPEND(item.name, key);
    log_message_add_assignment(&item.content, key, value);
    board_put(board, PLACE_VALUE, &item);
}

/* ---- the network ---- */

static void add_transit(struct board *board, int holder, const cJSON *line)
{
    int peer = scene_find_card(board->scene, document_text(line, "peer"));
    bool is_outgoing = document_is(line, "direction", "going") && peer != SCENE_NO_CARD;
    struct board_item item = item_of(is_outgoing ? peer : holder, line);

    item.route.source = is_outgoing ? holder : peer;
    item.route.holder = holder;
    item.route.held_as = document_int(line, "number");
    if (item.content.from[0] == '\0' && item.route.source != SCENE_NO_CARD) {
        APPEND(item.content.from, board->scene->cards[item.route.source].name);
    }
    board_add(board, PLACE_TRANSIT, &item);
}

/* Removes the message that a process holds under that number, or for 0 all that it holds. */
static void drop_transit(struct board *board, int holder, int64_t number)
{
    for (struct board_item *item = board->items, *next; item != nullptr; item = next) {
        next = item->next;
        if (item->place == PLACE_TRANSIT && item->route.holder == holder &&
            (number == 0 || item->route.held_as == number)) {
            board_drop(board, item);
        }
    }
}

void board_lose_process(struct board *board, int card)
{
    drop_transit(board, card, 0);
}

static void read_fault(struct board *board, int card, const cJSON *line)
{
    struct logged_state *state = &board->cards[card].logged;
    int number = document_int(line, "number");
    int peer = scene_find_card(board->scene, document_text(line, "peer"));

    if (document_is(line, "kind", "learn") && document_is(line, "fault", "hold pass")) {
        board_count_learn(board, card, line);
    }
    if (document_is(line, "fault", "hold")) {
        add_transit(board, card, line);
    } else if (document_is(line, "fault", "release drop duplicate") && number > 0) {
        drop_transit(board, card, number);
    } else if (document_is(line, "fault", "timeout")) {
        state->timeouts = number;
    } else if (document_is(line, "fault", "settings")) {
        snprintf(state->hold, sizeof state->hold, "%s", document_string(line, "hold"));
        snprintf(state->partition, sizeof state->partition, "%s", document_string(line, "partition"));
    } else if (document_is(line, "fault", "pass") && document_is(line, "kind", "promise accepted") &&
               peer != SCENE_NO_CARD) {
        struct log_message answer = log_message_of_line(line);
        board_count_answer(board, card, peer, &answer);
    }
}

/* ---- the sequencer ---- */

/* The sequencer's card is the last one. Returns SCENE_NO_CARD in the other parts. */
static int find_sequencer(const struct board *board)
{
    int last = board->scene->card_count - 1;

    return board->scene->cards[last].kind == MEMBER_SEQUENCER ? last : SCENE_NO_CARD;
}

/* A command is queued if a node's card has it as sent, and the sequencer's card does not have it yet. */
void board_update_queue(struct board *board)
{
    int sequencer = find_sequencer(board);

    if (sequencer == SCENE_NO_CARD) {
        return;
    }
    for (struct board_item *sent = board->items; sent != nullptr; sent = sent->next) {
        if (sent->place != PLACE_PAST || sent->card == sequencer) {
            continue;
        }
        struct board_item *queued = board_find(board, sequencer, PLACE_QUEUED, sent->name);
        bool has_left_queue = board_find(board, sequencer, PLACE_PAST, sent->name) != nullptr ||
                              board_find(board, sequencer, PLACE_TRANSIT, sent->name) != nullptr;
        if (has_left_queue) {
            board_drop(board, queued);
        } else if (queued == nullptr) {
            board_add(board, PLACE_QUEUED, sent)->card = sequencer;
        }
    }
}

static void put_last_number(struct board *board, int card, int64_t number)
{
    struct board_item last = {.card = card, .name = "last", .content.number = number};

    snprintf(last.content.label, sizeof last.content.label, "%d", (int)number);
    board_put(board, PLACE_TALLY, &last);
}

static void read_sequencer_line(struct board *board, int card, const cJSON *line)
{
    struct board_item item = item_of(card, line);

    if (document_is(line, "event", "receive send")) {
        board_put(board, PLACE_PAST, &item);
    }
    if (document_is(line, "event", "send")) {
        board_put(board, PLACE_DELIVERED, &item);
        put_last_number(board, card, item.content.number);
    } else if (document_is(line, "event", "recover") && document_int(line, "next_seq") > 1) {
        put_last_number(board, card, document_int(line, "next_seq") - 1);
    }
}

/* ---- replicas ---- */

/* Updates the card of a chat server. Its posts survive a crash, so only a `recover` line removes some: those
 * after its seq. */
static void read_chat_line(struct board *board, int card, const cJSON *line)
{
    struct board_item item = item_of(card, line);

    if (document_is(line, "event", "deliver") && document_is(line, "command_type", "publish")) {
        board_put(board, PLACE_DELIVERED, &item);
    } else if (document_is(line, "event", "recover") && document_member(line, "seq") != nullptr) {
        board_drop_range(board, card, PLACE_DELIVERED, item.content.number + 1, INT64_MAX);
    } else if (document_is(line, "event", "receive") && document_is(line, "service", "register")) {
        board->probed = card;
    }
}

static void read_delivery(struct board *board, int card, const cJSON *line)
{
    struct board_item item = item_of(card, line);

    board_drop(board, board_find(board, card, PLACE_WAITING, item.name));
    if (document_is(line, "command_type", "SET")) {
        put_value(board, card, document_string(line, "key"), document_member(line, "value"));
        APPEND(item.key, document_string(line, "key"));
    }
    if (board->scene->cards[card].kind == MEMBER_LEARNER) {
        item.content.label[0] = '\0'; /* its seq counts commands, but the page's numbers are instances */
    }
    board_add(board, PLACE_DELIVERED, &item);
}

static void read_store_line(struct board *board, int card, const cJSON *line)
{
    struct board_item item = item_of(card, line);
    int installed = document_int(line, "installed_seq");
    const cJSON *snapshot = document_member(line, "snapshot");

    if (document_is(line, "event", "start")) {
        board_clear(board, card, PLACE_WAITING);
        board_clear(board, card, PLACE_DELIVERED);
        board_clear(board, card, PLACE_VALUE);
    } else if (document_is(line, "event", "send") && find_sequencer(board) != SCENE_NO_CARD) {
        board_put(board, PLACE_PAST, &item);
    } else if (document_is(line, "event", "hold") && board->scene->cards[card].kind == MEMBER_NODE) {
        board_put(board, PLACE_WAITING, &item);
    } else if (document_is(line, "event", "deliver")) {
        read_delivery(board, card, line);
    } else if (document_is(line, "event", "recover") && installed > 0) {
        board_drop_range(board, card, PLACE_WAITING, 1, installed);
        item = (struct board_item){.card = card, .content.kind = "recovered"};
        snprintf(item.content.label, sizeof item.content.label, "%d", installed);
        board_add(board, PLACE_DELIVERED, &item);
    } else if (document_is(line, "event", "state") && snapshot != nullptr) {
        board_clear(board, card, PLACE_VALUE);
        for (const cJSON *value = snapshot->child; value != nullptr; value = value->next) {
            put_value(board, card, value->string, value);
        }
    }
}

/* ---- learners ---- */

/* Keeps the SETs that a learner has delivered before its restart. */
static void remember_writes(struct board *board, int card)
{
    for (struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->card == card && item->place == PLACE_DELIVERED && item->key[0] != '\0') {
            item->place = PLACE_PAST;
        }
    }
}

/* A learner does not log the state that it reads from its disk, or fetches from another learner. That state
 * has the last SET of each key up to the installed seq. */
static void install_writes(struct board *board, int card, int64_t installed)
{
    for (const struct board_item *set = board->items; set != nullptr; set = set->next) {
        if (set->key[0] == '\0' || set->content.number > installed) {
            continue;
        }
        struct board_item *known = board_find(board, card, PLACE_VALUE, set->key);
        if (known == nullptr || known->content.number < set->content.number) {
            struct board_item value = {.card = card, .content.number = set->content.number};
            APPEND(value.name, set->key);
            APPEND(value.content.text, set->content.text);
            board_drop(board, known);
            board_add(board, PLACE_VALUE, &value);
        }
    }
}

static void read_learner_line(struct board *board, int card, const cJSON *line)
{
    if (document_is(line, "event", "start")) {
        remember_writes(board, card);
    } else if (document_is(line, "event", "recover")) {
        install_writes(board, card, document_int(line, "installed_seq"));
    }
    read_store_line(board, card, line);
}

/* ---- a line ---- */

static void read_line(struct board *board, int card, const cJSON *line)
{
    enum member_kind kind = board->scene->cards[card].kind;

    if (document_is(line, "event", "start")) {
        board->cards[card].logged = (struct logged_state){};
    }
    if (document_is(line, "event", "start ready deliver elect step_down")) {
        board->changes++; /* the verdict may change */
    }
    if (document_is(line, "event", "fault")) {
        read_fault(board, card, line);
    } else if (kind == MEMBER_SERVER) {
        read_chat_line(board, card, line);
    } else if (kind == MEMBER_SEQUENCER) {
        read_sequencer_line(board, card, line);
    } else if (kind == MEMBER_PROPOSER) {
        board_read_proposer_line(board, card, line);
    } else if (kind == MEMBER_ACCEPTOR) {
        board_read_acceptor_line(board, card, line);
    } else if (kind == MEMBER_LEARNER) {
        read_learner_line(board, card, line);
    } else {
        read_store_line(board, card, line);
    }
}

void board_read_log_line(struct board *board, struct text text)
{
    cJSON *line = cJSON_ParseWithLength(text.bytes, text.length);
    int card = scene_find_card(board->scene, document_text(line, "node"));

    if (card != SCENE_NO_CARD) {
        read_line(board, card, line);
    }
    cJSON_Delete(line);
}

#include "lab/show/play/transit.h"

#include "common/base/typed.h"
#include "common/base/words.h"
#include "lab/show/live/board_logs.h"

#define MOVE_ALL_MAX 2000 /* a student's rule may answer each message with another */
#define LISTED_MAX   12   /* lines */

/* True for the short Paxos and the short chat. They depend on their timers, which the lab cannot stop during
 * a hold. */
static bool needs_own_timer(const struct part_plan *plan)
{
    return plan->is_short && plan->folder == nullptr;
}

void transit_open(struct transit *transit, struct group *group)
{
    memcpy(transit->scene.members, group->options->members, sizeof transit->scene.members);
    if (!group->plan->shares && !needs_own_timer(group->plan)) {
        (void)scene_add_cards(&transit->scene, group->plan, SCENE_MEMBERS_MAX);
    }
    transit->board.scene = &transit->scene;
    transit->steering.group = group;
    transit->steering.board = &transit->board;
    group->is_steered = true;
}

void transit_free(struct transit *transit)
{
    board_free(&transit->board);
    buffer_free(&transit->listed);
}

static const struct member *member_of(const struct transit *transit, int card)
{
    return group_find(transit->steering.group, transit->scene.cards[card].name);
}

static bool is_holding(const struct transit *transit)
{
    return transit->steering.group->hold[0] != '\0';
}

/* ---- following the group ---- */

void transit_read_log_line(struct transit *transit, struct text json)
{
    board_read_log_line(&transit->board, json);
    /* Only `lab live` shows the deliveries, and each would make later lines slower. */
    for (int card = 0; card < transit->scene.card_count; card++) {
        board_clear(&transit->board, card, PLACE_DELIVERED);
    }
}

void transit_look(struct transit *transit)
{
    const char *partition = transit->steering.group->partition;
    const char *cut_off = STRING_OF("%.*s", (int)strcspn(partition, "|"), partition);

    for (int card = 0; card < transit->scene.card_count; card++) {
        const struct member *member = member_of(transit, card);
        transit->board.cards[card].is_cut_off = schedule_is_named(cut_off, member->name);
        if (member->exited) {
            board_lose_process(&transit->board, card);
        }
    }
}

/* ---- the list ---- */

/* True if two messages differ only in their receivers. */
static bool are_copies(const struct board_item *a, const struct board_item *b)
{
    return a->place == b->place && a->route.source == b->route.source && strcmp(a->name, b->name) == 0 &&
           strcmp(a->content.kind, b->content.kind) == 0 && strcmp(a->content.label, b->content.label) == 0 &&
           strcmp(a->content.text, b->content.text) == 0;
}

static bool is_first_copy(const struct board *board, const struct board_item *message)
{
    const struct board_item *first = board->items;

    while (!are_copies(first, message)) {
        first = first->next;
    }
    return first == message;
}

/* Returns the text without a leading kind: "x" for "GET x". */
static struct text text_without_kind(const struct log_message *content)
{
    struct text text = text_of(content->text);

    if (text_is_one_of(text_of(content->kind), "get print")) {
        text_take(&text, ' ');
    }
    return text;
}

/* Writes "set x = 1 #2 from sequencer to node1 node3": the words by which `let` selects these messages. */
static void write_copies(const struct board *board, const struct board_item *first, struct buffer *list)
{
    const struct log_message *content = &first->content;
    const char *sender =
        first->route.source != SCENE_NO_CARD ? board->scene->cards[first->route.source].name : content->from;
    struct text text = text_without_kind(content);
    struct buffer line = {};

    buffer_add_format(&line, "  %s", content->kind);
    if (text.length > 0) {
        buffer_add_format(&line, " %.*s", (int)text.length, text.bytes);
    }
    if (content->label[0] != '\0') {
        buffer_add_format(&line, " #%s", content->label);
    }
    buffer_add_format(&line, " from %s to ", sender);
    for (int card = 0; card < board->scene->card_count; card++) {
        for (const struct board_item *copy = first; copy != nullptr; copy = copy->next) {
            if (copy->card == card && are_copies(first, copy)) {
                buffer_add_format(&line, "%s ", board->scene->cards[card].name);
            }
        }
    }
    line.length--; /* the last space */
    text_make_printable(buffer_string(&line));
    buffer_add_format(list, "%s\n", line.bytes);
    buffer_free(&line);
}

static void write_list(const struct board *board, struct buffer *list)
{
    unsigned lines = 0;

    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        if (item->place != PLACE_TRANSIT || !is_first_copy(board, item)) {
            continue;
        }
        lines++;
        if (lines == 1) {
            buffer_add_format(list, "%s\n", _("In transit:"));
        }
        if (lines <= LISTED_MAX) {
            write_copies(board, item, list);
        }
    }
    if (lines == 0) {
        buffer_add_format(list, "%s\n",
                          _("Nothing is in transit. New messages wait until you type let, or flow."));
    } else if (lines > LISTED_MAX) {
        buffer_add_format(list, _("  and %u more\n"), lines - LISTED_MAX);
    }
}

void transit_show_news(struct transit *transit, struct prompt *prompt)
{
    struct buffer list = {};

    if (is_holding(transit)) {
        write_list(&transit->board, &list);
    }
    if (list.length > 0 && !text_equal(buffer_text(&list), buffer_text(&transit->listed))) {
        prompt_answer(prompt, "%s", buffer_string(&list));
    }
    buffer_free(&transit->listed);
    transit->listed = list;
}

void transit_show_help(const struct transit *transit, struct prompt *prompt)
{
    if (transit->scene.plan == nullptr) {
        return;
    }
    prompt_answer(prompt, "%s",
                  _("hold, flow          hold messages in transit; stop holding them\ntransit             "
                    "list the held messages\nlet x=2 to M        deliver the oldest listed message that "
                    "matches these words\nlet all, lose …     deliver all matching messages; lose one\n"));
    if (!transit->scene.plan->is_short) {
        prompt_answer(prompt, "%s", _("time M              during a hold, let the timer of M fire once\n"));
    }
}

/* ---- actions ---- */

bool transit_has_verb(struct text word)
{
    static const char *const verbs[] = {"hold", "flow", "let", "lose", "duplicate", "time", "transit"};

    for (size_t i = 0; i < COUNT_OF(verbs); i++) {
        if (text_is_caseless(word, verbs[i])) {
            return true;
        }
    }
    return false;
}

/* Fails if the member is down or paused, because it could not release a message then. */
static int check_running(const struct transit *transit, int card, struct error *error)
{
    const struct member *member = member_of(transit, card);

    if (member->exited) {
        return error_set(error, ERROR_COMMAND, "%s is down: type restart %s", member->name, member->name);
    }
    if (member->paused) {
        return error_set(error, ERROR_COMMAND, "%s is paused: type resume %s", member->name, member->name);
    }
    return 0;
}

static int explain_no_message(struct transit *transit, const struct cue *cue, struct error *error)
{
    struct cue anywhere = *cue;

    anywhere.verb = CUE_LOSE;
    if (board_find_message(&transit->board, &anywhere) != nullptr) {
        return error_set(error, ERROR_COMMAND, "that message cannot cross the partition: type heal");
    }
    buffer_clear(&transit->listed); /* shows the list again */
    return error_set(error, ERROR_COMMAND, "no such message is in transit");
}

/* With `all`, it also moves the messages that the first ones cause. */
static bool move(struct transit *transit, const struct cue *cue, struct error *error)
{
    struct steering *steering = &transit->steering;
    const struct board_item *message = board_find_message(&transit->board, cue);

    if (message == nullptr) {
        explain_no_message(transit, cue, error);
        return false;
    }
    for (unsigned moved = 0; message != nullptr && moved < MOVE_ALL_MAX; moved++) {
        if (check_running(transit, message->route.holder, error) != 0 ||
            !steering_move(steering, message, cue->verb)) {
            return false;
        }
        if (!cue->all) {
            break;
        }
        if (board_find_message(&transit->board, cue) == nullptr && !steering->settle(steering)) {
            return false;
        }
        message = board_find_message(&transit->board, cue);
    }
    return true;
}

static bool perform(struct transit *transit, const struct cue *cue, struct error *error)
{
    if (cue->verb == CUE_HOLD) {
        return steering_hold(&transit->steering, cue->text);
    }
    if (cue->verb == CUE_TIME) {
        return check_running(transit, cue->card, error) == 0 &&
               steering_time_out(&transit->steering, cue->card);
    }
    return move(transit, cue, error);
}

/* Parses an action of a scene, or "time follower". That form exists because the leader differs from one
 * session to the next. */
static int read_action(struct transit *transit, struct text line, struct cue *cue, struct error *error)
{
    struct text rest = line;
    bool is_time = text_is_caseless(typed_take_word(&rest), "time");

    if (!is_time || !text_is_caseless(rest, "follower")) {
        return scene_parse_action(&transit->scene, line, cue, error);
    }
    const struct member *follower = group_first_follower(transit->steering.group);
    if (follower == nullptr) {
        return error_set(error, ERROR_COMMAND, "no member has that role at the moment");
    }
    *cue = (struct cue){.verb = CUE_TIME, .card = scene_find_card(&transit->scene, text_of(follower->name))};
    return 0;
}

int transit_act(struct transit *transit, struct prompt *prompt, struct text line, struct error *error)
{
    struct cue cue = {.verb = CUE_LET};
    struct text rest = line;
    struct text verb = typed_take_word(&rest);
    bool only_lists = text_is_caseless(verb, "transit");
    const struct part_plan *plan = transit->steering.group->plan;

    if (plan->shares) {
        return error_set(error, ERROR_COMMAND,
                         "these servers share a volume, and send each other no messages");
    }
    if (needs_own_timer(plan) || (plan->is_short && text_is_caseless(verb, "time"))) {
        return error_set(error, ERROR_COMMAND, "%.*s does not work with the short program of %s",
                         text_precision(verb, 20), verb.bytes, plan->name);
    }
    if (transit->scene.plan == nullptr) {
        return error_set(error, ERROR_COMMAND, "messages can be held among at most %d members",
                         SCENE_MEMBERS_MAX);
    }
    if (!only_lists && read_action(transit, line, &cue, error) != 0) {
        return error->code;
    }
    if (cue.verb != CUE_HOLD && !is_holding(transit)) {
        return error_set(error, ERROR_COMMAND, "messages are not being held: type hold first");
    }
    if (only_lists) {
        buffer_clear(&transit->listed);
        return 0;
    }
    *error = (struct error){};
    transit->steering.notice = error;
    if (!perform(transit, &cue, error) && error->code == ERROR_NONE) {
        error_set(error, ERROR_PROCESS, "the members did not carry out this command in time");
    }
    if (error->code == ERROR_NONE && !is_holding(transit)) {
        prompt_answer(prompt, "lab: %s\n", _("messages are flowing again"));
    }
    return error->code;
}

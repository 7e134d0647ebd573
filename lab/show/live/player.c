#include "lab/show/live/player.h"

#include "common/base/container_of.h"
#include "common/memory.h"

#include <stdlib.h>

#define WATCH_MS     600  /* a pause for the audience after each message that a scene releases */
#define MOVE_ALL_MAX 2000 /* the messages of a token ring never end */

static const struct cue oldest_message = {.verb = CUE_LET, .card = SCENE_NO_CARD};

static void on_turn(struct backend *backend)
{
    struct player *player = container_of(backend, struct player, backend);

    if (backend_is_settled(backend)) {
        question_answer_from_board(&player->question, &backend->board);
    }
    if (player->on_turn != nullptr) {
        player->on_turn(player);
    }
}

/* ---- messages ---- */

static bool move_message(struct player *player, const struct cue *cue, const struct board_item *message)
{
    struct backend *backend = &player->backend;
    uint64_t pause_ms = 0;

    if (player->is_watched && cue->line > 0) {
        pause_ms = cue->all ? WATCH_MS / 2 : WATCH_MS;
    }
    if (question_is_in_words(&player->question) || player->question.ask.card == message->card) {
        question_close(&player->question);
    }
    uint64_t shown_ms = backend->host->time_ms + pause_ms;
    backend->deadline_ms += pause_ms;
    bool goes_on = backend->kind->move(backend, message, cue->verb);
    while (goes_on && backend->host->time_ms < shown_ms) {
        goes_on = backend_wait_more(backend);
    }
    return goes_on;
}

/* Waits for the cue's message and moves it. The class or an earlier key press may have moved it already; the
 * cue is then skipped. */
static bool move_one(struct player *player, const struct cue *cue)
{
    struct backend *backend = &player->backend;
    bool may_be_gone = player->has_chosen || cue->line == 0;
    const struct board_item *message;

    while ((message = board_find_message(&backend->board, cue)) == nullptr) {
        if (may_be_gone && backend->is_quiet) {
            return true;
        }
        if (!backend_wait_more(backend)) {
            return false;
        }
    }
    return move_message(player, cue, message);
}

/* Moves all messages that the cue selects, including new ones that they cause. */
static bool move_all(struct player *player, const struct cue *cue)
{
    struct backend *backend = &player->backend;

    for (unsigned moved = 0; moved < MOVE_ALL_MAX; moved++) {
        if (board_find_message(&backend->board, cue) == nullptr && !backend_settle(backend)) {
            return false;
        }
        const struct board_item *message = board_find_message(&backend->board, cue);
        if (message == nullptr) {
            break;
        }
        if (!move_message(player, cue, message)) {
            return false;
        }
    }
    return true;
}

/* ---- cues ---- */

static bool is_fulfilled(struct backend *backend, const struct cue *cue)
{
    if (cue->verb == CUE_EXPECT) {
        return board_shows(&backend->board, cue);
    }
    if (cue->verb == CUE_EXPECT_MESSAGE) {
        return board_find_message(&backend->board, cue) != nullptr;
    }
    if (cue->verb == CUE_EXPECT_ANSWERED) {
        return !backend->is_client_waiting;
    }
    bool is_violated = backend->is_violated;
    if (cue->text[0] != '\0') {
        is_violated = text_is_one_of(text_of(cue->text), buffer_string(&backend->violated));
    }
    return backend_is_settled(backend) && is_violated == (cue->verb == CUE_EXPECT_VIOLATED);
}

/* Waits until an `expect` line is fulfilled. It also repeats the preceding `let all`, because on a slow
 * machine a message may appear only after that line has ended. After a choice of the class, the values may
 * differ from those of the script, but the verdict may not. */
static bool expect(struct player *player, const struct cue *cue)
{
    bool depends_on_order = cue->verb == CUE_EXPECT || cue->verb == CUE_EXPECT_MESSAGE;

    if (player->has_chosen && depends_on_order) {
        return true;
    }
    while (!is_fulfilled(&player->backend, cue)) {
        if (!backend_wait_more(&player->backend)) {
            return false;
        }
        if (player->draining != nullptr && !move_all(player, player->draining)) {
            return false;
        }
    }
    return true;
}

static bool act_on_processes(struct player *player, const struct cue *cue)
{
    struct backend *backend = &player->backend;

    if (cue->verb == CUE_REQUEST) {
        *memory_add(player->requests, player->request_count, player->request_capacity) = *cue;
    } else if (cue->verb == CUE_CUT) {
        board_set_partition(&backend->board, cue->text);
    } else if (cue->verb == CUE_HOLD && cue->text[0] == '\0') {
        question_close(&player->question);
    }
    return backend->kind->act(backend, cue);
}

static bool act(struct player *player, const struct cue *cue)
{
    if (cue_moves_message(cue)) {
        return cue->all ? move_all(player, cue) : move_one(player, cue);
    }
    switch (cue->verb) {
    case CUE_ASK:
        question_open(&player->question, cue, player->requests, player->request_count);
        return true;
    case CUE_ANSWER:
        question_add_answer(&player->question, cue);
        return true;
    case CUE_CHOOSE:
        player->choice = cue;
        return true;
    case CUE_EXPECT:
    case CUE_EXPECT_MESSAGE:
    case CUE_EXPECT_ANSWERED:
    case CUE_EXPECT_VIOLATED:
    case CUE_EXPECT_KEPT:
        return expect(player, cue);
    default:
        return act_on_processes(player, cue);
    }
}

static bool perform(struct player *player, const struct cue *cue)
{
    struct backend *backend = &player->backend;

    backend_begin(backend);
    if (!cue_is_expectation(cue)) {
        bool is_in_script = cue->line > 0;
        bool moves_all = cue_moves_message(cue) && cue->all;
        player->draining = is_in_script && moves_all ? cue : nullptr;
    }
    if (act(player, cue)) {
        return true;
    }
    if (backend->notice.code == ERROR_NONE) {
        error_set(&backend->notice, ERROR_PROCESS, "%.120s:%u: \"%.128s\" did not happen within %d s",
                  backend->scene->path, cue->line, cue->phrase.english, backend->timeout_s);
    }
    return false;
}

/* ---- the teacher's actions ---- */

/* Clears what the previous action has left on the page: its marks, its error and an answered question. */
static void begin_action(struct player *player)
{
    player->backend.board.moment++;
    player->backend.notice.code = ERROR_NONE;
    if (player->question.state == QUESTION_ANSWERED) {
        player->question.state = QUESTION_NONE;
    }
}

static bool play_step(struct player *player)
{
    struct backend *backend = &player->backend;
    const struct cue *cue = player->step != nullptr ? player->step + 1 : backend->scene->cues;
    const struct cue *end = backend->scene->cues + backend->scene->count;
    bool goes_on = true;

    begin_action(player);
    question_close(&player->question);
    while (cue->verb != CUE_STEP) {
        cue++;
    }
    player->step = cue++;
    player->step_number++;
    player->choice = nullptr;
    if (backend->scene->steps > 1) {
        backend->kind->mark_step(backend, STRING_OF("%u", player->step_number));
    }
    for (; goes_on && cue < end && cue->verb != CUE_STEP; cue++) {
        goes_on = perform(player, cue) && backend->host->interrupts == 0;
    }
    player->has_left_script = !goes_on && backend->host->interrupts == 0;
    backend_begin(backend);
    return backend_settle(backend) && goes_on;
}

/* True if the cue releases one of the messages among which the script lets the class choose. */
static bool is_choice(const struct player *player, const struct cue *cue)
{
    const struct board *board = &player->backend.board;

    if (player->choice == nullptr || cue->verb != CUE_LET || cue->all) {
        return false;
    }
    const struct board_item *message = board_find_message(board, cue);
    return message != nullptr && board_is_selected(board, message, player->choice);
}

/* True if the cue changes nothing, such as a second press of a message's key. */
static bool is_harmless(const struct player *player, const struct cue *cue)
{
    return cue->verb == CUE_ASK ||
           (cue->id != 0 && board_find_message(&player->backend.board, cue) == nullptr);
}

bool player_improvise(struct player *player, const struct cue *cue)
{
    if (player->step == nullptr) { /* the processes did not start */
        return false;
    }
    if (is_choice(player, cue)) {
        player->has_chosen = true;
    } else if (!is_harmless(player, cue) && !player->backend.scene->is_free_play) {
        player->has_left_script = true;
    }
    begin_action(player);
    player->backend.board.changes++;
    return perform(player, cue);
}

enum next_move player_next_move(const struct player *player)
{
    const struct question *question = &player->question;
    bool is_unfinished = player->step_number < player->backend.scene->steps;
    bool has_step = is_unfinished && !player->has_left_script;
    bool is_in_words = question_is_in_words(question);

    if (player->step == nullptr) {
        return player->backend.notice.code == ERROR_NONE ? NEXT_STEP : NEXT_SCENE;
    }
    /* Without votes, the next step or the answer closes the question. */
    bool needs_closing = question->vote_count > 0 || (!is_in_words && !has_step);
    if (question->state == QUESTION_OPEN && needs_closing) {
        return NEXT_VOTES;
    }
    if (is_in_words && (question->state == QUESTION_OPEN || question->state == QUESTION_CLOSED)) {
        return NEXT_ANSWER;
    }
    if (has_step) {
        return NEXT_STEP;
    }
    if (question->state == QUESTION_ANSWERED) {
        return NEXT_VERDICT;
    }
    if (board_find_message(&player->backend.board, &oldest_message) != nullptr) {
        return NEXT_MESSAGE;
    }
    return is_unfinished ? NEXT_RESTART : NEXT_SCENE;
}

bool player_next(struct player *player)
{
    switch (player_next_move(player)) {
    case NEXT_VOTES:
        question_close(&player->question);
        return true;
    case NEXT_ANSWER:
        player->question.state = QUESTION_ANSWERED;
        return true;
    case NEXT_VERDICT:
        player->question.state = QUESTION_NONE;
        return true;
    case NEXT_STEP:
        return play_step(player);
    default:
        return player_improvise(player, &oldest_message);
    }
}

/* ---- opening, describing and closing ---- */

bool player_open(struct player *player)
{
    player->backend.on_turn = on_turn;
    return backend_open(&player->backend);
}

cJSON *player_describe(struct player *player)
{
    static const char *const moves[] = {"votes", "answer", "verdict", "step", "message", "restart", "scene"};
    const struct scene *scene = player->backend.scene;
    cJSON *state = cJSON_CreateObject();

    cJSON_AddStringToObject(state, "part", scene_subject(scene));
    document_add(state, "title", phrase_describe(&scene->title));
    document_add_int(state, "step", player->step_number);
    document_add_int(state, "steps", scene->steps);
    document_add_int(state, "moment", player->backend.board.moment);
    cJSON_AddStringToObject(state, "next", moves[player_next_move(player)]);
    if (player->step == nullptr) {
        cJSON_AddArrayToObject(state, "cards");
        cJSON_AddArrayToObject(state, "requests");
        return state;
    }
    document_add(state, "sentence", phrase_describe(&player->step->phrase));
    cJSON_AddBoolToObject(state, "offScript", player->has_left_script);
    backend_describe(&player->backend, state);
    if (player->question.state != QUESTION_NONE) {
        document_add(state, "question", question_describe(&player->question));
    }
    return state;
}

void player_close(struct player *player)
{
    backend_close(&player->backend);
    free(player->requests);
}

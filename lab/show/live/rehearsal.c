/* `lab live --play`: plays the scenes without a class, and prints each step. */
#include "common/base/words.h"
#include "lab/show/live/session.h"

static void print_item(const struct log_message *content)
{
    const char *text = content->text[0] != '\0' ? content->text : content->kind;

    if (content->label[0] != '\0') {
        printf(" [%s #%s]", text, content->label);
    } else if (content->text[0] != '\0') {
        printf(" [%s]", text);
    }
}

static void print_card(const struct board *board, int card)
{
    unsigned counts[PLACE_PAST + 1] = {};

    printf("    %-11s%s", board->scene->cards[card].name, board_is_down(board, card) ? _(" (down)") : "");
    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        counts[item->place] += item->card == card;
        if (item->card == card && board_is_state(board, item)) {
            print_item(&item->content);
        }
    }
    if (counts[PLACE_TRANSIT] + counts[PLACE_QUEUED] > 0) {
        printf(_(" in transit: %u"), counts[PLACE_TRANSIT] + counts[PLACE_QUEUED]);
    }
    if (counts[PLACE_WAITING] > 0) {
        printf(_(" held back: %u"), counts[PLACE_WAITING]);
    }
    putchar('\n');
}

static void print_step(const struct player *player)
{
    const cJSON *verdict = document_member(player->backend.verdict, words_are_portuguese() ? "pt" : "en");
    const cJSON *violated = document_member(verdict, "violated");

    printf("%2u. %s\n", player->step_number, phrase_choose(&player->step->phrase));
    for (int card = 0; card < player->backend.scene->card_count; card++) {
        print_card(&player->backend.board, card);
    }
    /* Explain the violation of an exercise here, because it leaves no logs that the user could read. */
    bool explains = player->backend.is_violated && scene_is_exercise(player->backend.scene);
    if (explains) {
        printf("    ✗ %s\n", document_string(verdict, "sentence"));
    }
    for (int i = 0; i < cJSON_GetArraySize(violated); i++) {
        const char *title = cJSON_GetStringValue(cJSON_GetArrayItem(violated, i));
        if (explains) {
            printf("      %s\n", STRING_OF(_("Violated: %s"), title));
        } else {
            printf("    ✗ %s\n", title);
        }
    }
    fflush(stdout);
}

/* Waits, but keeps the loop running, so that the clients retry as they do while a class votes. */
static void pause_scene(struct backend *backend, unsigned seconds)
{
    uint64_t end_ms = backend->host->time_ms + 1000 * (uint64_t)seconds;

    while (backend->host->interrupts == 0 && backend->host->time_ms < end_ms) {
        backend_turn(backend);
    }
}

/* Presses "next" as a teacher does, until the script ends. Returns false if a step fails. */
static bool play_to_end(struct session *session)
{
    struct player *player = &session->player;
    bool goes_on = true;

    while (goes_on && player_next_move(player) <= NEXT_STEP) {
        enum next_move move = player_next_move(player);
        if (player->step != nullptr) {
            session_record(session);
        }
        goes_on = player_next(player);
        if (move == NEXT_VOTES) { /* the board may have the answer already */
            backend_turn(&player->backend);
        }
        if (move == NEXT_STEP && goes_on) {
            pause_scene(&player->backend, session->arguments.pause_s);
        }
        if (move == NEXT_STEP) {
            print_step(player);
        }
        goes_on &= session->host.interrupts == 0;
    }
    return goes_on;
}

static enum session_end rehearse(struct session *session, size_t index)
{
    const struct scene *scene = &session->scenes.items[index];
    enum session_end status = SESSION_DONE;

    printf("%s%s: %s\n", index > 0 ? "\n" : "", scene_subject(scene), phrase_choose(&scene->title));
    if (!session_start_scene(session, index, nullptr)) {
        status = SESSION_CANNOT_PLAY;
    } else if (!play_to_end(session)) {
        status = SESSION_SCENE_FAILED;
    }
    if (session->host.interrupts > 0) {
        status = SESSION_INTERRUPTED;
    } else if (status != SESSION_DONE) {
        session_print_error(&session->player.backend.notice);
    } else if (session->arguments.save != nullptr && !session_save_page(session)) {
        status = SESSION_CANNOT_PLAY;
    }
    session_end_scene(session);
    return status;
}

int rehearsal_run(struct session *session)
{
    enum session_end status = SESSION_DONE;

    for (size_t i = 0; status == SESSION_DONE && i < session->scenes.count; i++) {
        status = rehearse(session, i);
    }
    return status;
}

#include "lab/show/live/question.h"

#include "common/base/random.h"

#include <assert.h>

/* Returns the index of an answer, and adds the answer if it is new. */
static int offer_answer(struct question *question, const char *text)
{
    int i = 0;

    while (i < question->answer_count && strcmp(question->answers[i].english, text) != 0) {
        i++;
    }
    if (i == question->answer_count) {
        assert(i <= SCENE_ANSWERS_MAX);
        struct phrase *answer = &question->answers[question->answer_count++];
        text_copy(answer->english, sizeof answer->english, text_of(text));
        text_copy(answer->portuguese, sizeof answer->portuguese, text_of(text));
    }
    return i;
}

/* Offers the answer that the key has no value. */
static int offer_unset(struct question *question)
{
    return offer_answer(question, STRING_OF("%s = –", question->ask.key));
}

static void withdraw_oldest_answer(struct question *question)
{
    question->answer_count--;
    memmove(question->answers, question->answers + 1, question->answer_count * sizeof *question->answers);
}

void question_open(struct question *question, const struct cue *ask, const struct cue *requests, size_t count)
{
    *question = (struct question){.state = QUESTION_OPEN, .id = uuid_new(), .ask = *ask};
    if (question_is_in_words(question)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(requests[i].kind, "SET") == 0 && strcmp(requests[i].key, ask->key) == 0) {
            offer_answer(question, requests[i].text);
        }
        if (question->answer_count > SCENE_ANSWERS_MAX) {
            withdraw_oldest_answer(question);
        }
    }
    if (question->answer_count < 2) {
        offer_unset(question);
    }
}

void question_add_answer(struct question *question, const struct cue *answer)
{
    assert(question->answer_count < SCENE_ANSWERS_MAX);
    if (answer->is_right) {
        question->right = question->answer_count;
    }
    question->answers[question->answer_count++] = answer->phrase;
}

bool question_vote(struct question *question, struct text id, struct text voter, int answer)
{
    struct vote vote = {.voter = random_hash(voter), .answer = answer};
    bool is_open = question->state == QUESTION_OPEN && text_is(id, question->id.text);
    size_t i = 0;

    while (i < question->vote_count && question->votes[i].voter != vote.voter) {
        i++;
    }
    if (!is_open || answer < 0 || answer >= question->answer_count || i == QUESTION_VOTERS_MAX) {
        return false;
    }
    if (i == question->vote_count) {
        question->vote_count++;
    }
    question->votes[i] = vote;
    return true;
}

void question_close(struct question *question)
{
    if (question->state == QUESTION_OPEN) {
        question->state = QUESTION_CLOSED;
    }
}

/* True if the store of a process may change without a new request. Its restart may do that, a write that is
 * under way, or a message to this process or to one that orders its commands. */
static bool may_change(const struct board *board, int card)
{
    const struct part_member *cards = board->scene->cards;

    if (board->cards[card].state != CARD_UP || board->cards[card].is_behind || board->has_open_write) {
        return true;
    }
    for (int i = 0; i < board->scene->card_count; i++) {
        bool matters = i == card || cards[i].kind != cards[card].kind;
        if (matters && board_find(board, i, PLACE_TRANSIT, nullptr) != nullptr) {
            return true;
        }
    }
    return false;
}

void question_answer_from_board(struct question *question, const struct board *board)
{
    if (question->state != QUESTION_CLOSED || question_is_in_words(question) ||
        may_change(board, question->ask.card)) {
        return;
    }
    const struct board_item *value = board_find(board, question->ask.card, PLACE_VALUE, question->ask.key);
    if (value != nullptr) {
        question->right = offer_answer(question, value->content.text);
    } else {
        question->right = offer_unset(question);
    }
    question->state = QUESTION_ANSWERED;
}

cJSON *question_describe(const struct question *question)
{
    int counts[SCENE_ANSWERS_MAX + 1] = {};
    cJSON *object = cJSON_CreateObject();
    cJSON *answers = cJSON_AddArrayToObject(object, "answers");

    cJSON_AddStringToObject(object, "id", question->id.text);
    document_add(object, "text", phrase_describe(&question->ask.phrase));
    cJSON_AddStringToObject(object, "key", question->ask.key);
    document_add_int(object, "card", question->ask.card);
    document_add_unsigned(object, "voted", question->vote_count);
    for (int i = 0; i < question->answer_count; i++) {
        document_add(answers, nullptr, phrase_describe(&question->answers[i]));
    }
    for (size_t i = 0; i < question->vote_count; i++) {
        counts[question->votes[i].answer]++;
    }
    if (question->state != QUESTION_OPEN) {
        document_add(object, "counts", cJSON_CreateIntArray(counts, question->answer_count));
    }
    if (question->state == QUESTION_ANSWERED) {
        document_add_int(object, "right", question->right);
    }
    return object;
}

/* Parses one action: a line of a scene, or a command of the teacher. */
#include "lab/show/live/scene/cue.h"

#include "common/base/typed.h"
#include "common/config.h"
#include "common/net/faults/faults.h"
#include "lab/judge/judge.h"

#include <stdio.h>
#include <stdlib.h>

/* The arguments with which "%.*s" prints the start of a text. */
#define QUOTED(text) (int)text_cut(text, 40).length, (text).bytes

/* ---- words ---- */

int cue_copy(char *out, size_t size, struct text text, struct error *error)
{
    if (text.length >= size) {
        return error_set(error, ERROR_CONFIG, "\"%.*s…\" is too long: the limit is %zu bytes", QUOTED(text),
                         size - 1);
    }
    text_copy(out, size, text);
    return 0;
}

int cue_show_example(struct error *error, const char *example)
{
    return error_set(error, ERROR_CONFIG, "write this line like: %s", example);
}

int cue_read_phrase(struct text text, struct phrase *phrase, struct error *error)
{
    struct text english = typed_trim(text_take(&text, '|'));
    struct text portuguese = text.length > 0 ? typed_trim(text) : english;

    if (english.length == 0) {
        return error_set(error, ERROR_CONFIG, "the text is missing");
    }
    if (cue_copy(phrase->english, sizeof phrase->english, english, error) != 0) {
        return error->code;
    }
    return cue_copy(phrase->portuguese, sizeof phrase->portuguese, portuguese, error);
}

/* ---- processes and kinds of messages ---- */

int scene_find_card(const struct scene *scene, struct text name)
{
    for (int i = 0; i < scene->card_count; i++) {
        if (text_is_caseless(name, scene->cards[i].name)) {
            return i;
        }
    }
    if (scene->plan == nullptr) {
        return SCENE_NO_CARD;
    }
    unsigned node = part_plan_find_alias(scene->plan, (unsigned)scene->card_count, name);
    return node > 0 ? (int)node - 1 : SCENE_NO_CARD;
}

static void add_to_list(char list[SCENE_TEXT_MAX], const char *separator, struct text item)
{
    size_t length = strlen(list);

    snprintf(list + length, SCENE_TEXT_MAX - length, "%s%.*s", length > 0 ? separator : "", QUOTED(item));
}

int cue_read_card(const struct scene *scene, struct text name, int *card, struct error *error)
{
    char names[SCENE_TEXT_MAX] = "";

    *card = scene_find_card(scene, name);
    if (*card != SCENE_NO_CARD) {
        return 0;
    }
    for (int i = 0; i < scene->card_count; i++) {
        add_to_list(names, ", ", text_of(scene->cards[i].name));
    }
    error_set(error, ERROR_CONFIG, "there is no process \"%.*s\": this scene has %s", QUOTED(name), names);
    return ERROR_CONFIG;
}

static const char *kinds_of(const struct scene *scene)
{
    if (scene_is_paxos(scene)) {
        return FAULTS_KINDS_PAXOS;
    }
    return scene_is_chat(scene) ? FAULTS_KINDS_CHAT : FAULTS_KINDS_STORE;
}

static int refuse_kind(const struct scene *scene, struct text word, struct error *error)
{
    return error_set(error, ERROR_CONFIG, "\"%.*s\" is not a kind of message: %s has %s", QUOTED(word),
                     scene->plan->name, kinds_of(scene));
}

/* ---- actions ---- */

int cue_check_end(struct text rest, struct error *error)
{
    if (rest.length > 0) {
        return error_set(error, ERROR_CONFIG, "\"%.*s\" is not expected here", QUOTED(rest));
    }
    return 0;
}

static int read_nothing(const struct scene *, struct text rest, struct cue *, struct error *error)
{
    return cue_check_end(rest, error);
}

static int read_process(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    return cue_read_card(scene, rest, &cue->card, error);
}

/* Parses "PROCESS", or for an exercise "NODE after COUNT". */
static int read_kill(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    if (cue_read_card(scene, typed_take_word(&rest), &cue->card, error) != 0) {
        return error->code;
    }
    if (!scene_is_exercise(scene) || rest.length == 0) {
        return cue_check_end(rest, error);
    }
    if (!text_is_caseless(typed_take_word(&rest), "after") ||
        !text_to_int(rest, 1, UINT16_MAX, &cue->after)) {
        return cue_show_example(error, "kill node1 after 2");
    }
    return 0;
}

/* Parses "PROCESS", or for an exercise "NODE [TIMER]". */
static int read_time(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    if (cue_read_card(scene, typed_take_word(&rest), &cue->card, error) != 0) {
        return error->code;
    }
    if (scene_is_exercise(scene)) {
        return cue_copy(cue->text, sizeof cue->text, rest, error);
    }
    return cue_check_end(rest, error);
}

/* Parses "[KIND…]". Without a kind, all messages are held. */
static int read_hold(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    if (rest.length == 0) {
        rest = text_of("all");
    }
    while (rest.length > 0) {
        struct text kind = typed_take_word(&rest);
        if (!text_is_one_of(kind, "all") && !text_is_one_of(kind, kinds_of(scene))) {
            return refuse_kind(scene, kind, error);
        }
        add_to_list(cue->text, ",", kind);
    }
    return 0;
}

/* Parses "PROCESS…", one side of the partition. */
static int read_cut(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    int count = 0;

    do {
        if (cue_read_card(scene, typed_take_word(&rest), &cue->card, error) != 0) {
            return error->code;
        }
        add_to_list(cue->text, ",", text_of(scene->cards[cue->card].name));
        count++;
    } while (rest.length > 0);
    if (count >= scene->card_count) {
        return error_set(error, ERROR_CONFIG, "a partition needs a process on each side");
    }
    return 0;
}

/* [without NODE…] */
static int read_without(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    struct text nodes = rest;

    if (text_is_caseless(typed_take_word(&nodes), "without")) {
        return read_cut(scene, nodes, cue, error);
    }
    return read_nothing(scene, rest, cue, error);
}

/* calm [delivering] [without NODE…] */
static int read_calm(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    struct text after = rest;

    cue->is_delivering = text_is_caseless(typed_take_word(&after), "delivering");
    return read_without(scene, cue->is_delivering ? after : rest, cue, error);
}

/* lull EVENTS [holding] [without NODE…] */
static int read_lull(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    if (!text_to_int(typed_take_word(&rest), 0, INT64_MAX, &cue->events)) {
        return cue_show_example(error, "lull 200 holding without node1");
    }
    struct text after = rest;
    cue->is_holding = text_is_caseless(typed_take_word(&after), "holding");
    return read_without(scene, cue->is_holding ? after : rest, cue, error);
}

/* ---- filters, which select messages ---- */

static bool has_equals_sign(struct text text)
{
    return memchr(text.bytes, '=', text.length) != nullptr;
}

static int set_assignment(struct cue *cue, struct text key, struct text value, struct error *error)
{
    if (cue_copy(cue->key, sizeof cue->key, typed_trim(key), error) != 0 ||
        cue_copy(cue->value, sizeof cue->value, typed_trim(value), error) != 0) {
        return error->code;
    }
    snprintf(cue->text, sizeof cue->text, "%s = %s", cue->key, cue->value);
    return 0;
}

/* "x=1" and "x = 1" become "x = 1". A text without an equals sign, such as a post, stays as it is. */
static int read_content(struct text text, struct cue *cue, struct error *error)
{
    if (!has_equals_sign(text)) {
        return cue_copy(cue->text, sizeof cue->text, text, error);
    }
    struct text value = text;
    struct text key = text_take(&value, '=');
    return set_assignment(cue, key, value, error);
}

/* Parses KIND, KEY=VALUE, KEY = VALUE, or the key after "get". `rest` follows the word. */
static int read_part_filter(const struct scene *scene, struct text word, struct text *rest, struct cue *cue,
                            struct error *error)
{
    if (text_skip(rest, "=")) {
        *rest = typed_trim(*rest);
        return set_assignment(cue, word, typed_take_word(rest), error);
    }
    if (has_equals_sign(word)) {
        return read_content(word, cue, error);
    }
    if (text_is_one_of(word, kinds_of(scene))) {
        return cue_copy(cue->kind, sizeof cue->kind, word, error);
    }
    if (strcmp(cue->kind, "get") != 0) {
        return refuse_kind(scene, word, error);
    }
    if (cue_copy(cue->key, sizeof cue->key, word, error) != 0) {
        return error->code;
    }
    snprintf(cue->text, sizeof cue->text, "GET %s", cue->key);
    return 0;
}

/* Parses a message's type, or one of its fields: "term=1". */
static int read_exercise_filter(struct text word, struct cue *cue, struct error *error)
{
    if (has_equals_sign(word)) {
        add_to_list(cue->text, " ", word);
        return 0;
    }
    if (cue->kind[0] != '\0') { /* a message has only one type */
        return cue_check_end(word, error);
    }
    return cue_copy(cue->kind, sizeof cue->kind, word, error);
}

static int read_sender(const struct scene *scene, struct text name, struct cue *cue, struct error *error)
{
    int card;

    if (cue_read_card(scene, name, &card, error) != 0) {
        return error->code;
    }
    return cue_copy(cue->from, sizeof cue->from, text_of(scene->cards[card].name), error);
}

/* Parses the next item of [all] [KIND] [KEY=VALUE] [#LABEL] [@NUMBER] [from PROCESS] [[to] PROCESS]. */
static int read_filter(const struct scene *scene, struct text *rest, struct cue *cue, struct error *error)
{
    struct text word = typed_take_word(rest);
    struct text number = word;

    if (text_is_caseless(word, "all") && (cue->verb == CUE_LET || cue->verb == CUE_LOSE)) {
        cue->all = true;
        return 0;
    }
    if (text_is_caseless(word, "from")) {
        return read_sender(scene, typed_take_word(rest), cue, error);
    }
    if (text_is_caseless(word, "to")) {
        return cue_read_card(scene, typed_take_word(rest), &cue->card, error);
    }
    if (scene_find_card(scene, word) != SCENE_NO_CARD) {
        return cue_read_card(scene, word, &cue->card, error);
    }
    if (word.length > 1 && text_skip(&word, "#")) {
        return cue_copy(cue->label, sizeof cue->label, word, error);
    }
    if (text_skip(&number, "@") && text_to_int(number, 1, INT64_MAX, &cue->id)) {
        return 0;
    }
    if (scene_is_exercise(scene)) {
        return read_exercise_filter(word, cue, error);
    }
    return read_part_filter(scene, word, rest, cue, error);
}

static int read_selector(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    int code = 0;

    if (cue->verb == CUE_DUPLICATE && scene->cards[0].kind != MEMBER_NODE) {
        return error_set(error, ERROR_CONFIG, "only parte1 to parte4 can duplicate a message");
    }
    while (code == 0 && rest.length > 0) {
        code = read_filter(scene, &rest, cue, error);
    }
    return code;
}

/* ---- questions and expectations ---- */

/* Parses "KEY at PROCESS", or a question in words. */
static int read_ask(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    struct text name = rest;
    struct text key = typed_take_word(&name);
    struct text second_word = typed_take_word(&name);
    bool asks_for_value = text_is_caseless(second_word, "at") && config_is_node_id(name);

    if (scene_is_exercise(scene) || !asks_for_value) {
        return cue_read_phrase(rest, &cue->phrase, error);
    }
    if (cue_read_card(scene, name, &cue->card, error) != 0) {
        return error->code;
    }
    if (scene->cards[cue->card].kind != MEMBER_NODE && scene->cards[cue->card].kind != MEMBER_LEARNER) {
        return error_set(error, ERROR_CONFIG, "only nodes and learners store values");
    }
    return cue_copy(cue->key, sizeof cue->key, key, error);
}

static int read_answer(const struct scene *, struct text rest, struct cue *cue, struct error *error)
{
    cue->is_right = text_skip(&rest, "*");
    return cue_read_phrase(rest, &cue->phrase, error);
}

/* Checks the name only for a part. The guarantees of an exercise are unknown until it is opened. */
static int read_guarantee(const struct scene *scene, struct text name, struct cue *cue, struct error *error)
{
    if (!scene_is_exercise(scene) && name.length > 0) {
        enum guarantee guarantee = guarantee_find(name);
        if (guarantee == GUARANTEE_COUNT) {
            return cue_show_example(error, "expect violated total order");
        }
        name = text_of(guarantee_name(guarantee));
    }
    return cue_copy(cue->text, sizeof cue->text, name, error);
}

/* Parses the two sides of "x = 1 at node2". */
static int read_expected_state(const struct scene *scene, struct text content, struct text process,
                               struct cue *cue, struct error *error)
{
    if (cue_read_card(scene, process, &cue->card, error) != 0) {
        return error->code;
    }
    if (scene_is_exercise(scene)) {
        return cue_copy(cue->text, sizeof cue->text, content, error);
    }
    return read_content(content, cue, error);
}

/* Parses "kept", "answered", "violated [GUARANTEE]", "STATE at PROCESS", or filters with "to" or "from". */
static int read_expect(const struct scene *scene, struct text rest, struct cue *cue, struct error *error)
{
    struct text after = rest;
    struct text first = typed_take_word(&after);
    bool names_message = false;

    if (text_is_caseless(rest, "kept")) {
        cue->verb = CUE_EXPECT_KEPT;
        return 0;
    }
    if (text_is_caseless(rest, "answered")) {
        cue->verb = CUE_EXPECT_ANSWERED;
        return 0;
    }
    if (text_is_caseless(first, "violated")) {
        cue->verb = CUE_EXPECT_VIOLATED;
        return read_guarantee(scene, after, cue, error);
    }
    while (after.length > 0) {
        struct text word = typed_take_word(&after);
        names_message |= text_is_caseless(word, "to") || text_is_caseless(word, "from");
        if (text_is_caseless(word, "at") && config_is_node_id(after)) {
            struct text before = {rest.bytes, (size_t)(word.bytes - rest.bytes)};
            return read_expected_state(scene, typed_trim(before), after, cue, error);
        }
    }
    if (names_message) {
        cue->verb = CUE_EXPECT_MESSAGE;
        return read_selector(scene, rest, cue, error);
    }
    return cue_show_example(error, "expect x = 1 at node2");
}

/* ---- requests ---- */

static const struct request_form {
    const char *word, *kind; /* in a scene, and in the protocol */
    const char *example;
    bool has_key, has_value; /* in the chat: a channel, and a post */
    bool of_chat;
} request_forms[] = {
    {"SET", "SET", "node1 SET x 1", .has_key = true, .has_value = true},
    {"GET", "GET", "node1 GET x", .has_key = true},
    {"PRINT", "PRINT", "node1 PRINT"},
    {"login", "login", "ana login", .of_chat = true},
    {"create", "channel", "ana create room", .has_key = true, .of_chat = true},
    {"pub", "publish", "ana pub room hello", .has_key = true, .has_value = true, .of_chat = true},
};

/* Parses the arguments of a request. `subject` is the process that gets it, or the chat's user. */
static int read_request(const struct scene *scene, const struct request_form *form, struct text subject,
                        struct text rest, struct cue *cue, struct error *error)
{
    struct text key = typed_take_word(&rest);

    cue->verb = CUE_REQUEST;
    snprintf(cue->kind, sizeof cue->kind, "%s", form->kind);
    if (form->has_key != (key.length > 0) || form->has_value != (rest.length > 0)) {
        return cue_show_example(error, form->example);
    }
    if (set_assignment(cue, key, rest, error) != 0) {
        return error->code;
    }
    /* The page shows a SET as an assignment, a post as its text, and any other request as it is typed. */
    if (!form->has_value) {
        snprintf(cue->text, sizeof cue->text, "%s%s%s", form->word, form->has_key ? " " : "", cue->key);
    } else if (form->of_chat) {
        snprintf(cue->text, sizeof cue->text, "%s", cue->value);
    }
    if (form->of_chat) {
        return cue_copy(cue->from, sizeof cue->from, subject, error);
    }
    if (cue_read_card(scene, subject, &cue->card, error) != 0) {
        return error->code;
    }
    if (scene->cards[cue->card].kind != scene->cards[0].kind) {
        return error_set(error, ERROR_CONFIG, "only nodes and proposers accept commands");
    }
    return 0;
}

/* Parses "NODE TYPE FIELD=VALUE…". */
static int read_exercise_request(const struct scene *scene, struct text line, struct cue *cue,
                                 struct error *error)
{
    struct text request = line;

    cue->card = scene_find_card(scene, typed_take_word(&request));
    if (cue->card == SCENE_NO_CARD) {
        return error_set(
            error, ERROR_CONFIG,
            "unknown action \"%.*s\": use step, let, lose, duplicate, repeat, kill, start, cut, heal, "
            "time, lull, calm, ask, answer, expect, or a node's name and a request",
            QUOTED(line));
    }

    struct text fields = request;
    struct text type = typed_take_word(&fields);
    bool is_valid = type.length > 0 && !has_equals_sign(type);
    while (is_valid && fields.length > 0) {
        struct text value = typed_take_word(&fields);
        struct text name = text_take(&value, '=');
        is_valid = name.length > 0 && value.length > 0;
    }
    if (!is_valid) {
        return cue_show_example(error, "node1 broadcast value=a");
    }
    cue->verb = CUE_REQUEST;
    return cue_copy(cue->text, sizeof cue->text, request, error);
}

/* Parses "PROCESS COMMAND…", or in the chat "[at SERVER] USER COMMAND…". */
static int read_part_request(const struct scene *scene, struct text line, struct cue *cue,
                             struct error *error)
{
    struct text rest = line;
    struct text subject = typed_take_word(&rest);
    bool is_chat = scene_is_chat(scene);

    /* "at" is a user's name, unless a server follows it. */
    if (is_chat && text_is_caseless(subject, "at")) {
        struct text after_server = rest;
        cue->card = scene_find_card(scene, typed_take_word(&after_server));
        if (cue->card != SCENE_NO_CARD) {
            rest = after_server;
            subject = typed_take_word(&rest);
        }
    }
    struct text command = typed_take_word(&rest);
    for (size_t i = 0; i < COUNT_OF(request_forms); i++) {
        if (request_forms[i].of_chat == is_chat && text_is_caseless(command, request_forms[i].word)) {
            return read_request(scene, &request_forms[i], subject, rest, cue, error);
        }
    }

    const char *example_subject = is_chat ? "ana" : scene->cards[0].name;
    const char *example_command = is_chat ? "login" : "SET x 1";
    return error_set(
        error, ERROR_CONFIG,
        "unknown action \"%.*s\": use step, hold, flow, let, lose, duplicate, kill, start, cut, heal, "
        "time, ask, answer, expect, or a command such as \"%s %s\"",
        QUOTED(line), example_subject, example_command);
}

/* ---- a line ---- */

int cue_check_characters(struct text line, struct error *error)
{
    bool valid = text_is_utf8(line);

    while (valid && line.length > 0) {
        valid = !text_has_control(text_take(&line, '\t'));
    }
    if (!valid) {
        return error_set(error, ERROR_CONFIG, "this is not plain text: save the file as UTF-8");
    }
    return 0;
}

/* The words that begin an action. Any other line is a request. */
static const struct cue_form {
    const char *word;
    int (*read)(const struct scene *, struct text rest, struct cue *, struct error *);
    enum cue_verb verb;
    bool only_in_parts, only_in_exercises;
} cue_forms[] = {
    {"hold", read_hold, CUE_HOLD, .only_in_parts = true},
    {"flow", read_nothing, CUE_HOLD, .only_in_parts = true},
    {"let", read_selector, CUE_LET},
    {"lose", read_selector, CUE_LOSE},
    {"duplicate", read_selector, CUE_DUPLICATE},
    {"repeat", read_selector, CUE_REPEAT, .only_in_exercises = true},
    {"kill", read_kill, CUE_KILL},
    {"start", read_process, CUE_START},
    {"restart", read_process, CUE_START},
    {"cut", read_cut, CUE_CUT},
    {"partition", read_cut, CUE_CUT},
    {"heal", read_nothing, CUE_CUT},
    {"time", read_time, CUE_TIME},
    {"wait", read_nothing, CUE_WAIT, .only_in_exercises = true},
    {"lull", read_lull, CUE_LULL, .only_in_exercises = true},
    {"calm", read_calm, CUE_CALM, .only_in_exercises = true},
    {"ask", read_ask, CUE_ASK},
    {"answer", read_answer, CUE_ANSWER},
    {"choose", read_selector, CUE_CHOOSE},
    {"expect", read_expect, CUE_EXPECT},
};

int scene_parse_action(const struct scene *scene, struct text line, struct cue *cue, struct error *error)
{
    struct text rest = typed_trim(line);
    struct text first = typed_take_word(&rest);

    *cue = (struct cue){.card = SCENE_NO_CARD};
    if (cue_check_characters(line, error) != 0) {
        return error->code;
    }
    text_copy(cue->phrase.english, sizeof cue->phrase.english, text_cut(line, SCENE_TEXT_MAX));
    for (size_t i = 0; i < COUNT_OF(cue_forms); i++) {
        const struct cue_form *form = &cue_forms[i];
        bool is_excluded = scene_is_exercise(scene) ? form->only_in_parts : form->only_in_exercises;
        if (!is_excluded && text_is_caseless(first, form->word)) {
            cue->verb = form->verb;
            return form->read(scene, rest, cue, error);
        }
    }
    if (scene_is_exercise(scene)) {
        return read_exercise_request(scene, typed_trim(line), cue, error);
    }
    return read_part_request(scene, typed_trim(line), cue, error);
}

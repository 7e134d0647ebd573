/* Parses a scene file: its head, and the order of its steps. cue.c parses each action. */
#include "lab/show/live/scene/cue.h"

#include "common/base/typed.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/memory.h"
#include "common/system/file.h"
#include "common/system/path.h"

#include <stdlib.h>

#define PART_CARDS_MAX (SCENE_CARDS_MAX - 1)

static int refuse_beginning(struct error *error)
{
    return error_set(error, ERROR_CONFIG, "a scene begins with the lines title, part and step");
}

/* ---- the head ---- */

/* Parses "3", or "2 3 1" for Paxos. */
static int read_counts(struct scene *scene, bool is_paxos, struct text rest, struct error *error)
{
    enum member_kind first = is_paxos ? MEMBER_PROPOSER : MEMBER_NODE;
    enum member_kind last = is_paxos ? MEMBER_LEARNER : MEMBER_NODE;

    if (rest.length == 0) {
        rest = text_of(is_paxos ? "2 3 1" : "3");
    }
    for (enum member_kind kind = first; kind <= last; kind++) {
        int64_t count;
        if (!text_to_int(typed_take_word(&rest), 1, 1000, &count)) {
            return cue_show_example(error, is_paxos ? "part paxos 2 3 1" : "part parte1 3");
        }
        scene->members[kind] = (unsigned)count;
    }
    return cue_check_end(rest, error);
}

bool scene_add_cards(struct scene *scene, const struct part_plan *plan, int most)
{
    struct part_member member;
    int count = 0;

    for (size_t i = 0; part_plan_member(plan, scene->members, i, &member); i++) {
        if (part_is_chat(plan) && member.kind != MEMBER_SERVER) {
            continue;
        }
        if (count == most) {
            return false;
        }
        scene->cards[count++] = member;
    }
    scene->plan = plan;
    scene->card_count = count;
    return true;
}

/* Parses "parte3", "parte3 4" or "paxos 2 3 1". */
static int read_part(struct scene *scene, struct text rest, struct error *error)
{
    char name[SCENE_NAME_MAX];

    text_copy(name, sizeof name, typed_take_word(&rest));
    const struct part_plan *plan = part_plan_find(name);
    if (plan == nullptr || plan->shares) {
        return error_set(error, ERROR_CONFIG, "a scene's part must be one of parte1 to parte5, or paxos");
    }
    if (read_counts(scene, part_is_paxos(plan), rest, error) != 0) {
        return error->code;
    }
    scene->quorum = config_text("QUORUM", "none"); /* for a scene from before 2.0.0, which has no such line */
    if (!scene_add_cards(scene, plan, PART_CARDS_MAX)) {
        return error_set(error, ERROR_CONFIG, "the page shows at most %d processes", PART_CARDS_MAX);
    }
    return 0;
}

/* Parses "NAME [NODES]". The name may be a path with spaces. */
static int read_exercise(struct scene *scene, struct text rest, struct error *error)
{
    struct text last_word = rest;
    int64_t count = 3;

    for (struct text words = rest; words.length > 0;) {
        last_word = typed_take_word(&words);
    }
    if (last_word.length < rest.length && text_to_int(last_word, 0, INT64_MAX, &count)) {
        rest = typed_trim((struct text){rest.bytes, rest.length - last_word.length});
    }
    if (rest.length == 0 || count < 2) {
        return cue_show_example(error, "exercise raft 3");
    }
    if (count > SCENE_CARDS_MAX) {
        return error_set(error, ERROR_CONFIG, "the page shows at most %d processes", SCENE_CARDS_MAX);
    }
    for (int i = 0; i < count; i++) {
        scene->cards[i] =
            (struct part_member){.kind = MEMBER_NODE, .number = (unsigned)i + 1, .role = "program"};
        snprintf(scene->cards[i].name, sizeof scene->cards[i].name, "node%d", i + 1);
    }
    scene->card_count = (int)count;
    return cue_copy(scene->exercise, sizeof scene->exercise, rest, error);
}

static int read_program(struct scene *scene, struct text rest, struct error *error)
{
    if (rest.length == 0 || scene->program_count == SCENE_PROGRAMS_MAX) {
        return cue_show_example(error, "program raft.py");
    }
    scene->programs[scene->program_count++].name = memory_copy_text(rest.bytes, rest.length);
    return 0;
}

/* True if a file of that name stays inside its folder. */
static bool is_inner_path(const char *path)
{
    return path[0] != '/' && strstr(PATH_OF("/%s/", path), "/../") == nullptr;
}

/* Adds a line to the text of the last program. `line` follows the "|", and keeps its spaces. */
static int read_source_line(struct scene *scene, struct text line, struct error *error)
{
    if (scene->program_count == 0) {
        return error_set(error, ERROR_CONFIG, "an exercise needs a line such as: program raft.py");
    }
    struct scene_program *program = &scene->programs[scene->program_count - 1];
    bool is_first = !program->is_contained;

    program->is_contained = true;
    if (is_first && (strlen(program->name) > SCENE_TEXT_MAX || !is_inner_path(program->name))) {
        return cue_show_example(error, "program raft.py");
    }
    text_skip(&line, " ");
    buffer_add_text(&program->text, line);
    buffer_add_char(&program->text, '\n');
    return 0;
}

/* Parses "NODE FIELD=VALUE". */
static int read_given(struct scene *scene, struct text rest, struct error *error)
{
    int card;

    if (cue_read_card(scene, typed_take_word(&rest), &card, error) != 0) {
        return error->code;
    }
    return cue_copy(scene->givens[card], sizeof scene->givens[card], rest, error);
}

/* Parses "NODE MILLISECONDS [drift=PPM]". */
static int read_clock(struct scene *scene, struct text rest, struct error *error)
{
    int card;
    int64_t lead_ms;
    int64_t drift_ppm = 0;

    if (cue_read_card(scene, typed_take_word(&rest), &card, error) != 0) {
        return error->code;
    }
    bool has_lead = text_to_int(typed_take_word(&rest), -SCENE_LEAD_MS_MAX, SCENE_LEAD_MS_MAX, &lead_ms);
    bool ends_well =
        rest.length == 0 || (text_skip(&rest, "drift=") &&
                             text_to_int(rest, -SCENE_DRIFT_PPM_MAX, SCENE_DRIFT_PPM_MAX, &drift_ppm));
    if (!has_lead || !ends_well) {
        return error_set(error, ERROR_CONFIG, "this line must look like: %s", "clock node2 100 [drift=50]");
    }
    scene->clock_drifts_ppm[card] = (int)drift_ppm;
    scene->clock_leads_ms[card] = (int)lead_ms;
    return 0;
}

static int read_later(struct scene *scene, struct text rest, struct error *error)
{
    int64_t start_ms;

    if (!text_to_int(rest, 0, SCENE_LEAD_MS_MAX, &start_ms)) {
        return error_set(error, ERROR_CONFIG, "this line must look like: %s", "later 2500");
    }
    scene->start_ms = (int)start_ms;
    return 0;
}

static int read_seed(struct scene *scene, struct text rest, struct error *error)
{
    int64_t seed;

    if (!text_to_int(rest, 0, UINT32_MAX, &seed)) {
        return error_set(error, ERROR_CONFIG, "this line must look like: %s", "seed 7");
    }
    scene->seed = (uint32_t)seed;
    return 0;
}

static int read_quorum(struct scene *scene, struct text rest, struct error *error)
{
    if (text_is_caseless(rest, "majority")) {
        scene->quorum = "majority";
    } else if (text_is_caseless(rest, "none")) {
        scene->quorum = "none";
    } else {
        return error_set(error, ERROR_CONFIG, "this line must be \"quorum majority\" or \"quorum none\"");
    }
    return 0;
}

static int read_title(struct scene *scene, struct text rest, struct error *error)
{
    return cue_read_phrase(rest, &scene->title, error);
}

static int read_rule(struct scene *scene, struct text rest, struct error *error)
{
    return cue_copy(scene->rule, sizeof scene->rule, rest, error);
}

static int read_replaces(struct scene *scene, struct text rest, struct error *error)
{
    return cue_copy(scene->replaces, sizeof scene->replaces, rest, error);
}

static int read_version(struct scene *scene, struct text rest, struct error *error)
{
    struct text numbers = rest;
    int64_t number;

    for (int i = 0; i < 3; i++) {
        if (!text_to_int(i < 2 ? text_take(&numbers, '.') : numbers, 0, INT32_MAX, &number)) {
            return cue_show_example(error, "version 2.1.0");
        }
    }
    return cue_copy(scene->version, sizeof scene->version, rest, error);
}

static int read_algorithm(struct scene *scene, struct text rest, struct error *error)
{
    return cue_copy(scene->algorithm, sizeof scene->algorithm, rest, error);
}

static int read_level(struct scene *scene, struct text rest, struct error *error)
{
    return cue_copy(scene->level, sizeof scene->level, rest, error);
}

typedef int head_reader(struct scene *scene, struct text rest, struct error *error);

/* Returns nullptr if no line of the head starts with that word here. */
static head_reader *find_head_reader(const struct scene *scene, struct text word)
{
    bool has_subject = scene->card_count > 0;
    bool is_exercise = has_subject && scene_is_exercise(scene);
    const struct {
        const char *word;
        head_reader *read;
        bool is_allowed;
    } lines[] = {
        {"title", read_title, true},
        {"part", read_part, !has_subject},
        {"rule", read_rule, !is_exercise},
        {"replaces", read_replaces, !is_exercise},
        {"version", read_version, !is_exercise},
        {"quorum", read_quorum, scene_is_chat(scene) && scene->steps == 0},
        {"exercise", read_exercise, !has_subject},
        {"algorithm", read_algorithm, is_exercise},
        {"level", read_level, is_exercise},
        {"program", read_program, is_exercise},
        {"given", read_given, is_exercise},
        {"clock", read_clock, is_exercise},
        {"later", read_later, is_exercise},
        {"seed", read_seed, is_exercise},
    };

    for (size_t i = 0; i < COUNT_OF(lines); i++) {
        if (lines[i].is_allowed && text_is_caseless(word, lines[i].word)) {
            return lines[i].read;
        }
    }
    return nullptr;
}

/* ---- the steps ---- */

static int read_line(struct scene *scene, struct text line, unsigned number, struct error *error)
{
    struct text rest = line;
    struct text first = typed_take_word(&rest);
    head_reader *read_head = find_head_reader(scene, first);
    bool is_step = text_is_caseless(first, "step");
    struct cue cue = {.verb = CUE_STEP};

    if (line.length == 0 || line.bytes[0] == '#') {
        return 0;
    }
    if (cue_check_characters(line, error) != 0) {
        return error->code;
    }
    if (read_head != nullptr) {
        return read_head(scene, rest, error);
    }
    if (scene->card_count == 0 || (scene->steps == 0 && !is_step)) {
        return refuse_beginning(error);
    }
    int code;
    if (is_step) {
        scene->steps++;
        code = cue_read_phrase(rest, &cue.phrase, error);
    } else {
        code = scene_parse_action(scene, line, &cue, error);
    }
    if (code == 0) {
        cue.line = number;
        cue.rank = cue.id; /* a file cannot know the ids of the board, so its @2 counts the matches */
        cue.id = 0;
        *memory_add(scene->cues, scene->count, scene->capacity) = cue;
    }
    return code;
}

static bool has_valid_answers(const struct cue *ask, const struct cue *end)
{
    int count = 0;
    int right = 0;

    for (const struct cue *cue = ask + 1; cue < end && cue->verb == CUE_ANSWER; cue++) {
        count++;
        right += cue->is_right;
    }
    return count >= 2 && count <= SCENE_ANSWERS_MAX && right == 1;
}

/* Reports the lines that are valid alone, but not in their place. */
static void check_sequence(const struct scene *scene, struct buffer *mistakes)
{
    bool killed[SCENE_CARDS_MAX] = {false};
    bool holds = scene_is_exercise(scene); /* an exercise holds all messages */

    for (size_t i = 0; i < scene->count; i++) {
        const struct cue *cue = &scene->cues[i];
        struct error error = {};
        if (cue->verb == CUE_HOLD) {
            holds = cue->text[0] != '\0';
        } else if ((cue_moves_message(cue) || cue->verb == CUE_TIME) && !holds) {
            error_set(&error, ERROR_CONFIG, "this action needs an earlier hold");
        } else if ((cue->verb == CUE_KILL || cue->verb == CUE_START) && !scene_is_exercise(scene)) {
            if (killed[cue->card] == (cue->verb == CUE_KILL)) {
                error_set(&error, ERROR_CONFIG, "kill and start must alternate, beginning with kill");
            }
            killed[cue->card] = cue->verb == CUE_KILL;
        } else if (cue_asks_in_words(cue) && !has_valid_answers(cue, scene->cues + scene->count)) {
            error_set(&error, ERROR_CONFIG, "a question needs 2 to %d answers, one of them marked with *",
                      SCENE_ANSWERS_MAX);
        } else if (cue->verb == CUE_ANSWER && cue[-1].verb != CUE_ANSWER && !cue_asks_in_words(&cue[-1])) {
            error_set(&error, ERROR_CONFIG, "an answer must follow a question in words");
        }
        if (error.code != ERROR_NONE) {
            buffer_add_format(mistakes, "%s:%u: %s\n", scene->path, cue->line, error.words);
        }
    }
}

/* ---- the file ---- */

bool scene_parse(struct scene *scene, const char *path, struct text text, struct buffer *mistakes)
{
    struct error error = {};

    *scene = (struct scene){.path = memory_copy_text(path, strlen(path))};
    text = typed_without_mark(text);
    for (unsigned number = 1; text.length > 0; number++) {
        struct text line = text_take(&text, '\n');
        int code = text_skip(&line, "|") ? read_source_line(scene, line, &error)
                                         : read_line(scene, typed_trim(line), number, &error);
        if (code == 0) {
            continue;
        }
        buffer_add_format(mistakes, "%s:%u: %s\n", path, number, error.words);
        if (scene->card_count == 0) {
            break; /* without known processes, no further line can be checked */
        }
    }
    if (mistakes->length > 0) {
        return false;
    }
    if (scene->steps == 0 || scene->title.english[0] == '\0') {
        refuse_beginning(&error);
        buffer_add_format(mistakes, "%s:1: %s\n", path, error.words);
    } else if (scene_is_exercise(scene) && scene->program_count == 0) {
        error_set(&error, ERROR_CONFIG, "an exercise needs a line such as: program raft.py");
        buffer_add_format(mistakes, "%s:1: %s\n", path, error.words);
    }
    check_sequence(scene, mistakes);
    return mistakes->length == 0;
}

const char *scene_subject(const struct scene *scene)
{
    return scene_is_exercise(scene) ? path_name(scene->exercise) : scene->plan->name;
}

char *scene_locate(const struct scene *scene, const char *name, char path[PATH_MAX])
{
    const char *slash = strrchr(scene->path, '/');
    bool is_relative = name[0] != '/' && slash != nullptr && !scene->is_free_play;
    int folder_length = is_relative ? (int)(slash + 1 - scene->path) : 0;

    return path_format(path, "%.*s%s", folder_length, scene->path, name);
}

void scene_free(struct scene *scene)
{
    for (size_t i = 0; i < scene->program_count; i++) {
        free(scene->programs[i].name);
        buffer_free(&scene->programs[i].text);
    }
    free(scene->path);
    free(scene->cues);
}

/* ---- phrases ---- */

const char *phrase_choose(const struct phrase *phrase)
{
    return words_are_portuguese() ? phrase->portuguese : phrase->english;
}

cJSON *phrase_describe(const struct phrase *phrase)
{
    cJSON *object = cJSON_CreateObject();

    cJSON_AddStringToObject(object, "en", phrase->english);
    cJSON_AddStringToObject(object, "pt", phrase->portuguese);
    return object;
}

#include "lab/live/cast.h"

#include "common/base/words.h"
#include "lab/seam/course.h"

#define DIAGRAM_EVENTS 120 /* a longer scene shows its end */

static void add_verdict(struct cast *cast, const char *language)
{
    cJSON *object = cJSON_AddObjectToObject(cast->verdict, language);
    struct cast_verdict verdict = {0};

    verdict.kept = cJSON_AddArrayToObject(object, "kept");
    verdict.violated = cJSON_AddArrayToObject(object, "violated");
    verdict.blocked = cJSON_AddArrayToObject(object, "blocked");
    cast->kind->judge(cast, &verdict);
    cJSON_AddStringToObject(object, "sentence", buffer_string(&verdict.sentence));
    cast->is_violated = cJSON_GetArraySize(verdict.violated) > 0;
    buffer_free(&cast->violated);
    cast->violated = verdict.names;
    buffer_free(&verdict.sentence);
}

static void update_verdict(struct cast *cast)
{
    bool was_portuguese = words_use_portuguese(false);

    cJSON_Delete(cast->verdict);
    cast->verdict = cJSON_CreateObject();
    add_verdict(cast, "en");
    words_use_portuguese(true);
    add_verdict(cast, "pt");
    words_use_portuguese(was_portuguese);
    cast->judged = cast->board.changes;
}

static void add_diagram(struct cast *cast, cJSON *object, const char *language)
{
    struct diagram diagram = {.events_max = DIAGRAM_EVENTS};
    struct buffer html = {0};

    for (int card = 0; card < cast->scene->card_count; card++) {
        diagram_add_process(&diagram, cast->scene->cards[card].name);
    }
    cast->kind->draw(cast, &diagram);
    diagram_write_html(&diagram, _("Sequence diagram"), &html);
    cJSON_AddStringToObject(object, language, buffer_string(&html));
    buffer_free(&html);
    diagram_free(&diagram);
}

static void update_diagram(struct cast *cast)
{
    bool was_portuguese = words_use_portuguese(false);
    cJSON *object = cJSON_CreateObject();

    add_diagram(cast, object, "en");
    words_use_portuguese(true);
    add_diagram(cast, object, "pt");
    words_use_portuguese(was_portuguese);
    buffer_clear(&cast->diagram);
    document_write(&cast->diagram, object);
}

void cast_turn(struct cast *cast)
{
    run_host_turn(cast->host, RUN_HOST_TURN_MS);
    if (cast->processes != NULL) {
        cast->is_quiet = cast->kind->look(cast);
        if (cast->seen != cast->board.changes) {
            cast->seen = cast->board.changes;
            cast->changed_ms = cast->host->time_ms;
            cast->is_quiet = false;
            update_diagram(cast);
        } else if (!cast_is_settled(cast) && cast->is_quiet) {
            update_verdict(cast);
            update_diagram(cast);
        }
    }
    cast->on_turn(cast);
}

void cast_begin(struct cast *cast)
{
    cast->deadline_ms = cast->host->time_ms + 1000 * (uint64_t)cast->patience_s;
}

bool cast_wait_more(struct cast *cast)
{
    cast_turn(cast);
    return cast->host->interrupts == 0 && cast->host->time_ms < cast->deadline_ms;
}

bool cast_settle(struct cast *cast)
{
    cast->board.changes++;
    while (!cast_is_settled(cast) && cast_wait_more(cast)) {
    }
    return cast->host->interrupts == 0;
}

bool cast_open(struct cast *cast)
{
    cast->kind = scene_is_exercise(cast->scene) ? course_cast() : &part_cast;
    cast->board.scene = cast->scene;
    cast_turn(cast); /* the page shows that the scene is starting */
    cast_begin(cast);
    if (!cast->kind->open(cast)) {
        return false;
    }
    return cast_settle(cast);
}

void cast_describe(struct cast *cast, cJSON *state)
{
    cJSON_AddStringToObject(state, "hold", cast->hold);
    document_add(state, "verdict", cJSON_Duplicate(cast->verdict, true));
    board_describe(&cast->board, state);
    cast->kind->describe(cast, state);
}

void cast_close(struct cast *cast)
{
    if (cast->processes != NULL) {
        cast->kind->close(cast);
    }
    board_free(&cast->board);
    cJSON_Delete(cast->verdict);
    buffer_free(&cast->violated);
    buffer_free(&cast->diagram);
}

#include "lab/show/live/backend.h"

#include "common/base/words.h"
#include "lab/bridge/course.h"

#define DIAGRAM_EVENTS 120 /* a longer scene shows its end */

/* The judge looks at the present, where a later write or a kill can hide a violation. So "earlier" keeps the
 * latest verdict that had one. */
static void keep_violation(cJSON *verdict, const cJSON *previous)
{
    bool was_violated = cJSON_GetArraySize(document_member(previous, "violated")) > 0;
    const cJSON *earlier = was_violated ? previous : document_member(previous, "earlier");

    if (earlier != nullptr) {
        document_add(verdict, "earlier", cJSON_Duplicate(earlier, true));
    }
}

static void add_verdict(struct backend *backend, const char *language, const cJSON *previous)
{
    cJSON *object = cJSON_AddObjectToObject(backend->verdict, language);
    struct backend_verdict verdict = {};

    verdict.kept = cJSON_AddArrayToObject(object, "kept");
    verdict.violated = cJSON_AddArrayToObject(object, "violated");
    verdict.blocked = cJSON_AddArrayToObject(object, "blocked");
    backend->kind->judge(backend, &verdict);
    cJSON_AddStringToObject(object, "sentence", buffer_string(&verdict.sentence));
    backend->is_violated = cJSON_GetArraySize(verdict.violated) > 0;
    if (!backend->is_violated) {
        keep_violation(object, document_member(previous, language));
    }
    buffer_free(&backend->violated);
    backend->violated = verdict.names;
    buffer_free(&verdict.sentence);
}

static void update_verdict(struct backend *backend)
{
    bool was_portuguese = words_use_portuguese(false);
    cJSON *previous = backend->verdict;

    backend->verdict = cJSON_CreateObject();
    add_verdict(backend, "en", previous);
    words_use_portuguese(true);
    add_verdict(backend, "pt", previous);
    words_use_portuguese(was_portuguese);
    cJSON_Delete(previous);
    backend->judged = backend->board.changes;
}

static void add_diagram(struct backend *backend, cJSON *object, const char *language)
{
    struct diagram diagram = {.events_max = DIAGRAM_EVENTS};
    struct buffer html = {};

    for (int card = 0; card < backend->scene->card_count; card++) {
        diagram_add_process(&diagram, backend->scene->cards[card].name);
    }
    backend->kind->draw(backend, &diagram);
    diagram_write_html(&diagram, _("Sequence diagram"), &html);
    cJSON_AddStringToObject(object, language, buffer_string(&html));
    buffer_free(&html);
    diagram_free(&diagram);
}

static void update_diagram(struct backend *backend)
{
    bool was_portuguese = words_use_portuguese(false);
    cJSON *object = cJSON_CreateObject();

    add_diagram(backend, object, "en");
    words_use_portuguese(true);
    add_diagram(backend, object, "pt");
    words_use_portuguese(was_portuguese);
    buffer_clear(&backend->diagram);
    document_write(&backend->diagram, object);
}

void backend_turn(struct backend *backend)
{
    run_host_turn(backend->host, RUN_HOST_TURN_MS);
    if (backend->processes != nullptr) {
        backend->is_quiet = backend->kind->look(backend);
        if (backend->seen != backend->board.changes) {
            backend->seen = backend->board.changes;
            backend->changed_ms = backend->host->time_ms;
            backend->is_quiet = false;
            update_diagram(backend);
        } else if (!backend_is_settled(backend) && backend->is_quiet) {
            update_verdict(backend);
            update_diagram(backend);
        }
    }
    backend->on_turn(backend);
}

void backend_begin(struct backend *backend)
{
    backend->deadline_ms = backend->host->time_ms + 1000 * (uint64_t)backend->timeout_s;
}

bool backend_wait_more(struct backend *backend)
{
    backend_turn(backend);
    return backend->host->interrupts == 0 && backend->host->time_ms < backend->deadline_ms;
}

bool backend_settle(struct backend *backend)
{
    backend->board.changes++;
    while (!backend_is_settled(backend) && backend_wait_more(backend)) {
    }
    return backend->host->interrupts == 0;
}

bool backend_open(struct backend *backend)
{
    backend->kind = scene_is_exercise(backend->scene) ? course_backend() : &part_backend;
    backend->board.scene = backend->scene;
    backend_turn(backend); /* the page shows that the scene is starting */
    backend_begin(backend);
    if (!backend->kind->open(backend)) {
        return false;
    }
    return backend_settle(backend);
}

void backend_describe(struct backend *backend, cJSON *state)
{
    cJSON_AddStringToObject(state, "hold", backend->hold);
    document_add(state, "verdict", cJSON_Duplicate(backend->verdict, true));
    cJSON_AddBoolToObject(state, "settled", backend_is_settled(backend));
    board_describe(&backend->board, state);
    backend->kind->describe(backend, state);
}

void backend_close(struct backend *backend)
{
    if (backend->processes != nullptr) {
        backend->kind->close(backend);
    }
    board_free(&backend->board);
    cJSON_Delete(backend->verdict);
    buffer_free(&backend->violated);
    buffer_free(&backend->diagram);
}

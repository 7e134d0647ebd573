/* The output of a search, as text or as JSON. */
#include "lab/try/cluster_search/search.h"

#include "common/base/random.h"
#include "common/config.h"
#include "common/system/file.h"
#include "common/system/path.h"
#include "lab/base/program_image.h"
#include "lab/base/wrap.h"

#include <inttypes.h>
#include <stdlib.h>

#define TITLE_WIDTH 26 /* columns */

const char *cluster_saved_path(const struct cluster_search *search, const char *name, const char *extension)
{
    static char path[PATH_MAX];

    return path_format(path, "%s.found/%s%s", search->program, name, extension);
}

const char *cluster_own_path(const struct cluster_search *search, const char *name, const char *extension)
{
    char rule[PATH_MAX];

    if (!search->limits->repeats_saved || realpath(search->rule, rule) == nullptr) {
        return cluster_saved_path(search, name, extension);
    }
    return cluster_saved_path(search, STRING_OF("%s.%016" PRIx64, name, random_hash(text_of(rule))),
                              extension);
}

const char *cluster_scene_obstacle(const struct cluster_search *search, unsigned property)
{
    if (search->sum.of[property].smallest.stage > 0) {
        return _("lab live cannot repeat the faults and the timing of this run");
    }
    bool is_visible = (search->engine->scene_properties & 1U << property) != 0;
    return is_visible ? nullptr : _("lab live cannot show this violation");
}

/* Prefers the earlier stage, and then the shorter trace. Traces that are shown in full count as equal. */
static bool is_clearer(const struct property_result *result, const struct property_result *than)
{
    if (result->smallest.stage != than->smallest.stage) {
        return result->smallest.stage < than->smallest.stage;
    }
    return than->length > RECORDER_TRACE_LINES && result->length < than->length;
}

unsigned cluster_find_shown(const struct cluster_search *search)
{
    unsigned shown = CLUSTER_PROPERTIES;

    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        const struct property_result *result = &search->sum.of[p];
        if (result->counts.broken > 0 && search->limits->saves_only_first) {
            return p;
        }
        if (result->counts.broken > 0 &&
            (shown == CLUSTER_PROPERTIES || is_clearer(result, &search->sum.of[shown]))) {
            shown = p;
        }
    }
    return shown;
}

/* ---- the pieces that `lab try PART --short` also prints ---- */

void cluster_print_held(struct try_counts counts)
{
    printf(_("held in %" PRIu64 " runs"), counts.held);
    putchar('\n');
}

void cluster_print_command(FILE *out, const char *label, const char *options)
{
    fprintf(out, "  %s%s %s\n", label, config_text(TRY_WORDS_VARIABLE, "lab try"), options);
}

void cluster_print_smallest(struct screen *screen, const struct cluster_search *search, unsigned property,
                            const char *title, const char *legend, const char *again)
{
    const struct property_result *result = &search->sum.of[property];
    const char *name = search->task->properties[property].name;
    struct buffer finding = {};
    FILE *out = screen->out;

    wrap_paragraph(&finding, "  ✗ ", STRING_OF("%s.", result->finding));
    fprintf(out, _("\n  The smallest run found that breaks \"%s\":\n"), title);
    screen->steps.start = screen_offset(screen);
    fputs(result->trace, out);
    screen->steps.end = screen_offset(screen);
    fprintf(out, "%s\n", buffer_string(&finding));
    buffer_free(&finding);
    if (legend != nullptr) {
        screen->details.start = screen_offset(screen);
        fprintf(out, "  %s\n", legend);
        screen->details.end = screen_offset(screen);
    }
    cluster_print_command(out, _("All steps: "), again);
    fprintf(out, _("  Report:    %s\n"), cluster_saved_path(search, name, ".html"));
}

void cluster_add_smallest(const struct cluster_search *search, unsigned property, cJSON *item)
{
    const struct property_result *result = &search->sum.of[property];
    const char *name = search->task->properties[property].name;

    cJSON_AddStringToObject(item, "story", result->finding);
    cJSON_AddStringToObject(item, "run", result->trace);
    cJSON_AddStringToObject(item, "picture", cluster_saved_path(search, name, ".html"));
    if (cluster_scene_obstacle(search, property) == nullptr) {
        cJSON_AddStringToObject(item, "scene", cluster_saved_path(search, name, ".scene"));
    }
}

/* ---- Paxos and the chat ---- */

static void print_violation(const struct cluster_search *search, unsigned property)
{
    const struct cluster_property *about = &search->task->properties[property];
    const char *lab = config_text(TRY_LAB_VARIABLE, "lab");
    const char *legend = search->engine->legend != nullptr ? _(search->engine->legend) : nullptr;

    cluster_print_smallest(&(struct screen){.out = stdout}, search, property, _(about->title), legend,
                           STRING_OF("--again %s", about->name));
    if (cluster_scene_obstacle(search, property) == nullptr) {
        struct buffer scene = {};
        argument_quote(cluster_saved_path(search, about->name, ".scene"), &scene);
        printf(_("  Scene:     %s live %s\n"), program_lab_for_live(lab), buffer_string(&scene));
        buffer_free(&scene);
    } else {
        printf(_("  No scene:  %s\n"), cluster_scene_obstacle(search, property));
    }
}

void cluster_print_text(const struct cluster_search *search)
{
    static const char *const marks[] = {"✓", "✗", "?"};

    printf(_("\n  %s: %" PRIu64 " runs with crashes, delays and lost messages\n\n"),
           search->rule[0] != '\0' ? search->rule : search->task->name, search->sum.runs);
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        struct try_counts counts = search->sum.of[p].counts;
        const char *title = _(search->task->properties[p].title);
        printf("  %s %s%*s", marks[try_outcome(counts)], title, TITLE_WIDTH - (int)text_width(text_of(title)),
               "");
        if (counts.broken > 0) {
            printf(_("broken in %" PRIu64 " of %" PRIu64 " runs"), counts.broken,
                   counts.broken + counts.held);
            putchar('\n');
        } else {
            cluster_print_held(counts);
        }
    }
    if (cluster_find_shown(search) < CLUSTER_PROPERTIES) {
        print_violation(search, cluster_find_shown(search));
    }
    putchar('\n');
}

void cluster_print_json(const struct cluster_search *search)
{
    cJSON *document = cJSON_CreateObject();

    cJSON_AddStringToObject(document, "part", search->task->name);
    document_add_unsigned(document, "runs", search->sum.runs);
    cJSON *guarantees = cJSON_AddObjectToObject(document, "guarantees");
    for (unsigned p = 0; p < CLUSTER_PROPERTIES; p++) {
        const struct property_result *result = &search->sum.of[p];
        const char *name = search->task->properties[p].name;
        cJSON *item = try_add_counts(guarantees, name, true, result->counts);
        if (result->counts.broken > 0) {
            cluster_add_smallest(search, p, item);
        }
    }
    document_print(stdout, document);
}

#include "course/grade/results/class_record.h"

#include "common/json/document.h"
#include "course/grade/base/files.h"
#include "course/grade/task/rubric_levels.h"
#include "lab/base/encoding.h"

#include <inttypes.h>
#include <stdlib.h>

/* Versions before 1.2.0 graded only rules. */
static enum interface interface_in(const cJSON *json)
{
    enum interface interface = interface_find(document_string(json, "interface"));

    return interface != INTERFACES ? interface : INTERFACE_RULE;
}

enum interface class_record_interface(const char *out, const char *task)
{
    char *text = utf8_from_file(PATH_OF("%s/class.json", out));
    cJSON *json = cJSON_Parse(text);
    bool is_same_task = text_is(document_text(json, "task"), task);
    enum interface interface = is_same_task ? interface_in(json) : INTERFACES;

    cJSON_Delete(json);
    free(text);
    return interface;
}

static const char *describe_ladder(const struct grading *grading)
{
    struct buffer text = {};

    for (int i = 0; grading->interface == INTERFACE_NODE && i < grading->exercise.level_count; i++) {
        const struct exercise_level *level = &grading->exercise.levels[i];
        buffer_add_format(&text, "%s%s %d %u", i > 0 ? ", " : "", level->key, level->points, level->needed);
    }
    return symbol_take(&text)->string;
}

void class_record_compare_ladders(struct class_record *record, const struct grading *grading)
{
    record->ladder = describe_ladder(grading);
    record->has_other_ladder =
        record->earlier_ladder != nullptr && strcmp(record->earlier_ladder, record->ladder) != 0;
}

void class_record_load(struct class_record *record, const struct grading *grading)
{
    char *text = utf8_from_file(PATH_OF("%s/class.json", grading->out));

    *record = (struct class_record){.json = cJSON_Parse(text)};
    free(text);
    bool is_same_task = text_is(document_text(record->json, "task"), grading->task.name) &&
                        interface_in(record->json) == grading->interface;
    if (record->json != nullptr && !is_same_task) {
        snprintf(record->other_task, sizeof record->other_task, "%.60s (%s)",
                 document_string_or(record->json, "task", "?"), interface_name(interface_in(record->json)));
    }
    if (is_same_task) {
        record->earlier_ladder = symbol_of(document_text(record->json, "ladder"))->string;
    }
    if (!is_same_task || document_string_or(record->json, "submissions", nullptr) == nullptr) {
        class_record_free(record);
    }
    record->submissions = document_string_or(record->json, "submissions", nullptr);
    path_format(record->points, "%s/class-points.txt", grading->out);
    path_format(record->level_copies, "%s/" LEVEL_COPIES, grading->out);
}

void class_record_free(struct class_record *record)
{
    cJSON_Delete(record->json);
    record->json = nullptr;
}

bool class_record_lacks_algorithm(const struct class_record *record, const struct grading *grading)
{
    if (record->json != nullptr) {
        return rubric_find_algorithm(record->points) == nullptr;
    }
    /* Single submissions leave no file of points. */
    return text_is(text_of(record->earlier_ladder), describe_ladder(grading));
}

bool class_record_is_outdated(const struct class_record *record, const struct grading *grading)
{
    struct rubric rubric = grading->rubric;

    return record->json != nullptr && record->has_other_ladder &&
           rubric_read(&rubric, record->points, nullptr) == 0 && rubric.default_points > 0;
}

void class_record_inherit(const struct class_record *record, struct grading *grading)
{
    struct grade_options *options = &grading->options;

    grading->rubric.copies = record->level_copies;
    if (options->points == nullptr) {
        options->points = record->points;
    }
    if (options->due == nullptr) {
        options->due = document_string_or(record->json, "due", nullptr);
    }
    if (options->solution == nullptr) { /* it was checked with the class */
        options->solution = "none";
    }
    if (options->skeleton == nullptr) {
        options->skeleton = document_string_or(record->json, "skeleton", nullptr);
    }
    if (options->seed == 0) {
        text_to_int(document_text(record->json, "seed"), 1, INT64_MAX, &options->seed);
    }
}

int class_record_students(const struct class_record *record, struct student_list *list, struct error *error)
{
    const cJSON *table = document_member(record->json, "students");

    if (!cJSON_IsArray(table)) {
        return 0;
    }
    return student_list_load(list, "class.json", cJSON_Duplicate(table, true), error);
}

static cJSON *start_record(const struct class_record *record, const struct grading *grading)
{
    cJSON *json = cJSON_CreateObject();

    cJSON_AddStringToObject(json, "task", grading->task.name);
    cJSON_AddStringToObject(json, "interface", interface_name(grading->interface));
    if (record->ladder[0] != '\0') {
        cJSON_AddStringToObject(json, "ladder", record->ladder);
    }
    return json;
}

/* Deletes `json`. Only the teacher may read class.json, because it contains the seed. */
static int write_record(const struct grading *grading, cJSON *json, struct error *error)
{
    struct buffer text = {};

    document_write(&text, json);
    int code = path_replace(PATH_OF("%s/class.json", grading->out), buffer_text(&text), 0600, error);
    buffer_free(&text);
    return code;
}

int class_record_claim(const struct class_record *record, const struct grading *grading, struct error *error)
{
    if (path_exists(PATH_OF("%s/class.json", grading->out))) {
        return 0;
    }
    return write_record(grading, start_record(record, grading), error);
}

int class_record_save(const struct class_record *record, const struct grading *grading,
                      const struct student_list *list, struct error *error)
{
    const struct grade_options *options = &grading->options;
    cJSON *json = start_record(record, grading);
    char skeleton[PATH_MAX];

    cJSON_AddStringToObject(json, "submissions", grading->submissions);
    cJSON_AddStringToObject(json, "seed", STRING_OF("%" PRId64, options->seed));
    if (options->due != nullptr) {
        cJSON_AddStringToObject(json, "due", options->due);
    }
    if (options->skeleton != nullptr && realpath(options->skeleton, skeleton) != nullptr) {
        cJSON_AddStringToObject(json, "skeleton", skeleton);
    }
    if (list->table != nullptr) {
        cJSON_AddItemReferenceToObject(json, "students", list->table);
    }
    if (write_record(grading, json, error) != 0 || grading_save_seed(grading, error) != 0 ||
        rubric_copy_level_files(&grading->rubric, record->level_copies, error) != 0) {
        return ERROR_FILE;
    }
    return rubric_write(&grading->rubric, record->points, error);
}

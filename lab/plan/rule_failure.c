#include "lab/plan/rule_failure.h"

#include "common/json/json.h"
#include "common/system/file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define EVENTS_MAX (1024 * 1024) /* bytes */

void rule_failure_record(struct text place, const char *problem)
{
    const char *path = secure_getenv(RULE_FAILURE_VARIABLE); /* a simulated node has another getenv */
    int file = path != nullptr ? open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666) : -1;
    struct buffer event = {};

    if (file < 0) {
        return;
    }
    json_add_string(&event, "{\"at\":", place);
    json_add_string(&event, ",\"problem\":", text_of(problem));
    buffer_add_string(&event, "}\n");
    (void)file_write(file, buffer_text(&event));
    close(file);
    buffer_free(&event);
}

static void keep_first(const struct json_object *event, const char *name, char *out, size_t size)
{
    const struct json_member *member = json_object_value(event, name);

    if (out[0] == '\0' && member != nullptr) {
        text_copy(out, size, text_cut(member->text, size - 1));
    }
}

bool rule_failure_read(const char *path, struct error *error)
{
    struct buffer lines = {};
    struct json_object event = {};
    char place[80] = "";
    char problem[230] = "";

    file_read(path, EVENTS_MAX, &lines);
    for (struct text rest = buffer_text(&lines); rest.length > 0;) {
        json_object_read(&event, text_take(&rest, '\n'), nullptr);
        keep_first(&event, "at", place, sizeof place);
        keep_first(&event, "problem", problem, sizeof problem);
    }
    json_object_free(&event);
    buffer_free(&lines);
    if (place[0] == '\0' && problem[0] == '\0') {
        return false;
    }
    if (problem[0] == '\0') {
        error_set(error, ERROR_PROCESS, "%s: the rule crashes here, or does not return", place);
    } else if (place[0] == '\0') {
        error_set(error, ERROR_PROCESS, "%s", problem);
    } else {
        error_set(error, ERROR_PROCESS, "%s: %s", place, problem);
    }
    return true;
}

bool rule_failure_find(const char *run_folder, unsigned node_count, struct error *error)
{
    for (unsigned node = 1; node <= node_count; node++) {
        if (rule_failure_read(PATH_OF("%s/node%u" RULE_FAILURE_EXTENSION, run_folder, node), error)) {
            return true;
        }
    }
    return false;
}

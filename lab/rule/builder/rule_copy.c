#include "lab/rule/builder/rule_copy.h"

#include "common/system/directory.h"
#include "lab/base/encoding.h"
#include "lab/sim/order_search/try.h"

#include <stdlib.h>

#define SOURCE_MAX (1024 * 1024)

/* An exercise's file has only some functions of the rule. The rule's other functions include it. */
static bool copy_own_rule(const struct task *task, const char *replaced, const char *path, const char *copy)
{
    bool is_partial = task->cluster != NULL && task->is_exercise;
    char name[PATH_MAX];
    struct buffer text = {0};

    path_format(name, "%s%s", is_partial ? "own_" : "", replaced);
    bool is_copied = file_read(path, SOURCE_MAX, &text) == 0 &&
                     file_replace(PATH_OF("%s/%s", copy, name), buffer_text(&text), 0666) == 0;
    if (is_copied && is_partial) {
        buffer_clear(&text);
        cluster_task_source(task->cluster, task->top, name, &text);
        is_copied = file_replace(PATH_OF("%s/%s", copy, replaced), buffer_text(&text), 0666) == 0;
    }
    buffer_free(&text);
    return is_copied;
}

static bool copy_rules(const struct task *task, const char *replaced, const char *path, const char *copy)
{
    const char *rules = PATH_OF("%s/%s", task->top, task->folder);

    if (path == NULL) {
        return directory_copy(rules, "*.[ch]", copy);
    }
    /* The file may include headers from its folder. The task's own headers replace their namesakes. */
    const char *own_folder = PATH_OF("%.*s.", (int)(basename(path) - path), path);
    return directory_copy(own_folder, "*.h", copy) && directory_copy(rules, "*.[ch]", copy) &&
           copy_own_rule(task, replaced, path, copy);
}

void rule_copy_make(const struct task *task, const char *replaced, const char *path, const char *program)
{
    const char *copy = PATH_OF("%s.rules", program);

    if (directory_remove(copy, NULL) == 0 && copy_rules(task, replaced, path, copy)) {
        setenv(TRY_COPY_VARIABLE, copy, 1);
    }
}

bool rule_copy_as_utf8(const char *path, const char *folder)
{
    char *text = utf8_from_file(path);
    bool copied =
        text != NULL && file_replace(PATH_OF("%s/%s", folder, basename(path)), text_of(text), 0666) == 0;

    free(text);
    return copied;
}

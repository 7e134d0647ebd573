#include "lab/try/builder/rule_copy.h"

#include "common/base/typed.h"
#include "common/system/directory.h"
#include "lab/base/source_paths.h"
#include "lab/plan/run_programs.h"
#include "lab/try/builder/shipped_rules.h"
#include "lab/try/order_search/try.h"
#include "lab/try/rule/tried_code.h"

#include <dirent.h>
#include <fnmatch.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <unistd.h>

#define SOURCE_MAX (1024 * 1024)

/* Appends the hash by which shipped_rules.h and RELEASED_RULES know a text. It ignores the byte order mark
 * and the carriage returns that an editor on Windows may add. */
static void add_hash(struct buffer *out, const struct buffer *text)
{
    unsigned char hash[SHA256_DIGEST_LENGTH];
    struct text rest = typed_without_mark(buffer_text(text));
    struct buffer plain = {};

    while (rest.length > 0) {
        if (text_skip(&rest, "\r\n")) {
            buffer_add_char(&plain, '\n');
        } else {
            buffer_add_char(&plain, *rest.bytes++);
            rest.length--;
        }
    }
    SHA256((const unsigned char *)plain.bytes, plain.length, hash);
    buffer_free(&plain);
    for (size_t i = 0; i < SHIPPED_HASH_BYTES; i++) {
        buffer_add_format(out, "%02x", hash[i]);
    }
}

/* True if the file has the text that this version ships under its name, in the task's folder. */
static bool is_shipped(const struct task *task, const char *name, const char *path)
{
    struct buffer text = {};
    struct buffer line = {};
    bool is_listed = false;

    if (file_read(path, SOURCE_MAX, &text) == 0) {
        add_hash(&line, &text);
        buffer_add_format(&line, " %s/%s", task->folder, name);
    }
    for (size_t i = 0; i < COUNT_OF(shipped_rules); i++) {
        is_listed |= text_is(buffer_text(&line), shipped_rules[i]);
    }
    buffer_free(&text);
    buffer_free(&line);
    return is_listed;
}

/* Calls `visit` for each file of a copy that a compiler may get. The text is nullptr if it cannot be read. */
static void visit_sources(const char *copy,
                          void (*visit)(const char *path, const struct buffer *text, void *context),
                          void *context)
{
    struct dirent **entries = nullptr;
    int count = scandir(copy, &entries, nullptr, alphasort);
    struct buffer text = {};

    for (int i = 0; i < count; i++) {
        const char *path = PATH_OF("%s/%s", copy, entries[i]->d_name);
        if (fnmatch("*.[ch]", entries[i]->d_name, 0) == 0) {
            visit(path, file_read(path, SOURCE_MAX, &text) == 0 ? &text : nullptr, context);
        }
        free(entries[i]);
    }
    free(entries);
    buffer_free(&text);
}

static void remove_if_unedited(const char *path, const struct buffer *text, void *task)
{
    if (text != nullptr && is_shipped(task, basename(path), path)) {
        unlink(path);
    }
}

/* An exercise's file has only some functions of the rule. The rule's other functions include it. */
static bool copy_own_rule(const struct task *task, const char *replaced, const char *path, const char *copy)
{
    bool is_partial = task->cluster != nullptr && task->is_exercise;
    char name[PATH_MAX];
    struct buffer text = {};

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

/* A scene's folder is flat: the files of recovery/ lie beside the others. */
static bool copy_sources(const char *rules, const char *copy)
{
    const char *recovery = PATH_OF("%s/recovery", rules);

    return directory_copy(rules, "*.[ch]", copy) &&
           (access(recovery, F_OK) != 0 || directory_copy(recovery, "*.[ch]", copy));
}

static bool copy_rules(const struct task *task, const char *replaced, const char *path, const char *copy)
{
    const char *rules = PATH_OF("%s/%s", task->top, task->folder);

    /* The file may include headers from its folder. The task's own headers replace their namesakes. */
    if (path != nullptr &&
        !directory_copy(PATH_OF("%.*s.", (int)(basename(path) - path), path), "*.h", copy)) {
        return false;
    }
    if (!copy_sources(rules, copy)) {
        return false;
    }
    visit_sources(copy, remove_if_unedited, (void *)task);
    if (path == nullptr) {
        return true;
    }
    /* An unedited rule is saved only if the scene would otherwise play an edited one of the sources. */
    bool has_edited_namesake = access(PATH_OF("%s/%s", copy, replaced), F_OK) == 0;
    if (is_shipped(task, replaced, path) && !has_edited_namesake) {
        return true;
    }
    return copy_own_rule(task, replaced, path, copy);
}

static void remember(const char *, const struct buffer *text, void *)
{
    if (text != nullptr) {
        tried_code_add(buffer_text(text));
    }
}

void rule_copy_make(const struct task *task, const char *replaced, const char *path, const char *program)
{
    const char *copy = PATH_OF("%s.rules", program);

    if (directory_remove(copy, nullptr) == 0 && copy_rules(task, replaced, path, copy)) {
        setenv(TRY_COPY_VARIABLE, copy, 1);
        visit_sources(copy, remember, nullptr);
    }
}

struct file_list {
    const char *old_rules; /* see rule_copy_list_released */
    struct arguments *items;
};

/* True if a release up to 2.0.0 shipped this text under this name, in the folder `rules`. */
static bool was_released(const char *rules, const char *name, const struct buffer *text)
{
    if (rules == nullptr || text == nullptr) {
        return false;
    }
    char sources[PATH_MAX];
    struct buffer list = {};
    struct buffer line = {};

    add_hash(&line, text);
    buffer_add_format(&line, " %s/%s\n", rules, name);
    bool is_listed = run_find_sources(sources, sizeof sources) &&
                     file_read(PATH_OF("%s/" RELEASED_RULES, sources), SOURCE_MAX, &list) == 0 &&
                     text_contains(buffer_text(&list), buffer_text(&line));
    buffer_free(&list);
    buffer_free(&line);
    return is_listed;
}

static void list_if_untried(const char *path, const struct buffer *text, void *context)
{
    const struct file_list *files = context;

    if (was_released(files->old_rules, basename(path), text)) {
        return;
    }
    if (text == nullptr || !tried_code_has(buffer_text(text))) {
        arguments_add(files->items, LIST_OF(path));
    }
}

void rule_copy_list_untried(const char *copy, const char *old_rules, struct arguments *paths)
{
    visit_sources(copy, list_if_untried, &(struct file_list){old_rules, paths});
}

static void list_if_released(const char *path, const struct buffer *text, void *context)
{
    const struct file_list *files = context;

    if (was_released(files->old_rules, basename(path), text)) {
        arguments_add(files->items, LIST_OF(basename(path)));
    }
}

void rule_copy_list_released(const char *copy, const char *old_rules, struct arguments *names)
{
    visit_sources(copy, list_if_released, &(struct file_list){old_rules, names});
}

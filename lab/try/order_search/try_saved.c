#include "lab/try/order_search/try_saved.h"

#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/try/builder/rule_copy.h"
#include "lab/try/order_search/log_trace.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

const char *saved_run_path(const struct search *search, unsigned finding, const char *file)
{
    static char path[PATH_MAX];

    return path_format(path, "%s/%s%s", search->folder, finding_name(finding), file);
}

static void save_file(struct search *search, unsigned finding, const char *name, struct buffer *content)
{
    FILE *file = fopen(saved_run_path(search, finding, name), "w");
    bool whole = file != nullptr && fwrite(content->bytes, 1, content->length, file) == content->length;

    if (file == nullptr || fclose(file) != 0 || !whole) {
        dprintf(search->warnings, "lab: %s: %s\n", saved_run_path(search, finding, name), strerror(errno));
    }
    buffer_free(content);
}

static void save_logs(struct search *search, unsigned finding)
{
    /* The value of "node" starts with `name`. Only the clients' entry lacks the closing quote. */
    static const struct {
        const char *name, *file;
    } writers[] = {{"node1\"", "/node1.jsonl"},
                   {"node2\"", "/node2.jsonl"},
                   {"node3\"", "/node3.jsonl"},
                   {"sequencer\"", "/sequencer.jsonl"},
                   {"sequencer2\"", "/sequencer2.jsonl"},
                   {"client", "/clients.jsonl"},
                   {"lab\"", "/lab.jsonl"}};
    static const char field[] = "\"node\":\"";

    for (size_t i = 0; i < COUNT_OF(writers); i++) {
        struct buffer lines = {};
        for (struct text log = search_last_log(search); log.length > 0;) {
            struct text line = text_take(&log, '\n');
            const char *node = memmem(line.bytes, line.length, field, strlen(field));
            if (node != nullptr &&
                strncmp(node + strlen(field), writers[i].name, strlen(writers[i].name)) == 0) {
                buffer_add(&lines, line.bytes, line.length + 1);
            }
        }
        if (lines.length > 0) {
            save_file(search, finding, writers[i].file, &lines);
        }
    }
}

/* False if the folder cannot be read. */
static bool is_empty(const char *path)
{
    DIR *folder = opendir(path);
    unsigned entries = 0;

    if (folder == nullptr) {
        return false;
    }
    while (readdir(folder) != nullptr) {
        entries++;
    }
    closedir(folder);
    return entries <= 2; /* "." and ".." */
}

/* A scene carries only edited rules in C. A rule in another language is not copied: the scene needs
 * --program. */
static void save_scene(struct search *search, unsigned finding)
{
    const char *copy = getenv(TRY_COPY_VARIABLE);
    bool has_rules = getenv(TRY_FILE_VARIABLE) != nullptr && (copy == nullptr || !is_empty(copy));
    struct buffer scene = {};

    bool can_play = log_trace_add_scene(search->task, finding, search_last_log(search), has_rules, &scene);
    if (can_play && has_rules) {
        can_play = copy != nullptr &&
                   directory_copy(copy, "*", saved_run_path(search, finding, "/" TRACE_RULES_FOLDER));
    }
    if (can_play) {
        save_file(search, finding, "/run.scene", &scene);
    }
    buffer_free(&scene);
}

void saved_run_write(struct search *search, unsigned finding)
{
    const struct try_run *run = &search->shared->trial.run;
    struct buffer text = {};

    directory_remove(saved_run_path(search, finding, ""), nullptr);
    directory_make(saved_run_path(search, finding, ""), "lab try", nullptr);
    buffer_add_format(&text, "seed=%" PRIu64 " commands=%u kind=%u\n", run->seed, run->commands, run->faults);
    for (const struct try_step *step = run->steps; step < run->steps + run->count; step++) {
        buffer_add_format(&text, "%u %u %u %" PRIu64 "\n", step->kind, step->process, step->item, step->seed);
    }
    save_file(search, finding, "/steps", &text);
    save_logs(search, finding);
    /* The nodes of a scene keep running, so it cannot show that a write is never sent. */
    bool may_have_scene = finding < FINDING_PROBLEM && run->faults <= TRY_LINKS &&
                          !verdict_cites_unsent_write(&search->judgement.verdicts[finding]);
    if (may_have_scene) {
        save_scene(search, finding);
    }
}

/* Reads the first line. Returns false if the task cannot make a run with these settings. */
static bool read_settings(FILE *file, const struct try_task *task, struct try_run *run)
{
    unsigned faults;

    if (fscanf(file, "seed=%" SCNu64 " commands=%u kind=%u", &run->seed, &run->commands, &faults) != 3) {
        return false;
    }
    if (run->commands > TRY_COMMANDS_MAX || faults > TRY_LIMITS) {
        return false;
    }
    run->faults = faults;
    return faults == TRY_DELAYS || (task->faults & TRY_BIT(faults)) != 0;
}

static void read_steps(FILE *file, struct try_run *run)
{
    for (run->count = 0; run->count < TRY_STEPS_MAX; run->count++) {
        struct try_step *step = &run->steps[run->count];
        if (fscanf(file, "%u %u %u %" SCNu64, &step->kind, &step->process, &step->item, &step->seed) != 4) {
            return;
        }
    }
}

bool saved_run_read(struct search *search, unsigned finding, struct try_run *run)
{
    FILE *file = fopen(saved_run_path(search, finding, "/steps"), "r");

    if (file == nullptr) {
        return false;
    }
    bool is_valid = read_settings(file, search->task, run);
    if (is_valid) {
        read_steps(file, run);
    }
    fclose(file);
    return is_valid;
}

#include "paxos/proposer/proposer_state.h"

#include "common/directory.h"
#include "common/file.h"
#include "common/words.h"
#include "paxos/wire/fields.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#define CHECKPOINTS_KEPT 5    /* older ones are deleted */
#define FILE_MAX         4096 /* bytes; a valid file has about 100 */

/* ---- whole files ---- */

static int fail(struct error *error, const char *path, const char *what, int number)
{
    error_set_because(error, ERROR_FILE, what, "%s", path);
    error_because_errno(error, number);
    return ERROR_FILE;
}

/* Replaces a file atomically. `first` is 0 except in checkpoints. */
static int write_state(const char *path, uint32_t id, uint64_t round, uint64_t first, struct error *error)
{
    struct buffer text = {0};

    buffer_add_format(&text, "{\"nodeId\":%" PRIu32 ",\"proposalNumber\":%" PRIu64, id, round);
    if (first > 0) {
        buffer_add_format(&text, ",\"firstUndecided\":%" PRIu64, first);
    }
    buffer_add_string(&text, "}\n");
    int number = file_replace(path, buffer_text(&text), 0644);
    buffer_free(&text);
    return number == 0 ? 0 : fail(error, path, N_("cannot be replaced"), number);
}

/* `first` is NULL except for checkpoints. */
static int read_state(const char *path, uint32_t id, uint64_t *round, uint64_t *first, struct error *error)
{
    struct buffer text = {0};
    struct json_object object = {0};
    struct error cause;
    uint64_t owner;
    int number = file_read(path, FILE_MAX, &text);
    int code = 0;

    if (number != 0) {
        code = fail(error, path, N_("cannot be read"), number);
    } else if (text.length == 0) {
        code = error_set(error, ERROR_FILE, "%s is not a proposer's state: it is empty", path);
    } else if (json_object_read(&object, buffer_text(&text), &cause) != 0 ||
               field_number(&object, "nodeId", id, id, &owner, &cause) != 0 ||
               field_number(&object, "proposalNumber", 0, BALLOT_ROUND_MAX, round, &cause) != 0 ||
               (first != NULL &&
                field_number(&object, "firstUndecided", 1, PAXOS_INSTANCE_MAX, first, &cause) != 0)) {
        code = error_set(error, ERROR_FILE, "%s is damaged, and was left unchanged", path);
        error_because_of(error, &cause);
    }
    json_object_free(&object);
    buffer_free(&text);
    return code;
}

/* ---- checkpoints ---- */

static void name_checkpoint(const struct proposer_state *state, uint64_t number, char path[STATE_PATH_MAX])
{
    snprintf(path, STATE_PATH_MAX, "%s/checkpoints/proposer_%" PRIu32 "_%010" PRIu64 ".json",
             state->process->folder, state->process->id, number);
}

/* Ignores other files, and a damaged checkpoint: safety does not depend on it. */
static void read_checkpoint(struct proposer_state *state, const char *name)
{
    char path[STATE_PATH_MAX];
    uint64_t number = 0;
    uint64_t round = 0;
    uint64_t first = 0;
    struct error ignored;

    if (sscanf(name, "proposer_%*u_%" SCNu64, &number) != 1 || number == 0) {
        return;
    }
    name_checkpoint(state, number, path);
    if (strcmp(strrchr(path, '/') + 1, name) != 0) {
        return;
    }
    state->checkpoint_number = number > state->checkpoint_number ? number : state->checkpoint_number;
    if (read_state(path, state->process->id, &round, &first, &ignored) == 0 && first > state->first) {
        state->first = first;
    }
}

static int read_checkpoints(struct proposer_state *state, struct error *error)
{
    char path[STATE_PATH_MAX];

    snprintf(path, STATE_PATH_MAX, "%s/checkpoints", state->process->folder);
    int code = directory_make(path, "DATA_DIR", error);
    if (code != 0) {
        return code;
    }
    DIR *folder = opendir(path);
    if (folder == NULL) {
        return fail(error, path, N_("cannot be read"), errno);
    }
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        read_checkpoint(state, entry->d_name);
    }
    closedir(folder);
    return 0;
}

static void on_work(uv_work_t *work)
{
    struct proposer_state *state = container_of(work, struct proposer_state, work);
    char path[STATE_PATH_MAX];

    name_checkpoint(state, state->checkpoint_number, path);
    if (write_state(path, state->process->id, state->next_round, state->next_first, &state->error) == 0 &&
        state->checkpoint_number > CHECKPOINTS_KEPT) {
        name_checkpoint(state, state->checkpoint_number - CHECKPOINTS_KEPT, path);
        unlink(path); /* it may be missing already */
    }
}

static void on_written(uv_work_t *work, int status)
{
    struct proposer_state *state = container_of(work, struct proposer_state, work);

    (void)status; /* never cancelled */
    state->writing = false;
    if (state->error.code == ERROR_NONE) {
        state->first = state->next_first;
    } else {
        log_say(&state->process->log, LOG_WARNING, "discard", "no checkpoint: %s", state->error.text);
    }
}

void proposer_state_checkpoint(struct proposer_state *state, uint64_t first)
{
    if (!state->writing && first > state->first) {
        state->checkpoint_number++;
        state->next_round = state->round;
        state->next_first = first;
        state->error.code = ERROR_NONE;
        state->writing = uv_queue_work(&state->process->runtime.loop, &state->work, on_work, on_written) == 0;
    }
}

/* ---- the state ---- */

int proposer_state_open(struct proposer_state *state, struct paxos_process *process, struct error *error)
{
    *state = (struct proposer_state){.process = process, .first = 1};
    snprintf(state->path, sizeof state->path, "%s/proposer_%" PRIu32 "_state.json", process->folder,
             process->id);
    if (read_checkpoints(state, error) != 0) {
        return error->code;
    }
    if (access(state->path, F_OK) == 0 || errno != ENOENT) {
        return read_state(state->path, process->id, &state->round, NULL, error);
    }
    if (state->checkpoint_number > 0) {
        return error_set(
            error, ERROR_FILE,
            "%s is gone, and checkpoints say that there was one: a proposer that does not know which "
            "rounds it used must not use any",
            state->path);
    }
    return proposer_state_save(state, 0, error); /* so that its loss can be detected */
}

int proposer_state_save(struct proposer_state *state, uint64_t round, struct error *error)
{
    int code = write_state(state->path, state->process->id, round, 0, error);

    if (code == 0) {
        state->round = round;
    }
    return code;
}

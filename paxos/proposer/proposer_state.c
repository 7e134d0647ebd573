/* A proposer's state on disk, in DATA_DIR:
 *
 *     proposer_2_state.json              {"nodeId":2,"proposalNumber":17}
 *     checkpoints/proposer_2_0000000042.json    {"nodeId":2,"proposalNumber":17,"firstUndecided":42001}
 *
 * The state is replaced atomically before its round is used. If it is damaged, or missing although
 * checkpoints exist, the proposer refuses to start: it might reuse a round. A thread writes checkpoints now
 * and then. They only spare a restarted proposer from asking for old instances. */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "paxos/proposer/proposer_process.h"
#include "paxos/wire/fields.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#define CHECKPOINTS_MAX 5    /* older checkpoints are deleted */
#define FILE_MAX        4096 /* bytes; a valid file has about 100 */

/* ---- whole files ---- */

static int fail(struct error *error, const char *path, const char *what, int number)
{
    error_set_because(error, ERROR_FILE, what, "%s", path);
    error_because_errno(error, number);
    return ERROR_FILE;
}

/* Replaces a file atomically. */
static int write_state(struct proposer_process *proposer, const char *path, struct proposer_state state,
                       struct error *error)
{
    struct buffer text = {};

    buffer_add_format(&text, "{\"nodeId\":%" PRIu32 ",\"proposalNumber\":%" PRIu64, proposer->process.id,
                      state.round);
    if (state.first > 0) {
        buffer_add_format(&text, ",\"firstUndecided\":%" PRIu64, state.first);
    }
    buffer_add_string(&text, "}\n");
    int number = file_replace(path, buffer_text(&text), 0644);
    buffer_free(&text);
    if (number != 0) {
        return fail(error, path, N_("cannot be replaced"), number);
    }
    return 0;
}

/* Parses the text of a file. The file must belong to proposer `id`. */
static int parse_state(struct text text, uint32_t id, bool is_checkpoint, struct proposer_state *state,
                       struct error *error)
{
    struct json_object object = {};
    uint64_t owner;
    int code = json_object_read(&object, text, error);

    if (code == 0) {
        code = field_number(&object, "nodeId", id, id, &owner, error);
    }
    if (code == 0) {
        code = field_number(&object, "proposalNumber", 0, BALLOT_ROUND_MAX, &state->round, error);
    }
    if (code == 0 && is_checkpoint) {
        code = field_number(&object, "firstUndecided", 1, PAXOS_INSTANCE_MAX, &state->first, error);
    }
    json_object_free(&object);
    return code;
}

static int read_state(struct proposer_process *proposer, const char *path, bool is_checkpoint,
                      struct proposer_state *state, struct error *error)
{
    struct buffer text = {};
    struct error cause;
    int number = file_read(path, FILE_MAX, &text);
    int code = 0;

    if (number != 0) {
        code = fail(error, path, N_("cannot be read"), number);
    } else if (text.length == 0) {
        code = error_set(error, ERROR_FILE, "%s is not a proposer's state: it is empty", path);
    } else if (parse_state(buffer_text(&text), proposer->process.id, is_checkpoint, state, &cause) != 0) {
        code = error_set(error, ERROR_FILE, "%s is damaged, and was left unchanged", path);
        error_because_of(error, &cause);
    }
    buffer_free(&text);
    return code;
}

/* ---- checkpoints ---- */

static char *checkpoint_path(struct proposer_process *proposer, char path[PATH_MAX], uint64_t number)
{
    return path_format(path, "%s/checkpoints/proposer_%" PRIu32 "_%010" PRIu64 ".json",
                       proposer->process.folder, proposer->process.id, number);
}

/* Ignores other files, and a damaged checkpoint: safety does not depend on it. */
static void read_checkpoint(struct proposer_process *proposer, const char *name)
{
    char path[PATH_MAX];
    struct proposer_state state = {};
    uint64_t number = 0;
    struct error ignored;

    if (sscanf(name, "proposer_%*u_%" SCNu64, &number) != 1 || number == 0 ||
        strcmp(basename(checkpoint_path(proposer, path, number)), name) != 0) {
        return;
    }
    proposer->disk.checkpoint.number = MAX(proposer->disk.checkpoint.number, number);
    if (read_state(proposer, path, true, &state, &ignored) == 0) {
        proposer->disk.saved.first = MAX(proposer->disk.saved.first, state.first);
    }
}

static int read_checkpoints(struct proposer_process *proposer, struct error *error)
{
    const char *path = PATH_OF("%s/checkpoints", proposer->process.folder);

    if (directory_make(path, "DATA_DIR", error) != 0) {
        return error->code;
    }
    DIR *folder = opendir(path);
    if (folder == nullptr) {
        return fail(error, path, N_("cannot be read"), errno);
    }
    for (const struct dirent *entry = readdir(folder); entry != nullptr; entry = readdir(folder)) {
        read_checkpoint(proposer, entry->d_name);
    }
    closedir(folder);
    return 0;
}

/* Runs on a worker thread: writes the checkpoint, and deletes the oldest one. */
static void on_work(uv_work_t *work)
{
    struct proposer_process *proposer = container_of(work, struct proposer_process, disk.checkpoint.work);
    struct proposer_checkpoint *checkpoint = &proposer->disk.checkpoint;
    char path[PATH_MAX];

    checkpoint_path(proposer, path, checkpoint->number);
    if (write_state(proposer, path, checkpoint->state, &checkpoint->error) != 0) {
        return;
    }
    if (checkpoint->number > CHECKPOINTS_MAX) {
        checkpoint_path(proposer, path, checkpoint->number - CHECKPOINTS_MAX);
        unlink(path); /* it may be missing already */
    }
}

static void on_written(uv_work_t *work, int status)
{
    struct proposer_process *proposer = container_of(work, struct proposer_process, disk.checkpoint.work);
    struct proposer_checkpoint *checkpoint = &proposer->disk.checkpoint;

    (void)status; /* the work is never cancelled */
    checkpoint->writing = false;
    if (checkpoint->error.code == ERROR_NONE) {
        proposer->disk.saved.first = checkpoint->state.first;
    } else {
        log_say(&proposer->process.log, LOG_WARNING, "discard", "no checkpoint: %s", checkpoint->error.text);
    }
}

void proposer_state_checkpoint(struct proposer_process *proposer, uint64_t first)
{
    struct proposer_checkpoint *checkpoint = &proposer->disk.checkpoint;
    uv_loop_t *loop = &proposer->process.runtime.loop;

    if (checkpoint->writing || first <= proposer->disk.saved.first) {
        return;
    }
    checkpoint->number++;
    checkpoint->state = (struct proposer_state){.round = proposer->disk.saved.round, .first = first};
    checkpoint->error.code = ERROR_NONE;
    checkpoint->writing = uv_queue_work(loop, &checkpoint->work, on_work, on_written) == 0;
}

/* ---- the state ---- */

static int read_round(struct proposer_process *proposer, struct error *error)
{
    path_format(proposer->disk.state_path, "%s/proposer_%" PRIu32 "_state.json", proposer->process.folder,
                proposer->process.id);
    if (access(proposer->disk.state_path, F_OK) == 0 || errno != ENOENT) {
        return read_state(proposer, proposer->disk.state_path, false, &proposer->disk.saved, error);
    }
    if (proposer->disk.checkpoint.number > 0) {
        return error_set(error, ERROR_FILE,
                         "%s is missing although checkpoints exist, so this proposer might reuse a round: "
                         "restore the file, or set another DATA_DIR",
                         proposer->disk.state_path);
    }
    return proposer_state_save(proposer, 0, error); /* so that a loss of the file can be detected */
}

int proposer_state_restore(struct proposer_process *proposer, struct error *error)
{
    proposer->disk.saved.first = 1;
    if (read_checkpoints(proposer, error) != 0 || read_round(proposer, error) != 0) {
        return error->code;
    }
    struct ballot last_used = {proposer->disk.saved.round, proposer->process.id};
    proposer_restore(&proposer->rule, &(struct paxos_record){.type = RECORD_ROUND, .ballot = last_used});
    proposer_resume(&proposer->rule, proposer->disk.saved.first);
    return 0;
}

int proposer_state_save(struct proposer_process *proposer, uint64_t round, struct error *error)
{
    int code =
        write_state(proposer, proposer->disk.state_path, (struct proposer_state){.round = round}, error);

    if (code == 0) {
        proposer->disk.saved.round = round;
    }
    return code;
}

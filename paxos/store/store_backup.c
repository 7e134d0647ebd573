#include "paxos/store/store_backup.h"

#include <inttypes.h>

/* ---- the disk ---- */

static void on_saved(struct learner_disk *disk)
{
    container_of(disk, struct store_backup, disk)->failed = false;
}

static void on_failed(struct learner_disk *disk, const struct error *error)
{
    struct store_backup *backup = container_of(disk, struct store_backup, disk);

    if (!backup->failed) {
        log_say(&backup->learners->process->log, LOG_ERROR, "recover", "no backup: %s", error->text);
    }
    backup->failed = true;
}

int store_backup_open(struct store_backup *backup, struct peers *learners, struct error *error)
{
    char folder[PROCESS_PATH_MAX + 8];
    struct error cause;

    *backup =
        (struct store_backup){.learners = learners, .disk = {.on_saved = on_saved, .on_failed = on_failed}};
    snprintf(folder, sizeof folder, "%s/backup", learners->process->folder);
    if (learner_disk_open(&backup->disk, &learners->process->runtime.loop, folder, &backup->snapshot,
                          &cause) != 0) {
        error_set(error, ERROR_FILE,
                  "cannot open the backup in DATA_DIR/backup (if you remove that folder, the store fetches a "
                  "new backup from a learner)");
        error_because_of(error, &cause);
        return ERROR_FILE;
    }
    return 0;
}

/* ---- updating it ---- */

/* Some pages without the rest are not the state of any instance: go back to the backup on disk. */
static void abandon_update(struct store_backup *backup)
{
    struct snapshot *snapshot = &backup->snapshot;
    struct error error;

    backup->fetching = false;
    if (!snapshot->whole) {
        snapshot_free(snapshot);
        if (learner_disk_read(&backup->disk, snapshot, &error) != 0) {
            process_die(backup->learners->process, &error);
        }
    }
}

static void request_page(struct store_backup *backup, uint32_t learner)
{
    struct buffer *body = process_body(backup->learners->process);

    snapshot_put_question(body, &backup->snapshot);
    backup->fetching = true;
    if (!peers_post(backup->learners, members_bit(learner), "/snapshot", body, 0)) {
        abandon_update(backup);
    }
}

void store_backup_take_page(struct store_backup *backup, uint32_t learner, const struct peer_reply *reply)
{
    struct snapshot *snapshot = &backup->snapshot;
    struct json_object page = {0};
    struct error error;
    bool is_first = snapshot->whole;
    bool arrived = reply->status == HTTP_OK && field_read_batch(&page, reply->body, &error) == 0;
    bool fits = arrived && snapshot_take_page(snapshot, &page, &error) == 0;

    json_object_free(&page);
    if (arrived && !fits) {
        snapshot_free(snapshot); /* the backup may be too old to be continued: then fetch everything */
    }
    if (!arrived || (!fits && !is_first)) {
        abandon_update(backup);
    } else if (!snapshot->whole) {
        request_page(backup, learner);
    } else if (snapshot->instance <= backup->disk.instance) { /* the learner has lost its disk meanwhile */
        snapshot->whole = false;
        abandon_update(backup);
    } else {
        backup->fetching = false;
        learner_disk_save(&backup->disk, snapshot->instance, &snapshot->state, &snapshot->sessions, false);
    }
}

/* ---- requests of learners ---- */

int store_backup_update(struct store_backup *backup, struct process_request *request)
{
    uint64_t learner = 0;
    uint64_t instance = 0;

    if (field_number(request->object, "learnerId", 1, backup->learners->count, &learner, &request->error) !=
            0 ||
        field_number(request->object, "instanceId", 0, PAXOS_INSTANCE_MAX, &instance, &request->error) != 0) {
        return request->error.code;
    }
    if (instance > backup->disk.instance && !backup->fetching && !backup->disk.writing) {
        request_page(backup, (uint32_t)learner);
    }
    struct buffer *out =
        process_format(request->process, "{\"instanceId\":%" PRIu64 "}", backup->disk.instance);
    return process_reply(request->exchange, HTTP_OK, out);
}

int store_backup_send_page(struct store_backup *backup, struct process_request *request)
{
    const struct snapshot *snapshot = &backup->snapshot;
    struct buffer *out = process_body(request->process);

    if (!snapshot->whole) {
        return process_fail(request, HTTP_UNAVAILABLE, "the backup is being updated: try again");
    }
    if (snapshot_put_page(out, 0, snapshot->instance, &snapshot->state, &snapshot->sessions, request->object,
                          &request->error) != 0) {
        return request->error.code;
    }
    return process_reply(request->exchange, HTTP_OK, out);
}

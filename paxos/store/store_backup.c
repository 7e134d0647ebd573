#include "paxos/store/store_backup.h"

#include "common/base/container_of.h"
#include "common/system/file.h"

#include <inttypes.h>

/* ---- the disk ---- */

static void on_failed(struct learner_disk *disk, const struct error *error)
{
    struct store_backup *backup = container_of(disk, struct store_backup, disk);

    if (!disk->failing) {
        log_say(&backup->process->log, LOG_ERROR, "recover", "no backup: %s", error->text);
    }
}

int store_backup_open(struct store_backup *backup, struct paxos_process *process, struct error *error)
{
    struct error cause;

    backup->process = process;
    backup->disk.loop = &process->runtime.loop;
    backup->disk.on_failed = on_failed;
    if (learner_disk_open(&backup->disk, PATH_OF("%s/backup", process->folder), &backup->snapshot, &cause) !=
        0) {
        error_set(
            error, ERROR_FILE,
            "cannot open the backup in DATA_DIR/backup (if you move that folder away, the store fetches a "
            "new backup from a learner)");
        error_because_of(error, &cause);
        return ERROR_FILE;
    }
    return 0;
}

void store_backup_close(struct store_backup *backup)
{
    learner_disk_close(&backup->disk);
}

/* ---- updating the backup ---- */

/* Reloads the backup from disk, because a partly updated snapshot is not the state of any instance. */
static void abandon_update(struct store_backup *backup)
{
    struct error error;

    backup->fetching = false;
    if (!backup->snapshot.whole) {
        snapshot_free(&backup->snapshot);
        if (learner_disk_read(&backup->disk, &backup->snapshot, &error) != 0) {
            process_die(backup->process, &error);
        }
    }
}

static void request_page(struct store_backup *backup, uint32_t learner)
{
    struct buffer *body = process_body(backup->process);

    snapshot_put_question(body, &backup->snapshot);
    backup->fetching = true;
    if (!peers_post(&backup->process->peers, ROLE_LEARNER, members_bit(learner), "/snapshot", body, 0)) {
        abandon_update(backup);
    }
}

/* Returns false if the update cannot go on. */
static bool add_page(struct store_backup *backup, const struct json_object *page)
{
    bool is_first = backup->snapshot.whole;
    struct error error;

    if (snapshot_take_page(&backup->snapshot, page, &error) == 0) {
        return true;
    }
    /* If the first page does not fit, the backup may be too old to continue. The update then starts afresh.
     */
    snapshot_free(&backup->snapshot);
    return is_first;
}

/* Requests the next page, or saves the snapshot after the last. */
static void continue_update(struct store_backup *backup, uint32_t learner)
{
    if (!backup->snapshot.whole) {
        request_page(backup, learner);
    } else if (backup->snapshot.instance <= backup->disk.instance) {
        /* The learner has lost its disk meanwhile. */
        backup->snapshot.whole = false;
        abandon_update(backup);
    } else {
        backup->fetching = false;
        learner_disk_save(&backup->disk, backup->snapshot.instance, &backup->snapshot.state,
                          &backup->snapshot.sessions, false);
    }
}

void store_backup_take_page(struct store_backup *backup, const struct peer_reply *reply)
{
    struct json_object page = {};
    struct error error;
    bool has_arrived = reply->status == HTTP_OK && field_read_batch(&page, reply->body, &error) == 0;

    if (has_arrived && add_page(backup, &page)) {
        continue_update(backup, reply->peer->number);
    } else {
        abandon_update(backup);
    }
    json_object_free(&page);
}

/* ---- requests of learners ---- */

int store_backup_offered(struct store_backup *backup, struct process_request *request)
{
    struct error *error = &request->error;
    uint32_t learners = backup->process->peers.of[ROLE_LEARNER].count;
    uint64_t learner = 0;
    uint64_t instance = 0;

    if (field_number(request->object, "learnerId", 1, learners, &learner, error) != 0 ||
        field_number(request->object, "instanceId", 0, PAXOS_INSTANCE_MAX, &instance, error) != 0) {
        return error->code;
    }
    if (instance > backup->disk.instance && !backup->fetching && !backup->disk.writing) {
        request_page(backup, (uint32_t)learner);
    }
    struct buffer *out =
        process_format(backup->process, "{\"instanceId\":%" PRIu64 "}", backup->disk.instance);
    return process_answer(request, out);
}

int store_backup_send_page(struct store_backup *backup, struct process_request *request)
{
    struct buffer *out = process_body(backup->process);

    if (!backup->snapshot.whole) {
        return process_fail(request, HTTP_UNAVAILABLE, "the backup is being updated: try again");
    }
    snapshot_put_page(out, 0, backup->snapshot.instance, &backup->snapshot.state, &backup->snapshot.sessions,
                      request->object, &request->error);
    return process_answer(request, out);
}

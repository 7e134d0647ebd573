/* Parte 4's update_log.h on a simulated disk, which survives a crash. A write is a step of its own. Like
 * inside.c, this file is compiled once for each part, and linked into each copy of the program. */
#include "lab/plan/abilities.h"
#include "lab/try/parts/simulation.h"

#if PART_HAS(LEADER)
#include "common/actions.h"
#include "common/replica/ids.h"
#include "recovery/update_log.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

struct sim_disk {
    struct update_log *log;
    struct buffer state; /* a snapshot of all updates up to state_seq */
    struct buffer ids;   /* the ids of the last updates in `state` */
    int64_t state_seq, epoch, group;
    struct actions updates; /* those after the snapshot */
    size_t written;         /* the number of updates that survive a crash */
};

/* The log of another group. Its epoch is higher than any of this run. */
static void fill_foreign_disk(struct sim_disk *disk)
{
    *disk = (struct sim_disk){.state_seq = 1, .epoch = 1000, .group = 1};
    buffer_add_string(&disk->state, "{\"foreign\":1}");
    buffer_add_string(&disk->ids, "ffffffff-0000-4000-8000-000000000001:1");
}

int update_log_open(struct update_log *log, uv_loop_t *loop, const char *folder, struct kv_store *store,
                    struct recent *applied, struct error *error)
{
    if (sim.current->disk == nullptr) {
        sim.current->disk = sim_allocate(sizeof *sim.current->disk);
    }
    struct sim_disk *disk = sim.current->disk;
    if (sim.current->gets_foreign_disk) {
        fill_foreign_disk(disk);
    }
    if (sim.current->gets_old_disk) {
        sim.current->gets_old_disk = false;
        *disk = (struct sim_disk){.group = disk->group};
    }
    disk->log = log;
    disk->updates.count = disk->written;
    log->applied = applied;
    log->epoch = disk->epoch;
    log->group = disk->group;
    log->seq = disk->state_seq;
    recent_restore(applied, buffer_text(&disk->ids));
    if (disk->state.length > 0 && kv_store_restore(store, buffer_text(&disk->state), error) != 0) {
        return error->code;
    }
    for (size_t i = 0; i < disk->written; i++) {
        const struct message *update = disk->updates.items[i].message;
        log->seq++;
        if (update->seq != log->seq) {
            return error_set(error, ERROR_FILE, "the numbers of the recorded updates are not consecutive");
        }
        kv_store_apply(store, update);
        ids_add(applied, update, update->seq);
    }
    store->ordem_local = 0;
    return 0;
}

static void finish_write(void *argument)
{
    struct sim_disk *disk = argument;

    sim.current->open.write = nullptr;
    disk->written = disk->updates.count;
    disk->epoch = disk->log->epoch;
    disk->group = disk->log->group;
    disk->log->journal.on_written(&disk->log->journal);
}

void update_log_append(struct update_log *log, const struct message *update)
{
    actions_add(&sim.current->disk->updates, ACTION_RECORD, message_new(update));
    log->seq = update->seq;
    sim.current->open.write = finish_write;
}

void update_log_begin_epoch(struct update_log *log, int64_t epoch)
{
    log->epoch = epoch;
    sim.current->open.write = finish_write;
}

int update_log_keep(struct update_log *log, char folder[PATH_MAX], struct error *error)
{
    folder[0] = '\0'; /* no simulated user reads a copy */
    return 0;
}

int update_log_replace(struct update_log *log, int64_t epoch, int64_t seq, const struct kv_store *store,
                       struct error *error)
{
    *sim.current->disk = (struct sim_disk){.log = log, .state_seq = seq, .epoch = epoch, .group = log->group};
    kv_store_snapshot((struct kv_store *)store, &sim.current->disk->state);
    recent_write(log->applied, &sim.current->disk->ids);
    log->seq = seq;
    log->epoch = epoch;
    sim.current->open.write = nullptr;
    return 0;
}

void journal_leave(struct journal *journal)
{
    sim.current->open.write = nullptr;
}

void update_log_close(struct update_log *log)
{
}
#endif

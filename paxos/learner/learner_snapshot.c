/* A learner that needs forgotten instances fetches the state of another learner, or a store's backup, page by
 * page. It saves the state in one transaction, and only then installs it. */
#include "common/base/words.h"
#include "paxos/learner/learner_process.h"

/* ---- fetching ---- */

void learner_fetch_drop(struct learner_process *learner)
{
    snapshot_free(&learner->fetch.snapshot);
    learner->fetch = (struct learner_fetch){.page = learner->fetch.page}; /* the page keeps its memory */
}

static void ask_for_page(struct learner_process *learner)
{
    struct buffer *body = process_body(&learner->process);

    snapshot_put_question(body, &learner->fetch.snapshot);
    if (!peers_post(&learner->process.peers, learner->fetch.from->role,
                    members_bit(learner->fetch.from->number), "/snapshot", body, 0)) {
        learner_fetch_drop(learner);
    }
}

void learner_fetch_begin(struct learner_process *learner, const struct peer *from)
{
    if (learner->fetch.from == nullptr) {
        log_say(&learner->process.log, LOG_INFO, "recover",
                "the acceptors cannot supply the missing instances: fetching the state of %s", from->name);
        learner->fetch.from = from;
        ask_for_page(learner);
    }
}

bool learner_cannot_catch_up(struct learner_process *learner, struct error *why)
{
    if (learner->fetch.from != nullptr || !learner_is_stranded(&learner->rule)) {
        return false;
    }
    error_set(why, ERROR_FILE,
              "%s cannot catch up: the acceptors have forgotten instances %llu to %llu, and no running "
              "learner or store has them",
              learner->process.name, (unsigned long long)learner->rule.applied + 1,
              (unsigned long long)learner->rule.forgotten);
    return true;
}

/* Saves a complete snapshot once the disk is free. Messages are ignored meanwhile, and fetched again
 * afterwards. */
void learner_fetch_advance(struct learner_process *learner)
{
    const struct snapshot *snapshot = &learner->fetch.snapshot;

    if (!snapshot->whole || learner->fetch.saving) {
        return;
    }
    if (snapshot->instance <= learner->rule.applied) {
        learner_fetch_drop(learner);
        return;
    }
    learner->fetch.saving =
        learner_disk_save(&learner->disk, snapshot->instance, &snapshot->state, &snapshot->sessions, true);
}

/* After a lost or invalid page, the next heartbeat starts again, perhaps with another source. */
void learner_fetch_page(struct learner_process *learner, const struct peer_reply *reply)
{
    struct snapshot *snapshot = &learner->fetch.snapshot;
    struct error error;

    if (learner->fetch.from == nullptr || snapshot->whole) {
        return;
    }
    if (reply->status != HTTP_OK) {
        learner_fetch_drop(learner);
        return;
    }
    if (json_object_read(&learner->fetch.page, reply->body, &error) != 0 ||
        snapshot_take_page(snapshot, &learner->fetch.page, &error) != 0) {
        log_say(&learner->process.log, LOG_WARNING, "discard", "%s", error.text);
        learner_fetch_drop(learner);
    } else if (snapshot->whole) {
        learner_fetch_advance(learner);
    } else {
        ask_for_page(learner);
    }
}

/* ---- installing ---- */

/* Adds the fields of a state that was read from disk or installed from a snapshot, and ends the event. */
static void log_state(struct learner_process *learner, const char *from)
{
    log_int(&learner->process.log, "installed_seq", (int64_t)learner->state.commands);
    log_string(&learner->process.log, "from", from);
    log_int(&learner->process.log, "keys", (int64_t)learner->state.resources.count);
    log_end(&learner->process.log);
}

/* Continues from a snapshot that is on disk, and takes over its state. */
static void install(struct learner_process *learner, struct snapshot *snapshot)
{
    learner_install(&learner->rule, snapshot->instance, &snapshot->sessions);
    learner_state_free(&learner->state);
    learner->state = snapshot->state;
    snapshot->state = (struct learner_state){};
    proposal_map_forget(&learner->recent, snapshot->instance);
}

void learner_fetch_saved(struct learner_process *learner)
{
    install(learner, &learner->fetch.snapshot);
    if (log_begin(&learner->process.log, LOG_INFO, "recover")) {
        log_string(&learner->process.log, "message", N_("installed a snapshot"));
        log_int(&learner->process.log, "instance", (int64_t)learner->fetch.snapshot.instance);
        log_int(&learner->process.log, "seq", (int64_t)learner->state.commands);
        log_state(learner, learner->fetch.from->name);
    }
    learner_fetch_drop(learner);
}

void learner_recover(struct learner_process *learner)
{
    install(learner, &learner->fetch.snapshot);
    learner_fetch_drop(learner);
    if (learner->state.commands > 0 && log_begin(&learner->process.log, LOG_INFO, "recover")) {
        log_state(learner, "disk");
    }
}

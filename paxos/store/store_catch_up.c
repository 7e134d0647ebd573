/* A store that missed writes copies them, page by page, from a serving store or a learner. Then it asks the
 * learners to count it as live again. Only then does it serve reads. */
#include "paxos/store/store_process.h"

#include "common/base/words.h"
#include "common/system/clock.h"

#include <inttypes.h>
#include <sys/param.h>

/* ---- the steps ---- */

void catch_up_complete(struct store_process *store, uint64_t first, uint64_t last)
{
    uint64_t before = store->rule.complete;

    store_completed(&store->rule, first, last);
    if (store->rule.complete > before) {
        store_disk_append(&store->disk, STORE_RECORD_COMPLETE,
                          &(struct resource){.version = store->rule.complete});
    }
}

/* Starts from the first page. Pages fit together only if their source's state never gets older: a rewritten
 * resource moves to a later page, and an older state would not have it there. */
static void begin_copies(struct store_process *store)
{
    store->catch_up.step = SYNC_COPIES;
    store->catch_up.last = 0;
    store->catch_up.after = store->rule.complete;
    buffer_clear(&store->catch_up.after_name);
}

static void pause_sync(struct store_process *store)
{
    store->catch_up.again_ms = clock_monotonic_ms() + store->process.heartbeat_ms;
}

static void turn_to_next_source(struct store_process *store)
{
    store->catch_up.source++;
    begin_copies(store);
}

static void begin_rejoins(struct store_process *store)
{
    store->catch_up.step = SYNC_REJOINS;
    store->catch_up.asked = store->catch_up.answered = store->catch_up.accepted = 0;
    store->catch_up.finished = 0;
}

void catch_up_restart(struct store_process *store)
{
    store->catch_up.round++;
    store->catch_up.asking = false;
    begin_copies(store);
}

void catch_up_begin(struct store_process *store, const char *why)
{
    store->rule.serves = false;
    if (store->catch_up.step == SYNC_DONE) {
        log_say(&store->process.log, LOG_INFO, "recover", "%s", why);
        catch_up_restart(store);
    }
}

/* A learner has accepted the rejoin. The store serves if it has all writes up to `finished`. */
static void serve(struct store_process *store, uint64_t finished)
{
    if (!store_compare(&store->rule, finished)) {
        begin_copies(store);
        return;
    }
    store->catch_up.step = SYNC_DONE;
    if (log_begin(&store->process.log, LOG_INFO, "recover")) {
        log_string(&store->process.log, "message", N_("synchronised its data"));
        log_int(&store->process.log, "complete", (int64_t)store->rule.complete);
        log_end(&store->process.log);
    }
}

/* ---- requests ---- */

static bool ask_for_page(struct store_process *store, enum peer_role role, uint32_t number)
{
    struct buffer *body = process_format(&store->process, "{\"after\":%" PRIu64, store->catch_up.after);

    json_add_string(body, ",\"resource\":", buffer_text(&store->catch_up.after_name));
    buffer_add_char(body, '}');
    return peers_post(&store->process.peers, role, store->process.peers.of[role].others & members_bit(number),
                      "/writes", body, store->catch_up.round) != 0;
}

/* Requests a page from the next reachable source. */
static void ask_for_copies(struct store_process *store)
{
    unsigned stores = store->process.peers.of[ROLE_STORE].count;
    unsigned sources = stores + store->process.peers.of[ROLE_LEARNER].count;

    for (unsigned tried = 0; tried < sources && !store->catch_up.asking; tried++) {
        store->catch_up.source %= sources;
        if (store->catch_up.source < stores) {
            store->catch_up.asking = ask_for_page(store, ROLE_STORE, store->catch_up.source + 1);
        } else {
            store->catch_up.asking = ask_for_page(store, ROLE_LEARNER, store->catch_up.source - stores + 1);
        }
        if (!store->catch_up.asking) {
            turn_to_next_source(store);
        }
    }
    if (!store->catch_up.asking) {
        pause_sync(store);
    }
}

static void ask_to_rejoin(struct store_process *store)
{
    struct buffer *body = process_format(&store->process, "{\"storeId\":%u,\"complete\":%" PRIu64 "}",
                                         store->process.id, store->rule.complete);

    store->catch_up.asked =
        peers_post(&store->process.peers, ROLE_LEARNER, store->process.peers.of[ROLE_LEARNER].others,
                   "/store/rejoin", body, store->catch_up.round);
    if (store->catch_up.asked == 0) {
        pause_sync(store);
    }
}

void catch_up_advance(struct store_process *store)
{
    if (store->catch_up.step == SYNC_DONE || store->process.peers.is_quarantined ||
        clock_monotonic_ms() < store->catch_up.again_ms) {
        return;
    }
    if (store->process.peers.of[ROLE_LEARNER].count == 0) {
        serve(store, 0);
    } else if (store->catch_up.step == SYNC_COPIES && !store->catch_up.asking) {
        ask_for_copies(store);
    } else if (store->catch_up.step == SYNC_REJOINS && store->catch_up.asked == 0 &&
               !store->disk.journal.writes) {
        ask_to_rejoin(store);
    }
}

/* ---- answers ---- */

/* Stores the page of writes that was just parsed. After the last page, asks to rejoin. */
static void copy_writes(struct store_process *store)
{
    if (store->writes.last < store->catch_up.last) { /* the learner restarted from an older checkpoint */
        begin_copies(store);
        return;
    }
    for (size_t i = 0; i < store->writes.count; i++) {
        const struct resource *item = &store->writes.items[i];
        const struct resource *stored = resources_find(&store->rule.resources, item->name);
        if (stored == nullptr || item->version > stored->version) {
            store_disk_append(&store->disk, STORE_RECORD_COMMITTED, item);
            store->stats.copied++;
        }
        store_synchronize(&store->rule, item);
        store->catch_up.after = item->version;
        buffer_clear(&store->catch_up.after_name);
        buffer_add_text(&store->catch_up.after_name, item->name);
    }
    store->catch_up.last = store->writes.last;
    store->catch_up.fresh += store->writes.count;
    if (!store->writes.part) {
        catch_up_complete(store, 1, store->writes.last);
        begin_rejoins(store);
    }
}

void catch_up_take_page(struct store_process *store, uint64_t round, int status)
{
    struct error error;

    if (round != store->catch_up.round || store->catch_up.step != SYNC_COPIES) {
        return;
    }
    store->catch_up.asking = false;
    if (status == HTTP_OK && writes_read(&store->writes, &store->object, true, &error) != 0) {
        log_say(&store->process.log, LOG_WARNING, "discard", "a page of writes: %s", error.text);
        status = HTTP_LOST;
    }
    if (status == HTTP_OK) {
        copy_writes(store);
        catch_up_advance(store);
    } else {
        turn_to_next_source(store);
        pause_sync(store);
    }
}

void catch_up_take_rejoin(struct store_process *store, uint64_t round, uint32_t learner, int status)
{
    struct error error;
    uint64_t finished = 0;

    if (round != store->catch_up.round || store->catch_up.step != SYNC_REJOINS) {
        return;
    }
    store->catch_up.answered |= members_bit(learner);
    if (status == HTTP_OK &&
        field_number(&store->object, "finished", 0, PAXOS_INSTANCE_MAX, &finished, &error) == 0) {
        store->catch_up.accepted |= members_bit(learner);
        store->catch_up.finished = MAX(store->catch_up.finished, finished);
    }
    if (status == HTTP_CONFLICT) { /* that learner has more writes, or soon will */
        store->catch_up.source = store->process.peers.of[ROLE_STORE].count + learner - 1;
        if (store->catch_up.fresh == 0) {
            pause_sync(store);
        }
        store->catch_up.fresh = 0;
        begin_copies(store);
        catch_up_advance(store);
    } else if (store->catch_up.answered == store->catch_up.asked && store->catch_up.accepted != 0) {
        serve(store, store->catch_up.finished);
    } else if (store->catch_up.answered == store->catch_up.asked) {
        begin_rejoins(store);
        pause_sync(store);
    }
}

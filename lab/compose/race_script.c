#include "lab/compose/race_script.h"

#include "common/base/words.h"
#include "common/log/group_folder.h"
#include "common/net/faults/faults.h"
#include "common/system/clock.h"
#include "common/system/file.h"
#include "lab/base/progress.h"

#include <unistd.h>

#define TURN_MS      10
#define PATIENCE_MS  8000  /* the longest wait without progress */
#define IN_VAIN_MS   1500  /* the wait for a write that the group cannot order */
#define NOTICE_MS    300   /* members look at the faults file every 100 ms */
#define LINGER_MS    500   /* the wait for a duplicate, or for a rule that sends a lost datagram again */
#define START_MS     45000 /* the longest wait for members that are starting, perhaps with RabbitMQ */
#define RECONNECT_MS 7000  /* a member calls a lost broker at least every 5 s */
#define SETTLE_MS    15000 /* the longest wait for a leader, and for members that catch up */

#define LOSS        0.5
#define SEEDS_MAX   10000 /* with five replicas, one seed in 32 is suitable */
#define ANSWERS_MAX 65536 /* bytes */

static const struct faults_file calm = {.hold = "", .partition = "", .is_calm = true};

/* ---- waiting ---- */

/* Runs the loop for a moment, and reads the new lines. Returns false after an interrupt or an error. */
static bool turn(struct race *race)
{
    bool goes_on = run_host_turn(&race->host, TURN_MS);

    while (group_log_next(&race->log)) {
        readiness_add(&race->readiness, &race->log);
        if (race->period.begin_us == 0) {
            continue;
        }
        held_list_read(&race->held, &race->log.event);
        if (tally_add(&race->tally, &race->log)) {
            race->silence = patience_begin(race->host.time_ms);
        }
    }
    return goes_on;
}

/* The same, but it also returns false once the group has had `limit_ms` to do what the lab waits for. */
static bool turn_within(struct race *race, struct patience *patience, uint64_t limit_ms)
{
    bool goes_on = turn(race);

    patience_add(patience, race->host.time_ms, false);
    return goes_on && !patience_is_over(patience, limit_ms);
}

static void pause_for(struct race *race, uint64_t ms)
{
    uint64_t end_ms = race->host.time_ms + ms;

    while (turn(race) && race->host.time_ms < end_ms) {
    }
}

static uint64_t limit_for_writes(const struct race *race)
{
    return race->cannot_order ? IN_VAIN_MS : PATIENCE_MS;
}

unsigned race_count_missing(const struct race *race)
{
    const struct tally *tally = &race->tally;
    bool may_lose = !part_plan_keeps(race->plan, PROMISE_DELIVERY);
    unsigned count = 0;

    for (enum race_write write = 0; write < RACE_WRITES; write++) {
        bool is_due = tally->is_sent[write] && !(write == WRITE_THIRD && race->was_refused);
        bool is_missing = false;
        for (size_t i = 0; is_due && i < tally->replica_count; i++) {
            const struct tally_replica *replica = &tally->replicas[i];
            is_missing |= !replica->has_applied[write] && !(may_lose && replica->has_lost[write]);
        }
        count += is_missing;
    }
    return count;
}

/* Waits as long as the replicas make progress. Returns false if a write is still missing. */
static bool await_writes(struct race *race)
{
    race->silence = patience_begin(race->host.time_ms);
    while (race_count_missing(race) > 0 && turn_within(race, &race->silence, limit_for_writes(race))) {
    }
    return race_count_missing(race) == 0;
}

/* ---- the group ---- */

static unsigned count_starting_members(const struct race *race)
{
    unsigned count = 0;

    for (size_t i = 0; i < race->members.count; i++) {
        count += readiness_of(&race->readiness, i) == MEMBER_IS_STARTING;
    }
    return count;
}

static bool has_settled(const struct race *race)
{
    if (readiness_lacks_majority(&race->readiness) || readiness_has_lost_broker(&race->readiness)) {
        return true; /* waiting would change nothing */
    }
    return readiness_has_leader(&race->readiness) && readiness_has_caught_up(&race->readiness);
}

/* Only the replicas that run are compared. */
static void find_replicas(struct race *race)
{
    struct tally *tally = &race->tally;

    if (race->plan->shares) {
        tally->is_shared = true;
        tally->replicas[tally->replica_count++].name = _("volume");
        return;
    }
    for (size_t i = 0; i < race->name_count; i++) {
        if (group_folder_is_running(race->folder, race->names[i])) {
            struct tally_replica *replica = &tally->replicas[tally->replica_count++];
            replica->name = race->names[i];
            replica->target = race->target_count > 0 ? race->targets[i % race->target_count] : NULL;
        }
    }
}

/* After a restart, the members need a moment before they take writes as they did at first. */
void race_await_group(struct race *race)
{
    unsigned total = (unsigned)race->members.count;
    struct patience patience = patience_begin(race->host.time_ms);
    struct patience reconnection = patience;

    while (turn_within(race, &patience, START_MS) && count_starting_members(race) > 0) {
        progress_draw(_("waiting for the group"), total - count_starting_members(race), total);
        if (!readiness_has_lost_broker(&race->readiness)) {
            reconnection = patience_begin(race->host.time_ms);
        } else if (!turn_within(race, &reconnection, RECONNECT_MS)) {
            break;
        }
    }
    progress_clear();
    patience = patience_begin(race->host.time_ms);
    while (!has_settled(race) && turn_within(race, &patience, SETTLE_MS)) {
    }
    find_replicas(race);
}

/* ---- the network ---- */

#define PATH_OF_FAULTS(race) PATH_OF("%s/" GROUP_FAULTS, (race)->folder)

static void write_faults(struct race *race)
{
    race->network.next = buffer_string(&race->held.orders);
    race->held.has_new_orders = false;
    faults_file_write(&race->network, PATH_OF_FAULTS(race), &race->host.error);
}

static bool have_all_noticed(const struct tally *tally)
{
    for (size_t i = 0; i < tally->replica_count; i++) {
        if (!tally->replicas[i].knows_network) {
            return false;
        }
    }
    return true;
}

/* Waits until each replica has logged the new settings. They must differ from the current ones. */
static void change_network(struct race *race, struct faults_file network)
{
    struct patience patience = patience_begin(race->host.time_ms);

    for (size_t i = 0; i < race->tally.replica_count; i++) {
        race->tally.replicas[i].knows_network = false;
    }
    race->network = network;
    write_faults(race);
    while (!have_all_noticed(&race->tally) && turn_within(race, &patience, PATIENCE_MS)) {
    }
}

/* ---- the clients ---- */

/* Each write has a client of its own. */
static void open_writer(struct race *race, enum race_write write, const char *target)
{
    const struct writer_options options = {.plan = race->plan,
                                           .number = write,
                                           .target = target,
                                           .answers = PATH_OF("%s/" RACE_ANSWERS, race->out)};

    writer_open(&race->writers[write], &race->host.loop, &options, &race->host.error);
}

/* Sends nothing after an interrupt or an error. */
static void send_write(struct race *race, enum race_write write)
{
    if (race->host.interrupts == 0 && race->host.error.code == ERROR_NONE) {
        writer_send(&race->writers[write], race_key(write), race_value(write));
        race->tally.is_sent[write] = true;
    }
}

static void close_writers(struct race *race)
{
    for (unsigned i = 0; i < RACE_WRITES; i++) {
        writer_close(&race->writers[i]);
    }
    for (unsigned i = 0; i < RACE_WRITES; i++) {
        while (race->writers[i].is_running) {
            turn(race);
        }
    }
}

/* ---- two racing writes ---- */

/* As turn_within, but it first passes new orders on to the members. */
static bool steer_within(struct race *race, struct patience *patience)
{
    if (race->held.has_new_orders) {
        write_faults(race);
    }
    return turn_within(race, patience, limit_for_writes(race));
}

/* The leader of Parte 4 does not get its writes over the network. */
static bool is_receiver(const struct race *race, const struct tally_replica *replica)
{
    return !race->plan->first_takes_sets || replica->name != race->names[0];
}

/* Returns false if the write does not come: a member is down, or the rule holds the write back. */
static bool await_held(struct race *race, enum race_write write)
{
    struct patience patience = patience_begin(race->host.time_ms);

    for (size_t i = 0; i < race->tally.replica_count; i++) {
        const struct tally_replica *replica = &race->tally.replicas[i];
        while (is_receiver(race, replica) &&
               held_list_count(&race->held, replica->name, race_key(write), race_value(write)) == 0) {
            if (!steer_within(race, &patience)) {
                return false;
            }
        }
    }
    return true;
}

/* A leader sends both writes, so there one must overtake the other to arrive first. */
static void release(struct race *race, const struct tally_replica *replica, enum race_write write)
{
    if (race->plan->first_takes_sets) {
        held_list_overtake(&race->held, replica->name, race_key(write), race_value(write));
    } else {
        held_list_release(&race->held, replica->name, race_key(write), race_value(write));
    }
}

static bool release_in_two_orders(struct race *race)
{
    const struct tally_replica *last = tally_last_replica(&race->tally);
    struct patience patience = patience_begin(race->host.time_ms);

    for (const struct tally_replica *replica = race->tally.replicas; replica < last; replica++) {
        release(race, replica, WRITE_FIRST);
        release(race, replica, WRITE_SECOND);
    }
    release(race, last, WRITE_SECOND);
    release(race, last, WRITE_FIRST);
    while (!held_list_is_done(&race->held) && steer_within(race, &patience)) {
    }
    return held_list_is_done(&race->held);
}

/* The lab chooses the order at each node, so the result does not depend on the machine's speed. A part that
 * numbers the writes must give the first the lower number. Elsewhere they overlap: a write that RabbitMQ has
 * confirmed cannot be overtaken. */
static void race_with_holds(struct race *race)
{
    const struct tally *tally = &race->tally;
    bool has_leader = race->plan->first_takes_sets;
    struct faults_file holding = calm;

    open_writer(race, WRITE_FIRST, has_leader ? race->targets[0] : tally->replicas[0].target);
    open_writer(race, WRITE_SECOND, has_leader ? race->targets[0] : tally_last_replica(tally)->target);
    holding.hold = "all";
    change_network(race, holding);
    send_write(race, WRITE_FIRST);
    bool may_arrive = !race->plan->agrees || await_held(race, WRITE_FIRST);
    send_write(race, WRITE_SECOND);
    if (may_arrive && tally->replica_count > 1 && await_held(race, WRITE_FIRST) &&
        await_held(race, WRITE_SECOND)) {
        race->was_reversed = release_in_two_orders(race);
    }
    change_network(race, calm);
}

/* In Paxos and the chat, the writes race to the leader. */
static void race_freely(struct race *race)
{
    open_writer(race, WRITE_FIRST, race->targets[0]);
    open_writer(race, WRITE_SECOND, race->targets[0]);
    race->network = calm;
    write_faults(race);
    pause_for(race, NOTICE_MS); /* a member whose network was calm already logs nothing */
    send_write(race, WRITE_FIRST);
    send_write(race, WRITE_SECOND);
}

/* ---- a lost packet ---- */

/* True if, with this seed, the first replica's next message is lost only on its way to the last replica. */
static bool loses_only_at_last(const struct tally *tally, unsigned seed)
{
    const struct fault_settings settings = {.loss = LOSS, .seed = seed};
    const struct tally_replica *last = tally_last_replica(tally);
    struct faults faults;

    for (const struct tally_replica *replica = tally->replicas; replica <= last; replica++) {
        faults_init(&faults, &settings, text_of(replica->name));
        if (faults_plan(&faults, text_of(tally->replicas[0].name)).lost != (replica == last)) {
            return false;
        }
    }
    return true;
}

/* The transport decides what a lost packet means: a datagram is gone, and a stream sends it again. */
static void write_with_loss(struct race *race)
{
    struct faults_file lossy = calm;

    open_writer(race, WRITE_THIRD, race->tally.replicas[0].target);
    lossy.loss = LOSS;
    do {
        lossy.seed++;
    } while (lossy.seed < SEEDS_MAX && !loses_only_at_last(&race->tally, lossy.seed));
    change_network(race, lossy);
    send_write(race, WRITE_THIRD);
    await_writes(race);
}

/* ---- a write at a follower ---- */

static bool has_field(const struct json_object *object, const char *name, const char *value)
{
    const struct json_member *field = json_object_get(object, name);

    return field != NULL && text_is(field->text, value);
}

/* A node does not log a refusal, so this function reads the clients' output. */
static bool has_refused(const struct race *race, const char *node)
{
    struct buffer answers = {0};
    struct json_object answer = {0};
    bool found = false;

    file_read(PATH_OF("%s/" RACE_ANSWERS, race->out), ANSWERS_MAX, &answers);
    for (struct text rest = buffer_text(&answers); !found && rest.length > 0;) {
        found = json_object_read(&answer, text_take(&rest, '\n'), NULL) == 0 &&
                has_field(&answer, "node", node) && has_field(&answer, "status", "error");
    }
    json_object_free(&answer);
    buffer_free(&answers);
    return found;
}

static void write_at_follower(struct race *race)
{
    const struct tally_replica *follower = tally_last_replica(&race->tally);
    struct patience patience = patience_begin(race->host.time_ms);

    open_writer(race, WRITE_THIRD, follower->target);
    send_write(race, WRITE_THIRD);
    while (race_count_missing(race) > 0 && turn_within(race, &patience, PATIENCE_MS)) {
        race->was_refused = has_refused(race, follower->name);
    }
}

/* ---- a failover ---- */

/* If the user has killed a proposer, the race has shown a real failover. A staged one would bury
 * its lines. */
static bool can_stage_failover(const struct race *race)
{
    unsigned proposers = 0;

    for (size_t i = 0; i < race->members.count; i++) {
        struct text name = text_of(race->members.items[i]);
        if (text_skip(&name, member_settings[MEMBER_PROPOSER].role)) {
            if (readiness_of(&race->readiness, i) != MEMBER_IS_READY) {
                return false;
            }
            proposers++;
        }
    }
    return race->old_leader != NULL && proposers > 1;
}

/* Appends a NET_PARTITION that separates the old leader from all other members. */
static void describe_isolation(const struct race *race, struct buffer *sides)
{
    char separator = '|';

    buffer_add_string(sides, race->old_leader);
    for (size_t i = 0; i < race->members.count; i++) {
        if (strcmp(race->members.items[i], race->old_leader) != 0) {
            buffer_add_format(sides, "%c%s", separator, race->members.items[i]);
            separator = ',';
        }
    }
}

/* A client that still waits when the leader is isolated would repeat its write. */
static void await_answers(struct race *race)
{
    struct patience patience = patience_begin(race->host.time_ms);

    while (race->tally.answers < tally_count_sent(&race->tally) &&
           turn_within(race, &patience, PATIENCE_MS)) {
    }
}

static const char *find_new_leader(const struct race *race)
{
    const char *leader = readiness_leader(&race->readiness);

    return leader != NULL && strcmp(leader, race->old_leader) != 0 ? leader : NULL;
}

/* Returns NULL if no other member is elected in time. */
static const char *await_new_leader(struct race *race)
{
    struct patience patience = patience_begin(race->host.time_ms);

    while (turn_within(race, &patience, SETTLE_MS) && find_new_leader(race) == NULL) {
    }
    return find_new_leader(race);
}

/* The lab cannot kill a container. To the other members, an isolated leader looks the same as a dead one. */
static void write_after_failover(struct race *race)
{
    struct faults_file partitioned = calm;
    struct buffer sides = {0};

    open_writer(race, WRITE_THIRD, race->targets[0]);
    await_answers(race);
    describe_isolation(race, &sides);
    partitioned.partition = buffer_string(&sides);
    change_network(race, partitioned);
    race->new_leader = await_new_leader(race);
    change_network(race, calm); /* the partition's lines would push the election off the screen of `up` */
    if (race->new_leader != NULL) {
        send_write(race, WRITE_THIRD);
        await_writes(race);
        const char *rival = find_new_leader(race); /* it may have outbid the first winner */
        race->new_leader = rival != NULL ? rival : race->new_leader;
    }
    buffer_free(&sides);
}

/* ---- the whole experiment ---- */

static enum race_sequel choose_sequel(const struct race *race)
{
    if (part_is_paxos(race->plan)) {
        return can_stage_failover(race) ? SEQUEL_FAILOVER : SEQUEL_NONE;
    }
    if (!race->was_reversed) {
        return SEQUEL_NONE;
    }
    if (race->plan->first_takes_sets) {
        return race->target_count == race->name_count ? SEQUEL_FOLLOWER : SEQUEL_NONE;
    }
    return race->plan->agrees ? SEQUEL_NONE : SEQUEL_LOSS;
}

static void run_sequel(struct race *race)
{
    race->sequel = choose_sequel(race);
    switch (race->sequel) {
    case SEQUEL_NONE:
        break;
    case SEQUEL_LOSS:
        write_with_loss(race);
        break;
    case SEQUEL_FOLLOWER:
        write_at_follower(race);
        break;
    case SEQUEL_FAILOVER:
        write_after_failover(race);
        break;
    }
}

void race_run(struct race *race)
{
    unlink(PATH_OF("%s/" RACE_ANSWERS, race->out));
    if (unlink(PATH_OF_FAULTS(race)) == 0) { /* an earlier demo was killed */
        pause_for(race, NOTICE_MS);
    }
    race->period.begin_us = clock_wall_us();
    if (race->plan->applies == MEMBER_NODE) {
        race_with_holds(race);
    } else {
        race_freely(race);
    }
    if (await_writes(race)) {
        race->old_leader = readiness_leader(&race->readiness);
        run_sequel(race);
    }
    faults_file_remove(PATH_OF_FAULTS(race), &race->host.error);
    race->period.end_us = clock_wall_us();
    pause_for(race, LINGER_MS);
    close_writers(race);
    held_list_free(&race->held);
}

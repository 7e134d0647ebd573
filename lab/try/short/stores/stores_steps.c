/* Takes the steps of a run of the store, and records them for its replay. */
#include "lab/try/short/stores/stores.h"

#include <sys/param.h> /* MIN */

#define RESTART_TIME SECOND /* so a repair may tell its incarnations apart by time(nullptr) */

/* ---- the name of a message ---- */

/* A step names its message by a hash, which must survive the removal of other steps. Ids, clocks and even the
 * letter of a SET change then. So the upper half has only the message's kind and which SET it carries. The
 * lower half has its numbers. The commands of a level's file never change, but two may be equal. So there the
 * upper half has the key and the value, and the lower half also has the ids. */
#define NAME_KIND 0xFFFF0000U

static uint64_t hash_numbers(const cJSON *message)
{
    uint64_t hash = 0;

    for (const cJSON *field = message != nullptr ? message->child : nullptr; field != nullptr;
         field = field->next) {
        if (cJSON_IsNumber(field) && !text_is_one_of(text_of(field->string), "timestamp process")) {
            hash = random_mix(hash, (uint64_t)field->valueint);
        } else if (cJSON_IsString(field) && world.level->file != nullptr) {
            hash = random_mix(hash, random_hash(text_of(field->valuestring)));
        }
    }
    return hash;
}

/* Fills in the fields of all copies of a message, so that it is parsed only once. */
static void read_packet(const struct packet *packet)
{
    cJSON *message = content_parse(packet->bytes);
    const cJSON *inner = document_member(message, "command");
    const cJSON *ballot = document_member(message, "ballot");
    const unsigned set = stores_set_with(document_string(inner != nullptr ? inner : message, "value"));
    const unsigned numbers = (unsigned)hash_numbers(message);
    uint64_t kind = random_hash(text_of(content_kind(message)));

    kind = random_mix(kind, set < stores.set_count ? stores.sets[set].id : 0);
    if (world.level->file != nullptr) {
        kind = random_mix(kind, random_hash(document_text(message, "key")));
        kind = random_mix(kind, random_hash(document_text(message, "value")));
    }
    for (struct packet *copy = world.packets; copy < world.packets + world.packet_count; copy++) {
        if (copy->sending == packet->sending) {
            copy->name = ((unsigned)kind & NAME_KIND) | (numbers & ~NAME_KIND) | 1;
            copy->set = set;
            copy->ballot = cJSON_IsNumber(ballot) ? ballot->valueint : 0;
            text_copy(copy->kind, sizeof copy->kind, text_of(content_kind(message)));
        }
    }
    cJSON_Delete(message);
}

static unsigned name_of_packet(const struct packet *packet)
{
    if (packet->name == 0) {
        read_packet(packet);
    }
    return packet->name;
}

bool stores_has_kind(size_t packet, const char *kinds)
{
    name_of_packet(&world.packets[packet]);
    return text_is_one_of(text_of(world.packets[packet].kind), kinds);
}

struct cluster_step stores_arrival_of(size_t packet)
{
    const struct packet *arriving = &world.packets[packet];

    return (struct cluster_step){DO_RECEIVE, name_of_packet(arriving), arriving->from,
                                 world_receiver(arriving)};
}

/* Returns the oldest packet whose name has the step's bits of `mask`, or packet_count. */
static size_t find_packet(struct cluster_step step, unsigned mask)
{
    size_t i = 0;

    for (; i < world.packet_count; i++) {
        const struct packet *packet = &world.packets[i];
        if (packet->from == step.from && world_receiver(packet) == step.to &&
            ((name_of_packet(packet) ^ step.message) & mask) == 0 && world_is_offered(i)) {
            break;
        }
    }
    return i;
}

/* ---- steps ---- */

static void note(struct cluster_step step)
{
    stores.dropped_steps += !world_note(step);
}

bool stores_may_kill(unsigned process)
{
    return world.level->file != nullptr ? file_kills_next(process)
                                        : (world.level->killed & 1U << process) != 0;
}

static bool is_broadcast_of_another(const struct packet *packet, unsigned process)
{
    return packet->to == process && packet->from != process && strcmp(packet->address, ADDRESS_EXCHANGE) == 0;
}

/* Lets the messages that `main` has sent before broker_subscribe arrive at once, and loses the answers to
 * them. */
static void answer_before_subscription(unsigned process)
{
    const struct listener *subscription = world_listener(process, ADDRESS_EXCHANGE);
    const unsigned until = subscription != nullptr ? subscription->since : 0;

    for (size_t i = 0; i < world.packet_count && !recorder.failed;) {
        const struct packet *packet = &world.packets[i];
        bool is_of_main =
            packet->from == process && packet->incarnation == world.processes[process].incarnations;

        if (is_of_main && packet->sending <= until && world_is_offered(i) &&
            world_receiver(packet) != process) {
            world_receive(i);
        } else {
            i++;
        }
    }
    if (world_lose(is_broadcast_of_another, process) > 0) {
        TELL(name_of(process), _("%s calls broker_subscribe only now"), name_of(process));
    }
}

static void prepare_restart(unsigned process)
{
    stores.first_owed = stores.set_count;
    stores.delivered[process] = (struct set_mask){};
    mailbox->now_us += RESTART_TIME;
    trace_omit_pause();
    world.dies_at = 0;
}

void stores_restart(unsigned process)
{
    prepare_restart(process);
    if (!world_try_restart(process)) {
        prepare_restart(process);
        world_start(process);
    }
    if (condition_holds(CONDITION_EARLY_ANSWER)) {
        answer_before_subscription(process);
    }
}

/* Records a scheduled kill only if it happened. */
static void finish(struct cluster_step step, struct cluster_step scheduled_kill, enum step_end end)
{
    if (end == STEP_KILLED) {
        note(scheduled_kill);
    }
    if (end == STEP_KILLED && world.level->file != nullptr) {
        file_take_lines(file_next_line());
    } else if (end == STEP_KILLED) {
        stores_restart(step.to);
    }
    note(step);
}

/* If no message has the step's numbers any more, the oldest of its kind takes its place. */
static size_t packet_of(struct cluster_step step)
{
    size_t packet = find_packet(step, ~0U);

    return packet < world.packet_count ? packet : find_packet(step, NAME_KIND);
}

static void receive(struct cluster_step step, struct cluster_step scheduled_kill)
{
    size_t packet = packet_of(step);

    if (packet < world.packet_count) {
        struct cluster_step taken = stores_arrival_of(packet);
        finish(taken, scheduled_kill, world_receive(packet));
    }
}

static void disturb(struct cluster_step step, void (*action)(size_t packet))
{
    size_t packet = packet_of(step);

    if (packet < world.packet_count) {
        note(step);
        action(packet);
    }
}

static bool is_any(const struct packet *, unsigned)
{
    return true;
}

static bool may_lose(void)
{
    return world.part->loses_messages || world.level->loses_and_duplicates;
}

/* A loss excuses the earlier SETs, unless the level demands reliable delivery. */
static void note_loss(struct cluster_step step)
{
    note(step);
    if (!world.level->loses_and_duplicates) {
        stores.first_owed = stores.set_count;
    }
}

/* Elsewhere than in a takeover, a timer may expire before any message, however late that makes it. */
bool stores_can_run_timer(unsigned process)
{
    const uint64_t due_us = world.processes[process].timer_due_us;

    return due_us <= mailbox->now_us + LONGEST_FAULT &&
           (!world.level->kills_for_good || takeover_allows_timer(process));
}

/* These steps concern no single process, or let many take their turns. No kill is scheduled for them. */
static void take_step_of_group(struct cluster_step step)
{
    const bool is_punctual = world.level->kills_for_good;

    if (step.kind == DO_LOSE && may_lose() && world_lose(is_any, NO_PROCESS) > 0) {
        note_loss(step);
    } else if (step.kind == DO_DROP_INCOMING && may_lose() && is_running(step.to)) {
        note_loss(step);
        time_pass_in_outage(step.to, MIN(step.message * SECOND, STALL_TIMEOUT), step.from);
    } else if (step.kind == DO_DUPLICATE && world.level->loses_and_duplicates) {
        disturb(step, world_duplicate);
    } else if (step.kind == DO_DROP && world.level->loses_and_duplicates) {
        disturb(step, world_drop);
    } else if (step.kind == DO_DELAY && !is_punctual) {
        disturb(step, world_delay);
    } else if (step.kind == DO_PASS) {
        note(step);
        time_pass((struct passage){.most_us = MIN(step.message * MS, LONGEST_FAULT), .budget = step.from});
    } else if (step.kind == DO_WAIT && is_punctual) {
        note(step);
        takeover_wait(step.message);
    } else if (step.kind == DO_SLOW_DOWN && is_punctual) {
        note(step);
        stores.slow_links = step.message;
        stores.has_jitter = step.from != 0;
    } else if (step.kind == DO_LINES && world.level->file != nullptr && file_take_lines(step.message)) {
        note(step);
    }
}

/* Delays what the sender has just sent to the late receiver. If the network duplicates, each other receiver
 * gets the first SET at once, and a copy of it later. Returns false if no message goes to the late one. */
static bool delay_in_flood(struct cluster_step step, bool is_first)
{
    const size_t count = world.packet_count;
    bool has_delayed = false;

    for (size_t i = 0; i < count; i++) {
        if (world.packets[i].to == step.from && step.from < world.count) {
            world_delay(i);
            has_delayed = true;
        } else if (is_first && world.level->loses_and_duplicates) {
            world_duplicate(i);
            world_delay(i);
        }
    }
    return has_delayed;
}

static void tell_flood(struct cluster_step step, unsigned count, bool has_delayed)
{
    const char *name = name_of(step.to);

    recorder_fold();
    TELL("", ngettext("(%s has read %u SET)", "(%s has read %u SETs)", count), name, count);
    if (has_delayed) {
        TELL("",
             step.message != 0 ? _("(they are still in transit to %s)")
                               : _("(the first one is still in transit to %s)"),
             name_of(step.from));
    }
}

/* All other messages arrive at once. The trace shows only the SET at which the run fails. */
static void flood(struct cluster_step step)
{
    const unsigned first_id = 500; /* above those of the other SETs */
    bool has_delayed = false;

    for (unsigned i = 0; i < FLOOD_SETS && !recorder.failed; i++) {
        stores_type((struct cluster_step){DO_SET, first_id + i, .to = step.to});
        if (i == 0 || step.message != 0) {
            has_delayed = delay_in_flood(step, i == 0);
        }
        time_pass((struct passage){});
        if (recorder.on) {
            tell_flood(step, i + 1, has_delayed);
        }
    }
    /* A flood takes only milliseconds. After it, a takeover's messages are punctual again. */
    for (size_t i = 0; world.level->kills_for_good && i < world.packet_count; i++) {
        world.packets[i].is_delayed = false;
    }
}

static bool take_step_of_process(struct cluster_step step, struct cluster_step scheduled_kill)
{
    if (step.kind == DO_SET && stores_can_type(step)) {
        finish(step, scheduled_kill, stores_type(step));
    } else if (step.kind == DO_FLOOD && stores.set_count == 0 && stores_can_type(step)) {
        note(step);
        flood(step);
    } else if (step.kind == DO_RECEIVE) {
        receive(step, scheduled_kill);
    } else if (step.kind == DO_TIMER && stores_can_run_timer(step.to)) {
        finish(step, scheduled_kill, world_run_timer(step.to));
    } else if (step.kind == DO_SCHEDULE_KILL && stores_may_kill(step.to)) {
        stores.scheduled_kill = step;
    } else if (step.kind == DO_RESTART && world.level->file == nullptr && stores_may_kill(step.to)) {
        note(step);
        TELL(name_of(step.to), _("%s is killed"), name_of(step.to));
        world_kill(step.to);
        stores_restart(step.to);
    } else if (step.kind == DO_KILL_FOR_GOOD && world.level->kills_for_good && takeover_kill(step.to)) {
        note(step);
    } else {
        return false;
    }
    return true;
}

void stores_take(struct cluster_step step)
{
    const struct cluster_step scheduled_kill = stores.scheduled_kill;

    if (recorder.failed) {
        return;
    }
    stores.scheduled_kill = (struct cluster_step){};
    world.dies_at = scheduled_kill.to == step.to ? scheduled_kill.message : 0;
    bool is_taken = is_running(step.to) && take_step_of_process(step, scheduled_kill);

    world.dies_at = 0;
    if (!is_taken) {
        take_step_of_group(step);
    }
}

void stores_take_next_timer(void)
{
    const struct cluster_step step = {DO_TIMER, .to = world_next_timer()};

    world_run_timer(step.to);
    note(step);
}

void stores_receive_all(void)
{
    for (unsigned count = 0; !recorder.failed && world_oldest_offered() < world.packet_count; count++) {
        if (count == PACKETS_MAX) {
            world_fail_with_storm();
        }
        stores_take(stores_arrival_of(world_oldest_offered()));
    }
}

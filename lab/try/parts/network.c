/* The simulated network: RabbitMQ behind amqp_link.h, and UDP behind multicast.h.
 *
 *     link ──PUBLISH──▶ each bound queue ──RECEIVE──▶ link
 *       ▲                     │
 *       └──────CONFIRM────────┘
 *
 * Each arrow is a step, which may be delayed for any time. A process receives the messages of different
 * senders in any order. When a connection breaks, the link publishes its unconfirmed messages again, the last
 * acknowledgements may be lost, and the queue delivers all unacknowledged messages again. A multicast socket
 * is a queue that may lose and repeat messages. */
#include "common/net/amqp/amqp_link.h"
#include "common/net/faults/fault_link.h"
#include "common/net/multicast.h"
#include "lab/try/parts/simulation.h"

#include <assert.h>
#include <utlist.h>

#pragma GCC diagnostic ignored "-Wunused-parameter"

#define QUEUES_MAX   24
#define INBOXES      2  /* a process may consume a durable queue and a temporary one */
#define WINDOW       32 /* the next receipt is one of this many messages at the head of a queue */
#define OVERTAKE_MAX 4  /* With reordering, any of a sender's first OVERTAKE_MAX messages can arrive next. */
#define ASK          "{\"type\":\"ask\"" /* starts a request of common/replica/recovery.h */
#define CALL         "{\"type\":\"call\""

/* The weights of the offered steps. The search chooses a step with a probability in proportion to its weight.
 */
enum {
    WEIGHT_QUICK = 12, /* a publish or a connect */
    WEIGHT_USUAL = 8,
    WEIGHT_LATE_CONNECT = 2,
    WEIGHT_SLOW_RECEIPT = 1,
    WEIGHT_FAULT = 1,
    WEIGHT_LOSS = 2,
    WEIGHT_BUSY_DISCONNECT = 4, /* a link breaks while it publishes */
    WEIGHT_BROKER_DEATH = 6,
};

struct packet {
    struct text body, reply_to;
    const char *exchange, *routing_key;
    struct amqp_publish *publish;
    unsigned sender;
    unsigned place;        /* its position in its queue */
    unsigned acknowledged; /* its position among the link's acknowledgements, from 1; 0 for none */
    bool again;            /* it is delivered again */
    struct packet *prev, *next;
};

/* A lock is a queue with an owner and no messages, as in RabbitMQ. */
struct sim_queue {
    const char *name;
    const char *exchange; /* the exchange that it is bound to, or nullptr */
    bool exists, is_temporary;
    unsigned max_length, added;
    struct sim_link *owner;
    struct packet *waiting;
    struct packet *received; /* the newest first */
    struct packet *dropped;  /* because of max_length */
};

struct sim_link {
    struct amqp_link *link;
    struct amqp_step *steps;
    size_t step_count;
    struct sim_queue *lock; /* the last lock that the link had to wait for */
    uint64_t connection;
    unsigned acknowledgements;
    struct packet *unsent, *unconfirmed;
};

static struct sim_network {
    struct sim_queue queues[QUEUES_MAX];
    unsigned count;
    struct sim_queue *inboxes[SIM_PROCESSES_MAX][INBOXES]; /* the queues that each process consumes */
    /* A dying broker has put this packet into some queues, but not into the sequencers' history. */
    const struct packet *torn;
} network;

void network_begin(void)
{
    network = (struct sim_network){};
}

/* ---- queues ---- */

static struct text copy_text(struct text text)
{
    char *copy = sim_allocate(text.length + 1);

    if (text.length > 0) {
        memcpy(copy, text.bytes, text.length);
    }
    return (struct text){copy, text.length};
}

static struct sim_queue *find_queue(const char *name)
{
    for (unsigned i = 0; i < network.count; i++) {
        if (strcmp(network.queues[i].name, name) == 0) {
            return &network.queues[i];
        }
    }
    assert(network.count < QUEUES_MAX);
    network.queues[network.count].name = copy_text(text_of(name)).bytes;
    return &network.queues[network.count++];
}

static void delete_queue(struct sim_queue *queue)
{
    *queue = (struct sim_queue){.name = queue->name};
}

static struct packet *take_first(struct packet **list)
{
    struct packet *first = *list;

    DL_DELETE(*list, first);
    return first;
}

static bool has_copy(const struct packet *list, const struct packet *packet)
{
    while (list != nullptr && !text_equal(list->body, packet->body)) {
        list = list->next;
    }
    return list != nullptr;
}

/* True if a tiny history has had this packet already. A real sequencer's prefetch keeps its repeated
 * publishes from filling the history; this broker has no prefetch, and so drops them. */
static bool would_crowd_history(const struct sim_queue *queue, const struct packet *packet)
{
    return sim.limit > 0 && queue->max_length > 0 &&
           (has_copy(queue->waiting, packet) || has_copy(queue->dropped, packet));
}

static void enqueue(struct sim_queue *queue, const struct packet *packet)
{
    struct packet *copy = sim_allocate(sizeof *copy);

    *copy = *packet;
    copy->place = ++queue->added;
    DL_APPEND(queue->waiting, copy);
    if (queue->max_length > 0 && copy->place - queue->waiting->place >= queue->max_length) {
        struct packet *oldest = take_first(&queue->waiting);
        DL_APPEND(queue->dropped, oldest);
    }
}

static int compare_places(const struct packet *a, const struct packet *b)
{
    return (int)a->place - (int)b->place;
}

static void requeue(struct sim_queue *queue, struct packet *packet)
{
    packet->again = true;
    packet->acknowledged = 0;
    DL_INSERT_INORDER(queue->waiting, packet, compare_places);
}

static void log_fault(const struct sim_process *process, const char *fault, const struct packet *packet)
{
    sim_log(process->name, "fault", "\"fault\":\"%s\",%.*s", fault, (int)packet->body.length - 2,
            packet->body.bytes + 1);
}

/* The exchange "" routes by the name of the queue. All others are fanout exchanges. */
static bool is_bound(const struct sim_queue *queue, const struct packet *packet)
{
    if (packet->exchange[0] == '\0') {
        return queue->exists && strcmp(queue->name, packet->routing_key) == 0;
    }
    return queue->exchange != nullptr && strcmp(queue->exchange, packet->exchange) == 0;
}

/* With TRY_GAP, node2 loses its first message. */
static bool opens_gap(const struct sim_queue *queue)
{
    return sim.trial->run.faults == TRY_GAP && queue == network.inboxes[1][0] && queue->added == 0;
}

/* Puts the packet into each bound queue. A broker that is `dying` reaches only some of them. */
static void route(const struct packet *packet, bool dying)
{
    if (sim.no_recovery && strncmp(packet->body.bytes, ASK, strlen(ASK)) == 0) {
        return;
    }
    if (strncmp(packet->body.bytes, CALL, strlen(CALL)) == 0) {
        sim.called_ms = sim.now_ms;
    }
    if (!dying && network.torn != nullptr && text_equal(packet->body, network.torn->body)) {
        network.torn = nullptr;
    }
    for (struct sim_queue *queue = network.queues; queue < network.queues + network.count; queue++) {
        if (!is_bound(queue, packet) || would_crowd_history(queue, packet)) {
            continue;
        }
        if (dying && random_below(&sim.step_random, 2) == 0) {
            if (queue->max_length > 0) { /* only the sequencers' history has a limit */
                network.torn = packet;
            }
        } else if (opens_gap(queue)) {
            queue->added++;
            log_fault(&sim.processes[1], "loss", packet);
        } else {
            enqueue(queue, packet);
        }
    }
}

bool network_may_kill(const struct sim_process *process)
{
    return network.torn == nullptr || network.torn->sender != process->number;
}

/* ---- amqp_link.h ---- */

static struct sim_link *find_link(const struct amqp_link *link)
{
    struct sim_link **links = sim.current->open.links;

    return links[0] != nullptr && links[0]->link == link ? links[0] : links[1];
}

int amqp_options_read(struct amqp_options *options, const char *default_urls, struct error *error)
{
    *options = (struct amqp_options){.urls = default_urls};
    return 0;
}

int amqp_link_open(struct amqp_link *link, uv_loop_t *loop, struct log *log, const char *name,
                   const struct amqp_options *options, const struct amqp_step *steps, size_t step_count,
                   struct error *error)
{
    struct sim_link *own = sim_allocate(sizeof *own);

    link->log = log;
    link->name = name;
    own->link = link;
    own->steps = sim_allocate(step_count * sizeof *steps);
    memcpy(own->steps, steps, step_count * sizeof *steps);
    own->step_count = step_count;
    unsigned free_place = sim.current->open.links[0] == nullptr ? 0 : 1;
    sim.current->open.links[free_place] = own;
    return 0;
}

int amqp_link_publish(struct amqp_link *link, struct amqp_publish *publish, const char *exchange,
                      const char *routing_key, struct text reply_to, struct text body, struct error *error)
{
    struct sim_link *own = find_link(link);
    struct packet *packet = sim_allocate(sizeof *packet);

    if (own == nullptr || link->closing) {
        return error_set(error, ERROR_FULL, "the link is not open");
    }
    *packet = (struct packet){.body = copy_text(body),
                              .reply_to = copy_text(reply_to),
                              .exchange = copy_text(text_of(exchange)).bytes,
                              .routing_key = copy_text(text_of(routing_key)).bytes,
                              .publish = publish,
                              .sender = sim.current->number};
    DL_APPEND(own->unsent, packet);
    return 0;
}

void amqp_link_hurry(struct amqp_link *link)
{
}

void amqp_link_ack(struct amqp_link *link, uint64_t connection, uint64_t tag)
{
    struct sim_link *own = find_link(link);

    if (link->connected && connection == own->connection) {
        ((struct packet *)(uintptr_t)tag)->acknowledged = ++own->acknowledgements;
    }
}

void amqp_link_close(struct amqp_link *link)
{
    link->closing = true;
}

/* ---- connections ---- */

static void pass_to_link(struct sim_link *own, const struct sim_queue *queue, const struct packet *packet,
                         bool looked_at)
{
    own->link->on_delivery(own->link, &(struct amqp_delivery){.body = packet->body,
                                                              .reply_to = packet->reply_to,
                                                              .queue = text_of(queue->name),
                                                              .tag = (uintptr_t)packet,
                                                              .connection = own->connection,
                                                              .redelivered = packet->again,
                                                              .looked_at = looked_at});
}

static void connect_link(struct sim_link *own)
{
    struct amqp_connection_state state = {.connected = true, .broker = "broker"};
    const struct amqp_step *end = own->steps + own->step_count;
    bool made[QUEUES_MAX] = {false};

    for (const struct amqp_step *step = own->steps; step < end; step++) {
        if (step->type == AMQP_LOCK && find_queue(step->name)->owner != nullptr) {
            own->lock = find_queue(step->name);
            return;
        }
    }
    own->connection++;
    for (const struct amqp_step *step = own->steps; step < end; step++) {
        struct sim_queue *queue = step->type != AMQP_EXCHANGE ? find_queue(step->name) : nullptr;
        switch (step->type) {
        case AMQP_LOCK:
            queue->owner = own;
            break;
        case AMQP_QUEUE:
            made[queue - network.queues] = !queue->exists && !step->is_temporary;
            queue->exists = true;
            queue->is_temporary = step->is_temporary;
            queue->max_length = step->max_length;
            break;
        case AMQP_BIND:
            queue->exchange = copy_text(text_of(step->exchange)).bytes;
            break;
        case AMQP_LOOK:
            for (const struct packet *packet = queue->waiting; packet != nullptr; packet = packet->next) {
                pass_to_link(own, queue, packet, true);
            }
            break;
        case AMQP_CONSUME:
            queue->owner = own;
            network.inboxes[sim.current->number][queue->is_temporary] = queue;
            state.queue_made |= made[queue - network.queues];
            break;
        default: /* an exchange needs no state here, and nodes delete nothing */
            break;
        }
    }
    own->link->connected = true;
    if (own->connection > 1) {
        sim_log(sim.current->name, "connect", "\"link\":\"%s\"", own->link->name);
    }
    if (own->link->on_state != nullptr) {
        own->link->on_state(own->link, &state);
    }
}

/* Ends a connection on the broker's side. */
static void cut(struct sim_link *own, bool orderly)
{
    uint64_t lost_acknowledgements = orderly ? 0 : random_below(&sim.step_random, 4);

    own->link->connected = false;
    DL_CONCAT(own->unconfirmed, own->unsent);
    own->unsent = own->unconfirmed;
    own->unconfirmed = nullptr;
    for (struct sim_queue *queue = network.queues; queue < network.queues + network.count; queue++) {
        if (queue->owner != own) {
            continue;
        }
        queue->owner = nullptr;
        if (queue->is_temporary) {
            delete_queue(queue);
        }
        while (queue->received != nullptr) {
            struct packet *packet = take_first(&queue->received);
            bool is_among_lost = packet->acknowledged + lost_acknowledgements > own->acknowledgements;
            if (packet->acknowledged == 0 || is_among_lost) {
                requeue(queue, packet);
            }
        }
    }
}

static void fail_publishes(struct sim_link *own)
{
    struct packet *packet = own->unsent;

    for (own->unsent = nullptr; packet != nullptr; packet = packet->next) {
        packet->publish->on_done(packet->publish, ERROR_BROKER);
    }
}

static void disconnect_link(struct sim_link *own, const char *reason)
{
    cut(own, false);
    sim_log(sim.current->name, "disconnect", "\"link\":\"%s\",\"reason\":\"%s\"", own->link->name, reason);
    if (own->link->forget) {
        fail_publishes(own);
    }
    if (own->link->on_state != nullptr) {
        own->link->on_state(own->link, &(struct amqp_connection_state){.broker = "broker", .reason = reason});
    }
}

void network_drop(struct sim_process *process)
{
    for (unsigned i = 0; i < SIM_LINKS; i++) {
        if (process->open.links[i] != nullptr) {
            cut(process->open.links[i], false);
        }
    }
    if (process->open.multicast != nullptr) {
        delete_queue(network.inboxes[process->number][0]);
    }
}

static void lose_broker(void *link)
{
    disconnect_link(link, "broker_died");
}

void network_wipe(void)
{
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        for (unsigned i = 0; i < SIM_LINKS; i++) {
            struct sim_link *own = process->open.links[i];
            if (own != nullptr && own->link->connected) {
                process_call(process, lose_broker, own);
            }
        }
    }
    for (unsigned i = 0; i < network.count; i++) {
        delete_queue(&network.queues[i]);
    }
}

/* ---- multicast.h ---- */

int multicast_options_read(struct multicast_options *options, struct error *error)
{
    *options = (struct multicast_options){.group = "group"};
    return 0;
}

int multicast_open(struct multicast *multicast, uv_loop_t *loop, const struct multicast_options *options,
                   struct error *error)
{
    struct sim_queue *queue = find_queue(sim.current->name);

    queue->exchange = "group";
    queue->exists = true;
    network.inboxes[sim.current->number][0] = queue;
    sim.current->open.multicast = multicast;
    return 0;
}

int multicast_send(struct multicast *multicast, struct text bytes, struct error *error)
{
    struct packet *packet = sim_allocate(sizeof *packet);

    *packet = (struct packet){.body = copy_text(bytes), .exchange = "group", .sender = sim.current->number};
    /* The other nodes would drop a datagram for one node, so their copies need no steps. */
    struct message *message = message_decode(bytes, MESSAGE_DATAGRAM_MAX, nullptr);
    if (message != nullptr && message->route.receiver_id.bytes != nullptr) {
        packet->exchange = "";
        packet->routing_key = copy_text(message->route.receiver_id).bytes;
    }
    message_unref(message);
    route(packet, false);
    return 0;
}

void multicast_receive(struct multicast *multicast)
{
}

void multicast_tick(struct multicast *multicast, struct log *log)
{
}

uint32_t multicast_take_drops(struct multicast *multicast)
{
    return 0;
}

void multicast_close(struct multicast *multicast)
{
}

void multicast_format_address(const struct sockaddr_in *address, char out[32])
{
    snprintf(out, 32, "group");
}

/* ---- fault_link.h: passes all messages on, because the steps below are the faults ---- */

int fault_link_open(struct fault_link *link, enum fault_transport transport, uv_loop_t *loop, struct log *log,
                    struct text self, struct error *error)
{
    return 0;
}

void fault_link_receive(struct fault_link *link, struct text sender, struct message *message,
                        struct receipt receipt)
{
    link->on_message(link, message, receipt);
}

uint64_t fault_watch_now(const struct fault_watch *watch)
{
    return sim.now_ms;
}

void fault_link_drop(struct fault_link *link)
{
}

void fault_link_close(struct fault_link *link)
{
}

/* ---- steps ---- */

static bool consumes(const struct sim_process *process, const struct sim_queue *queue)
{
    if (queue == nullptr) {
        return false;
    }
    if (process->open.multicast != nullptr) {
        return true;
    }
    const struct sim_link *owner = queue->owner;
    bool is_own = owner != nullptr && (owner == process->open.links[0] || owner == process->open.links[1]);
    return is_own && !owner->link->closing;
}

/* Identifies the nth waiting message of a sender. The result stays valid when the search removes steps of
 * other senders. */
static unsigned identify_packet(unsigned inbox, unsigned sender, unsigned nth)
{
    return (nth * SIM_PROCESSES_MAX + sender) * INBOXES + inbox;
}

/* In each run, a quarter of the pairs of sender and receiver are slow. */
static bool is_slow(unsigned sender, unsigned receiver)
{
    return random_mix(sim.trial->run.seed, receiver * SIM_PROCESSES_MAX + sender) % 4 == 0;
}

static void offer_packets(const struct sim_process *process, unsigned inbox)
{
    const struct sim_queue *queue = network.inboxes[process->number][inbox];
    bool numbered = sim_has(HAS_NUMBERS) && process->number < SIM_NODES && inbox == 0;
    unsigned most = numbered || sim_has(HAS_DATAGRAMS) ? OVERTAKE_MAX : 1;
    unsigned seen[SIM_PROCESSES_MAX] = {};
    const struct packet *packet = consumes(process, queue) ? queue->waiting : nullptr;

    for (unsigned i = 0; packet != nullptr && i < WINDOW; packet = packet->next, i++) {
        unsigned nth = seen[packet->sender]++;
        if (nth < most) {
            unsigned weight = is_slow(packet->sender, process->number) ? WEIGHT_SLOW_RECEIPT : WEIGHT_USUAL;
            sim_offer(weight, STEP_RECEIVE, process, identify_packet(inbox, packet->sender, nth));
        }
    }
}

/* True if the link cannot connect now: another link owns its lock, or another sequencer must first repeat a
 * torn packet. */
static bool is_locked_out(const struct sim_process *process, const struct sim_link *own)
{
    if (own->lock != nullptr && own->lock->owner != nullptr) {
        return true;
    }
    return network.torn != nullptr && process->number >= SIM_NODES && network.torn->sender != process->number;
}

void network_offer(const struct sim_process *process, bool connects)
{
    for (unsigned i = 0; i < SIM_LINKS; i++) {
        const struct sim_link *own = process->open.links[i];
        if (own == nullptr) {
            continue;
        }
        if (own->link->connected && own->unsent != nullptr) {
            sim_offer(WEIGHT_QUICK, STEP_PUBLISH, process, i);
        }
        if (own->unconfirmed != nullptr) {
            sim_offer(WEIGHT_USUAL, STEP_CONFIRM, process, i);
        }

        if (own->link->closing) {
            sim_offer(WEIGHT_USUAL, STEP_CLOSE, process, i);
        } else if (connects && !own->link->connected && !is_locked_out(process, own)) {
            bool connects_late = own->connection == 0 && sim.trial->run.seed % 3 == 2;
            sim_offer(connects_late ? WEIGHT_LATE_CONNECT : WEIGHT_QUICK, STEP_CONNECT, process, i);
        }
    }
    offer_packets(process, 0);
    offer_packets(process, 1);
}

void network_offer_faults(const struct sim_process *process)
{
    const struct sim_queue *queue = network.inboxes[process->number][0];

    for (unsigned i = 0; i < SIM_LINKS; i++) {
        const struct sim_link *own = process->open.links[i];
        if (own == nullptr || !own->link->connected) {
            continue;
        }
        bool is_publishing = own->unconfirmed != nullptr || own->unsent != nullptr;
        sim_offer(is_publishing ? WEIGHT_BUSY_DISCONNECT : WEIGHT_FAULT, STEP_DISCONNECT, process, i);
        if (process->number >= SIM_NODES && own->unsent != nullptr && network.torn == nullptr) {
            sim_offer(WEIGHT_BROKER_DEATH, STEP_KILL_BROKER, process, i);
        }
        if (process->number < SIM_NODES && !sim.no_recovery && queue != nullptr && queue->owner == own) {
            sim_offer(WEIGHT_FAULT, STEP_DELETE_QUEUE, process, i);
        }
    }
    if (process->open.multicast != nullptr && queue != nullptr) {
        if (queue->received != nullptr) {
            sim_offer(WEIGHT_FAULT, STEP_REPEAT, process, 0);
        }
        if (queue->waiting != nullptr && sim_has(HAS_DATAGRAMS)) {
            sim_offer(WEIGHT_LOSS, STEP_LOSE, process, 0);
        }
    }
}

/* `identity` is a result of identify_packet. */
static void receive(struct sim_process *process, unsigned identity)
{
    unsigned inbox = identity % INBOXES;
    struct sim_queue *queue = network.inboxes[process->number][inbox];
    struct packet *packet = queue->waiting;
    unsigned seen[SIM_PROCESSES_MAX] = {};

    while (identify_packet(inbox, packet->sender, seen[packet->sender]) != identity) {
        seen[packet->sender]++;
        packet = packet->next;
    }
    DL_DELETE(queue->waiting, packet);
    DL_PREPEND(queue->received, packet);
    if (process->open.multicast == nullptr) {
        pass_to_link(queue->owner, queue, packet, false);
        return;
    }
    if (packet->again) {
        log_fault(process, "duplicate", packet);
    }
    process->open.multicast->on_datagram(process->open.multicast, packet->body, nullptr);
}

void network_take_step(void *argument)
{
    const struct try_step *step = argument;
    struct sim_process *process = sim.current;
    struct sim_link *own = process->open.links[step->item % SIM_LINKS];
    struct sim_queue *queue = network.inboxes[process->number][0];
    struct packet *packet;

    switch (step->kind) {
    case STEP_RECEIVE:
        receive(process, step->item);
        break;
    case STEP_PUBLISH:
        packet = take_first(&own->unsent);
        DL_APPEND(own->unconfirmed, packet);
        route(packet, false);
        break;
    case STEP_CONFIRM:
        packet = take_first(&own->unconfirmed);
        packet->publish->on_done(packet->publish, 0);
        break;
    case STEP_CONNECT:
        connect_link(own);
        break;
    case STEP_CLOSE:
        cut(own, true);
        fail_publishes(own);
        process->open.links[step->item] = nullptr;
        if (own->link->on_closed != nullptr) {
            own->link->on_closed(own->link);
        }
        break;
    case STEP_DISCONNECT:
        disconnect_link(own, "connection_lost");
        break;
    case STEP_KILL_BROKER:
        route(own->unsent, true);
        disconnect_link(own, "broker_died");
        break;
    case STEP_DELETE_QUEUE:
        delete_queue(queue);
        disconnect_link(own, "queue_deleted");
        break;
    case STEP_LOSE:
        log_fault(process, "loss", take_first(&queue->waiting));
        break;
    default: /* STEP_REPEAT */
        do {
            requeue(queue, take_first(&queue->received));
        } while (queue->received != nullptr && random_below(&sim.step_random, 2) == 0);
    }
}

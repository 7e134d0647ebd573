#include "course/engine/real/real_clients.h"

#include "common/memory.h"
#include "course/engine/base/body.h"

#include <stdlib.h>

#define BURST    3     /* scripts that begin at the same time */
#define THINK_US 10000 /* such as the time in a critical section */

#define RETRY_US     2000000 /* without an answer, and without a new leader */
#define ATTEMPTS_MAX 5

#define NO_CLIENT (-1)

/* ---- the plan ---- */

static bool has_power(const struct exercise_level *level)
{
    for (const struct exercise_client *client = level->clients; client < level->clients + level->client_count;
         client++) {
        for (const struct script_item *item = client->script; item < client->script + client->length;
             item++) {
            for (int i = 0; i < item->request.field_count; i++) {
                if (item->request.fields[i].kind == FIELD_POWER) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* --ops does not change a script that may begin only once, or exactly so often. Nor does it change a level
 * with $power, which would overflow. */
static bool can_repeat(const struct exercise_level *level, const struct exercise_client *client)
{
    return client->times > 1 && !client->is_exact && !has_power(level);
}

bool real_clients_can_repeat(const struct exercise_level *level)
{
    for (int client = 0; client < level->client_count; client++) {
        if (can_repeat(level, &level->clients[client])) {
            return true;
        }
    }
    return false;
}

void real_clients_open(struct real_clients *clients, const struct exercise *exercise,
                       const struct exercise_level *level, const struct real_options *options, int size,
                       struct stage *stage)
{
    *clients = (struct real_clients){.leader = REAL_NO_LEADER,
                                     .exercise = exercise,
                                     .level = level,
                                     .options = options,
                                     .stage = stage,
                                     .size = size};
}

/* The script that was at that place moves to the end. So all orders have the same chance. */
static void plan_at_random_place(struct real_clients *clients, int client)
{
    struct planned_script *last =
        memory_add(clients->planned, clients->planned_count, clients->planned_capacity);
    struct planned_script *place = &clients->planned[random_below(&clients->random, clients->planned_count)];

    if (place != last) {
        last->client = place->client;
    }
    place->client = client;
}

int64_t real_clients_plan(struct real_clients *clients, uint64_t seed, int64_t first_us, int64_t last_us)
{
    const struct exercise_level *level = clients->level;
    const struct real_options *options = clients->options;

    clients->random = (struct random){seed};
    for (int client = 0; client < level->client_count; client++) {
        const struct exercise_client *settings = &level->clients[client];
        int times = options->scripts > 0 && can_repeat(level, settings) ? options->scripts : settings->times;
        for (int i = 0; i < times; i++) {
            plan_at_random_place(clients, client);
        }
    }
    int64_t count = (int64_t)clients->planned_count;
    int64_t bursts = count <= BURST ? 2 : (count + BURST - 1) / BURST;
    int64_t paced_us = first_us + (count - 1) * 1000000 / options->rate;
    last_us = paced_us > last_us ? paced_us : last_us;
    for (int64_t i = 0; i < count; i++) {
        clients->planned[i].due_us = first_us + (last_us - first_us) * (i * bursts / count) / (bursts - 1);
        clients->planned[i].favourite = (int)random_below(&clients->random, (uint64_t)clients->size);
    }
    return last_us;
}

/* ---- the leader ---- */

bool real_leader_is_named(const struct exercise *exercise)
{
    const struct exercise_output *output = exercise_find_output(exercise, symbol_of_string(REAL_LEADER));

    for (int i = 0; output != nullptr && i < output->field_count; i++) {
        if (strcmp(output->fields[i], "id") == 0) {
            return true;
        }
    }
    return false;
}

/* A client can repeat a request only if it can recognise the answer. */
static bool is_for_leader(const struct real_clients *clients, const struct request_form *request)
{
    bool is_recognised = false;

    for (const struct request_field *field = request->fields; field < request->fields + request->field_count;
         field++) {
        is_recognised |= field->kind == FIELD_UNIQUE && text_is_one_of(text_of(field->name), "id value");
    }
    return is_recognised &&
           exercise_find_output(clients->exercise, symbol_of_string(REAL_LEADER)) != nullptr &&
           !real_leader_is_named(clients->exercise);
}

static bool seeks_leader(const struct real_clients *clients, int client)
{
    if (client == NO_CLIENT) {
        return is_for_leader(clients, &clients->level->finally);
    }
    const struct exercise_client *settings = &clients->level->clients[client];
    return settings->node == ANY_NODE && settings->length == 1 &&
           is_for_leader(clients, &settings->script[0].request);
}

bool real_clients_seek_leader(const struct real_clients *clients)
{
    for (int client = 0; client < clients->level->client_count; client++) {
        if (seeks_leader(clients, client)) {
            return true;
        }
    }
    return false;
}

/* The set with the leader; empty while it is unknown. */
static unsigned leader_set(const struct real_clients *clients)
{
    return clients->leader != REAL_NO_LEADER ? BIT_OF(clients->leader) : 0;
}

/* The leader of an old term may announce itself late. */
static void observe_leader(struct real_clients *clients, const struct real_event *output)
{
    const struct symbol *named = body_string(body_member(symbol_text(output->body), "id"));
    int leader = named != nullptr ? real_node_find(symbol_text(named)) : output->node;
    int64_t term = clients->term;

    text_to_int(body_member(symbol_text(output->body), "term"), 0, INT64_MAX, &term);
    if (term >= clients->term) {
        leader = leader >= 0 && leader < clients->size ? leader : REAL_NO_LEADER;
        clients->elections += leader != clients->leader || term > clients->term;
        clients->leader = leader;
        clients->term = term;
    }
}

/* ---- requests ---- */

static const struct script_item *next_item(const struct real_clients *clients, int client, int node)
{
    return &clients->level->clients[client].script[clients->seats[node].script_at[client]];
}

static void ask(struct real_clients *clients, int node, struct real_attempt attempt, unsigned running)
{
    struct client_seat *seat = &clients->seats[node];
    int distance = 1 + (int)random_below(&clients->random, (uint64_t)clients->size - 1);
    struct request_variables variables = {
        .unique = seat->requests++ * (unsigned)clients->size + (unsigned)node,
        .number = clients->requests++,
        .other = (node + distance) % clients->size,
        .running = running,
        .finals = seat->finals,
    };

    if (attempt.client == NO_CLIENT) {
        seat->finals++;
        stage_command(clients->stage, "finally", node, request_make(&clients->level->finally, variables));
    } else {
        stage_command(clients->stage, "request", node,
                      request_make(&next_item(clients, attempt.client, node)->request, variables));
    }
    seat->asking = attempt;
    seat->asking.elections = clients->elections;
    clients->asked |= BIT_OF(node);
}

/* A client that is in the middle of its script at the node, and has a request next. */
static int find_continuing(const struct real_clients *clients, int node)
{
    for (int client = 0; client < clients->level->client_count; client++) {
        if (clients->seats[node].script_at[client] > 0 &&
            next_item(clients, client, node)->awaited == nullptr) {
            return client;
        }
    }
    return NO_CLIENT;
}

/* True if the node has got the request `finally` for only some values of its $each. */
static bool lacks_variant(const struct real_clients *clients, int node)
{
    unsigned finals = clients->seats[node].finals;

    return finals > 0 && finals % clients->level->finally.variants != 0;
}

/* The first of `nodes`, counted from `first`, at which the client can begin its script; or -1. */
static int find_seat(const struct real_clients *clients, int client, unsigned nodes, int first)
{
    int home = clients->level->clients[client].node;

    nodes &= seeks_leader(clients, client) ? leader_set(clients) : ~0U;
    for (int i = 0; i < clients->size; i++) {
        int node = (first + i) % clients->size;
        bool is_free = clients->seats[node].script_at[client] == 0;
        if (has_bit(nodes, node) && (home == ANY_NODE || home == node) && is_free &&
            next_item(clients, client, node)->awaited == nullptr) {
            return node;
        }
    }
    return -1;
}

static bool has_given_up_on(const struct real_clients *clients, const struct real_attempt *attempt)
{
    return attempt->elections < clients->elections ||
           clients->stage->now_us - clients->stage->events[attempt->event].at_us >= RETRY_US;
}

/* The rounds of the calm ending repeat the request `finally`. */
static bool may_try_again(const struct real_clients *clients, const struct real_attempt *attempt)
{
    return attempt->client != NO_CLIENT && !attempt->is_repeated && attempt->number + 1 < ATTEMPTS_MAX &&
           seeks_leader(clients, attempt->client);
}

static void try_again(struct real_clients *clients, struct real_presence presence)
{
    int leader = clients->leader;

    if (leader == REAL_NO_LEADER || !has_bit(presence.ready & ~clients->asked, leader)) {
        return;
    }
    for (size_t i = 0; i < clients->open_count; i++) {
        struct real_attempt *last = &clients->open[i];
        if (may_try_again(clients, last) && has_given_up_on(clients, last)) {
            struct real_attempt next = {.first = last->first,
                                        .client = last->client,
                                        .number = last->number + 1};
            last->is_repeated = true;
            ask(clients, leader, next, presence.running);
            return;
        }
    }
}

void real_clients_ask(struct real_clients *clients, struct real_presence presence)
{
    int64_t now_us = clients->stage->now_us;
    size_t kept = 0;

    for (int node = 0; node < clients->size; node++) {
        int client = find_continuing(clients, node);
        if (client != NO_CLIENT && has_bit(presence.ready & ~clients->asked, node) &&
            now_us >= clients->seats[node].resumes_us) {
            ask(clients, node, (struct real_attempt){.client = client}, presence.running);
        }
        if (lacks_variant(clients, node) && has_bit(presence.ready & ~clients->asked, node)) {
            ask(clients, node, (struct real_attempt){.client = NO_CLIENT}, presence.running);
        }
    }
    try_again(clients, presence);
    for (size_t i = 0; i < clients->planned_count; i++) {
        struct planned_script script = clients->planned[i];
        unsigned nodes = script.due_us <= now_us ? presence.ready & ~clients->asked : 0;
        int node = nodes != 0 ? find_seat(clients, script.client, nodes, script.favourite) : -1;
        if (node >= 0) {
            ask(clients, node, (struct real_attempt){.client = script.client}, presence.running);
        } else {
            clients->planned[kept++] = script;
        }
    }
    clients->planned_count = kept;
}

void real_clients_ask_finally(struct real_clients *clients, struct real_presence presence)
{
    unsigned nodes = presence.ready & ~clients->asked;

    if (seeks_leader(clients, NO_CLIENT) && clients->first_finally == 0 &&
        (nodes & leader_set(clients)) != 0) {
        nodes = leader_set(clients);
    }
    for (int node = 0; clients->level->finally.type != nullptr && node < clients->size; node++) {
        if (has_bit(nodes, node)) {
            ask(clients, node, (struct real_attempt){.client = NO_CLIENT}, presence.running);
        }
    }
}

/* ---- events ---- */

static void advance_script(struct real_clients *clients, int client, int node)
{
    int *at = &clients->seats[node].script_at[client];

    *at = (*at + 1) % clients->level->clients[client].length;
}

static void observe_request(struct real_clients *clients, size_t index)
{
    struct real_event *event = &clients->stage->events[index];
    struct client_seat *seat = &clients->seats[event->node];
    struct real_attempt attempt = seat->asking;
    bool begins_script = true;

    if (attempt.client != NO_CLIENT) {
        begins_script = seat->script_at[attempt.client] == 0;
        advance_script(clients, attempt.client, event->node);
        attempt.awaited = next_item(clients, attempt.client, event->node)->awaited;
    } else if (clients->first_finally == 0) {
        clients->first_finally = index;
    } else if (seeks_leader(clients, NO_CLIENT)) {
        attempt.first = clients->first_finally;
        attempt.number = 1;
    }
    attempt.event = index;
    attempt.first = attempt.number == 0 ? index : attempt.first;
    event->is_counted = begins_script && attempt.number == 0;
    event->wait_us = REAL_NO_WAIT;
    if (begins_script && clients->stage->events[attempt.first].wait_us == REAL_NO_WAIT) {
        *memory_add(clients->open, clients->open_count, clients->open_capacity) = attempt;
    }
    clients->asked &= ~BIT_OF(event->node);
}

static bool share_member(const struct real_event *a, const struct real_event *b, const char *name)
{
    struct text own = body_member(symbol_text(a->body), name);

    return own.bytes != nullptr && text_equal(own, body_member(symbol_text(b->body), name));
}

static bool has_fields(const struct real_event *request)
{
    return strchr(request->body->string, ',') != nullptr;
}

/* The answer has the request's `id`; or the script awaits it; or it has the request's `value`. A request
 * without fields is answered by any output. An optional output answers only by its `id`. */
static bool answers(const struct real_clients *clients, const struct real_event *output,
                    const struct real_attempt *attempt)
{
    const struct real_event *request = &clients->stage->events[attempt->event];

    if (attempt->is_lost || output->node != request->node) {
        return false;
    }
    if (body_member(symbol_text(request->body), "id").bytes != nullptr) {
        return share_member(request, output, "id");
    }
    if (attempt->awaited != nullptr) {
        return output->type == attempt->awaited;
    }
    return !exercise_is_optional(clients->exercise, output->type) &&
           (!has_fields(request) || share_member(request, output, "value"));
}

/* The answer to one attempt closes all attempts of its request. */
static void close_answered(struct real_clients *clients, const struct real_event *output)
{
    struct real_event *events = clients->stage->events;
    size_t kept = 0;

    for (size_t i = 0; i < clients->open_count; i++) {
        if (answers(clients, output, &clients->open[i])) {
            struct real_event *first = &events[clients->open[i].first];
            first->wait_us = output->at_us > first->at_us ? output->at_us - first->at_us : 0;
            clients->answered |= BIT_OF(output->node);
        }
    }
    for (size_t i = 0; i < clients->open_count; i++) {
        if (events[clients->open[i].first].wait_us == REAL_NO_WAIT) {
            clients->open[kept++] = clients->open[i];
        }
    }
    clients->open_count = kept;
}

static void observe_output(struct real_clients *clients, const struct real_event *output)
{
    if (exercise_find_output(clients->exercise, output->type) == nullptr) {
        return;
    }
    if (strcmp(output->type->string, REAL_LEADER) == 0) {
        observe_leader(clients, output);
    }
    for (int client = 0; client < clients->level->client_count; client++) {
        if (next_item(clients, client, output->node)->awaited == output->type) {
            advance_script(clients, client, output->node);
            clients->seats[output->node].resumes_us = output->at_us + THINK_US;
        }
    }
    clients->has_reaction |=
        clients->open_count > 0 && !exercise_is_optional(clients->exercise, output->type);
    close_answered(clients, output);
}

static void observe_crash(struct real_clients *clients, int node)
{
    memset(clients->seats[node].script_at, 0, sizeof clients->seats[node].script_at);
    clients->asked &= ~BIT_OF(node);
    if (clients->leader == node) {
        clients->leader = REAL_NO_LEADER;
    }
    for (size_t i = 0; i < clients->open_count; i++) {
        clients->open[i].is_lost |= clients->stage->events[clients->open[i].event].node == node;
    }
}

void real_clients_observe(struct real_clients *clients, size_t index)
{
    const struct real_event *event = &clients->stage->events[index];

    if (event->kind == REAL_REQUEST || event->kind == REAL_FINALLY) {
        observe_request(clients, index);
    } else if (event->kind == REAL_OUTPUT && event->type != nullptr) {
        observe_output(clients, event);
    } else if (event->kind == REAL_CRASH) {
        observe_crash(clients, event->node);
    }
}

/* ---- what the clients wait for ---- */

bool real_clients_are_idle(const struct real_clients *clients, struct real_presence presence)
{
    for (int node = 0; node < clients->size; node++) {
        bool has_more = find_continuing(clients, node) != NO_CLIENT || lacks_variant(clients, node);
        if (has_bit(presence.ready, node) && has_more) {
            return false;
        }
    }
    for (size_t i = 0; i < clients->planned_count; i++) {
        const struct planned_script *script = &clients->planned[i];
        bool may_find_leader =
            script->due_us > clients->stage->now_us && seeks_leader(clients, script->client);
        if (may_find_leader || find_seat(clients, script->client, presence.ready, 0) >= 0) {
            return false;
        }
    }
    return clients->asked == 0;
}

bool real_clients_are_waiting(const struct real_clients *clients)
{
    for (int node = 0; node < clients->size; node++) {
        for (int client = 0; client < clients->level->client_count; client++) {
            if (clients->seats[node].script_at[client] > 0) {
                return true;
            }
        }
    }
    return false;
}

/* Many requests need no answer, such as a second `snapshot`. But a node that has a request without fields
 * must have answered at least once, and the nodes together must give at least one output. */
static bool is_owed(const struct real_clients *clients, const struct real_attempt *attempt)
{
    const struct real_event *request = &clients->stage->events[attempt->event];

    if (seeks_leader(clients, attempt->client)) {
        return may_try_again(clients, attempt) ||
               (!attempt->is_repeated && !has_given_up_on(clients, attempt));
    }
    bool is_silent = !has_fields(request) && !has_bit(clients->answered, request->node);
    return !attempt->is_lost && (is_silent || !clients->has_reaction);
}

bool real_clients_expect_answer(const struct real_clients *clients)
{
    for (size_t i = 0; i < clients->open_count; i++) {
        if (is_owed(clients, &clients->open[i])) {
            return true;
        }
    }
    return false;
}

void real_clients_free(struct real_clients *clients)
{
    free(clients->planned);
    free(clients->open);
}

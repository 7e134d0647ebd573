/* Refuses clients, and explains why. An obstacle is the reason why the cluster cannot serve clients. It is
 * logged, and added to their error messages. */
#include "paxos/proposer/proposer_process.h"

#include "common/base/words.h"
#include "common/config.h"
#include "paxos/wire/message_json.h"

#include <inttypes.h>

#define OBSTACLE_PAUSE_MS 10000 /* the pause between two logged obstacles */

/* ---- obstacles ---- */

/* Writes "[81524, 60312, ?]"; identity 0 is unknown. */
static void write_list(struct buffer *out, const uint32_t *identities, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        buffer_add_string(out, i == 0 ? "[" : ", ");
        if (identities[i] == 0) {
            buffer_add_char(out, '?');
        } else {
            buffer_add_format(out, "%" PRIu32, identities[i]);
        }
    }
    buffer_add_char(out, ']');
}

/* Explains OBSTACLE_OTHERS with both member lists: an acceptor's, and the one that ACCEPTORS implies. */
static void explain_other_members(struct proposer_process *proposer, struct error *error)
{
    const struct paxos_message *other = proposer_find_other(&proposer->rule);
    uint32_t identities[PAXOS_MEMBERS_MAX];
    struct buffer ours = {};
    struct buffer theirs = {};

    for (uint32_t i = 0; i < proposer->rule.options.acceptors; i++) {
        identities[i] =
            proposer->rule.answers[i + 1] != nullptr ? proposer->rule.answers[i + 1]->identity : 0;
    }
    if (other != nullptr) {
        write_list(&ours, identities, proposer->rule.options.acceptors);
        write_list(&theirs, other->members.identities, other->members.count);
        error_set(
            error, ERROR_CONFIG,
            "acceptor-%u has the member list %s, but ACCEPTORS names %s: correct ACCEPTORS or DATA_DIR, or "
            "see paxos members; or give up all writes: stop all members, and start them with new folders",
            other->from, buffer_string(&theirs), buffer_string(&ours));
    }
    buffer_free(&ours);
    buffer_free(&theirs);
}

/* Explains OBSTACLE_SILENT with the names of the silent acceptors, or OBSTACLE_EMPTY with those that have new
 * disks. */
static void explain_acceptors(struct proposer_process *proposer, struct error *error)
{
    char names[160] = "";
    size_t length = 0;
    unsigned answers = 0;
    bool has_list = false;

    for (uint32_t i = 1; i <= proposer->rule.options.acceptors; i++) {
        const struct paxos_message *answer = proposer->rule.answers[i];
        bool is_new = answer != nullptr && answer->standing == STANDING_NEW;
        bool is_named = proposer->rule.obstacle == OBSTACLE_SILENT ? answer == nullptr : is_new;
        answers += answer != nullptr;
        has_list = has_list || (answer != nullptr && answer->members.count > 0);
        if (is_named && length < sizeof names) {
            length += (size_t)snprintf(names + length, sizeof names - length, "%sacceptor-%" PRIu32,
                                       length > 0 ? ", " : "", i);
        }
    }
    if (proposer->rule.obstacle == OBSTACLE_EMPTY) {
        error_set(error, ERROR_CONFIG,
                  "other acceptors have data, but the disk of %s is new: see paxos members", names);
    } else if (length > 0 && !has_list && answers >= members_majority(proposer->rule.options.acceptors)) {
        error_set(error, ERROR_NETWORK,
                  "no answer from %s; a new cluster starts only after all its acceptors have answered",
                  names);
    } else if (length > 0) {
        error_set(error, ERROR_NETWORK, "no answer from %s", names);
    }
}

void obstacle_note_disk(struct proposer_process *proposer, uint32_t acceptor, bool is_full)
{
    if (is_full) {
        proposer->obstacles.full |= members_bit(acceptor);
    } else {
        proposer->obstacles.full &= ~members_bit(acceptor);
    }
}

void obstacle_note_learner(struct proposer_process *proposer, const struct peer_reply *reply)
{
    uint32_t bit = members_bit(reply->peer->number);

    proposer->obstacles.following &= ~bit;
    if (reply->status == HTTP_OK && text_is(reply->body, MESSAGE_JSON_STRANDED)) {
        proposer->obstacles.stranded |= bit;
    } else if (reply->status == HTTP_OK) {
        proposer->obstacles.stranded &= ~bit;
        proposer->obstacles.following |= bit;
    }
}

bool obstacle_is_stranded(struct proposer_process *proposer)
{
    return proposer->rule.phase == PROPOSER_LEADS && proposer->obstacles.stranded != 0 &&
           proposer->obstacles.following == 0;
}

/* Leaves `error` unchanged if there is no obstacle. */
static void explain_obstacle(struct proposer_process *proposer, struct error *error)
{
    if (proposer->obstacles.full != 0) {
        uint32_t lowest = members_lowest(proposer->obstacles.full);
        error_set(error, ERROR_FULL, "the disk of acceptor-%u is full", lowest);
    } else if (obstacle_is_stranded(proposer)) {
        error_set(error, ERROR_CONFIG,
                  "the learners cannot catch up: start a learner or store that has the data; or give up all "
                  "writes: stop all members, and start them with new folders");
    } else if (proposer->rule.obstacle == OBSTACLE_OTHERS) {
        explain_other_members(proposer, error);
    } else if (proposer->rule.obstacle == OBSTACLE_LOST) {
        error_set(
            error, ERROR_CONFIG,
            "the acceptors have no data, but other members know of decisions: restart the acceptors with "
            "their newest folders; or give up all writes: stop all members, and start them with new folders");
    } else if (proposer->rule.obstacle == OBSTACLE_SILENT || proposer->rule.obstacle == OBSTACLE_EMPTY) {
        explain_acceptors(proposer, error);
    }
}

bool obstacle_is_full(struct proposer_process *proposer)
{
    uint32_t count = proposer->process.peers.of[ROLE_ACCEPTOR].count;

    return count - members_count(proposer->obstacles.full) < members_majority(count);
}

void obstacle_fail(struct proposer_process *proposer, struct http_exchange *exchange, enum http_status status,
                   const char *sentence)
{
    struct error why = {};
    char explained[2 * sizeof why.text];

    explain_obstacle(proposer, &why);
    snprintf(explained, sizeof explained, "%s (%s)", sentence, why.text);
    http_fail(exchange, status, why.code != ERROR_NONE ? explained : sentence);
}

/* Names an acceptor that is not counted because its disk is not in the member list. */
static void explain_stranger(struct proposer_process *proposer, struct error *error)
{
    for (uint32_t i = 1; proposer->rule.members.count > 0 && i <= proposer->rule.options.acceptors; i++) {
        if (proposer->rule.answers[i] != nullptr &&
            !membership_has(&proposer->rule.members, i, proposer->rule.answers[i]->identity)) {
            error_set(error, ERROR_CONFIG,
                      "acceptor-%u is not counted: its disk is not in the member list; see paxos members", i);
            return;
        }
    }
}

/* Every election begins with silent acceptors. So this function waits until the calls to all of them have
 * failed. Before the first leader, the acceptors may only be starting. */
static void log_silent_acceptors(struct proposer_process *proposer)
{
    const struct proposer *rule = &proposer->rule;
    uint32_t failing = peers_with_circuit(&proposer->process.peers, ROLE_ACCEPTOR, CIRCUIT_OPEN);
    bool has_served = proposer->status.has_seen_leader;
    struct error why = {};

    if (!rule->checks_list || rule->obstacle != OBSTACLE_SILENT) {
        return;
    }
    for (uint32_t i = 1; i <= rule->options.acceptors; i++) {
        if (rule->answers[i] == nullptr && !members_contain(failing, i)) {
            return;
        }
    }
    explain_acceptors(proposer, &why);
    bool has_majority =
        rule->options.acceptors - members_count(failing) >= members_majority(rule->options.acceptors);
    enum log_level level = has_served ? LOG_WARNING : LOG_INFO;
    const char *event = has_served ? "disconnect" : "connect";
    const char *obstacle =
        has_majority ? N_("cannot lead yet") : N_("cannot lead without a majority of the acceptors");
    log_condition_say(&proposer->process.log, &proposer->status.silent_acceptors, level, event, "%s: %s",
                      obstacle, why.text);
}

/* Only a leader calls the learners. */
static void watch_learners(struct proposer_process *proposer)
{
    struct paxos_process *process = &proposer->process;

    if (proposer->rule.phase != PROPOSER_LEADS) {
        return;
    }
    if (peers_with_circuit(&process->peers, ROLE_LEARNER, CIRCUIT_CLOSED) == 0) {
        peer_watch_miss(&proposer->status.learners, &process->log, RUNTIME_TICK_MS, process->timeout_ms,
                        N_("a learner"),
                        N_("no learner answers: writes are decided but not applied, and reads fail"));
    } else if ((proposer->obstacles.following | proposer->obstacles.stranded) != 0) {
        peer_watch_hear(&proposer->status.learners, &process->log, N_("a learner"));
    }
}

/* Logs an obstacle that needs an operator, once. The pause is needed because its text may change while
 * answers arrive. */
static void log_obstacle(struct proposer_process *proposer, uint64_t now_ms)
{
    struct proposer_obstacles *obstacles = &proposer->obstacles;
    struct error error = {};

    if (obstacle_is_stranded(proposer) || !proposer->rule.knows_leader) {
        explain_obstacle(proposer, &error);
    } else if (proposer->rule.phase == PROPOSER_LEADS) {
        explain_stranger(proposer, &error);
    }
    if (error.code == ERROR_CONFIG && now_ms >= obstacles->log_again_ms &&
        strcmp(error.text, obstacles->logged.text) != 0) {
        obstacles->log_again_ms = now_ms + OBSTACLE_PAUSE_MS;
        obstacles->logged = error;
        log_say(&proposer->process.log, LOG_WARNING, "fault", "%s", error.text);
    } else if (error.code == ERROR_NONE && obstacles->logged.code != ERROR_NONE &&
               proposer->rule.knows_leader) {
        log_say(&proposer->process.log, LOG_INFO, "recover", "no longer true: %s", obstacles->logged.text);
        obstacles->logged = error;
    }
}

void obstacle_tick(struct proposer_process *proposer, uint64_t now_ms)
{
    log_silent_acceptors(proposer);
    watch_learners(proposer);
    log_obstacle(proposer, now_ms);
}

/* ---- refusals ---- */

int refusal_read_ports(struct proposer_process *proposer, struct error *error)
{
    const char *list = config_text("PUBLISHED_PORTS", nullptr);
    uint32_t count = proposer->process.peers.of[ROLE_PROPOSER].count;

    for (uint32_t i = 1; list != nullptr && i <= count; i++) {
        size_t length = strcspn(list, ",");
        char separator = i < count ? ',' : '\0';
        int64_t port;
        if (list[length] != separator ||
            !text_to_int(text_trim((struct text){list, length}), 1, UINT16_MAX, &port)) {
            memset(proposer->published_ports, 0, sizeof proposer->published_ports);
            return error_set(error, ERROR_CONFIG,
                             "PUBLISHED_PORTS is ignored, because it does not list one port for each address "
                             "in PROPOSERS. Redirects use the addresses in PROPOSERS");
        }
        proposer->published_ports[i] = (uint16_t)port;
        list += length + 1;
    }
    return 0;
}

/* Appends the host of `asked`, with another port. */
static void add_port_at(struct buffer *out, const struct target *asked, uint16_t port)
{
    int host_length = (int)(strrchr(asked->authority, ':') - asked->authority);

    buffer_add_format(out, "%.*s:%u", host_length, asked->authority, (unsigned)port);
}

/* Appends the leader's "host:port" for a client that has reached this proposer at `host`. Two kinds of client
 * cannot use the address in PROPOSERS, and keep the host that they have asked: one outside the containers'
 * network, which came through a published port, and one on another machine, if the leader is at localhost. */
static void add_leader_address(struct buffer *out, struct proposer_process *proposer,
                               const struct peer *leader, struct text host)
{
    const struct target *listed = &leader->client.target;
    char authority[sizeof listed->authority];
    struct target asked;

    text_copy(authority, sizeof authority, host);
    bool is_unlisted =
        target_read(&asked, authority, nullptr) == 0 && !target_is_same(&asked, proposer->address.target);
    if (is_unlisted && asked.port == proposer->published_ports[proposer->process.id]) {
        add_port_at(out, &asked, proposer->published_ports[leader->number]);
    } else if (is_unlisted && target_is_local(listed) && !target_is_local(&asked)) {
        add_port_at(out, &asked, listed->port);
    } else {
        buffer_add_string(out, listed->authority);
    }
}

static void redirect(struct proposer_process *proposer, struct process_request *request, uint32_t leader)
{
    const struct peer *peer = &proposer->process.peers.of[ROLE_PROPOSER].items[leader];
    struct buffer *location = process_format(&proposer->process, "http://");
    char sentence[PEER_NAME_MAX + 32];

    add_leader_address(location, proposer, peer, request->host);
    buffer_add_string(location, request->query.length > 0 ? "/propose?" : "/propose");
    buffer_add_text(location, request->query);
    http_add_header(request->exchange, "Location", buffer_text(location));
    snprintf(sentence, sizeof sentence, "%s leads: see Location", peer->name);
    http_fail(request->exchange, HTTP_TEMPORARY_REDIRECT, sentence);
    proposer->stats.redirected++;
}

/* An earlier attempt may have proposed the same command, so these sentences speak only of this one. */
void refusal_send(struct proposer_process *proposer, struct http_exchange *exchange)
{
    http_add_header(exchange, "Retry-After", text_of("1"));
    if (obstacle_is_stranded(proposer)) {
        obstacle_fail(proposer, exchange, HTTP_UNAVAILABLE, "this attempt had no effect");
    } else if (proposer->rule.phase == PROPOSER_LEADS) {
        http_fail(exchange, HTTP_UNAVAILABLE, "the queue is full: this attempt had no effect; try again");
    } else {
        obstacle_fail(proposer, exchange, HTTP_UNAVAILABLE,
                      "no leader is known: this attempt had no effect; try again");
    }
    proposer->stats.refused++;
}

bool refusal_pass_on(struct proposer_process *proposer, struct process_request *request)
{
    if (proposer->refusals.count == 0) {
        return false;
    }
    uint32_t leader = proposer->refusals.items[0].number;
    bool another_leads = leader > 0 && leader <= proposer->process.peers.of[ROLE_PROPOSER].count &&
                         leader != proposer->process.id;
    if (another_leads) {
        redirect(proposer, request, leader);
    } else {
        refusal_send(proposer, request->exchange);
    }
    paxos_actions_clear(&proposer->refusals);
    return true;
}

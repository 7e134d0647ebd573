#include "common/lab/run/group.h"

#include "common/config.h"
#include "common/container_of.h"
#include "common/directory.h"
#include "common/document.h"
#include "common/file.h"
#include "common/memory.h"
#include "common/net/amqp/amqp_library.h"
#include "common/net/amqp/amqp_url.h"
#include "common/random.h"
#include "common/rule_program.h"
#include "common/uuid.h"
#include "common/words.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define STOP_MS 10000 /* a member that has not exited by then is killed */

#define CLOCK_DRIFT_MS 150 /* the error that clock synchronisation must correct */

/* ---- the members' settings ---- */

void group_tell(struct group *group, const char *format, ...)
{
    va_list arguments;
    char *variable;

    va_start(arguments, format);
    if (vasprintf(&variable, format, arguments) < 0) {
        abort();
    }
    va_end(arguments);
    for (size_t i = 0; i < group->count; i++) {
        environment_add(&group->members[i].environment, "%s", variable);
    }
    free(variable);
}

static void data_path(const struct group *group, const struct member *member, char *out, size_t size)
{
    bool shared = group->plan->shares && member->kind == group->plan->applies;

    snprintf(out, size, "%s/%s.data", group->options->directory, shared ? "shared" : member->name);
}

static bool is_udp_port_taken(uint16_t port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    int probe = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    bool taken = bind(probe, (const struct sockaddr *)&address, sizeof address) != 0 && errno == EADDRINUSE;
    close(probe);
    return taken;
}

/* A random address and an unused port keep runs apart, and datagrams stay on this machine. The user's settings win. */
static void add_multicast(struct group *group)
{
    if (config_text("MULTICAST_GROUP", NULL) == NULL && config_text("MULTICAST_PORT", NULL) == NULL) {
        struct random random = {random_hash(text_of(uuid_new().text))};
        uint16_t port;
        do {
            port = (uint16_t)(20000 + random_below(&random, 40000));
        } while (is_udp_port_taken(port));
        group_tell(group, "MULTICAST_GROUP=239.255.%u.%u", port % 256U,
                   1 + (unsigned)random_below(&random, 254));
        group_tell(group, "MULTICAST_PORT=%u", port);
    }
    group_tell(group, "MULTICAST_INTERFACE=%s", config_text("MULTICAST_INTERFACE", "lo"));
}

/* The port on which other members call it. */
static uint16_t inner_port_of(const struct group *group, const struct member *member)
{
    return (uint16_t)(member->port +
                      (part_plan_settings(member->kind)->inner_port != NULL ? group->count : 0));
}

/* Sets each member's ports, clock offset and data folder. */
static int add_services(struct group *group, struct error *error)
{
    int code = 0;

    for (size_t i = 0; code == 0 && i < group->count; i++) {
        struct member *member = &group->members[i];
        const struct member_settings *settings = part_plan_settings(member->kind);
        if (settings->port != NULL) {
            environment_add(&member->environment, "%s=127.0.0.1", settings->host);
            environment_add(&member->environment, "%s=%u", settings->port, member->port);
        }
        if (settings->inner_port != NULL) {
            environment_add(&member->environment, "%s=%u", settings->inner_port,
                            inner_port_of(group, member));
        }
        if (settings->clock_drift != NULL) { /* 0, 150, -150, 0, … */
            environment_add(&member->environment, "%s=%d", settings->clock_drift,
                            ((int)(member->number % 3) - 1) * CLOCK_DRIFT_MS);
        }
        char data[4200];
        data_path(group, member, data, sizeof data);
        environment_add(&member->environment, "DATA_DIR=%s", data);
        code = directory_remove(data, error);
    }
    return code;
}

/* Lists the members of one kind: "ACCEPTORS=127.0.0.1:9001,127.0.0.1:9002". */
static void add_addresses(struct group *group, enum member_kind kind)
{
    const struct member_settings *settings = part_plan_settings(kind);
    struct buffer list = {0};

    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (member->kind == kind) {
            buffer_add_format(&list, "%s%s%s127.0.0.1:%u", list.length > 0 ? "," : "",
                              settings->named ? member->name : "", settings->named ? "=" : "",
                              inner_port_of(group, member));
        }
    }
    if (settings->addresses != NULL && list.length > 0) {
        group_tell(group, "%s=%.*s", settings->addresses, (int)list.length, list.bytes);
    }
    buffer_free(&list);
}

/* Returns the --program of a node, or NULL. */
static const char *find_rule(const struct run_options *options, const char *node)
{
    const char *found = NULL;

    for (unsigned i = 0; i < options->program_count; i++) {
        const char *program = options->programs[i];
        size_t name = strspn(program, "abcdefghijklmnopqrstuvwxyz0123456789");
        if (strncmp(program, "node", 4) != 0 || program[name] != '=') {
            found = program;
        } else if (strlen(node) == name && strncmp(program, node, name) == 0) {
            found = program + name + 1;
        }
    }
    return found;
}

/* Gives the nodes of parts 1 to 4 each other's names, and their --program. */
static void add_node_settings(struct group *group)
{
    struct buffer list = {0};
    size_t count = 0;

    for (; count < group->count && group->members[count].kind == MEMBER_NODE; count++) {
        buffer_add_format(&list, "%s%s", count > 0 ? "," : "", group->members[count].name);
    }
    for (struct member *node = group->members; node < group->members + count; node++) {
        const char *rule = find_rule(group->options, node->name);
        environment_add(&node->environment, "MEMBERS=%.*s", (int)list.length, list.bytes);
        if (rule != NULL && node->program == NULL) { /* build/PART-program calls that program */
            char path[sizeof group->program + 10];
            snprintf(path, sizeof path, "%s-program", group->program);
            node->program = memory_copy_text(path, strlen(path));
            environment_add(&node->environment, RULE_PROGRAM_VARIABLE "=%s", rule);
        }
    }
    buffer_free(&list);
}

static void add_network(struct group *group)
{
    const struct fault_settings *network = &group->options->network;

    group_tell(group, "NET_DELAY_MS=%u-%u", network->delay_min_ms, network->delay_max_ms);
    group_tell(group, "NET_LOSS=%.17g", network->loss);
    group_tell(group, "NET_DUPLICATE=%.17g", network->duplicate);
    if (network->reorder > 0) {
        group_tell(group, "NET_REORDER=%.17g", network->reorder);
    }
    group_tell(group, "NET_SEED=%" PRIu64, network->seed);
    if (schedule_has(&group->options->schedule, SCHEDULE_PARTITION)) {
        group_tell(group, "NET_FAULTS_FILE=%s", group->faults_path);
    }
}

static int add_settings(struct group *group, struct error *error)
{
    const struct part_plan *plan = group->plan;

    group_tell(group, "LOG_FILE_MB=0"); /* the judge needs whole logs */
    group_tell(group, "LOG_LEVEL=debug");
    group_tell(group, "LOG_FORMAT=text");
    add_network(group);
    add_node_settings(group);
    if (plan->users == USERS_TYPE) {
        add_multicast(group);
        return 0;
    }
    if (plan->has_broker) { /* the suffix separates runs on a shared broker */
        snprintf(group->suffix, sizeof group->suffix, ".%.8s", uuid_new().text);
        group_tell(group, "AMQP_URL=%s", group->host->url);
        group_tell(group, "QUEUE_SUFFIX=%s", group->suffix);
    }
    if (add_services(group, error) != 0) {
        return error->code;
    }
    for (enum member_kind kind = 0; kind < MEMBER_KINDS; kind++) {
        add_addresses(group, kind);
    }
    for (const char *const *setting = plan->settings; setting != NULL && *setting != NULL; setting++) {
        group_tell(group, "%s", *setting);
    }
    return 0;
}

/* Prints a setting, and hides the passwords in AMQP_URL. */
static void print_setting(const char *setting, FILE *out)
{
    const char *rest = setting;
    bool is_url = strncmp(setting, "AMQP_URL=", 9) == 0;

    fputs("  ", out);
    while (is_url && strstr(rest, "//") != NULL) {
        const char *user = strstr(rest, "//") + 2;
        const char *end = user + strcspn(user, "/,");
        const char *at = memrchr(user, '@', (size_t)(end - user));
        const char *colon = at != NULL ? memchr(user, ':', (size_t)(at - user)) : NULL;
        if (colon != NULL) {
            fprintf(out, "%.*s:***", (int)(colon - rest), rest);
            rest = at;
        }
        fprintf(out, "%.*s", (int)(end - rest), rest);
        rest = end;
    }
    fprintf(out, "%s\n", rest);
}

void member_print_environment(const struct member *member, FILE *out)
{
    fprintf(out, _("%s was started with:\n"), member->name);
    for (size_t i = 0; i < member->environment.count; i++) {
        print_setting(member->environment.variables[i], out);
    }
}

/* ---- starting ---- */

static void on_end(struct guard *guard)
{
    struct member *member = container_of(guard, struct member, guard);
    struct group *group = member->group;

    member->exited = true;
    group->running--;
    if (group->on_exit != NULL && !group->stopping) {
        group->on_exit(group, member);
    }
}

int member_explain_exit(const struct member *member, struct error *error)
{
    if (member->guard.end_signal != 0) {
        return error_set(error, ERROR_PROCESS, "%s ended before it was asked to (signal %d): see %.200s",
                         member->name, member->guard.end_signal, member->screen_path);
    }
    return error_set(error, ERROR_PROCESS, "%s ended before it was asked to (status %" PRId64 "): see %.200s",
                     member->name, member->guard.end_status, member->screen_path);
}

static void add_member(struct group *group, const struct part_member *what)
{
    const char *directory = group->options->directory;
    struct member *member = &group->members[group->count++];

    member->group = group;
    member->port = (uint16_t)(group->ports.first + group->count - 1);
    member->guard.on_end = on_end;
    member->kind = what->kind;
    member->number = what->number;
    member->role = what->role;
    memcpy(member->name, what->name, sizeof member->name);
    snprintf(member->log_path, sizeof member->log_path, "%s/%s.jsonl", directory, what->name);
    snprintf(member->screen_path, sizeof member->screen_path, "%s/%s.screen.txt", directory, what->name);
    if (part_plan_settings(what->kind)->numbered_id) {
        environment_add(&member->environment, "NODE_ID=%u", member->number);
    } else {
        environment_add(&member->environment, "NODE_ID=%s", member->name);
    }
    environment_add(&member->environment, "LOG_FILE=%s", member->log_path);
}

int group_open(struct group *group, struct run_host *host, const struct run_options *options,
               struct error *error)
{
    const struct part_plan *plan = part_plan_find(options->part);
    struct part_member what;
    size_t count = 0;

    while (part_plan_member(plan, options->members, count, &what)) {
        count++;
    }
    group->host = host;
    group->options = options;
    group->plan = plan;
    if (run_find_program(plan, group->program, sizeof group->program, error) != 0 ||
        directory_make(options->directory, "--out", error) != 0 ||
        (plan->users != USERS_TYPE && ports_hold(&group->ports, 2 * (unsigned)count, 1, error) != 0)) {
        return error->code;
    }
    run_remove_old_logs(options);
    snprintf(group->log_path, sizeof group->log_path, "%s/lab.jsonl", options->directory);
    snprintf(group->faults_path, sizeof group->faults_path, "%s/faults.json", options->directory);
    unlink(group->faults_path);
    group->members = memory_new_zeroed(count, sizeof *group->members);
    while (part_plan_member(plan, options->members, group->count, &what)) {
        add_member(group, &what);
    }
    return 0;
}

static int start(struct member *member, int flags, struct error *error)
{
    const char *words[] = {member->program != NULL ? member->program : member->group->program, member->role,
                           NULL};
    int code = guard_start(&member->guard, &member->group->host->loop, words,
                           &(struct guard_options){.environment = &member->environment,
                                                   .answers = member->answers_path,
                                                   .output = member->screen_path,
                                                   .flags = flags},
                           error);

    if (code == 0) {
        member->ready = member->exited = member->killed = member->paused = false;
        member->group->running++;
    }
    return code;
}

static int restart(struct member *member, struct error *error)
{
    struct stat status;

    member->read_to = stat(member->log_path, &status) == 0 ? (uint64_t)status.st_size : 0;
    member->seq = member->epoch = member->reign = 0;
    member->sends = 0;
    return start(member, O_APPEND, error);
}

int group_start(struct group *group, struct error *error)
{
    int code = add_settings(group, error);

    for (size_t i = 0; code == 0 && i < group->count; i++) {
        unlink(group->members[i].log_path); /* members append to their logs */
        code = start(&group->members[i], O_TRUNC, error);
    }
    return code;
}

/* ---- following the logs ---- */

static bool starts_with(struct text text, const char *start)
{
    return text.length >= strlen(start) && memcmp(text.bytes, start, strlen(start)) == 0;
}

/* Returns the number after `name` (quoted, with its colon), or 0. */
static int64_t number_of(struct text line, const char *name)
{
    const char *found = memmem(line.bytes, line.length, name, strlen(name));

    return found != NULL ? strtoll(found + strlen(name), NULL, 10) : 0;
}

static void read_line(struct member *member, struct text line)
{
    static const char name[] = "\"event\":\"";
    const char *found = memmem(line.bytes, line.length, name, strlen(name));
    const char *start = found != NULL ? found + strlen(name) : line.bytes + line.length;
    struct text event = {start, (size_t)(line.bytes + line.length - start)};

    member->has_news |= !starts_with(event, "fault\"");
    if (starts_with(event, "deliver\"") || starts_with(event, "recover\",\"seq\"")) {
        int64_t seq = number_of(line, "\"seq\":");
        member->seq = seq > 0 ? seq : number_of(line, "\"ordem_local\":");
        member->epoch = number_of(line, "\"epoch\":");
    } else if (starts_with(event, "recover\",\"installed_seq\"")) {
        member->seq = number_of(line, "\"installed_seq\":");
    } else if (starts_with(event, "send\"")) {
        member->sends++;
    } else if (starts_with(event, "elect\",\"state\":\"leads\"") || /* the chat */
               starts_with(event, "elect\",\"epoch\":")) {          /* Paxos */
        member->reign = number_of(line, "\"epoch\":");
    } else if (starts_with(event, "step_down\"")) {
        member->reign = 0;
    } else if (starts_with(event, "ready\"")) {
        member->ready = true;
    }
}

/* Reads the complete lines that are new. */
static void read_new_lines(struct member *member)
{
    struct stat status;
    char *line = NULL;
    size_t capacity = 0;
    ssize_t length;

    bool has_grown = stat(member->log_path, &status) == 0 && (uint64_t)status.st_size > member->read_to;
    FILE *log = has_grown ? fopen(member->log_path, "re") : NULL;
    if (log == NULL) {
        return;
    }
    fseeko(log, (off_t)member->read_to, SEEK_SET);
    while ((length = getline(&line, &capacity, log)) > 0 && line[length - 1] == '\n') {
        read_line(member, (struct text){line, (size_t)length});
        member->read_to += (uint64_t)length;
        if (member->group->on_line != NULL) {
            member->group->on_line(member->group, (struct text){line, (size_t)length - 1});
        }
    }
    free(line);
    fclose(log);
}

void group_look(struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        read_new_lines(&group->members[i]);
    }
}

bool group_is_busy(struct group *group)
{
    bool busy = false;

    group_look(group);
    for (size_t i = 0; i < group->count; i++) {
        busy |= group->members[i].has_news;
        group->members[i].has_news = false;
    }
    return busy;
}

static unsigned count_ready(const struct group *group)
{
    unsigned count = 0;

    for (size_t i = 0; i < group->count; i++) {
        count += group->members[i].ready;
    }
    return count;
}

void group_draw_progress(const struct group *group)
{
    progress_draw(&group->host->progress, _("starting the nodes"), count_ready(group),
                  (unsigned)group->count);
}

/* Returns true if the member takes part in elections now. */
static bool may_lead(const struct member *member)
{
    return member->kind == member->group->plan->elects && member->ready && !member->killed && !member->exited;
}

const struct member *group_leader(struct group *group)
{
    const struct member *leader = NULL;

    group_look(group);
    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (may_lead(member) && member->reign > 0 && (leader == NULL || member->reign > leader->reign)) {
            leader = member;
        }
    }
    return leader;
}

static const struct member *first_follower(struct group *group)
{
    const struct member *leader = group_leader(group);

    for (size_t i = 0; leader != NULL && i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (member != leader && may_lead(member)) {
            return member;
        }
    }
    return NULL;
}

bool group_is_ready(struct group *group)
{
    group_look(group);
    return count_ready(group) == group->count &&
           (group->plan->leader_alias == NULL || group_leader(group) != NULL);
}

/* An idle process sleeps (S). A busy one is runnable (R), waits for a disk (D) or is stopped (T). */
static bool is_held_up(const struct member *member)
{
    char path[40];
    char state = 'S';

    snprintf(path, sizeof path, "/proc/%d/stat", member->guard.process.pid);
    FILE *stat = fopen(path, "re");
    if (stat != NULL) {
        (void)fscanf(stat, "%*d (%*[^)]) %c", &state); /* pid, name, state */
        fclose(stat);
    }
    return strchr("RDT", state) != NULL;
}

bool group_is_held_up(const struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->members[i].guard.running && is_held_up(&group->members[i])) {
            return true;
        }
    }
    return false;
}

/* ---- acting on members ---- */

struct member *group_find(struct group *group, const char *name)
{
    for (size_t i = 0; i < group->count; i++) {
        if (strcmp(group->members[i].name, name) == 0) {
            return &group->members[i];
        }
    }
    return NULL;
}

void group_type(struct member *member, struct text text)
{
    guard_type(&member->guard, text);
}

static bool is_alias(const char *name, const char *alias)
{
    return alias != NULL && strcmp(name, alias) == 0;
}

static const char *resolve_name(struct group *group, const char *name)
{
    const struct part_plan *plan = group->plan;
    const struct member *member;

    if (is_alias(name, plan->leader_alias) || is_alias(name, plan->leader_other)) {
        member = group_leader(group);
    } else if (is_alias(name, plan->follower_alias)) {
        member = first_follower(group);
    } else {
        return is_alias(name, plan->first_alias) ? group->members[0].name : name;
    }
    return member != NULL ? member->name : NULL;
}

bool group_resolve(struct group *group, const char *names, char out[SCHEDULE_TARGET_MAX])
{
    char name[SCHEDULE_TARGET_MAX];

    out[0] = '\0';
    while (schedule_next_name(&names, name, sizeof name)) {
        const char *resolved = resolve_name(group, name);
        if (resolved == NULL) {
            out[0] = '\0';
            return false;
        }
        schedule_add_name(out, text_of(resolved));
    }
    return true;
}

/* Members read this file again when it changes. */
static int write_faults(const struct group *group, struct error *error)
{
    cJSON *faults = cJSON_CreateObject();
    struct buffer json = {0};
    int number = 0;

    cJSON_AddStringToObject(faults, "NET_PARTITION", group->partition);
    document_write(&json, faults);
    if (group->partition[0] != '\0') {
        number = file_replace(group->faults_path, buffer_text(&json), 0644);
    } else if (unlink(group->faults_path) != 0 && errno != ENOENT) {
        number = errno;
    }
    buffer_free(&json);
    return number == 0 ? 0 : error_set_errno(error, ERROR_FILE, number, "%.200s", group->faults_path);
}

/* Cuts the members in `side` off from all others. An empty side heals the network. */
static int set_partition(struct group *group, const char *side, struct error *error)
{
    size_t length = (size_t)snprintf(group->partition, sizeof group->partition, "%s", side);
    char separator = '|';

    for (size_t i = 0; length > 0 && length < sizeof group->partition && i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (!schedule_is_named(side, member->name) && !part_plan_settings(member->kind)->only_forwards) {
            length += (size_t)snprintf(group->partition + length, sizeof group->partition - length, "%c%s",
                                       separator, member->name);
            separator = ',';
        }
    }
    if (length >= sizeof group->partition) {
        return error_set(error, ERROR_TOO_LONG, "the group has too many members for a partition");
    }
    return group->write_faults != NULL ? group->write_faults(group, error) : write_faults(group, error);
}

static int log_action(struct group *group, enum schedule_action action, const char *target,
                      struct error *error)
{
    const struct log_options options = {.node = "lab",
                                        .level = LOG_DEBUG,
                                        .screen = -1,
                                        .file = group->log_path};

    if (!group->has_log && log_open(&group->log, &options, error) != 0) {
        return ERROR_FILE;
    }
    group->has_log = true;
    if (log_begin(&group->log, LOG_INFO, schedule_action_name(action))) {
        log_string(&group->log, "target", target);
        log_end(&group->log);
        log_flush(&group->log);
    }
    return 0;
}

int group_act(struct group *group, enum schedule_action action, const char *target, struct error *error)
{
    static const int signals[] = {
        [SCHEDULE_KILL] = SIGKILL, [SCHEDULE_PAUSE] = SIGSTOP, [SCHEDULE_RESUME] = SIGCONT};
    struct member *member = group_find(group, target);

    if (log_action(group, action, target, error) != 0) { /* first, so that its effects have later times */
        return ERROR_FILE;
    }
    if (action == SCHEDULE_PARTITION || action == SCHEDULE_HEAL) {
        return set_partition(group, action == SCHEDULE_HEAL ? "" : target, error);
    }
    if (member == NULL) {
        struct rabbitmq *broker = &group->host->broker;
        unsigned number = part_plan_broker(target);
        return action == SCHEDULE_RESTART ? broker_restart(broker, number, error)
                                          : broker_signal(broker, number, signals[action], error);
    }
    if (action == SCHEDULE_RESTART) {
        return restart(member, error);
    }
    member->killed |= action == SCHEDULE_KILL;
    member->paused = action == SCHEDULE_PAUSE;
    guard_signal(&member->guard, signals[action]);
    return 0;
}

/* ---- removing queues from the broker in AMQP_URL ---- */

#define CHANNEL 1

static const struct timeval broker_timeout = {.tv_sec = 10}; /* deleting a quorum queue can take seconds */

static int log_in(amqp_connection_state_t connection, const struct amqp_url *url, struct error *error)
{
    amqp_socket_t *socket = url->tls ? amqp_ssl_socket_new(connection) : amqp_tcp_socket_new(connection);
    const char *ca_file = config_text("AMQP_CA_FILE", "/etc/ssl/certs/ca-certificates.crt");

    if (socket == NULL) {
        return error_set(error, ERROR_BROKER, "rabbitmq-c has no memory");
    }
    int status = url->tls ? amqp_ssl_socket_set_cacert(socket, ca_file) : AMQP_STATUS_OK;
    if (status == AMQP_STATUS_OK) {
        status = amqp_socket_open_noblock(socket, url->host, url->port, &broker_timeout);
    }
    if (status != AMQP_STATUS_OK) {
        return amqp_reason_status(error, "no connection", status);
    }
    amqp_set_handshake_timeout(connection, &broker_timeout);
    amqp_set_rpc_timeout(connection, &broker_timeout);
    amqp_rpc_reply_t reply = amqp_login(connection, url->vhost, 0, AMQP_DEFAULT_FRAME_SIZE, 0,
                                        AMQP_SASL_METHOD_PLAIN, url->user, url->password);
    if (reply.reply_type == AMQP_RESPONSE_NORMAL) {
        amqp_channel_open(connection, CHANNEL);
        reply = amqp_get_rpc_reply(connection);
    }
    return reply.reply_type == AMQP_RESPONSE_NORMAL ? 0 : amqp_reason_reply(error, "no login", reply);
}

/* Deleting a missing queue succeeds. */
static int remove_one(amqp_connection_state_t connection, const char *name, bool is_exchange,
                      struct error *error)
{
    if (is_exchange) {
        amqp_exchange_delete(connection, CHANNEL, amqp_bytes_of(text_of(name)), 0);
    } else {
        amqp_queue_delete(connection, CHANNEL, amqp_bytes_of(text_of(name)), 0, 0);
    }
    amqp_rpc_reply_t reply = amqp_get_rpc_reply(connection);
    return reply.reply_type == AMQP_RESPONSE_NORMAL ? 0 : amqp_reason_reply(error, name, reply);
}

static int remove_all(const struct group *group, amqp_connection_state_t connection, struct error *error)
{
    const struct part_plan *plan = group->plan;
    char name[256];
    int code = 0;

    for (unsigned i = 0; code == 0 && i < group->options->members[MEMBER_NODE]; i++) {
        snprintf(name, sizeof name, "node%u%s%s", i + 1, plan->queue_ending, group->suffix);
        code = remove_one(connection, name, false, error);
    }
    for (size_t i = 0; code == 0 && i < COUNT_OF(plan->queues); i++) {
        const struct part_queue *queue = &plan->queues[i];
        if (queue->standard != NULL) {
            snprintf(name, sizeof name, "%s%s", config_text(queue->variable, queue->standard), group->suffix);
            code = remove_one(connection, name, queue->is_exchange, error);
        }
    }
    return code;
}

static void remove_queues(const struct group *group)
{
    struct amqp_url_list list;
    struct error error = {0};
    bool done = false;

    if (amqp_url_list_read(&list, group->host->url, &error) != 0) {
        return; /* no member could connect either */
    }
    for (size_t i = 0; !done && i < list.count; i++) {
        amqp_connection_state_t connection = amqp_new_connection();
        if (connection != NULL) {
            done =
                log_in(connection, &list.urls[i], &error) == 0 && remove_all(group, connection, &error) == 0;
            amqp_destroy_connection(connection);
        }
    }
    if (!done && !group->keeps_data) {
        fprintf(stderr, _("lab: the queues and exchanges whose names end in %s could not be removed: %s\n"),
                group->suffix, error.words);
    }
    amqp_url_list_free(&list);
}

/* ---- stopping ---- */

static void group_signal(struct group *group, int number)
{
    for (size_t i = 0; i < group->count; i++) {
        guard_signal(&group->members[i].guard, number);
    }
}

/* Time is counted in ticks, so that a suspended machine does not use up the limit. */
#define TICK_MS 100

static void on_tick(uv_timer_t *timer)
{
    *(unsigned *)timer->data += TICK_MS;
}

int group_stop(struct group *group, bool types_exit, struct error *error)
{
    unsigned waited_ms = 0;
    uv_timer_t tick = {.data = &waited_ms};
    int code = 0;

    group->stopping = true;
    if (group->running == 0) {
        return 0;
    }
    unsigned interrupts = group->host->interrupts > 0 ? 1 : 0;
    group_signal(group, SIGCONT);
    for (size_t i = 0; i < group->count; i++) {
        if (types_exit) {
            group_type(&group->members[i], text_of("EXIT\n"));
        } else {
            guard_signal(&group->members[i].guard, SIGTERM);
        }
    }
    uv_timer_init(&group->host->loop, &tick);
    uv_timer_start(&tick, on_tick, TICK_MS, TICK_MS);
    while (group->running > 0) {
        if (waited_ms > STOP_MS && code == 0) {
            code = error_set(error, ERROR_PROCESS, "%zu members did not exit within %d s and were killed",
                             group->running, STOP_MS / 1000);
        }
        if (code != 0 || group->host->interrupts > interrupts) {
            group_signal(group, SIGKILL);
        }
        uv_run(&group->host->loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&tick, NULL);
    uv_run(&group->host->loop, UV_RUN_NOWAIT);
    return code;
}

void group_close(struct group *group)
{
    char path[4200];

    group_stop(group, false, NULL);
    if (group->count > 0) {
        uv_run(&group->host->loop, UV_RUN_NOWAIT); /* closes the handles of a member that failed to start */
    }
    if (group->suffix[0] != '\0' && config_text("AMQP_URL", NULL) != NULL) {
        remove_queues(group);
    }
    for (size_t i = 0; i < group->count; i++) {
        struct member *member = &group->members[i];
        if (!group->keeps_data) {
            data_path(group, member, path, sizeof path);
            directory_remove(path, NULL);
        }
        environment_free(&member->environment);
        free(member->program);
    }
    if (group->has_log) {
        log_close(&group->log);
    }
    free(group->members);
    ports_release(&group->ports);
    *group = (struct group){.on_line = group->on_line,
                            .on_exit = group->on_exit,
                            .write_faults = group->write_faults};
}

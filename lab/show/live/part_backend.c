/* The backend of a part: its real processes. steering.h holds and releases their messages, and the board
 * follows their logs. */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "common/system/file.h"
#include "lab/judge/history/run_folder.h"
#include "lab/plan/rule_source.h"
#include "lab/report/report.h"
#include "lab/report/traffic.h"
#include "lab/run/options/program_notice.h"
#include "lab/show/live/backend.h"
#include "lab/show/live/board_logs.h"
#include "lab/show/live/foreign_code.h"
#include "lab/show/live/steering.h"
#include "lab/show/live/users.h"
#include "lab/try/builder/rule_file.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define QUIET_MS    250  /* an action has had its effect if the board does not change for this time */
#define BUSY_MS     1500 /* replaces QUIET_MS while a process waits for the processor or the disk */
#define LAB_LOG_MAX (16 * 1024 * 1024)

struct part_processes {
    struct backend *backend;
    struct group group;
    struct steering steering;
    struct users *users; /* nullptr until the group has started */
    struct traffic traffic;
    size_t lab_log_read; /* the bytes of lab.jsonl that `traffic` has */
};

static struct group *group_of(const struct backend *backend)
{
    return &((struct part_processes *)backend->processes)->group;
}

static struct member *member_of(const struct backend *backend, int card)
{
    return group_find(group_of(backend), backend->scene->cards[card].name);
}

/* ---- watching ---- */

static void on_log_line(struct group *group, struct text line)
{
    struct part_processes *part = container_of(group, struct part_processes, group);

    board_read_log_line(&part->backend->board, line);
    traffic_add_line(&part->traffic, line);
}

/* Ignores a crash, which would otherwise end the scene. The card of the process shows it. */
static void on_crash(struct group *, const struct error *)
{
}

static enum card_state state_of(const struct member *member)
{
    if (member->exited) {
        return member->killed ? CARD_KILLED : CARD_CRASHED;
    }
    return member->ready ? CARD_UP : CARD_STARTING;
}

static bool look(struct backend *backend)
{
    struct part_processes *part = backend->processes;
    uint64_t quiet_ms = backend->host->time_ms - backend->changed_ms;

    if (part->users == nullptr) {
        return true;
    }
    group_read_logs(&part->group);
    for (int card = 0; card < backend->scene->card_count; card++) {
        const struct member *member = member_of(backend, card);
        board_set_state(&backend->board, card, state_of(member), !member->exited && member->leads_in > 0);
        if (member->exited) {
            board_lose_process(&backend->board, card);
        }
    }
    if (backend->seen != backend->board.changes) {
        board_update_queue(&backend->board);
    }
    users_turn(part->users);
    backend->is_client_waiting = users_are_waiting(part->users);
    return quiet_ms >= BUSY_MS || (quiet_ms >= QUIET_MS && !group_is_held_up(&part->group));
}

static bool wait_until_ready(struct backend *backend, const struct member *member)
{
    const struct part_processes *part = backend->processes;
    struct stopwatch start = stopwatch_start(backend->host->time_ms);

    backend->deadline_ms = start.began_ms + STOPWATCH_LIMIT_MS;
    while (!member->ready && !member->exited && !group_start_is_overdue(&part->group, &start) &&
           backend_wait_more(backend)) {
    }
    if (!member->ready) {
        error_set(&backend->notice, ERROR_PROCESS, "%s did not start: see %.200s", member->name,
                  member->screen_path);
    }
    return member->ready;
}

/* Kills, restarts, cuts or heals. The group logs that in lab.jsonl, from which the diagram takes it. */
static bool act_on_group(struct backend *backend, enum schedule_action action, const char *target)
{
    struct part_processes *part = backend->processes;
    struct buffer log = {};
    int code = group_act(&part->group, action, target, &backend->notice);

    file_read(PATH_OF("%s/lab.jsonl", backend->options.directory), LAB_LOG_MAX, &log);
    if (log.length > part->lab_log_read) {
        traffic_add_line(&part->traffic,
                         (struct text){log.bytes + part->lab_log_read, log.length - part->lab_log_read});
        part->lab_log_read = log.length;
    }
    buffer_free(&log);
    return code == 0;
}

/* ---- the network ---- */

static struct steering *steering_of(const struct backend *backend)
{
    return &((struct part_processes *)backend->processes)->steering;
}

static bool wait_more(struct steering *steering)
{
    return backend_wait_more(container_of(steering, struct part_processes, steering)->backend);
}

static bool settle(struct steering *steering)
{
    return backend_settle(container_of(steering, struct part_processes, steering)->backend);
}

static bool move(struct backend *backend, const struct board_item *message, enum cue_verb verb)
{
    return steering_move(steering_of(backend), message, verb);
}

static bool hold(struct backend *backend, const char *kinds)
{
    struct part_processes *part = backend->processes;

    text_copy(backend->hold, sizeof backend->hold, text_of(kinds));
    return steering_hold(&part->steering, kinds);
}

/* Cuts the comma-separated processes off from the others. An empty list heals the network. */
static bool cut(struct backend *backend, const char *names)
{
    enum schedule_action action = names[0] != '\0' ? SCHEDULE_PARTITION : SCHEDULE_HEAL;

    if (!act_on_group(backend, action, names)) {
        return false;
    }
    return steering_wait_for_settings(steering_of(backend));
}

/* ---- processes ---- */

static bool kill_process(struct backend *backend, const struct member *member)
{
    if (!member->exited && act_on_group(backend, SCHEDULE_KILL, member->name)) {
        while (!member->exited && backend_wait_more(backend)) {
        }
    }
    return member->exited;
}

static bool start_process(struct backend *backend, int card)
{
    struct group *group = group_of(backend);
    const struct member *member = member_of(backend, card);

    if (!member->exited) {
        return true;
    }
    if (!steering_withdraw_order(steering_of(backend)) ||
        !act_on_group(backend, SCHEDULE_RESTART, member->name) || !wait_until_ready(backend, member)) {
        return false;
    }
    /* A hold stops the learner's clock. So fire its time-out, which makes it fetch the instances that it has
     * missed. */
    if (member->kind == MEMBER_LEARNER && group->hold[0] != '\0') {
        return steering_time_out(steering_of(backend), card);
    }
    return true;
}

/* Waits for the answer, unless a hold, a cut or a killed process may keep the client waiting. */
static bool request(struct backend *backend, const struct cue *cue)
{
    struct part_processes *part = backend->processes;
    const struct group *group = &part->group;
    bool is_answered_by_broker = backend->scene->plan->has_broker && strcmp(cue->kind, "SET") == 0;
    bool may_be_held = group->hold[0] != '\0' && !is_answered_by_broker;
    bool will_be_answered = group->running == group->count && group->partition[0] == '\0' && !may_be_held;

    users_request(part->users, cue);
    while (will_be_answered && users_are_waiting(part->users) && backend_wait_more(backend)) {
    }
    return backend_settle(backend);
}

static bool act(struct backend *backend, const struct cue *cue)
{
    switch (cue->verb) {
    case CUE_HOLD:
        return hold(backend, cue->text);
    case CUE_CUT:
        return cut(backend, cue->text);
    case CUE_REQUEST:
        return request(backend, cue);
    case CUE_KILL:
        return backend_settle(backend) && kill_process(backend, member_of(backend, cue->card));
    case CUE_START:
        return start_process(backend, cue->card);
    default:
        assert(cue->verb == CUE_TIME);
        return backend_settle(backend) && steering_time_out(steering_of(backend), cue->card) &&
               backend_settle(backend);
    }
}

/* ---- the verdict and the diagram ---- */

/* The page may just have shown two primaries, so it says what the judge has checked about them. */
static const char *describe_kept(enum guarantee guarantee)
{
    if (guarantee == GUARANTEE_ONE_PRIMARY) {
        return _("only one primary at a time acknowledged posts");
    }
    return guarantee_title(guarantee);
}

static void add_verdict(struct backend_verdict *out, enum guarantee guarantee, const struct verdict *verdict)
{
    if (verdict->outcome == OUTCOME_UNKNOWN || verdict->not_applicable) {
        return;
    }
    bool is_violated = verdict->outcome == OUTCOME_VIOLATED;
    cJSON_AddItemToArray(is_violated ? out->violated : out->kept,
                         cJSON_CreateString(is_violated ? guarantee_title(guarantee)
                                                        : describe_kept(guarantee)));
    if (is_violated && out->names.length == 0) {
        buffer_add_text(&out->sentence, buffer_text(verdict->explanation.length > 0 ? &verdict->explanation
                                                                                    : &verdict->finding));
    }
    if (is_violated) {
        buffer_add_format(&out->names, "%s ", guarantee_name(guarantee));
    }
}

static void mark_cards_behind(struct board *board, const struct report *report)
{
    for (int card = 0; card < board->scene->card_count; card++) {
        uint32_t process =
            names_find(&report->history.process_names, text_of(board->scene->cards[card].name));
        board->cards[card].is_behind = judgement_is_behind(&report->judgement, process);
    }
}

static void judge_logs(struct backend *backend, struct backend_verdict *out)
{
    struct report report = {.history.running = true};
    struct error error;

    if (run_add_logs(&backend->options, &report.sources, &error) == 0) {
        report_judge(&report, &error); /* after an error, there are no verdicts */
    }
    for (enum guarantee i = report.judgement.first; i < report.judgement.end; i++) {
        add_verdict(out, i, &report.judgement.verdicts[i]);
    }
    mark_cards_behind(&backend->board, &report);
    struct board_violation violation = board_find_violation(&backend->board);
    if (out->names.length == 0 && violation.breach != BREACH_NONE) {
        const char *title = board_explain_violation(&backend->board, &violation, &out->sentence);
        cJSON_AddItemToArray(out->violated, cJSON_CreateString(title));
    }
    report_free(&report);
}

static void draw(struct backend *backend, struct diagram *diagram)
{
    struct part_processes *part = backend->processes;

    traffic_draw(&part->traffic, diagram);
}

static void mark_step(struct backend *backend, const char *number)
{
    struct part_processes *part = backend->processes;

    traffic_add_margin(&part->traffic, clock_wall_us(), number);
}

static void describe(struct backend *backend, cJSON *state)
{
    const struct part_processes *part = backend->processes;

    users_describe(part->users, cJSON_AddArrayToObject(state, "requests"));
    if (scene_is_chat(backend->scene)) {
        cJSON_AddStringToObject(state, "quorum", backend->scene->quorum);
    }
}

/* ---- opening and closing ---- */

/* Sets LIVE_RELEASED for lab/show/live/compile. */
static void export_released_files(const struct scene *scene, const char *folder)
{
    struct arguments names = {};
    struct buffer list = {};

    foreign_code_list_released(scene, folder, &names);
    for (size_t i = 0; i < names.count; i++) {
        buffer_add_format(&list, "/%s/", names.items[i]);
    }
    setenv("LIVE_RELEASED", buffer_string(&list), 1);
    arguments_free(&names);
    buffer_free(&list);
}

/* For a folder of rules. An error names the files that count as edited (lab/show/live/compile). */
static int build_edited_files(const struct scene *scene, const char *folder, const char *program,
                              struct error *error)
{
    const char *list = PATH_OF("%s.edited", program);
    struct buffer names = {};

    export_released_files(scene, folder);
    int code = group_make("live-rules", error);
    if (code == ERROR_PROCESS && file_read(list, PATH_MAX, &names) == 0 && names.length > 0) {
        error_set(error, code, "the scene does not compile with its edited files: %.200s",
                  buffer_string(&names));
    }
    buffer_free(&names);
    unlink(list);
    return code;
}

/* Builds the part's program with the scene's rule (live.mk), and makes all members run it. */
static int build_rule(struct backend *backend, struct error *error)
{
    const struct scene *scene = backend->scene;
    char path[PATH_MAX];
    char rule[PATH_MAX];
    char folder[PATH_MAX];
    struct stat status;

    if (realpath(scene_locate(scene, scene->rule, path), rule) == nullptr ||
        realpath(backend->options.directory, folder) == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", path);
    }
    backend->options.program_count = 0; /* the scene's rule replaces a --program */
    setenv("LIVE_PART", scene->plan->name, 1);
    setenv("LIVE_RULE", rule, 1);
    setenv("LIVE_REPLACES", scene->replaces, 1);
    setenv("LIVE_VERSION", scene->version, 1);
    setenv("LIVE_PROGRAM", path_format(group_of(backend)->program, "%s/program", folder), 1);
    bool is_folder = stat(rule, &status) == 0 && S_ISDIR(status.st_mode);
    if (is_folder) {
        return build_edited_files(scene, rule, group_of(backend)->program, error);
    }
    return group_make("live-rule", error);
}

/* Builds the scene's rule in Python or Java, which replaces a --program. */
static int build_rule_file(struct backend *backend, struct error *error)
{
    static char command[PATH_MAX]; /* the options point to it */
    const struct scene *scene = backend->scene;
    char path[PATH_MAX];

    if (scene->cards[0].kind != MEMBER_NODE) {
        return error_set(error, ERROR_CONFIG, "Python and Java can only replace the order.c of parts 1 to 4");
    }
    backend->options.programs[0] = command;
    backend->options.program_count = 1;
    return rule_file_build(scene_locate(scene, scene->rule, path), scene->plan->name,
                           PATH_OF("%s/rule.built", backend->options.directory), command, error);
}

static int start_group(struct backend *backend, struct error *error)
{
    const struct scene *scene = backend->scene;
    struct group *group = group_of(backend);
    enum rule_language language = rule_source_language(scene->rule);
    bool is_separate = language == RULE_IN_PYTHON || language == RULE_IN_JAVA;

    if (is_separate && build_rule_file(backend, error) != 0) {
        return error->code;
    }
    if (backend->options.program_count > 0 && scene->cards[0].kind != MEMBER_NODE) {
        return error_set(error, ERROR_CONFIG, "--program is for parte1 to parte4, whose rule is one file");
    }
    int code = group_open(group, backend->host, &backend->options, error);
    if (code != 0) {
        return code;
    }
    if (scene->rule[0] == '\0') {
        program_notice_print(
            &(struct program_use){group->plan, .names_rule = backend->options.program_count > 0});
    } else if (!is_separate && build_rule(backend, error) != 0) {
        return error->code;
    }
    /* Lengthen the time-out: during a hold, Paxos does not repeat a call that has timed out. */
    if (scene_is_paxos(scene)) {
        environment_add(&group->environment, "TIMEOUT_MS=2000");
    }
    environment_add(&group->environment, "NET_TRACE=yes");
    group->is_steered = true;
    group->on_line = on_log_line;
    group->on_crash = on_crash;
    return group_start(group, error);
}

static bool open_part(struct backend *backend)
{
    const struct scene *scene = backend->scene;
    struct part_processes *part = memory_new_zeroed(1, sizeof *part);
    struct group *group = &part->group;

    part->backend = backend;
    part->steering = (struct steering){group, &backend->board, &backend->notice, wait_more, settle};
    backend->processes = part;
    backend->options.part = scene->plan->name;
    backend->options.quorum = scene->quorum;
    memcpy(backend->options.members, scene->members, sizeof scene->members);
    /* Paxos holds from the start, so that the scene decides which proposer leads. */
    if (scene_is_paxos(scene) && scene->count > 1 && scene->cues[1].verb == CUE_HOLD) {
        text_copy(group->hold, sizeof group->hold, text_of(scene->cues[1].text));
    }
    if (start_group(backend, &backend->notice) != 0) {
        return false;
    }
    part->users = users_open(group, &backend->board, &backend->notice);
    if (part->users == nullptr) {
        return false;
    }
    for (size_t i = 0; i < group->count; i++) {
        if (!wait_until_ready(backend, &group->members[i])) {
            return false;
        }
    }
    while (group->hold[0] == '\0' && !group_is_ready(group) && backend_wait_more(backend)) {
    }
    return true;
}

static void close_part(struct backend *backend)
{
    struct part_processes *part = backend->processes;

    if (part->users != nullptr) {
        users_close(part->users);
    }
    group_close(&part->group);
    traffic_free(&part->traffic);
    free(part);
}

const struct backend_kind part_backend = {.open = open_part,
                                          .close = close_part,
                                          .look = look,
                                          .move = move,
                                          .act = act,
                                          .judge = judge_logs,
                                          .draw = draw,
                                          .mark_step = mark_step,
                                          .describe = describe};

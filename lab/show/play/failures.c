#include "lab/show/play/failures.h"

#include "common/base/typed.h"
#include "common/base/words.h"

#define COLUMNS 80

/* ---- the state of the group ---- */

static bool is_down(const struct member *member)
{
    return member->killed || member->exited;
}

/* The members that the user has cut off, as "a,b". Empty without a partition. */
static struct text cut_off_side(const struct group *group)
{
    return (struct text){group->partition, strcspn(group->partition, "|")};
}

static bool is_cut_off(const struct group *group, const struct member *member)
{
    struct text side = cut_off_side(group);

    return schedule_is_named(STRING_OF("%.*s", (int)side.length, side.bytes), member->name);
}

static const char *state_of(struct group *group, const struct member *member)
{
    if (is_down(member)) {
        return _("down");
    }
    if (member->paused) {
        return _("paused");
    }
    return member == group_leader(group) ? _("leader") : _("running");
}

/* ---- explanations ---- */

/* Prints the label and the names of a list "a,b", on as many lines as they need. */
static void show_side(struct prompt *prompt, const char *label, struct text names)
{
    struct buffer line = {};

    buffer_add_format(&line, "  %s", label);
    int indent = (int)text_width(buffer_text(&line));
    while (names.length > 0) {
        struct text name = text_take(&names, ',');
        if (line.length + 1 + name.length >= COLUMNS) {
            prompt_answer(prompt, "%s\n", buffer_string(&line));
            buffer_clear(&line);
            buffer_add_format(&line, "%*s", indent, "");
        }
        buffer_add_format(&line, " %.*s", (int)name.length, name.bytes);
    }
    prompt_answer(prompt, "%s\n", buffer_string(&line));
    buffer_free(&line);
}

static void show_partition(const struct group *group, struct prompt *prompt)
{
    struct text others = text_of(group->partition);
    struct text cut_off = text_take(&others, '|');

    if (cut_off.length == 0) {
        return;
    }
    show_side(prompt, _("side 1:"), cut_off);
    show_side(prompt, _("side 2:"), others);
    prompt_answer(prompt, "  %s\n", _("No message crosses until you type heal. Clients reach both sides."));
}

/* Prints whether Paxos still has a majority of acceptors that can reach each other. */
static void show_majority(const struct group *group, struct prompt *prompt)
{
    unsigned all = group->options->members[MEMBER_ACCEPTOR];
    unsigned majority = all / 2 + 1;
    unsigned cut_off = 0;
    unsigned others = 0;

    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        if (member->kind != MEMBER_ACCEPTOR || is_down(member) || member->paused) {
            continue;
        }
        if (is_cut_off(group, member)) {
            cut_off++;
        } else {
            others++;
        }
    }
    if (cut_off_side(group).length > 0) {
        prompt_answer(prompt,
                      _("  Acceptors that answer: %u on side 1, %u on side 2. A decision needs %u.\n"),
                      cut_off, others, majority);
    } else {
        prompt_answer(prompt, _("  Acceptors that answer: %u of %u. A decision needs %u.\n"), others, all,
                      majority);
    }
}

void failures_show_members(struct group *group, struct prompt *prompt)
{
    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        bool has_port = group->plan->users != USERS_TYPE && member_settings[member->kind].port != nullptr;
        prompt_answer(prompt, "%-12s %-16s %s\n", member->name, has_port ? member->address : "",
                      state_of(group, member));
    }
    show_partition(group, prompt);
}

void failures_warn_of_sequencer(struct group *group, struct prompt *prompt, const struct member *node)
{
    const struct member *sequencer = group_find(group, "sequencer");

    if (sequencer == nullptr) {
        return;
    }
    if (is_down(sequencer)) {
        prompt_answer(prompt, "lab: %s\n", _("the sequencer is down: type restart sequencer"));
    } else if (sequencer->paused) {
        prompt_answer(prompt, "lab: %s\n", _("the sequencer is paused: type resume sequencer"));
    } else if (is_cut_off(group, sequencer) != is_cut_off(group, node)) {
        prompt_answer(prompt, "lab: %s\n", _("this node is cut off from the sequencer: type heal"));
    }
}

/* ---- actions ---- */

bool failures_read_verb(struct text word, enum schedule_action *action)
{
    if (text_is_caseless(word, "start")) {
        word = text_of("restart");
    } else if (text_is_caseless(word, "cut")) {
        word = text_of("partition");
    }
    for (*action = SCHEDULE_RESUME; *action <= SCHEDULE_PARTITION; (*action)++) {
        if (text_is_caseless(word, schedule_action_name(*action))) {
            return true;
        }
    }
    return false;
}

/* Turns "a, b c" into "a,b,c". */
static void join_names(struct text names, char list[SCHEDULE_TARGET_MAX])
{
    list[0] = '\0';
    while (names.length > 0) {
        struct text words = text_take(&names, ',');
        while (words.length > 0) {
            struct text name = typed_take_word(&words);
            if (name.length > 0) {
                schedule_add_name(list, name);
            }
        }
    }
}

static int check_member(struct group *group, enum schedule_action action, const char *name,
                        struct error *error)
{
    const struct member *member = group_find(group, name);

    if (member == nullptr) {
        return error_set(error, ERROR_COMMAND, "there is no member \"%.60s\": type members for the list",
                         name);
    }
    if (action == SCHEDULE_PARTITION) {
        if (group->plan->is_short && part_is_chat(group->plan)) {
            return error_set(error, ERROR_COMMAND,
                             "a server of the short chat cuts itself off: type server2 CUT");
        }
        if (member_settings[member->kind].only_forwards) {
            return error_set(error, ERROR_COMMAND, "%s only forwards messages and cannot be cut off", name);
        }
    } else if (action == SCHEDULE_RESTART) {
        if (!member->exited) {
            return error_set(error, ERROR_COMMAND, "%s is running", name);
        }
    } else if (member->exited) {
        return error_set(error, ERROR_COMMAND, "%s is down: type restart %s", name, name);
    }
    return 0;
}

/* Writes the members that an action applies to, with roles such as "leader" replaced by names. */
static int find_target(struct group *group, enum schedule_action action, struct text names,
                       char target[SCHEDULE_TARGET_MAX], struct error *error)
{
    char typed[SCHEDULE_TARGET_MAX];
    char name[SCHEDULE_TARGET_MAX];

    if (action == SCHEDULE_HEAL) {
        join_names(cut_off_side(group), target);
        if (target[0] == '\0') {
            return error_set(error, ERROR_COMMAND, "the network is not partitioned");
        }
        return 0;
    }
    join_names(names, typed);
    if (typed[0] == '\0') {
        return error_set(error, ERROR_COMMAND, "name a member, as in: %s %s", schedule_action_name(action),
                         group->members[group->count - 1].name);
    }
    if (action != SCHEDULE_PARTITION && strchr(typed, ',') != nullptr) {
        return error_set(error, ERROR_COMMAND, "%s takes one member at a time", schedule_action_name(action));
    }
    if (!group_resolve(group, typed, target)) {
        return error_set(error, ERROR_COMMAND, "no member has that role at the moment");
    }
    for (const char *rest = target; schedule_next_name(&rest, name, sizeof name);) {
        if (check_member(group, action, name, error) != 0) {
            return error->code;
        }
    }
    return 0;
}

int failures_act(struct group *group, struct prompt *prompt, enum schedule_action action, struct text names,
                 struct error *error)
{
    char target[SCHEDULE_TARGET_MAX];

    if (find_target(group, action, names, target, error) != 0 ||
        group_act(group, action, target, error) != 0) {
        return error->code;
    }
    prompt_answer(prompt, "lab: %s %s\n", schedule_action_name(action), target);
    if (action == SCHEDULE_PARTITION) {
        show_partition(group, prompt);
    }
    bool is_paxos = part_is_paxos(group->plan);
    bool changes_network = action == SCHEDULE_PARTITION || action == SCHEDULE_HEAL;
    if (is_paxos && (changes_network || group_find(group, target)->kind == MEMBER_ACCEPTOR)) {
        show_majority(group, prompt);
    }
    return 0;
}

/* After `kill leader`, `restart leader` means the first leader, even if another node has taken over. */
const struct member *failures_find_restarted(struct group *group, struct text name)
{
    char typed[SCHEDULE_TARGET_MAX];
    char target[SCHEDULE_TARGET_MAX];

    join_names(name, typed);
    if (text_is(text_of(typed), group->plan->first_role) && is_down(&group->members[0])) {
        return &group->members[0];
    }
    return group_resolve(group, typed, target) ? group_find(group, target) : nullptr;
}

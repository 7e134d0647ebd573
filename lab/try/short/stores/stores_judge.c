/* The SETs of a built-in level, and the judge of their deliveries. It judges nothing else, so a repair may
 * use any messages and any files:
 *
 *   - The n-th delivery of each node, in each of its incarnations, is the same command, and no command comes
 *     twice.
 *   - In the end, each node has every command that any node has delivered.
 *   - A SET that is typed after the last fault is delivered. An earlier one may be lost.
 *   - A SET with the key and the value of an earlier one is a new command.
 *   - A command keeps the id of its first delivery, and no other command has that id.
 *   - A follower may refuse all SETs. Once one of its SETs is sent or delivered, all of them count.
 *   - A node delivers only a SET of which its keyboard or messages can have told it.
 *
 * The level of a project may replace the first rule by a weaker order (stores_causes.c), or apply the rules
 * only to the nodes that survive (stores_takeover.c). */
#include "lab/try/short/stores/stores.h"

#include <ctype.h>

/* ---- the text of a SET ---- */

static bool is_second(unsigned set)
{
    return set > 0 && set == stores.second_set;
}

/* Returns the SET that was the first with the text of this one. */
static unsigned original_of(unsigned set)
{
    return is_second(set) ? stores.sequence[0] : set;
}

static const char *key_of(unsigned set)
{
    return conditions_key(original_of(set));
}

#define VALUE_OF(set) conditions_label(original_of(set), (char[LABEL_SIZE]){})

const char *stores_describe(unsigned set, char words[SHORT_STRING_MAX])
{
    string_format(words, is_second(set) ? _("the second SET %s %s") : "SET %s %s", key_of(set),
                  VALUE_OF(set));
    return words;
}

unsigned stores_set_with(const char *value)
{
    unsigned set = conditions_number_of(value);
    bool is_typed = set < stores.set_count && !is_second(set);

    return is_typed && strcmp(value, conditions_text(set)) == 0 ? set : stores.set_count;
}

/* A repair may give a command a new id before its first delivery. So the order tells SECOND_SET from its
 * original, which a node delivers first. */
static unsigned set_delivered_by(unsigned process, const char *value)
{
    unsigned set = stores_set_with(value);
    bool has_two = stores.second_set > 0 && set == stores.sequence[0];

    return has_two && deliveries_of(process) > 0 ? stores.second_set : set;
}

/* ---- judging deliveries ---- */

static void cite_first_delivery(unsigned set)
{
    recorder_cite(stores.sets[set].deliveries[stores.sets[set].first_node]);
}

static void fail_with_disagreement(unsigned process, unsigned set, unsigned place)
{
    unsigned other = stores.sequence[place - 1];
    unsigned first = stores.sets[other].first_node;

    cite_first_delivery(other);
    recorder_cite(recorder_now());
    if (first == process) {
        recorder_violation(FAILURE_DISAGREEMENT,
                           _("Delivery %u of %s is SET %s %s, but was SET %s %s before its restart"), place,
                           name_of(process), key_of(set), VALUE_OF(set), key_of(other), VALUE_OF(other));
    } else {
        recorder_violation(FAILURE_DISAGREEMENT, _("Delivery %u is SET %s %s at %s, but was SET %s %s at %s"),
                           place, key_of(set), VALUE_OF(set), name_of(process), key_of(other),
                           VALUE_OF(other), name_of(first));
    }
}

/* `lab run` and command_is_same know a command only by its id. */
static void judge_id(unsigned process, unsigned set, uint64_t uuid)
{
    for (unsigned place = 0; place < stores.sequence_length && !recorder.failed; place++) {
        unsigned other = stores.sequence[place];

        if ((other == set) == (stores.sets[other].uuid == uuid)) {
            continue;
        }
        cite_first_delivery(other);
        recorder_cite(recorder_now());
        if (other == set) {
            recorder_violation(FAILURE_DISAGREEMENT,
                               _("%s delivers %s with a new id: a command must keep its message_uuid"),
                               name_of(process), WORDS_OF(set));
        } else {
            recorder_violation(FAILURE_DISAGREEMENT, _("%s delivers %s with the id of %s"), name_of(process),
                               WORDS_OF(set), WORDS_OF(other));
        }
    }
}

/* After a death, a survivor may stop accepting SETs. So a SET from the takeover does not bind it. */
static void note_accepted(unsigned set)
{
    if (!world.level->kills_for_good || set >= stores.first_owed) {
        stores.accepts_sets[stores.sets[set].typist] = true;
    }
}

/* In a shared folder, a correct node may find the SET in a file of the same name as its own. */
static bool can_know(unsigned process, unsigned set)
{
    return mask_has(world.knowledge[process], original_of(set)) || condition_holds(CONDITION_SHARED_FOLDER);
}

static void judge_delivery(unsigned process, unsigned set, uint64_t uuid)
{
    struct set *delivered = &stores.sets[set];
    unsigned place = deliveries_of(process) + 1;
    bool is_place_taken = place <= stores.sequence_length && stores.sequence[place - 1] != set;

    if (has_delivered(process, set)) {
        recorder_cite(delivered->deliveries[process]);
        recorder_cite(recorder_now());
        recorder_violation(FAILURE_DISAGREEMENT, _("%s delivers %s twice"), name_of(process), WORDS_OF(set));
    } else if (!can_know(process, set)) {
        recorder_cite(delivered->typing);
        recorder_cite(recorder_now());
        recorder_violation(FAILURE_DISAGREEMENT,
                           _("%s delivers %s, although no message has brought it there"), name_of(process),
                           WORDS_OF(set));
    } else if (world.level->order == LEVEL_TOTAL_ORDER && is_place_taken) {
        fail_with_disagreement(process, set, place);
    } else if (world.level->is_project) {
        causes_judge_delivery(process, set);
    }
    if (delivered->place == 0) {
        stores.sequence[stores.sequence_length++] = set;
        delivered->place = stores.sequence_length;
        delivered->first_node = process;
        delivered->uuid = uuid;
    }
    judge_id(process, set, uuid);
    mask_add(&stores.delivered[process], set);
    delivered->deliveries[process] = recorder_now();
    note_accepted(set);
    stores.last_progress_us = mailbox->now_us;
}

bool stores_have_unaccepted_set(void)
{
    for (unsigned set = 0; set < stores.set_count; set++) {
        if (!stores.accepts_sets[stores.sets[set].typist]) {
            return true;
        }
    }
    return false;
}

/* In JSON, a word may also follow an escape such as \n. */
static bool begins_word(struct text message, const char *at)
{
    const size_t before = (size_t)(at - message.bytes);

    return before == 0 || !isalnum((unsigned char)at[-1]) || (before >= 2 && at[-2] == '\\');
}

/* True if the message has the first word of this text. */
static bool has_word(struct text message, const char *text, bool may_name_field)
{
    const size_t length = strcspn(text, " ,");
    const char *end = message.bytes + message.length;
    const char *at = message.bytes;

    for (; (at = memmem(at, (size_t)(end - at), text, length)) != nullptr; at++) {
        struct text after = {at + length, (size_t)(end - at) - length};
        bool ends_word = after.length == 0 || !isalnum((unsigned char)after.bytes[0]);

        if (begins_word(message, at) && ends_word && (may_name_field || !text_skip(&after, "\":"))) {
            return true;
        }
    }
    return false;
}

/* A SET may travel in any form: as a command, in a log inside a control message, or in a string. Its value
 * alone is not enough, because a program may call its acknowledgement "A". */
static bool carries(struct text message, unsigned set)
{
    return has_word(message, conditions_text(set), false) && has_word(message, key_of(set), true);
}

static void note_send(unsigned process, struct text message)
{
    for (unsigned set = 0; set < stores.set_count; set++) {
        bool is_unsent = stores.sets[set].typist == process && !stores.sets[set].is_sent;

        if (is_unsent && !is_second(set) && carries(message, set)) {
            note_accepted(set);
            causes_note_send(set);
        }
    }
    if (world.level->kills_for_good) {
        takeover_note_send(process, message);
    }
}

/* Ignores the commands that a repair numbers for its own use, such as a GET that does nothing. */
void stores_judge_act(unsigned process, const struct act *act, struct text bytes)
{
    if (act->kind == ACT_SEND) {
        note_send(process, bytes);
    }
    if (act->kind != ACT_DELIVER) {
        return;
    }
    cJSON *command = content_parse(bytes);
    const char *key = document_string(command, "key");
    bool counts = strcmp(document_string(command, "command_type"), "SET") == 0 &&
                  text_is_one_of(text_of(key), USUAL_KEY " " OTHER_KEY);
    unsigned set = set_delivered_by(process, document_string(command, "value"));

    if (counts) {
        trace_tell_delivery(process, bytes);
    } else {
        trace_tell_idle_delivery(process, bytes);
    }
    if (counts && set == stores.set_count) {
        recorder_cite(recorder_now());
        recorder_violation(FAILURE_DISAGREEMENT, _("%s delivers a value that was never typed"),
                           name_of(process));
    } else if (counts && strcmp(key, key_of(set)) != 0) {
        recorder_cite(stores.sets[set].typing);
        recorder_cite(recorder_now());
        recorder_violation(FAILURE_DISAGREEMENT, _("%s delivers SET %s %s, but the user typed the key %s"),
                           name_of(process), key, VALUE_OF(set), key_of(set));
    } else if (counts) {
        judge_delivery(process, set, random_hash(document_text(command, "message_uuid")));
    }
    cJSON_Delete(command);
}

/* ---- typing ---- */

/* Returns a node that lacks a delivered command, or NO_PROCESS. */
static unsigned find_node_behind(void)
{
    for (unsigned process = 0; process < world.count; process++) {
        bool must_deliver = world.part->members[process].is_replica && is_running(process);

        if (must_deliver && deliveries_of(process) < stores.sequence_length) {
            return process;
        }
    }
    return NO_PROCESS;
}

bool stores_can_repeat_text(void)
{
    for (unsigned i = 1; i < stores.sequence_length && stores.second_set == 0; i++) {
        if (strcmp(key_of(stores.sequence[i]), key_of(stores.sequence[0])) == 0) {
            return find_node_behind() == NO_PROCESS;
        }
    }
    return false;
}

bool stores_can_type(struct cluster_step step)
{
    if (step.message == SECOND_SET && !stores_can_repeat_text()) {
        return false;
    }
    bool is_of_ending = step.message > LAST_SET - PROCESSES_MAX;

    return world.level->file == nullptr && world.part->members[step.to].is_replica &&
           stores.set_count < (is_of_ending ? SETS_MAX : CHOSEN_SETS_MAX);
}

enum step_end stores_type(struct cluster_step step)
{
    if (step.message == SECOND_SET) {
        stores.second_set = stores.set_count;
    }
    const char *name = name_of(step.to);
    const char *key = key_of(stores.set_count);
    const char *value = conditions_text(original_of(stores.set_count));
    const char *line = STRING_OF("SET %s %s\n", key, value);
    char words[CONTENT_WORDS_SIZE];

    TELL(name, _("%s reads SET %s %s from its keyboard"), name, key, content_quote(value, words));
    mask_add(&world.knowledge[step.to], stores.set_count);
    stores.sets[stores.set_count++] =
        (struct set){.id = step.message, .typist = step.to, .typing = recorder_now()};
    stores.last_progress_us = mailbox->now_us;
    return world_dispatch(step.to, (struct step_event){ON_LINE}, text_of(line));
}

/* ---- what is still missing ---- */

/* Returns a SET that must be delivered and is not, or set_count. */
static unsigned find_owed_set(void)
{
    for (unsigned set = stores.first_owed; set < stores.set_count; set++) {
        if (stores.sets[set].place == 0 && stores.accepts_sets[stores.sets[set].typist]) {
            return set;
        }
    }
    return stores.set_count;
}

bool stores_are_complete(void)
{
    return find_node_behind() == NO_PROCESS && find_owed_set() == stores.set_count;
}

/* Returns the first delivered SET that a node lacks. There must be one. */
static unsigned find_lacking_set(unsigned process)
{
    unsigned place = 0;

    while (has_delivered(process, stores.sequence[place])) {
        place++;
    }
    return stores.sequence[place];
}

void stores_fail_with_stall(uint64_t waited_us)
{
    unsigned behind = find_node_behind();

    if (behind == NO_PROCESS) {
        recorder_cite(stores.sets[find_owed_set()].typing);
        recorder_violation(FAILURE_STALL,
                           world.level->loses_and_duplicates
                               ? _("No node delivers %s in %u s")
                               : _("No node delivers %s in %u s, although no fault follows it"),
                           WORDS_OF(find_owed_set()), (unsigned)(waited_us / SECOND));
        return;
    }
    unsigned set = find_lacking_set(behind);
    unsigned first = stores.sets[set].first_node;

    cite_first_delivery(set);
    if (first == behind) {
        recorder_violation(FAILURE_STALL,
                           _("In the end %s lacks %s, which it had delivered before its restart"),
                           name_of(behind), WORDS_OF(set));
    } else {
        recorder_violation(FAILURE_STALL, _("In the end %s lacks %s, which %s has delivered"),
                           name_of(behind), WORDS_OF(set), name_of(first));
    }
}

/* The ballots, promises and accepted values of Paxos on the board, and what follows from them. */
#include "lab/live/board_logs.h"

#include "common/base/words.h"

static bool is_promise(const struct board_item *fact)
{
    return strcmp(fact->content.kind, "promised") == 0;
}

/* True if `past` is an earlier state of the same instance, or an earlier promise. */
static bool is_past_of(const struct board_item *past, const struct board_item *fact)
{
    return past->place == PLACE_PAST && strcmp(past->name, fact->name) == 0;
}

/* A value is decided once a majority has accepted it in the same ballot. */
static bool is_decided(const struct board *board, const struct board_item *fact)
{
    unsigned acceptors = 0; /* a bit for each card */

    for (const struct board_item *past = board->items; past != NULL; past = past->next) {
        if (is_past_of(past, fact) && strcmp(past->content.label, fact->content.label) == 0 &&
            strcmp(past->content.text, fact->content.text) == 0) {
            acceptors |= 1U << past->card;
        }
    }
    return 2U * __builtin_popcount(acceptors) > board->scene->members[MEMBER_ACCEPTOR];
}

/* Compares two ballots such as "9.2" and "10.1": by their rounds, and then by their proposers. */
static bool is_lower(const struct board_item *fact, const struct board_item *other)
{
    return strverscmp(fact->content.label, other->content.label) < 0;
}

static bool is_kind(const struct board_item *item, const char *kind)
{
    return strcmp(item->content.kind, kind) == 0;
}

/* Records the first violation. A later one replaces it only if it shows two different decisions. */
static void note_violation(struct board *board, enum paxos_breach breach, const struct board_item *earlier,
                           const struct board_item *later)
{
    if (breach == BREACH_TWO_DECISIONS || (breach != BREACH_NONE && board->violation.breach == BREACH_NONE)) {
        board->violation = (struct board_violation){.breach = breach, .earlier = *earlier, .later = *later};
        board->changes++;
    }
}

/* Adds an accepted value to an acceptor's past. These checks do not depend on the order of the facts. */
static void add_acceptance(struct board *board, const struct board_item *fact)
{
    board_add(board, PLACE_PAST, fact);
    bool decides = is_decided(board, fact);
    for (const struct board_item *past = board->items; past != NULL; past = past->next) {
        if (!is_past_of(past, fact) || strcmp(past->content.text, fact->content.text) == 0) {
            continue;
        }
        if (decides && is_decided(board, past)) {
            note_violation(board, BREACH_TWO_DECISIONS, past, fact);
        } else if (strcmp(past->content.label, fact->content.label) == 0) {
            note_violation(board, BREACH_TWO_VALUES, past, fact);
        }
    }
    if (decides && board_find(board, SCENE_NO_CARD, PLACE_DECIDED, fact->name) == NULL) {
        struct board_item decided = *fact;
        decided.card = SCENE_NO_CARD;
        board_add(board, PLACE_DECIDED, &decided);
    }
}

static struct board_item acceptance_of(int card, const cJSON *proposal)
{
    struct board_item item = {.card = card, .content = log_message_of_proposal(proposal)};

    APPEND(item.content.kind, "accepted");
    snprintf(item.name, sizeof item.name, "%d", (int)item.content.number);
    return item;
}

/* ---- status pages ---- */

/* Shows a fact, and checks that an acceptor takes no ballot below its promise. Only promises from an earlier
 * poll count: if one poll shows both as new, the lower ballot may have come first. */
static void put_fact(struct board *board, const struct board_item *fact)
{
    bool is_acceptor = board->scene->cards[fact->card].kind == MEMBER_ACCEPTOR;

    bool is_new = board_put(board, PLACE_FACT, fact);
    if (!is_new || fact->content.label[0] == '\0' || !is_acceptor) {
        return;
    }
    for (const struct board_item *past = board->items; past != NULL; past = past->next) {
        bool is_own_promise = past->place == PLACE_PAST && past->card == fact->card && is_promise(past);
        if (is_own_promise && past->id <= board->cards[fact->card].polled_at && is_lower(fact, past)) {
            note_violation(board, is_promise(fact) ? BREACH_LOWER_PROMISE : BREACH_LOWER_ACCEPT, past, fact);
        }
    }
    if (is_promise(fact)) {
        board_add(board, PLACE_PAST, fact);
    } else {
        add_acceptance(board, fact);
    }
}

void board_read_status(struct board *board, int card, struct text body)
{
    cJSON *status = cJSON_ParseWithLength(body.bytes, body.length);
    const cJSON *instances = logged_member(status, "instances");
    bool is_proposer = board->scene->cards[card].kind == MEMBER_PROPOSER;
    const cJSON *ballot = logged_member(status, is_proposer ? "ballot" : "promised");

    if (ballot != NULL) {
        struct board_item item = {.card = card, .name = "ballot", .content = log_message_of_proposal(ballot)};
        APPEND(item.content.kind, is_proposer ? logged_string(status, "state") : "promised");
        board->cards[card].polled_at = board->changes;
        put_fact(board, &item);
    }
    for (int i = 0; i < cJSON_GetArraySize(instances); i++) {
        struct board_item item = acceptance_of(card, cJSON_GetArrayItem(instances, i));
        put_fact(board, &item);
    }
    if (cJSON_IsString(logged_member(status, "data"))) {
        board_put_value(board, card, logged_string(status, "resource"), logged_member(status, "data"));
    }
    cJSON_Delete(status);
}

/* ---- messages; a broken acceptor may send what its status page does not show ---- */

void board_count_answer(struct board *board, int proposer, int acceptor, const struct log_message *answer)
{
    struct board_item tally = {.card = proposer};

    APPEND(tally.content.kind, answer->kind);
    APPEND(tally.content.label, answer->label);
    if (strcmp(answer->kind, "accepted") == 0) {
        snprintf(tally.content.detail, sizeof tally.content.detail, "%d", (int)answer->number);
    }
    APPEND(tally.name, STRING_OF("%s %s %s", answer->kind, answer->label, tally.content.detail));
    struct board_item *known = board_find(board, proposer, PLACE_TALLY, tally.name);
    tally.answered = 1U << acceptor;
    if (known != NULL) {
        tally.answered |= known->answered;
    }
    tally.content.number = __builtin_popcount(tally.answered);
    board_drop(board, known);
    board_add(board, PLACE_TALLY, &tally);
}

static bool reports_instance(const cJSON *promise, int64_t instance)
{
    const cJSON *accepted = logged_member(promise, "accepted");

    for (int i = 0; i < cJSON_GetArraySize(accepted); i++) {
        if (logged_number(cJSON_GetArrayItem(accepted, i), "instanceId") == instance) {
            return true;
        }
    }
    return false;
}

/* A promise must report each value that its acceptor has accepted in a lower ballot. */
static void check_omissions(struct board *board, const struct board_item *promise, const cJSON *body)
{
    for (const struct board_item *past = board->items; past != NULL; past = past->next) {
        int64_t instance = past->content.number;
        bool is_accepted =
            past->place == PLACE_PAST && past->card == promise->card && is_kind(past, "accepted");
        bool is_asked_for =
            instance >= logged_number(body, "instanceId") && instance > logged_number(body, "forgotten");
        if (is_accepted && is_asked_for && is_lower(past, promise) && !reports_instance(body, instance)) {
            note_violation(board, BREACH_OMISSION, past, promise);
        }
    }
}

/* Checks that an acceptor answers no ballot below its promise. Only promises from before the teacher's last
 * action count, because the order between two proposers' logs is unknown. */
static void check_held_answer(struct board *board, const struct board_item *answer)
{
    bool promises = is_kind(answer, "promise");

    for (const struct board_item *past = board->items; past != NULL; past = past->next) {
        bool is_own_promise =
            past->place == PLACE_PAST && past->card == answer->card && is_kind(past, "promise");
        if (is_own_promise && past->moment < board->moment && is_lower(answer, past)) {
            note_violation(board, promises ? BREACH_LOWER_PROMISE : BREACH_LOWER_ACCEPT, past, answer);
        }
    }
    if (promises) {
        board_add(board, PLACE_PAST, answer);
    }
}

void board_check_message(struct board *board, int acceptor, const cJSON *line)
{
    cJSON *body = cJSON_Parse(logged_string(line, "body"));
    const cJSON *proposals = logged_member(body, "accepted");
    const struct board_item message = {.card = acceptor, .content = log_message_of_line(line)};
    bool is_held = logged_is(line, "fault", "hold");

    if (body != NULL && is_kind(&message, "promise")) {
        check_omissions(board, &message, body);
    }
    if (body != NULL && is_held && !is_kind(&message, "learn")) {
        check_held_answer(board, &message);
    }
    if (is_held && is_kind(&message, "learn")) {
        for (int i = 0; i < cJSON_GetArraySize(proposals); i++) {
            struct board_item acceptance = acceptance_of(acceptor, cJSON_GetArrayItem(proposals, i));
            add_acceptance(board, &acceptance);
        }
    }
    cJSON_Delete(body);
}

/* ---- violations ---- */

#define CHARACTER_BYTES_MAX 4 /* in UTF-8 */

/* True if some decided instance contains the command. An instance whose text was cut may contain any
 * command. */
static bool is_in_decision(const struct board *board, const struct board_item *command)
{
    for (const struct board_item *item = board->items; item != NULL; item = item->next) {
        bool may_be_cut = strlen(item->content.text) + CHARACTER_BYTES_MAX >= MESSAGE_TEXT_MAX;
        if (item->place == PLACE_DECIDED &&
            (may_be_cut || strstr(item->content.text, command->content.text) != NULL)) {
            return true;
        }
    }
    return false;
}

struct board_violation board_find_violation(const struct board *board, bool has_seen_all)
{
    if (!has_seen_all || board->violation.breach != BREACH_NONE) {
        return board->violation;
    }
    for (const struct board_item *item = board->items; item != NULL; item = item->next) {
        bool is_applied =
            item->place == PLACE_DELIVERED && board->scene->cards[item->card].kind == MEMBER_LEARNER;
        if (is_applied && !is_in_decision(board, item)) {
            return (struct board_violation){.breach = BREACH_UNDECIDED, .earlier = *item, .later = *item};
        }
    }
    return board->violation;
}

const char *board_explain_violation(const struct board *board, const struct board_violation *violation,
                                    struct buffer *out)
{
    const struct log_message *earlier = &violation->earlier.content;
    const struct log_message *later = &violation->later.content;
    const char *instance = violation->earlier.name;
    const char *process = board->scene->cards[violation->later.card].name;

    switch (violation->breach) {
    case BREACH_LOWER_PROMISE:
        buffer_add_format(out, _("%s promised ballot %s, and later the lower ballot %s."), process,
                          earlier->label, later->label);
        return _("promises kept");
    case BREACH_LOWER_ACCEPT:
        buffer_add_format(out, _("%s promised ballot %s, and later voted in the lower ballot %s."), process,
                          earlier->label, later->label);
        return _("promises kept");
    case BREACH_OMISSION:
        buffer_add_format(out, _("%s voted for %s in instance %s, but its promise for ballot %s omits that."),
                          process, earlier->text, instance, later->label);
        return _("accepted values kept");
    case BREACH_TWO_VALUES:
        buffer_add_format(out, _("In instance %s, ballot %s has two values: %s and %s."), instance,
                          later->label, earlier->text, later->text);
        return _("agreement");
    case BREACH_UNDECIDED:
        buffer_add_format(out, _("%s delivered %s without a majority of votes in one ballot."), process,
                          later->text);
        return _("agreement");
    default:
        buffer_add_format(out, _("In instance %s, one majority voted for %s and another for %s."), instance,
                          earlier->text, later->text);
        return _("agreement");
    }
}

/* The ballots, promises and accepted values of Paxos on the board, and what follows from them. */
#include "lab/show/live/board_logs.h"

#include "common/base/words.h"

static bool is_kind(const struct board_item *item, const char *kind)
{
    return strcmp(item->content.kind, kind) == 0;
}

/* True if `past` is a vote in the same instance. */
static bool is_past_of(const struct board_item *past, const struct board_item *fact)
{
    return past->place == PLACE_PAST && is_kind(past, "accepted") && strcmp(past->name, fact->name) == 0;
}

/* True if `past` is a vote for the same value, in the same instance and ballot. */
static bool is_same_vote(const struct board_item *past, const struct board_item *fact)
{
    return is_past_of(past, fact) && strcmp(past->content.label, fact->content.label) == 0 &&
           strcmp(past->content.text, fact->content.text) == 0;
}

/* Returns a bit for the card of each acceptor that has cast this vote. */
static unsigned voters_of(const struct board *board, const struct board_item *fact)
{
    unsigned acceptors = 0;

    for (const struct board_item *past = board->items; past != nullptr; past = past->next) {
        if (is_same_vote(past, fact)) {
            acceptors |= 1U << past->card;
        }
    }
    return acceptors;
}

/* A value is decided once a majority has accepted it in the same ballot. */
static bool is_decided(const struct board *board, const struct board_item *fact)
{
    return 2U * __builtin_popcount(voters_of(board, fact)) > board->scene->members[MEMBER_ACCEPTOR];
}

/* Compares two ballots such as "9.2" and "10.1": by their rounds, and then by their proposers. */
static bool is_lower(const struct board_item *fact, const struct board_item *other)
{
    return strverscmp(fact->content.label, other->content.label) < 0;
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

/* Each command is named by its UUID, because a client's retry may be decided in a second instance. */
static void add_decision(struct board *board, const struct board_item *fact, const cJSON *proposal)
{
    const cJSON *commands = document_member(proposal, "value");
    struct board_item decided = *fact;

    decided.card = SCENE_NO_CARD;
    board_add(board, PLACE_DECIDED, &decided);
    for (int i = 0; i < cJSON_GetArraySize(commands); i++) {
        struct board_item command = {.card = SCENE_NO_CARD,
                                     .content = log_message_of_line(cJSON_GetArrayItem(commands, i))};
        APPEND(command.name, command.content.uuid);
        command.content.number = fact->content.number;
        board_add(board, PLACE_COMMAND, &command);
    }
}

/* Adds an accepted value to an acceptor's past. These checks do not depend on the order of the facts. */
static void add_acceptance(struct board *board, const struct board_item *fact, const cJSON *proposal)
{
    if ((voters_of(board, fact) & 1U << fact->card) != 0) {
        return;
    }
    board_add(board, PLACE_PAST, fact);
    bool decides = is_decided(board, fact);
    for (const struct board_item *past = board->items; past != nullptr; past = past->next) {
        if (!is_past_of(past, fact) || strcmp(past->content.text, fact->content.text) == 0) {
            continue;
        }
        if (decides && is_decided(board, past)) {
            note_violation(board, BREACH_TWO_DECISIONS, past, fact);
        } else if (strcmp(past->content.label, fact->content.label) == 0) {
            note_violation(board, BREACH_TWO_VALUES, past, fact);
        }
    }
    if (decides && board_find(board, SCENE_NO_CARD, PLACE_DECIDED, fact->name) == nullptr) {
        add_decision(board, fact, proposal);
    }
}

static struct board_item acceptance_of(int card, const cJSON *proposal)
{
    struct board_item item = {.card = card, .content = log_message_of_proposal(proposal)};

    APPEND(item.content.kind, "accepted");
    snprintf(item.name, sizeof item.name, "%d", (int)item.content.number);
    return item;
}

/* Shows a ballot on the card of a proposer or an acceptor. Round 0 is no ballot. */
static void put_ballot(struct board *board, int card, const char *kind, int round, int proposer)
{
    struct board_item ballot = {.card = card, .name = "ballot"};

    APPEND(ballot.content.kind, kind);
    if (round > 0) {
        snprintf(ballot.content.label, sizeof ballot.content.label, "%d.%d", round, proposer);
    }
    board_put(board, PLACE_FACT, &ballot);
}

/* ---- proposers ---- */

void board_read_proposer_line(struct board *board, int card, const cJSON *line)
{
    int proposer = document_int(line, "proposer_id");

    if (document_is(line, "event", "prepare")) {
        put_ballot(board, card, "preparing", document_int(line, "proposal_number"), proposer);
    } else if (document_is(line, "event", "elect")) {
        put_ballot(board, card, "leading", document_int(line, "epoch"), proposer);
    } else if (document_is(line, "event", "start outbid step_down follow")) {
        put_ballot(board, card, "following", 0, 0);
    }
}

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
    if (known != nullptr) {
        tally.answered |= known->answered;
    }
    tally.content.number = __builtin_popcount(tally.answered);
    board_drop(board, known);
    board_add(board, PLACE_TALLY, &tally);
}

/* ---- acceptors ---- */

static bool reports_instance(const cJSON *promise, int64_t instance)
{
    const cJSON *accepted = document_member(promise, "accepted");

    for (int i = 0; i < cJSON_GetArraySize(accepted); i++) {
        if (document_int(cJSON_GetArrayItem(accepted, i), "instanceId") == instance) {
            return true;
        }
    }
    return false;
}

/* A promise must report each value that its acceptor has accepted in a lower ballot. */
static void check_omissions(struct board *board, const struct board_item *promise, const cJSON *body)
{
    for (const struct board_item *past = board->items; past != nullptr; past = past->next) {
        int64_t instance = past->content.number;
        bool is_accepted =
            past->place == PLACE_PAST && past->card == promise->card && is_kind(past, "accepted");
        bool is_asked_for =
            instance >= document_int(body, "instanceId") && instance > document_int(body, "forgotten");
        if (is_accepted && is_asked_for && is_lower(past, promise) && !reports_instance(body, instance)) {
            note_violation(board, BREACH_OMISSION, past, promise);
        }
    }
}

/* Checks that an acceptor takes no ballot below a promise that it has sent. */
static void check_ballot(struct board *board, const struct board_item *later, enum paxos_breach breach)
{
    for (const struct board_item *past = board->items; past != nullptr; past = past->next) {
        bool is_own_promise =
            past->place == PLACE_PAST && past->card == later->card && is_kind(past, "promise");
        if (is_own_promise && later->content.label[0] != '\0' && is_lower(later, past)) {
            note_violation(board, breach, past, later);
        }
    }
}

static void read_promise(struct board *board, int card, const cJSON *line, const cJSON *body)
{
    const struct board_item promise = {.card = card, .content = log_message_of_line(line)};

    check_ballot(board, &promise, BREACH_LOWER_PROMISE);
    check_omissions(board, &promise, body);
    board_add(board, PLACE_PAST, &promise);
}

static void read_votes(struct board *board, int card, const cJSON *body)
{
    const cJSON *proposals = document_member(body, "accepted");

    for (int i = 0; i < cJSON_GetArraySize(proposals); i++) {
        const cJSON *proposal = cJSON_GetArrayItem(proposals, i);
        struct board_item vote = acceptance_of(card, proposal);
        check_ballot(board, &vote, BREACH_LOWER_ACCEPT);
        board_put(board, PLACE_FACT, &vote);
        add_acceptance(board, &vote, proposal);
    }
}

/* An acceptor logs its answers in the order of the requests, and only after its disk has them. So only
 * answers are checked. The lines `promise` and `recover` show its memory. */
void board_read_acceptor_line(struct board *board, int card, const cJSON *line)
{
    if (document_is(line, "event", "answer")) {
        cJSON *body = cJSON_Parse(document_string(line, "body"));
        if (document_is(line, "kind", "promise")) {
            read_promise(board, card, line, body);
        } else {
            read_votes(board, card, body);
        }
        cJSON_Delete(body);
    } else if (document_is(line, "event", "promise recover") &&
               document_member(line, "proposal_number") != nullptr) {
        put_ballot(board, card, "promised", document_int(line, "proposal_number"),
                   document_int(line, "proposer_id"));
    }
}

void board_count_learn(struct board *board, int acceptor, const cJSON *line)
{
    cJSON *body = cJSON_Parse(document_string(line, "body"));
    const cJSON *proposals = document_member(body, "accepted");

    for (int i = 0; i < cJSON_GetArraySize(proposals); i++) {
        const cJSON *proposal = cJSON_GetArrayItem(proposals, i);
        struct board_item vote = acceptance_of(acceptor, proposal);
        add_acceptance(board, &vote, proposal);
    }
    cJSON_Delete(body);
}

/* ---- violations ---- */

#define CHARACTER_BYTES_MAX 4 /* in UTF-8 */

/* True if some decided instance contains the command. An instance whose text was cut may contain any
 * command. */
static bool is_in_decision(const struct board *board, const struct board_item *command)
{
    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
        bool may_be_cut = strlen(item->content.text) + CHARACTER_BYTES_MAX >= MESSAGE_TEXT_MAX;
        if (item->place == PLACE_DECIDED &&
            (may_be_cut || strstr(item->content.text, command->content.text) != nullptr)) {
            return true;
        }
    }
    return false;
}

struct board_violation board_find_violation(const struct board *board)
{
    if (board->violation.breach != BREACH_NONE) {
        return board->violation;
    }
    for (const struct board_item *item = board->items; item != nullptr; item = item->next) {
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

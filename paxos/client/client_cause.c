/* Explains why a command has failed, in the user's language. The proposers send their refusals in English. */
#include "paxos/client/client.h"

#include "common/base/sentence.h"
#include "common/base/words.h"
#include "common/net/http/http_status.h"

/* The states in which a proposer refuses a request (paxos/proposer/). */
static const char *const states[] = {
    N_("no leader is known"),
    N_("no learner answers"),
    N_("the queue is full"),
    N_("this proposer no longer leads"),
    N_("this proposer is shutting down"),
    N_("no majority confirms that this proposer leads"),
    nullptr,
};

/* The obstacles that it names, and its other refusals. If one pattern is a prefix of another, the longer one
 * comes first. */
static const char *const causes[] = {
    N_("no answer from %s; a new cluster starts only after all its acceptors have answered"),
    N_("no answer from %s within %s ms"),
    N_("no answer from %s"),
    N_("the disk of %s is full"),
    N_("other acceptors have data, but the disk of %s is new: see paxos members"),
    N_("%s has the member list %s, but ACCEPTORS names %s: correct ACCEPTORS or DATA_DIR, or see paxos "
       "members; or give up all writes: stop all members, and start them with new folders"),
    N_("the learners cannot catch up: start a learner or store that has the data; or give up all writes: "
       "stop all members, and start them with new folders"),
    N_("the acceptors have no data, but other members know of decisions: restart the acceptors with their "
       "newest folders; or give up all writes: stop all members, and start them with new folders"),
    N_("a learner has applied another value in this instance, so the command may have no effect: does an "
       "acceptor run on an old copy of its folder?"),
    N_("%s leads: see Location"),
    N_("the store is too large for PRINT, which shows at most %s MiB: read single keys with GET"),
    N_("%s is %s, %zu bytes long: it must have 1 to %zu bytes"),
    N_("%s is %s: it must not contain control characters"),
    N_("the command is %zu bytes long; the limit is %d"),
    nullptr,
};

static bool add_state(struct text refusal, struct buffer *out)
{
    struct text state = text_take(&refusal, ':');

    for (const char *const *known = states; *known != nullptr; known++) {
        if (text_is(state, *known)) {
            buffer_add_string(out, _(*known));
            return true;
        }
    }
    return false;
}

/* A proposer refuses with "STATE: what became of this attempt (OBSTACLE)". The obstacle is the cause, or else
 * the state. The rest is left out, because an earlier attempt may have had another fate. */
bool client_cause_add(struct text refusal, struct buffer *out)
{
    const char *bracket = text_find_last(refusal, '(');

    if (bracket != nullptr && refusal.bytes[refusal.length - 1] == ')') {
        refusal = (struct text){bracket + 1, (size_t)(refusal.bytes + refusal.length - bracket) - 2};
    }
    return add_state(refusal, out) || sentence_translate(causes, refusal, out);
}

/* The sentence with which a proposer has refused the command; empty after a success. */
static struct text find_refusal(struct client_process *client, const struct cluster_answer *answer)
{
    if (answer->error != nullptr) {
        return text_of(answer->cause);
    }
    if (answer->status < HTTP_BAD_REQUEST || json_object_read(&client->object, answer->body, nullptr) != 0) {
        return text_of("");
    }
    const struct json_member *error = json_object_get(&client->object, "error");
    return error != nullptr ? error->text : text_of("");
}

/* Appends a member with the cause in one language, unless the cause is unknown. */
static void add_translation(struct buffer *out, const char *before, struct text refusal, bool in_portuguese)
{
    bool was_portuguese = words_use_portuguese(in_portuguese);
    struct buffer cause = {};

    if (client_cause_add(refusal, &cause)) {
        json_add_string(out, before, buffer_text(&cause));
    }
    words_use_portuguese(was_portuguese);
    buffer_free(&cause);
}

void client_write_result(struct client_process *client, const struct cluster_answer *answer,
                         enum answer_form form, struct buffer *out)
{
    client_answer_write(out, answer, form, &client->object);
    const char *silence =
        answer->silent != nullptr ? STRING_OF("no answer from %s", answer->silent) : nullptr;
    struct text refusal = silence != nullptr ? text_of(silence) : find_refusal(client, answer);
    if (refusal.length > 0) {
        out->length--; /* reopens the object */
        add_translation(out, ",\"cause\":", refusal, false);
        add_translation(out, ",\"causeInPortuguese\":", refusal, true);
        buffer_add_char(out, '}');
    }
}

#include "parte5-chat/wire/refusal.h"

#include "common/base/sentence.h"
#include "common/base/words.h"
#include "parte5-chat/wire/chat_message_change.h"

/* Both texts are patterns (sentence.h) with the same holes. */
struct reason {
    const char *sent;  /* by the server; it must not change */
    const char *shown; /* by our client */
};

/* Reasons that concern the request itself. */
static const struct reason rejections[] = {
    {"user %s has the name of a channel", N_("%s is the name of a channel: choose another name")},
    {"user %s exists already", N_("user %s already exists")},
    {"user %s is not known", N_("user %s does not exist")},
    {"channel %s has the name of a user", N_("%s is the name of a user: choose another name")},
    {"channel %s exists already", N_("channel %s already exists")},
    {"channel %s does not exist", N_("channel %s does not exist")},
    {"message: %s bytes, at most %s are allowed", N_("the message has %s bytes; the limit is %s")},
    {"password: %s bytes, at most %s are allowed", N_("the password has %s bytes; the limit is %s")},
    {"%s bytes long, at most %s are allowed", N_("the request has %s bytes; the limit is %s")},
    {CHAT_REUSED_ID, N_("a different write has used the id of this request")},
    {CHAT_PASSWORD_NEEDED, N_("this chat requires a password")},
    {CHAT_WRONG_PASSWORD, N_("wrong user or password")},
    {CHAT_THROTTLED "%s s", N_("too many wrong passwords: try again in %s s")},
    {CHAT_NO_PASSWORDS, N_("this chat has no passwords: just log in")},
    {CHAT_FOREIGN_TOKEN, N_("the token belongs to another user")},
    {CHAT_LOGIN_TOO_LONG, N_("the request is too large")},
    {CHAT_NO_CHANNEL, N_("this channel does not exist")},
    {nullptr},
};

/* Reasons that concern the service. They say nothing about earlier attempts with the same request id. */
static const struct reason outages[] = {
    {CHAT_TOO_MANY, N_("too many requests are waiting: try again later")},
    {CHAT_NO_MEMORY, N_("the server is out of memory: try again later")},
    {CHAT_NO_SERVER, N_("no server is available")},
    {CHAT_NO_PRIMARY, N_("there is no primary right now: try again")},
    {CHAT_NO_ANSWER, N_("no server answered in time")},
    {CHAT_MISSING_SERVERS "%s", N_("writes must wait for these servers, which may have the latest data: %s")},
    {CHAT_NO_MAJORITY, N_("writes must wait until a majority of the servers is available")},
    {CHAT_RECOVERING,
     N_("writes must wait until %s has recovered its data. It needs these servers: %s. Start "
        "them, or give them up (parte5 give-up)")},
    {CHAT_DISK_FULL, N_("the server's disk is full: writes resume when it has space")},
    {CHAT_DISK_LOST, N_("the server's disk has failed, so it accepts no more writes")},
    {nullptr},
};

/* Returns nullptr if the table lacks the reason. */
static const struct reason *find_reason(const struct reason *table, struct text sent)
{
    for (const struct reason *reason = table; reason->sent != nullptr; reason++) {
        if (sentence_matches(reason->sent, sent)) {
            return reason;
        }
    }
    return nullptr;
}

bool refusal_translate(struct text reason, struct buffer *out)
{
    const struct reason *known = find_reason(rejections, reason);

    if (known == nullptr) {
        known = find_reason(outages, reason);
    }
    if (known == nullptr) {
        buffer_add_text(out, reason);
        return false;
    }
    sentence_reword(known->sent, _(known->shown), reason, out);
    return true;
}

struct text refusal_reason(const struct chat_message *answer)
{
    return answer->message.length > 0 ? answer->message : answer->description;
}

bool refusal_is_outage(const struct chat_message *answer)
{
    return find_reason(outages, refusal_reason(answer)) != nullptr;
}

bool refusal_is_temporary(const struct chat_message *answer)
{
    static const char *const reasons[] = {CHAT_NO_PRIMARY, CHAT_NO_MAJORITY, CHAT_RECOVERING, CHAT_NO_SERVER,
                                          CHAT_NO_ANSWER};

    for (size_t i = 0; i < COUNT_OF(reasons) && answer->status == STATUS_ERROR; i++) {
        if (sentence_matches(reasons[i], refusal_reason(answer))) {
            return true;
        }
    }
    return false;
}

bool refusal_is_possibly_done(const struct chat_message *answer)
{
    if (answer->outcome.length > 0) {
        return text_is(answer->outcome, CHAT_POSSIBLY_DONE);
    }
    return refusal_is_outage(answer);
}

void refusal_set_outcome(struct chat_message *answer, bool attempted)
{
    bool may_be_retry = answer->request_id.length > 0;
    struct change write;

    if (change_from_request(answer, &write)) {
        bool unknown = attempted || (may_be_retry && refusal_is_possibly_done(answer));
        answer->outcome = text_of(unknown ? CHAT_POSSIBLY_DONE : CHAT_NOT_DONE);
    }
}

#include "parte5-chat/wire/refusal.h"

#include "common/base/sentence.h"
#include "common/base/words.h"
#include "parte5-chat/wire/chat_message_change.h"

#include <ctype.h>
#include <strings.h>

/* Reasons that concern the request itself. */
static const char *const rejections[] = {
    N_("user %s has the name of a channel"),
    N_("user %s exists already"),
    N_("user %s is not known"),
    N_("channel %s has the name of a user"),
    N_("channel %s exists already"),
    N_("channel %s does not exist"),
    N_("message: %s bytes, at most %s are allowed"),
    N_("%s bytes long, at most %s are allowed"),
    N_("wrong user or password"), /* CHAT_WRONG_PASSWORD */
    N_("too many wrong passwords: try again in %s s"),
    N_("this chat has no passwords: login is all"),
    N_("the token is another user's"),
    N_("far more than a name and a password"),
    N_("this channel does not exist"), /* CHAT_NO_CHANNEL */
    NULL,
};

/* Reasons that concern the service. They say nothing about earlier attempts with the same request id. */
static const char *const outages[] = {
    N_("too many wait already"),
    N_("no memory for that at this moment"),
    N_("no server takes questions now"),                       /* CHAT_NO_SERVER */
    N_("no primary at this moment: try again"),                /* CHAT_NO_PRIMARY */
    N_("no server answers: it may have taken effect, or not"), /* CHAT_NO_ANSWER */
    N_("nothing is written until these are back, which may have what was acknowledged last: %s"),
    N_("nothing is written until more than half of all servers are there"), /* CHAT_NO_MAJORITY */
    N_("the disk is full: nothing is written until there is room again"),   /* CHAT_DISK_FULL */
    N_("the disk fails: nothing is written any more"),                      /* CHAT_DISK_LOST */
    NULL,
};

bool refusal_translate(struct text reason, struct buffer *out)
{
    const char *const *patterns = sentence_is_one_of(rejections, reason) ? rejections : outages;

    sentence_translate(patterns, reason, out);
    return sentence_is_one_of(patterns, reason);
}

struct text refusal_reason(const struct chat_message *answer)
{
    return answer->message.length > 0 ? answer->message : answer->description;
}

bool refusal_has_reason(const struct chat_message *answer)
{
    struct text reason = refusal_reason(answer);

    for (size_t i = 0; i < reason.length; i++) {
        if (isalpha((unsigned char)reason.bytes[i])) {
            return true;
        }
    }
    return false;
}

/* Returns the offset at which the reason first has one of the space-separated `stems`, or SIZE_MAX. Ignores
 * the case of ASCII letters. */
static size_t find_mention(struct text reason, const char *stems)
{
    for (size_t at = 0; at < reason.length; at++) {
        for (struct text rest = text_of(stems); rest.length > 0;) {
            struct text stem = text_take(&rest, ' ');
            if (stem.length <= reason.length - at &&
                strncasecmp(reason.bytes + at, stem.bytes, stem.length) == 0) {
                return at;
            }
        }
    }
    return SIZE_MAX;
}

/* The first thing that a reason names is its subject. In "no channel support", the second is only a name. */
bool refusal_is_of_service(const struct chat_message *answer)
{
    struct text reason = refusal_reason(answer);
    size_t service =
        find_mention(reason, "servic serviç command comando operat operaç implement support suport");
    size_t argument = find_mention(reason, "channel canal canais room sala user usu");

    if (service != SIZE_MAX || argument != SIZE_MAX) {
        return service < argument;
    }
    return find_mention(reason, "unknown unrecogni invalid request desconhec reconhec inválid requisi") !=
           SIZE_MAX;
}

bool refusal_is_outage(const struct chat_message *answer)
{
    return sentence_is_one_of(outages, refusal_reason(answer));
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

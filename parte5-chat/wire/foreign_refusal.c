#include "parte5-chat/wire/foreign_refusal.h"

#include "parte5-chat/wire/refusal.h"

#include <ctype.h>
#include <strings.h>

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

#include "lab/judge/history/short_ids.h"

#include "common/base/uuid.h"
#include "common/log/log_screen.h"

/* A JSON log does not say which form the screens have. The digest comes first, because the UUIDs of a Paxos
 * client begin alike. */
static uint32_t find_shown(const struct short_ids *ids, struct text uuid)
{
    char room[LOG_SHORT_ID_LENGTH + 1];

    if (ids->shown.count == 0 || !uuid_is_valid(uuid)) {
        return NAMES_NONE;
    }
    uint32_t id = names_find(&ids->shown, log_short_id(room, uuid, true));
    return id != NAMES_NONE ? id : names_find(&ids->shown, log_short_id(room, uuid, false));
}

void short_ids_apply(struct short_ids *ids, struct log_record *record)
{
    uint32_t id = record->short_id.bytes != nullptr ? names_number(&ids->shown, record->short_id)
                                                    : find_shown(ids, record->message_uuid);

    if (id != NAMES_NONE && record->message_uuid.length > LOG_SHORT_ID_LENGTH) {
        names_number(&ids->uuids, record->message_uuid);
        record->message_uuid = names_text(&ids->shown, id);
        names_number(&ids->replaced, record->message_uuid);
    }
}

bool short_ids_end_pass(struct short_ids *ids)
{
    bool collide = ids->uuids.count > ids->replaced.count;

    names_free(&ids->uuids);
    names_free(&ids->replaced);
    return collide;
}

void short_ids_free(struct short_ids *ids)
{
    (void)short_ids_end_pass(ids);
    names_free(&ids->shown);
}

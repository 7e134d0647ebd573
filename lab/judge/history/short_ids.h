/* A screen shows a command's short id (common/log/log_screen.h), and a JSON log has its UUID. This module
 * gives both lines one id, and notices two commands whose short ids are equal. */
#ifndef ORDEM_SHORT_IDS_H
#define ORDEM_SHORT_IDS_H

#include "lab/judge/history/names.h"
#include "lab/judge/logs/log_record.h"

/* Initialise with zeros. */
struct short_ids {
    struct names shown;    /* the short ids of all passes over the logs */
    struct names uuids;    /* the UUIDs that this pass has replaced */
    struct names replaced; /* their short ids */
};

/* Replaces the record's UUID by its short id, if a screen has shown that. The ids of a screen that comes
 * later in the logs are known only in a second pass. */
void short_ids_apply(struct short_ids *ids, struct log_record *record);

/* Ends a pass. Returns true if two of its UUIDs have one short id. */
bool short_ids_end_pass(struct short_ids *ids);

void short_ids_free(struct short_ids *ids);

#endif

/* The state of a learner is copied page by page:
 *
 *     POST /snapshot  {"after":7,"resource":"x","noted":12}
 *          200        {"learnerId":1,"instanceId":40,"commands":120,"first":1,"last":90,"writes":[…],
 *                      "noted":120,"forgotten":0,"from":13,
 *                      "sessions":[client,timestamp,client,timestamp,…],"digests":[…],"part":true}
 *
 * Resources and sessions are sent oldest first, so changes during the transfer appear in later pages
 * (resources.h). The result is the state as of the last page. Further pages bring a whole snapshot up to
 * date.
 *
 * A new leader copies only the sessions:
 *
 *     POST /sessions  {"noted":12}
 *          200        {"instanceId":40,"noted":120,"forgotten":0,"from":13,"sessions":[…],"digests":[…]}
 */
#ifndef ORDEM_PAXOS_SNAPSHOT_JSON_H
#define ORDEM_PAXOS_SNAPSHOT_JSON_H

#include "paxos/rules/learner_state.h"
#include "paxos/rules/sessions.h"
#include "paxos/wire/state_json.h"

/* The pages that have come so far. Initialise with zeros. */
struct snapshot {
    bool whole;        /* all pages are there */
    uint64_t instance; /* the instance of the last page */
    struct learner_state state;
    struct sessions sessions;
    struct writes writes;
};

/* Writes the request for the next page. */
void snapshot_put_question(struct buffer *out, const struct snapshot *snapshot);

/* Answers such a request with a page of this state, as of that instance. Errors: ERROR_FIELD_TYPE,
 * ERROR_FIELD_VALUE; then nothing is written. An empty request is for the first page. */
int snapshot_put_page(struct buffer *out, uint32_t learner, uint64_t instance,
                      const struct learner_state *state, const struct sessions *sessions,
                      const struct json_object *question, struct error *error);

/* Adds a page. After an error the snapshot can only be freed. ERROR_FIELD_VALUE also means that the page does
 * not continue the last one, for example because the sender has dropped old sessions. */
int snapshot_take_page(struct snapshot *snapshot, const struct json_object *page, struct error *error);

/* Answers POST /sessions. Errors: those of snapshot_put_page. */
int snapshot_put_sessions(struct buffer *out, uint64_t instance, const struct sessions *sessions,
                          const struct json_object *question, struct error *error);

/* Appends the sessions of a page of either kind, and stores the sender's "instanceId" and "noted". Errors:
 * those of snapshot_take_page. */
int snapshot_take_sessions(struct sessions *sessions, const struct json_object *page, uint64_t *instance,
                           uint64_t *noted, struct error *error);

void snapshot_free(struct snapshot *snapshot);

#endif

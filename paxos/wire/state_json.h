/* The replicated state, and the requests in which learners and stores write, read and copy it. */
#ifndef ORDEM_PAXOS_STATE_JSON_H
#define ORDEM_PAXOS_STATE_JSON_H

#include "paxos/rules/sessions.h"
#include "paxos/rules/store.h"
#include "paxos/wire/command_json.h"
#include "paxos/wire/fields.h"

/* ---- the state ---- */

/* The replicated state, except the sessions (paxos/rules/learner.h). Initialise with zeros. */
struct learner_state {
    struct resources resources;
    uint64_t commands; /* the number of applied commands, without retries */
    uint64_t writes;   /* the number of applied writes; a write's number is its version */
};

/* Applies the next command. Returns the number of the write, 0 if it is none. */
uint64_t learner_state_apply(struct learner_state *state, const struct paxos_operation *operation);

/* Returns the timestamp in milliseconds (a CommandMessage has seconds), or 0 if it is out of range. */
uint64_t learner_state_timestamp(const struct paxos_operation *operation);

void learner_state_free(struct learner_state *state);

/* ---- writes ---- */

/* Several writes in one request between learners and stores:
 *
 *     {"first":8,"last":10,"writes":[{"number":9,"resource":"x","data":1,"timestamp":1763689000250}, …]}
 *
 * The batch covers all writes from `first` to `last`, and omits overwritten ones. "part":true means that more
 * follow. */

#define WRITES_MAX       1024         /* writes in one request */
#define WRITES_BYTES_MAX (512 * 1024) /* bytes of one request, unless its first write alone is larger */

/* Initialise with zeros. Reuse it, so that it stops allocating. */
struct writes {
    uint64_t first, last;
    bool part;
    struct resource *items; /* their texts point into `bytes`, where a NUL follows each name */
    size_t count, capacity;
    struct buffer bytes;
    struct json_object item;
};

/* The "answer" of a store to a batch. */
extern const char *const store_answer_names[STORE_UNKNOWN + 1];

/* Parses a batch, or a body that is a single write. Errors: ERROR_FIELD_MISSING, ERROR_FIELD_TYPE,
 * ERROR_FIELD_VALUE, ERROR_TOO_LONG. */
int writes_read(struct writes *writes, const struct json_object *body, bool with_data, struct error *error);

/* Writes `,"writes":[…]`: resources from `first` on, as many as fit. Returns true if all did. */
bool writes_put(struct buffer *out, const struct resource *first, bool with_data);

/* Answers {"after":7,"resource":"x"} with the writes after version 7. The resource that had this version
 * speeds up the search. Errors as for writes_read; nothing is written then. */
int writes_put_page(struct buffer *out, const struct resources *resources, uint64_t complete,
                    const struct json_object *question, struct error *error);

/* Appends {"number":9,"resource":"x"}. `with_data` adds the data and the timestamp. */
void writes_put_one(struct buffer *out, const struct resource *write, bool with_data);

void writes_free(struct writes *writes);

/* ---- reads ---- */

/* Several reads in one request: {"reads":[{"resource":"x"},{"all":true}]} is answered by {"values":[…]}. The
 * value for a resource is {"data","version","timestamp"}, and the value for "all" is {"snapshot":{…}}. */

#define READS_MAX       4096               /* reads in one request */
#define READS_BYTES     (48 * 1024 * 1024) /* an answer of this size gets no more values */
#define READS_PRINT_MIB 63                 /* the largest answer to PRINT; the HTTP client takes 64 MiB */

/* Appends the array of requested values. `item` is scratch space. Errors, which leave `out` incomplete:
 * ERROR_FIELD_MISSING, ERROR_FIELD_TYPE, ERROR_FIELD_VALUE, ERROR_TOO_LONG. */
int reads_answer(const struct resources *resources, const struct json_object *question,
                 struct json_object *item, struct buffer *out, struct error *error);

/* Validates a request without answering it. */
int reads_check(const struct json_object *question, struct json_object *item, struct error *error);

/* Appends all resources as one JSON object, sorted bytewise by name. Parts 1 to 4 show their stores in this
 * form. */
void reads_snapshot(const struct resources *resources, struct buffer *out);

/* ---- snapshots ---- */

/* The state of a learner is copied page by page:
 *
 *     POST /snapshot  {"after":7,"resource":"x","noted":12}
 *          200        {"learnerId":1,"instanceId":40,"commands":120,"first":1,"last":90,"writes":[…],
 *                      "noted":120,"forgotten":0,"from":13,
 *                      "sessions":[client,timestamp,client,timestamp,…],"part":true}
 *
 * Resources and sessions are sent oldest first, so changes during the transfer appear in later pages
 * (resources.h). The result is the state as of the last page. Further pages bring a whole snapshot up to
 * date. */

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

void snapshot_free(struct snapshot *snapshot);

#endif

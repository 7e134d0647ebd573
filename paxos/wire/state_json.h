/* The requests in which learners and stores write and read the replicated state. */
#ifndef ORDEM_PAXOS_STATE_JSON_H
#define ORDEM_PAXOS_STATE_JSON_H

#include "paxos/rules/store.h"
#include "paxos/wire/command_json.h"
#include "paxos/wire/fields.h"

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

/* Finds the first write of that answer: nullptr if there is none. */
int writes_find_page(const struct resources *resources, const struct json_object *question,
                     const struct resource **first, struct error *error);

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

#endif

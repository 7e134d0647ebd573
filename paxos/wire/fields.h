/* Reads and validates members of JSON objects. */
#ifndef ORDEM_PAXOS_FIELDS_H
#define ORDEM_PAXOS_FIELDS_H

#include "common/json/json.h"
#include "common/json/json_scan.h"

/* Like json_object_read, but the arrays "writes", "sessions", "digests" and "values" may stay as they are in
 * `text`, which must outlive the object. Their items are parsed one by one afterwards, so a canonical copy
 * would be wasted. */
int field_read_batch(struct json_object *object, struct text text, struct error *error);

/* Reads a whole number from `low` to `high`. This function and the following ones fail with
 * ERROR_FIELD_MISSING, ERROR_FIELD_TYPE or ERROR_FIELD_VALUE, and name the member. */
int field_number(const struct json_object *object, const char *name, uint64_t low, uint64_t high,
                 uint64_t *number, struct error *error);

/* As field_number, but a missing member leaves `*number` unchanged. */
int field_optional(const struct json_object *object, const char *name, uint64_t low, uint64_t high,
                   uint64_t *number, struct error *error);

/* Fails if the member exists and is of another kind. */
int field_check_kind(const struct json_member *member, const char *name, enum json_kind kind,
                     struct error *error);

/* Reads "resource", as message_check_key allows it. The name points into the object. */
int field_resource(const struct json_object *object, struct text *name, struct error *error);

/* Starts a scan of an array. field_next returns its items as JSON text. */
int field_array(const struct json_object *object, const char *name, struct json_scan *items,
                struct error *error);
bool field_next(struct json_scan *items, struct text *item);

/* Parses an item as a whole number. Returns false for any other item. */
bool field_item_number(struct text item, uint64_t *number);

/* False if the member is missing, or is anything but `true`. */
bool field_is_true(const struct json_object *object, const char *name);

#endif

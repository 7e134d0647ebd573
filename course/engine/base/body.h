/* Reads and shows the JSON values that nodes send, save and output. All texts here are valid JSON. */
#ifndef ORDEM_ENGINE_BODY_H
#define ORDEM_ENGINE_BODY_H

#include "course/engine/base/symbol.h"

/* The JSON text of an object's member. Its `bytes` are nullptr if there is none, or if `json` is no object.
 */
struct text body_member(struct text json, const char *name);

/* The content of a JSON string; nullptr for any other value. */
const struct symbol *body_string(struct text json);

/* Splits a JSON array, which may be invalid, and stores its first `most` items. Returns the number of all
 * items, or -1 if the text is no valid array. */
int body_items(struct text json, struct text *items, int most);

/* Appends a value as a story shows it: {"type":"ask","last":[1,"a"]} becomes: ask last=[1,a] */
void body_show(struct buffer *out, struct text json);

/* Appends any bytes so that a terminal shows them as text. More than `columns` end with "…". */
void body_show_text(struct buffer *out, struct text text, size_t columns);

/* The same two, but they return a symbol's string. */
const char *body_shown(const struct symbol *json);
const char *body_shown_text(struct text text, size_t columns);

#endif

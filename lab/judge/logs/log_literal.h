/* Converts an object to JSON from the forms in which Python's print() and Node's console.log() write it:
 *
 *     {'node': 'node1', 'done': True, 'value': None}        { node: 'node1', done: true } */
#ifndef ORDEM_LOG_LITERAL_H
#define ORDEM_LOG_LITERAL_H

#include "common/base/buffer.h"

/* Replaces the content of `json`, and returns it. The result is not valid JSON if the literal is damaged. */
struct text log_literal_to_json(struct buffer *json, struct text literal);

#endif

/* Shortens the text of a message or a variable by meaning, and writes it as HTML. Diagrams and the cards of
 * `lab live` use it. A text consists of plain words and of fields, as a trace shows them:
 *
 *     AppendEntries term=1 leaderId=node2 prevLogIndex=0 entries=[{term=1 value=a},{term=1 value=b}]
 *
 * A label has all plain words, and the fields that tell the text from its neighbours. It has further fields
 * if they fit. A list becomes a row of cells, which have only the values:
 *
 *     <b>AppendEntries</b> term=1 entries=<span class="cells"><i>1 a</i><i>1 b</i></span> */
#ifndef ORDEM_DIAGRAM_LABEL_H
#define ORDEM_DIAGRAM_LABEL_H

#include "common/base/buffer.h"

#define LABEL_NEIGHBOURS_MAX 32

struct label {
    const char *text;   /* printable UTF-8 */
    const char *sender; /* may be nullptr. A field that only repeats this name comes last */
    size_t columns;     /* the width that the optional fields may fill */
    const char *neighbours[LABEL_NEIGHBOURS_MAX]; /* the texts that the reader sees with it */
    size_t neighbour_count;
};

/* The first word of a text: the type of a message. */
struct text label_kind(const char *text);

/* Borrows the text. It ignores a text of another kind, an equal one, and any beyond the limit. */
void label_add_neighbour(struct label *label, const char *text);

/* Appends the label. Returns true if it omits a part of the text; the caller then offers all of it. */
bool label_write(const struct label *label, struct buffer *out);

#endif

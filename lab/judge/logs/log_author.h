/* Finds the process that wrote a line that is not a record. A stuck node may write only such lines. */
#ifndef ORDEM_LOG_AUTHOR_H
#define ORDEM_LOG_AUTHOR_H

#include "common/base/text.h"

/* Where the lines of one program name their node. A word is a run of letters, digits, "_" and "-". */
struct name_place {
    unsigned word;  /* from 1; 0 if the place is unknown */
    size_t offset;  /* of the name in that word: 1 for the node "3" in "P3" */
    char before[4]; /* the characters in front of the name */
    bool is_number;
};

/* Returns the place of `node`, which points into `line`. */
struct name_place name_place_of(struct text line, struct text node);

/* Returns the word that another line has at this place, or no text. */
struct text name_place_read(const struct name_place *place, struct text line);

/* Returns true if a word at this place is recognizable as a name, as in "[ana]", "node=ana" or "Node 3". */
bool name_place_is_marked(const struct name_place *place);

/* Returns the container in Compose's prefix, "kv_node1  | ", or no text. The line has no escape sequences. */
struct text log_find_container(struct text line);

#endif

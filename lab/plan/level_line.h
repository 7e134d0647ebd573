/* One line of a level that a teacher writes (docs/assignment.md). `lab try` and `lab play` read the same
 * lines:
 *
 *     # a comment
 *     network unreliable
 *     node1 SET ana 100
 *     kill node2
 *     restart node2
 *     expect ana=100 bia= or ana=70 bia="30 reais"
 */
#ifndef ORDEM_LEVEL_LINE_H
#define ORDEM_LEVEL_LINE_H

#include "common/base/buffer.h"

#define LEVEL_LINE_BYTES_MAX 400

/* What an `expect` demands: each living node has all pairs of the same alternative. */
struct expectation {
    char **keys; /* of all alternatives, each key once */
    size_t key_count, key_capacity;
    struct expected_pair {
        unsigned alternative; /* from 0 */
        size_t key;           /* its index in `keys` */
        char *value;          /* nullptr if the key must not be set */
    } *pairs;
    size_t pair_count, pair_capacity;
    unsigned alternatives;
};

enum level_line_kind {
    LINE_BLANK, /* or a comment */
    LINE_UNRELIABLE,
    LINE_COMMAND,
    LINE_KILL,
    LINE_RESTART,
    LINE_EXPECT,
};

struct level_line {
    enum level_line_kind kind;
    char *process; /* of a command, a kill or a restart, in the teacher's letter case; otherwise nullptr */
    char *command; /* what that node reads from its keyboard, without the teacher's quotes */
    struct expectation expectation;
};

/* Reads a line of UTF-8. Returns nullptr, or what is wrong with the line: an English sentence for _(). A line
 * with an unknown first word is a LINE_COMMAND, also if it is wrong. In any case, call level_line_free. */
const char *level_line_read(struct level_line *line, struct text text);

void level_line_free(struct level_line *line);

/* `values` are those of one node, in the order of `keys`. The value of a key that is not set is nullptr. */
bool expectation_allows(const struct expectation *expectation, unsigned alternative, char *const values[]);

/* Appends such values as a level would have them: ana=70 bia= nome="Ana Maria" */
void expectation_add_values(const struct expectation *expectation, char *const values[], struct buffer *out);

/* Appends all alternatives: ana=70 or ana=20 */
void expectation_add_alternatives(const struct expectation *expectation, struct buffer *out);

#endif

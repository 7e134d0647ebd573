/* Sends one client's writes in the Compose demo, and in the guide's race. It types them into the part's
 * client program. Parte 1 has no such program, so there it types into a node's PROMPT_FIFO. */
#ifndef ORDEM_WRITER_H
#define ORDEM_WRITER_H

#include "lab/plan/part_plan.h"
#include "lab/run/child.h"
#include "lab/run/race/tracker.h"

struct writer_options {
    const struct part_plan *plan;
    unsigned number; /* from 0 */
    const char
        *target; /* the client's --target, or the node's pipe; nullptr: the environment names the group */
    const char *answers; /* the file to which the client's output is appended */
};

/* Zeroed until it is opened. */
struct writer {
    const struct part_plan *plan;
    const char *fifo; /* only in Parte 1 */
    struct child client;
    bool is_running; /* the client has not ended */
};

/* Starts the client. A user of the chat also logs in. */
int writer_open(struct writer *writer, uv_loop_t *loop, const struct writer_options *options,
                struct error *error);

/* Types a SET, or a publication. */
void writer_send(struct writer *writer, struct race_set set);

/* Lets the client exit once it has the answers to all typed lines. Its status is 1 if one was refused. */
void writer_finish(struct writer *writer);

/* Stops the client. Run the loop until `is_running` is false. */
void writer_close(struct writer *writer);

#endif

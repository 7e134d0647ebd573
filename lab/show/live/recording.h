/* The frames of a scene: what the page showed before each action. The teacher can go back to them, and the
 * saved page plays them. */
#ifndef ORDEM_RECORDING_H
#define ORDEM_RECORDING_H

#include "common/base/buffer.h"

#define RECORDING_FRAMES_MAX 500 /* older frames are forgotten */

struct frame {
    struct buffer state, diagram; /* JSON */
};

/* Initialise it with zeros. */
struct recording {
    struct frame frames[RECORDING_FRAMES_MAX]; /* a ring */
    int64_t count;
    struct frame ending; /* the saved page shows it after the others */
};

/* Adds a frame, which the caller then sets. */
struct frame *recording_add(struct recording *recording);

void frame_set(struct frame *frame, struct text state, struct text diagram);

/* nullptr if there is no frame with that number, counted from 0, or if it is forgotten. */
const struct frame *recording_find(const struct recording *recording, int64_t number);

/* Appends the page. With a recording, it is the saved page, which plays these frames without a server. With
 * nullptr, it is the same page for the projector and the phones. */
void recording_write_page(const struct recording *recording, struct buffer *out);

/* Removes all frames. */
void recording_free(struct recording *recording);

#endif

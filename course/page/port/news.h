/* The messages from a job to the user interface. messages.d.ts has their types. */
#ifndef ORDEM_PAGE_NEWS_H
#define ORDEM_PAGE_NEWS_H

#include "common/base/buffer.h"
#include "lab/base/arguments.h"

/* Sets the language, and appends the job's words. */
void news_begin_job(bool is_portuguese, struct arguments *words);

/* Starts a message: a JSON object with its member `kind`. The caller appends the other members. */
void news_open(struct buffer *message, const char *kind);

/* Closes the object that news_open started, sends it, and frees it. */
void news_tell(struct buffer *message);

void news_add_flag(struct buffer *out, const char *before, bool flag);

/* Appends the comma that the next item of an open array needs, if any. */
void news_begin_item(struct buffer *out);

#endif

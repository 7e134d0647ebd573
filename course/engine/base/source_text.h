/* Text that students and teachers write: sources, settings and lists. */
#ifndef ORDEM_ENGINE_SOURCE_TEXT_H
#define ORDEM_ENGINE_SOURCE_TEXT_H

#include "common/base/buffer.h"

/* As file_read, but converts the content to UTF-8 (lab/base/encoding.h), with LF at the ends of lines. */
int source_read(const char *path, size_t most, struct buffer *out);

/* Takes the next word, and the spaces and tabs around it. It is empty at the end. */
struct text source_take_word(struct text *rest);

/* Takes the next word only if it is this one. */
bool source_take_if(struct text *rest, const char *word);

#endif

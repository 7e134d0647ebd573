/* Reads just enough of a student's code to find its classes and imports. It parses no language: it removes
 * the comments, and looks at words. */
#ifndef ORDEM_ENGINE_SOURCE_CODE_H
#define ORDEM_ENGINE_SOURCE_CODE_H

#include "lab/engine/program/solution.h"

struct source {
    struct solution_file file;
    enum language language;
    struct buffer content; /* UTF-8 */
    struct buffer code;    /* the content with spaces in the place of comments */
};

/* Fills `code` from `content`. */
void source_remove_comments(struct source *source);

/* Takes the next word, which may also have the characters of `more`. It is empty at the end. */
struct text source_take_identifier(struct text *rest, const char *more);

/* True if one of the `keywords` has `name` after it, with at most `distance` words between them. */
bool source_has_words(struct text code, const char *keywords, size_t distance, struct text name);

/* True if a class in the source extends `base`, which may have a package before it. */
bool source_extends(const struct source *source, struct text base);

/* True if the source extends Node, or in C includes the library. */
bool source_defines_node(const struct source *source);

#endif

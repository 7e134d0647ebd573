/* Reads just enough of one file of a student to find what it defines and what it names. It parses no
 * language: it removes the comments, and looks at words. */
#ifndef ORDEM_ENGINE_SOURCE_CODE_H
#define ORDEM_ENGINE_SOURCE_CODE_H

#include "course/engine/program/solution.h"

/* A class; in C, a function or a variable. The texts point into the source's code. */
struct definition {
    struct text name;    /* empty for a class without a name */
    struct text parents; /* the code that names the classes which it extends */
    bool is_inner;       /* a nested class, or static in C */
    bool is_public, is_abstract;
    bool is_declaration;       /* C: a prototype, or an extern variable */
    bool is_node, is_extended; /* see source_pool_find_nodes */
};

struct source {
    const char *path; /* a symbol's string, with slashes */
    enum language language;
    struct buffer content; /* UTF-8 */
    int read_error;        /* an errno; the content is then empty */

    /* source_scan fills these. */
    struct buffer code;  /* the content with spaces in the place of comments */
    struct text package; /* of Java; empty for none */
    struct definition *definitions;
    size_t definition_count, definition_capacity;

    bool is_aside; /* a test, or a copy in a folder that a tool writes */
    bool is_main;  /* see source_pool_find_nodes */
};

/* Reads `content` as `language`. Call it again after a change of the language. */
void source_scan(struct source *source);
void source_free(struct source *source);

/* Takes the next word, which may also have the characters of `more`. It is empty at the end. */
struct text source_take_identifier(struct text *rest, const char *more);

/* Takes the next string in quotes, and returns it without them. Its bytes are nullptr at the end. */
struct text source_take_string(struct text *rest);

/* Takes the next word, string or other character of a source's code. It is empty at the end. */
struct text source_take_token(const char **rest);

bool source_text_has_word(struct text code, struct text word);
bool source_has_word(const struct source *source, struct text word);

/* The definition of this name that is no mere declaration, or nullptr. */
const struct definition *source_find_definition(const struct source *source, struct text name);

/* True if a class of the source extends Node itself; in C, if it defines on_message or on_request. */
bool source_defines_node(const struct source *source);

/* True for a student's copy of the lab's library. The lab uses its own, whatever the copy has become. */
bool source_is_library(const struct source *source);

#endif

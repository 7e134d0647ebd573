/* Reads a submitted file to find its language, and whether it is a solution. */
#ifndef ORDEM_CODE_TEXT_H
#define ORDEM_CODE_TEXT_H

#include "course/engine/program/source_choice.h"
#include "course/grade/base/bundle.h"

/* The interface that a solution implements. */
enum interface {
    INTERFACE_RULE,  /* the functions of order.h */
    INTERFACE_NODE,  /* the node of an exercise */
    INTERFACE_SHORT, /* a whole short program */
    INTERFACES
};

struct code {
    const struct bundle_file *file;
    struct source source; /* without the HTML of Moodle's form; its path has the ending in its usual form */
    bool has_ending;      /* false if the language was inferred from the text, as for pasted code */
};

/* All source files of a submission, without copies of the lab's libraries and without installed packages. */
struct codes {
    struct code *items;
    size_t count, capacity;
    struct source_pool pool; /* the sources of the items */
};

/* The result points into `files`. */
struct codes codes_read(const struct bundle *files);
void codes_free(struct codes *codes);

/* True if the code looks like the main file of a solution with this interface. */
bool code_implements(const struct code *code, enum interface interface);

/* Searches the code without comments for an extended regular expression. */
bool code_matches(const struct code *code, const char *pattern);
bool code_has_word(const struct code *code, const char *word);

/* A hash of the code without comments and white space; 0 if nothing else is there. */
uint64_t code_fingerprint(const struct source *source);

#endif

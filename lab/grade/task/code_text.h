/* Reads a submitted file to find its language, and whether it is a solution. */
#ifndef ORDEM_CODE_TEXT_H
#define ORDEM_CODE_TEXT_H

#include "lab/engine/program/solution.h"
#include "lab/grade/base/bundle.h"

/* The interface that a solution implements. */
enum interface {
    INTERFACE_RULE, /* the functions of order.h, or a file of Paxos */
    INTERFACE_NODE, /* the node of an exercise */
    INTERFACES
};

struct code {
    const struct bundle_file *file;
    enum language language;
    bool has_ending; /* false if the language was inferred from the text, as for pasted code */
    char *text;      /* in UTF-8, without the HTML of Moodle's form; owned */
    char *bare;      /* the same without comments; owned */
};

/* All source files of a submission, without copies of the lab's libraries and without installed packages. */
struct codes {
    struct code *items;
    size_t count, capacity;
};

/* The result points into `files`. */
struct codes codes_read(const struct bundle *files);
void codes_free(struct codes *codes);

/* True if the code looks like a solution with this interface. It does not recognise the files of Paxos. */
bool code_implements(const struct code *code, enum interface interface);

/* Searches the code without comments for an extended regular expression. Copies its second group to `group`,
 * unless that is NULL. */
bool code_matches(const struct code *code, const char *pattern, char group[NAME_MAX + 1]);
bool code_has_word(const struct code *code, const char *word);

/* Appends the classes or functions that the code defines at its top level, each followed by a space. */
void code_list_definitions(const struct code *code, struct buffer *names);

/* A hash of the code without comments and white space; 0 if nothing else is there. */
uint64_t code_fingerprint(const struct code *code);

#endif

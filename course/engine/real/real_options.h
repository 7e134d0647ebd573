/* The command line of `lab run EXERCISE`. The options for faults mean what they mean for a part. */
#ifndef ORDEM_ENGINE_REAL_OPTIONS_H
#define ORDEM_ENGINE_REAL_OPTIONS_H

#include "common/net/faults/faults.h"
#include "course/engine/exercise/exercise.h"
#include "lab/base/arguments.h"
#include "lab/plan/schedule.h"

/* In a schedule, this name stands for the node that the last output of this type names or comes from. */
#define REAL_LEADER "leader"

#define REAL_PROGRAMS_MAX 4 /* that one command compares */

struct real_options {
    const char *command; /* as the user has typed it */
    const char *exercise;
    struct arguments files;                 /* the solution of all nodes that have none of their own */
    const char *node_files[REAL_NODES_MAX]; /* node2=FILE */
    const char *programs[REAL_NODES_MAX];   /* --program: a command of the shell for each node */
    bool has_program;
    const char *rivals[REAL_PROGRAMS_MAX - 1]; /* --versus: files, or commands if `has_program` */
    int rival_count;

    int sizes[REAL_NODES_MAX], size_count; /* a run for each */
    int repeats;                           /* of each run, with successive seeds */
    struct fault_settings network;
    struct schedule schedule;
    int scripts; /* --ops; 0 for the level's numbers */
    int rate;    /* scripts that begin in a second */
    uint32_t timeout_ms;

    const char *algorithm, *level, *up_to, *expected, *folder; /* nullptr if not given */
    const char *own_name, *peers;                              /* of a node that is started by hand */
    bool is_json, wants_help, wants_whole_help;
};

/* argv[0] is "run". ERROR_CONFIG. The caller frees the options in both cases. */
int real_options_read(struct real_options *options, int argc, char **argv, struct error *error);

int real_options_count_runs(const struct real_options *options);

/* The same options, with a rival in place of the solutions or programs. The caller frees them. */
struct real_options real_options_for_rival(const struct real_options *options, int rival);

/* The solutions or programs, as the user has named them. The result is printable, and belongs to a symbol. */
const char *real_options_name_program(const struct real_options *options);

/* The first argument that is no option and no option's value; nullptr if there is none. */
const char *real_options_subject(int argc, char **argv);

void real_options_print_help(bool is_whole);

void real_options_free(struct real_options *options);

#endif

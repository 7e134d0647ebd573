/* The options of the commands run, play, live, demo, compare, report and broker. Other commands read their
 * own. */
#ifndef ORDEM_OPTIONS_H
#define ORDEM_OPTIONS_H

#include "lab/judge/judge.h"
#include "lab/plan/program_choice.h"
#include "lab/plan/run_options.h"

#include <stdio.h>

#define EXIT_VIOLATED    1
#define EXIT_CANNOT_TELL 2
#define EXIT_INTERRUPTED 130

#define KILLED_MAX 128

#define HELP_COLUMN 22 /* where the descriptions of --help begin */

struct lab_options {
    const char *command;
    char **argv; /* the whole command line, from the command's name on */
    bool help, help_all, json, colour, prints_all;
    const char *shiviz, *lines, *again, *level; /* nullptr if not given */
    bool expected[GUARANTEE_COUNT];             /* --expect */
    const char *killed[KILLED_MAX + 1];         /* ends with nullptr */
    struct run_options run;
    struct program_choice program; /* of `run` and `play`; `run.rule` may point into it */
    struct demo_sizes sizes;
    unsigned seeds; /* 0: the default */
    bool quick, allows_slow, has_intro;
    bool has_short_intro; /* with --intro, --short applies only to the two parts */
    uint32_t restart_after_ms, for_ms;
    bool uses_for; /* --for ends a pause or a partition */
    const char *host, *public_url;
    unsigned port;
    bool stop, plays, checks, is_unsafe;
    const char *save;
    unsigned pause_s;
    unsigned action_timeout_s; /* 0: the default */
    uint64_t given;            /* one bit for each option */
    char **files;              /* the arguments that are not options */
    int file_count;
    bool has_rule_files; /* an argument of `lab demo` is a rule's file */
};

/* Reads a command line; argv[0] is the command. Warns of options that have no effect. */
int lab_options_read(struct lab_options *options, int argc, char **argv, struct error *error);

/* Returns true if the command line has that option ("ops"). */
bool lab_options_has(const struct lab_options *options, const char *name);

/* Calls program_notice_print for a command that runs this part, unless it runs a short program. */
bool lab_options_warn_of_program(const struct lab_options *options, const char *part);

/* Prints an error, and returns EXIT_CANNOT_TELL. */
int lab_refuse(const struct error *error);

/* Lists the options of a command, for its help. `names` chooses some of them; nullptr: all. */
void lab_options_print(const char *command, const char *names, FILE *out);

/* Prints a term and, from `column` on, its description, in lines of 80 columns. */
void lab_print_entry(const char *term, const char *description, size_t column, FILE *out);

/* The commands that use these options. They return the exit status, or a negative error. */
int broker_command(const struct lab_options *options, struct error *error);
int compare_command(const struct lab_options *options, struct error *error);
int demo_command(const struct lab_options *options, struct error *error);
int live_command(const struct lab_options *options, struct error *error);
int play_command(const struct lab_options *options, struct error *error);
int report_command(const struct lab_options *options, struct error *error);
int run_command(const struct lab_options *options, struct error *error);

#endif

/* Tries a rule in thousands of simulated runs, and finds the smallest run that breaks each guarantee.
 *
 * `lab try` (try_program.c) links the rule, the real program of its part, the simulation (lab/try/parts)
 * and the search (try_search.c) into one program, build/try-NAME, and starts it. This header connects the
 * search with the simulation. */
#ifndef ORDEM_TRY_H
#define ORDEM_TRY_H

#include "common/json/document.h"
#include "lab/judge/judge.h"

#define TRY_COPY_VARIABLE     "ORDEM_RULE_COPY" /* the folder of rule_copy.h; unset without one */
#define TRY_LAB_VARIABLE      "ORDEM_LAB"       /* the lab that started this program, as the user typed it */
#define TRY_WORDS_VARIABLE    "ORDEM_TRY_WORDS" /* `lab try` and its program; a short one needs --level */
#define TRY_FILE_VARIABLE     "ORDEM_RULE_FILE" /* the full path of a rule in C; unset for other languages */
#define TRY_EXPECT_VARIABLE   "ORDEM_EXPECT"    /* the value of --expect */
#define TRY_UNEDITED_VARIABLE "ORDEM_UNEDITED"  /* set if the short program is the one that Ordem ships */
#define TRY_PROCESS_VARIABLE  "ORDEM_PROCESS"   /* the separate program of a short program's processes */
#define TRY_RUNS_VARIABLE     "TRY_RUNS"        /* the number of random runs */
#define TRY_LIMITS_VARIABLE   "TRY_LIMITS"      /* if set, all random runs have the faults TRY_LIMITS */
#define TRY_AGAIN_OPTION      "--again="

#define USUAL_RUNS       2000 /* the default of TRY_RUNS */
#define TRY_COMMANDS_MAX 24
#define TRY_STEPS_MAX    2048
#define TRY_FORKS_MAX    64
#define TRY_LOG_MAX      (4 * 1024 * 1024)

#define TRY_BIT(number) (1U << (number))

/* The faults of a run. With TRY_DELAYS and TRY_LINKS, nodes get no answer to ACTION_RECOVER, because recovery
 * would hide the mistakes of a rule. */
enum try_faults {
    TRY_DELAYS,      /* messages are late, and overtake each other */
    TRY_LINKS,       /* delays, broken links, sequencer crashes and lost or double datagrams */
    TRY_GAP,         /* node2 loses the first command: it must recover (Parte 4) or give up (Parte 3) */
    TRY_CRASHES,     /* like TRY_LINKS, and nodes crash or lose their queues */
    TRY_TWO_LEADERS, /* Parte 4: like TRY_CRASHES, with two nodes that start as the leader */
    TRY_LIMITS, /* like TRY_CRASHES, with a tiny window and history; a leader or the broker loses its disk */
};

/* The settings and the steps of a run. They suffice to repeat it. */
struct try_run {
    uint64_t seed;
    unsigned commands;
    enum try_faults faults;
    size_t count;
    struct try_step {
        unsigned kind, process, item; /* defined by the simulation */
        uint64_t seed;                /* seeds the random choices within the step */
    } steps[TRY_STEPS_MAX];
};

/* One branch of the exhaustive search: for each fork, the step that is taken and the number of possible
 * steps. The first branch is all zeros. */
struct try_path {
    size_t count, at;
    unsigned char taken[TRY_FORKS_MAX], of[TRY_FORKS_MAX];
};

/* A run in progress. The seed chooses its steps, unless `replay` or `path` is set. */
struct try_trial {
    struct try_run run;           /* the simulation records the steps here */
    const struct try_run *replay; /* the steps to repeat; impossible ones are skipped */
    struct try_path *path;        /* the branch to follow */
    void (*on_line)(struct text); /* gets each log line; may be nullptr */
    const char *lacking_state; /* a field that the rule's program has reported in no run so far; or nullptr */

    struct try_result {
        bool endless;        /* the run was cut off, because it had too many steps or log lines */
        const char *problem; /* a failure that the judge cannot see, in English; or nullptr */
        unsigned excused;    /* a TRY_BIT for each guarantee that no rule can keep under these faults */
        size_t log_length;
    } result;
    char log[TRY_LOG_MAX]; /* the log lines of all processes, in the order of time */
};

/* A part or an exercise, as the search sees it. */
struct try_task {
    const char *name;
    const char *own_rule;  /* relative to the top of the sources */
    const char *processes; /* arguments of lab that show a mistake with real processes; or nullptr */
    unsigned promises;     /* a TRY_BIT for each guarantee of an exercise; a part's are in its plan */
    unsigned faults;       /* a TRY_BIT for each kind of faults besides TRY_DELAYS */
    unsigned functions;    /* a TRY_BIT for each function of its order.h (enum rule_function) */
};

/* The whole program: try-NAME [--text | --json | --again=GUARANTEE] [RULE] [SEED]. Returns the exit status of
 * `lab try`. With a seed it returns RULE_PROGRAM_LATE if a rule's program does not answer in time. */
int try_main(const struct try_task *task, void (*simulate)(struct try_trial *), int argc, char **argv);

/* ---- shared with the search of Paxos and the chat (lab/try/cluster_search/search.c) ---- */

/* The numbers of runs that kept and that broke a guarantee. */
struct try_counts {
    uint64_t held, broken;
};

static inline enum outcome try_outcome(struct try_counts counts)
{
    if (counts.broken > 0) {
        return OUTCOME_VIOLATED;
    }
    return counts.held > 0 ? OUTCOME_HOLDS : OUTCOME_UNKNOWN;
}

/* Adds a member to the "guarantees" of --json, and returns it. */
static inline cJSON *try_add_counts(cJSON *guarantees, const char *name, bool promised,
                                    struct try_counts counts)
{
    static const char *const outcomes[] = {"holds", "violated", "unknown"};
    cJSON *object = cJSON_AddObjectToObject(guarantees, name);

    cJSON_AddBoolToObject(object, "promised", promised);
    cJSON_AddStringToObject(object, "outcome", outcomes[try_outcome(counts)]);
    document_add_unsigned(object, "held", counts.held);
    document_add_unsigned(object, "broken", counts.broken);
    return object;
}

/* Prints an option and its argument, as a user must type them into a shell. */
static inline void try_print_argument(FILE *out, const char *option, const char *argument)
{
    const char *quote = strpbrk(argument, " \t\n'\"\\$`&;|<>()*?[#~!{") != nullptr ? "'" : "";

    fprintf(out, " %s %s", option, quote);
    for (; *argument != '\0'; argument++) {
        if (*argument == '\'') {
            fputs("'\\''", out);
        } else {
            fputc(*argument, out);
        }
    }
    fputs(quote, out);
}

#endif

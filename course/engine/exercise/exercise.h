/* An exercise: the settings in a folder's exercise.txt. course/docs/writing.md describes them. */
#ifndef ORDEM_ENGINE_EXERCISE_H
#define ORDEM_ENGINE_EXERCISE_H

#include "common/base/error.h"
#include "common/system/path.h"
#include "course/engine/base/symbol.h"

#define NODES_MAX      7  /* in a simulation */
#define REAL_NODES_MAX 16 /* in a real run */
#define LEVELS_MAX     24
#define GUARANTEES_MAX 13 /* with no-error */
#define CLIENTS_MAX    6
#define SCRIPT_MAX     8 /* requests and awaited outputs of one client */
#define FIELDS_MAX     8
#define GIVENS_MAX     12
#define OUTPUTS_MAX    16
#define CHECK_MAX      16 /* words of the checker's command */

#define SETTINGS_MAX (64 * 1024) /* bytes in a file */

#define CLOCK_LEAD_MS_MAX   (24 * 3600 * 1000)
#define CLOCK_DRIFT_PPM_MAX 500000 /* parts per million */

#define NO_ERROR 0 /* the index of the guarantee that the engine adds to each exercise */
#define ANY_NODE (-1)

/* Sets of nodes, guarantees and levels have a bit for each index. */
#define BIT_OF(index) (1U << (index))

static inline bool has_bit(unsigned set, int index)
{
    return (set & BIT_OF(index)) != 0;
}

/* The component that decides whether a run keeps a guarantee. */
enum decider { BY_CHECKER, BY_ALGORITHM, BY_ENGINE, BY_FIFO, BY_CAUSAL, BY_TOTAL, BY_LINEARIZABLE };

struct exercise_guarantee {
    const char *key;
    struct wording title;
    bool is_progress; /* only a calm ending can break it; a program that does nothing keeps all others */
    enum decider decider;

    /* A real run tests it only if so many nodes give an output of this type. The type may be nullptr. */
    const struct symbol *evidence;
    int witnesses;
};

/* A request as the settings write it: "transfer to=$other". */
struct request_form {
    const struct symbol *type; /* nullptr if there is no such request */
    struct request_field {
        const char *name;
        enum {
            FIELD_LITERAL,
            FIELD_EACH,
            FIELD_UNIQUE,
            FIELD_NUMBER,
            FIELD_POWER,
            FIELD_OTHER,
            FIELD_RUNNING
        } kind;
        unsigned literal_count; /* more than one for $cycle and $each */
        const char *literals;   /* a line of JSON for each */
    } fields[FIELDS_MAX];
    int field_count;
    bool names_other;  /* a field is FIELD_OTHER */
    bool has_unique;   /* a field is FIELD_UNIQUE */
    unsigned variants; /* the number of values of its FIELD_EACH; 1 without one; 0 without a type */
};

/* A client runs its script at one node, item by item. */
struct exercise_client {
    int times;     /* how often a run may begin the script */
    bool is_exact; /* the calm ending begins it as often as the run has not */
    int node;      /* or ANY_NODE */
    struct script_item {
        struct request_form request;
        const struct symbol *awaited; /* the type of an output, instead of a request; or nullptr */
    } script[SCRIPT_MAX];
    int length;
};

struct exercise_level {
    const char *key;
    struct wording title;
    bool is_challenge; /* a solution passes without it */
    unsigned demanded; /* the guarantees that count */
    unsigned reported; /* the guarantees that the results list, although the level passes without them */
    bool is_watched;   /* one of all these is an algorithm's, whose checker sees the messages */

    /* A gentle level adds one difficulty. It has a short search with a fixed seed, and no effect on the
     * search of the other levels, which are called full. */
    bool is_gentle;
    int points;
    unsigned needed; /* the levels without which it earns nothing, also those that they need */

    int sizes[NODES_MAX], size_count; /* numbers of nodes, ascending */
    bool is_fifo, loses, duplicates;
    int within_ms; /* the longest delay of a message; 0 if there is no bound */

    int crashes; /* the most in one run */
    bool may_restart, must_restart;
    unsigned spared; /* nodes that never crash */

    /* Any minority of the nodes may stop, or be cut off. That fault lasts through the calm ending. */
    bool minority_stops, minority_is_cut_off;

    /* The network may split in two, with clients on both sides. It heals in the middle of the calm ending. */
    bool has_partition;

    /* The checker gets the true time of each event. The nodes' clocks differ from it within these bounds. */
    bool has_true_time;
    int offset_max_ms, drift_max_ppm;
    unsigned exact_clocks; /* nodes whose clock shows the true time */

    const struct symbol *givens[GIVENS_MAX]; /* JSON objects; each node gets one */
    int given_count;
    bool has_distinct_givens; /* no two nodes get the same */
    struct exercise_client clients[CLIENTS_MAX];
    int client_count;
    bool has_client_none; /* its settings say that it has no clients on purpose */
    enum request_pace {
        REQUESTS_ANY,      /* a script may begin at any time */
        REQUESTS_SPACED,   /* after the messages of the last request or output have arrived */
        REQUESTS_ANSWERED, /* the same, and while no client awaits an output */
        REQUESTS_ALONE,    /* the same, and while no script is open */
    } requests;
    struct request_form finally;
    int steps, calm_ms;
    bool has_turns;     /* most runs give the nodes one request or time-out after the other */
    bool has_comebacks; /* in many runs, a node is replaced and returns, and then its old messages arrive */
    /* 0 if the level has a share of the exercise's work. With the same number, a gentle level searches a
     * fifth as much as a full one. */
    int own_work_percent;
};

/* True if the level demands or reports the guarantee. */
static inline bool level_judges(const struct exercise_level *level, int guarantee)
{
    return has_bit(level->demanded | level->reported, guarantee);
}

static inline bool level_has_minority(const struct exercise_level *level)
{
    return level->minority_stops || level->minority_is_cut_off;
}

/* True if some nodes may be missing when the calm ending begins. */
static inline bool level_has_lasting_fault(const struct exercise_level *level)
{
    return level_has_minority(level) || level->has_partition;
}

/* The most nodes that such a fault strikes. The sides of a partition may have the same size. */
static inline int level_minority_max(const struct exercise_level *level, int size)
{
    if (level->has_partition) {
        return size / 2;
    }
    return level_has_minority(level) ? (size - 1) / 2 : 0;
}

struct exercise_output {
    const struct symbol *type;
    const char *fields[FIELDS_MAX];
    int field_count;
    bool is_optional;
};

/* All strings belong to symbols, so there is nothing to free. */
struct exercise {
    const char *name;   /* the last part of `folder` */
    const char *folder; /* absolute */
    const char *home;   /* the folder `exercises`, which has the libraries in lib/ */
    struct wording title;
    struct exercise_guarantee guarantees[GUARANTEES_MAX];
    int guarantee_count;
    struct exercise_level levels[LEVELS_MAX];
    int level_count;
    struct exercise_output outputs[OUTPUTS_MAX];
    int output_count;
    const char *check[CHECK_MAX + 1]; /* ends with nullptr; empty without a checker */
    int work_percent;
    bool has_ladder;                /* its settings have a `points` line */
    struct exercise_level defaults; /* the settings before the first level */

    const char *default_algorithm; /* applies unless the user or stored terms choose; or nullptr */
    const char *algorithm;         /* its name, or nullptr: see algorithm.h */
    const char *algorithm_check[CHECK_MAX + 1]; /* as `check` */
};

/* This variable names the folder `exercises`, if it is not where the program would look. */
#define EXERCISES_VARIABLE "ORDEM_EXERCISES"

/* Finds the folder `exercises`: above the program, in its installation, or above the working directory.
 * ERROR_CONFIG. */
int exercise_find_home(char home[PATH_MAX], struct error *error);

/* Appends the names of the exercises in `home`, sorted and separated by ", ". */
void exercise_list(const char *home, struct buffer *out);

/* True if `name` is one of the lab's exercises, or a folder with exercise.txt. */
bool exercise_exists(const char *name);

/* Reads an exercise by its name, or by the path of its folder. ERROR_CONFIG names the line of a mistake. */
int exercise_open(struct exercise *exercise, const char *name, struct error *error);

/* Reads the content of an exercise.txt; `path` is its name in messages. It sets neither name nor folders. */
int exercise_parse(struct exercise *exercise, struct text settings, const char *path, struct error *error);

/* Reads the settings of an algorithm on top of those of its exercise. */
int exercise_parse_algorithm(struct exercise *exercise, struct text settings, const char *path,
                             struct error *error);

/* These return an index, or -1. */
int exercise_find_level(const struct exercise *exercise, struct text key);
int exercise_find_guarantee(const struct exercise *exercise, struct text key);

/* The same for the value of an option. For an unknown key, they return ERROR_CONFIG and list the keys. */
int exercise_read_level(const struct exercise *exercise, const char *option, struct text key,
                        struct error *error);
int exercise_read_guarantee(const struct exercise *exercise, const char *option, struct text key,
                            struct error *error);

/* nullptr if the exercise does not declare this type. */
const struct exercise_output *exercise_find_output(const struct exercise *exercise,
                                                   const struct symbol *type);

/* True for the type of an output that a node need not give. */
bool exercise_is_optional(const struct exercise *exercise, const struct symbol *type);

/* Sets of levels. */
unsigned exercise_required_levels(const struct exercise *exercise);
unsigned exercise_gentle_levels(const struct exercise *exercise);

int exercise_last_required(const struct exercise *exercise);

/* The level that stands for the exercise where one level is needed. It is 0 if all levels are gentle. */
int exercise_first_full(const struct exercise *exercise);

/* True if the level has a lasting fault, and otherwise the faults of the full level before it. */
bool level_adds_only_minority(const struct exercise *exercise, int level);

/* The set of its progress guarantees. */
unsigned exercise_progress(const struct exercise *exercise);

struct request_variables {
    unsigned unique;  /* 0 for "a" */
    unsigned number;  /* of the request in its run, from 0: for $number, $power and $cycle */
    int other;        /* a node */
    unsigned running; /* a set of nodes */
    unsigned finals;  /* the requests `finally` that the node has got before: for $each */
};

/* The body of a request. */
const struct symbol *request_make(const struct request_form *form, struct request_variables variables);

/* "node1" for 0; and the reverse, which returns -1 for any other text. */
const char *node_name(int node);
int node_find(struct text name);

/* As node_find, but also for the further nodes of a real run. */
int real_node_find(struct text name);

#endif

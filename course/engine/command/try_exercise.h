/* `lab try EXERCISE FILE…`: tries a student's node, in any language. It needs only the C library, so that a
 * handout can build it alone (handout/). */
#ifndef ORDEM_ENGINE_TRY_EXERCISE_H
#define ORDEM_ENGINE_TRY_EXERCISE_H

/* In a handout, the words that stand for "lab try EXERCISE" in the commands that the answer suggests. */
#define EXERCISE_COMMAND_VARIABLE "ORDEM_TRY_COMMAND"

/* In a handout, the file with the teacher's own points. `--all` names it instead of the default points. */
#define EXERCISE_POINTS_VARIABLE "ORDEM_TRY_POINTS"

enum exercise_status { EXERCISE_PASSES, EXERCISE_FAILS, EXERCISE_NO_VERDICT };

/* `argv[0]` is "try". Returns the exit status. */
int exercise_command(int argc, char **argv);

struct exercise_answer;
struct story;
struct harness;

/* Gets the result after it is printed, while the harness is still open. The page in the browser uses it. */
struct exercise_listener {
    void (*on_answer)(const struct exercise_answer *answer);
    void (*on_repetition)(const struct harness *harness, const struct story *story); /* with --again */
    bool wants_points; /* even if they delay the answer */
};

int exercise_command_with(int argc, char **argv, const struct exercise_listener *listener);

void exercise_print_help(bool is_whole);

/* The folder for results: "runs", or "build/runs" in Ordem's sources. */
const char *exercise_runs_folder(void);

#endif

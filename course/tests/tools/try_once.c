/* `lab try EXERCISE FILE…`, with the JSON of the same search as a last line.
 *
 *     try_once EXERCISE FILE… [OPTION…]
 *
 * After a failure at a gentle level, `lab try --json` searches the full levels in addition. Tests that try
 * hundreds of wrong programs need only the first failure and the points, and so save half of their time. */
#include "common/system/program.h"
#include "course/engine/command/answer_json.h"
#include "course/engine/command/try_exercise.h"

int main(int argc, char **argv)
{
    program_start();
    return exercise_command_with(argc, argv, &(struct exercise_listener){exercise_answer_print_json});
}

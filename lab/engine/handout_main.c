/* The lab of a handout, which knows only `lab try EXERCISE FILE…`. sources.txt lists its files:
 *
 *     cc -O1 -I. -D_GNU_SOURCE $(cat lab/engine/sources.txt) -lm */
#include "common/program.h"
#include "lab/engine/command/try_exercise.h"

#include <string.h>

int main(int argc, char **argv)
{
    int skipped = argc > 1 && strcmp(argv[1], "try") == 0;

    program_start();
    return exercise_command(argc - skipped, argv + skipped);
}

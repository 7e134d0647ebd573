/* The main function that the script `compile` links with the course's library. */
#include "course/adapter/exercise_main.h"

int main(int argc, char **argv)
{
    return rule_exercise_main(argc, argv);
}

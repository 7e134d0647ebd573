/* The main function that the script `compile` links with the lab's library, for the kind "engine". */
#include "course/adapter/exercise_main.h"

int main(int argc, char **argv)
{
    return rule_exercise_main(argc, argv);
}

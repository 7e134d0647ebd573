/* `lab try`: reads the arguments, and starts the program that tries the rule (try_program.h). */
#ifndef ORDEM_TRY_COMMAND_H
#define ORDEM_TRY_COMMAND_H

/* argv[0] is "try". Returns only with the help or an error. */
int try_command(int argc, char **argv);

#endif

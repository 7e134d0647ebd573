/* Lines that a user types into the terminal of a server, which takes its commands from clients. */
#ifndef ORDEM_STRAY_INPUT_H
#define ORDEM_STRAY_INPUT_H

/* If the user has typed a line, discards it and prints the command line of the client: this program, followed
 * by `arguments`. Never blocks; call it periodically. */
void stray_input_answer(const char *arguments);

#endif

/* The terminal, which a process shares with its shell and with the shell's other jobs. */
#ifndef ORDEM_TERMINAL_H
#define ORDEM_TERMINAL_H

/* False while this process is a background job. It must then neither read standard input nor change its
 * modes: the kernel would stop the process. No signal announces `fg`, so ask again from time to time. */
bool terminal_is_ours(void);

/* While deferred, Ctrl-Z waits. So an answer of terminal_is_ours stays true during a longer step. */
void terminal_defer_suspend(bool is_deferred);

/* Call before changing the modes of standard input. From now on, Ctrl-Z restores the present modes before it
 * stops the process, because not every shell does. SIGCONT then tells the caller to change them again. */
void terminal_save_modes(void);

void terminal_set_echo(bool echoes);

struct terminal_size {
    unsigned short columns, rows;
};

/* Both are 0 if the descriptor is not a terminal, or if its size is not known yet. */
struct terminal_size terminal_size(int descriptor);

/* True if the descriptor is a terminal that understands escape sequences: TERM is not "dumb". */
bool terminal_has_escapes(int descriptor);

/* The same, and NO_COLOR is not set. */
bool terminal_has_colours(int descriptor);

#endif

#ifndef ORDEM_PIPE_H
#define ORDEM_PIPE_H

/* As pipe(2), but the programs that this process starts do not inherit the ends. Returns 0 or an errno. */
int pipe_open(int ends[2]);

#endif

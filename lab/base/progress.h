/* A progress bar on standard error, shown only at a terminal. */
#ifndef ORDEM_PROGRESS_H
#define ORDEM_PROGRESS_H

/* Redraws the bar with the label `what`. */
void progress_draw(const char *what, unsigned done, unsigned total);

void progress_clear(void);

#endif

/* The debug events that a terminal shows by default, because they are the steps of a single write. */
#ifndef ORDEM_LOG_STEPS_H
#define ORDEM_LOG_STEPS_H

#define LOG_STEPS "accept accepted refuse deliver"

#endif

/* How many processors this process may use. */
#ifndef ORDEM_PROCESSORS_H
#define ORDEM_PROCESSORS_H

/* From 1 to `most`. A container sees all processors of its host, but its quota may be half of one. */
int processors_available(int most);

#endif

/* MIN and MAX, for code that may not include sys/param.h, which is not part of ISO C. */
#ifndef ORDEM_MIN_MAX_H
#define ORDEM_MIN_MAX_H

#ifndef MIN
#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))
#endif

#endif

/* Converts a pointer to a member into a pointer to the struct that contains it. Callbacks use it to find
 * their owner. */
#ifndef ORDEM_CONTAINER_OF_H
#define ORDEM_CONTAINER_OF_H

#include <stddef.h>

#define container_of(pointer, type, member)                                                                  \
    ((type *)(void *)&((char *)(pointer))[-(ptrdiff_t)offsetof(type, member)])

#endif

#include "common/memory.h"

#include "common/base/words.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#define EXIT_NO_MEMORY 70 /* EX_SOFTWARE of sysexits.h */

void memory_exhausted(void)
{
    fputs(_("ordem: out of memory\n"), stderr);
    fflush(stderr); /* it has a buffer on Windows */
    _Exit(EXIT_NO_MEMORY);
}

static void *or_exit(void *memory)
{
    if (memory == nullptr) {
        memory_exhausted();
    }
    return memory;
}

void *memory_new(size_t size)
{
    return or_exit(malloc(size > 0 ? size : 1));
}

void *memory_new_zeroed(size_t count, size_t size)
{
    return or_exit(calloc(count > 0 ? count : 1, size));
}

void *memory_resize(void *old, size_t size)
{
    return or_exit(realloc(old, size > 0 ? size : 1));
}

void *memory_grow(void *array, size_t *capacity, size_t count, size_t size)
{
    if (count <= *capacity) {
        return array;
    }
    size_t larger = *capacity > 0 ? *capacity : 8;
    while (larger < count) {
        larger = larger > SIZE_MAX / 2 ? count : larger * 2;
    }
    *capacity = larger;
    if (larger > SIZE_MAX / size) {
        memory_exhausted();
    }
    return memory_resize(array, larger * size);
}

static int compare_items(const void *a, const void *b)
{
    const int64_t *first = a;
    const int64_t *second = b;

    if (*first != *second) {
        return *first < *second ? -1 : 1;
    }
    uint32_t first_tie = *(const uint32_t *)(first + 1);
    uint32_t second_tie = *(const uint32_t *)(second + 1);
    return (first_tie > second_tie) - (first_tie < second_tie);
}

void memory_sort(void *items, size_t count, size_t size)
{
    qsort(items, count, size, compare_items);
}

char *memory_copy_text(const char *bytes, size_t length)
{
    char *copy = memory_new(length + 1);
    if (length > 0) { /* `bytes` may be nullptr */
        memcpy(copy, bytes, length);
    }
    copy[length] = '\0';
    return copy;
}

void memory_give_back(void)
{
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}

/* New and freed memory is filled with one byte, and is never used again. So a program that keeps a command
 * without copying it crashes at the line that uses it, and in every run. */
#include "lab/try/short/inside/inside.h"

#include "common/short/short.h"

#include <malloc.h>
#include <string.h>

#define MEMORY_MAX (256 * 1024 * 1024)
#define POISON     0xDB

void *__real_malloc(size_t size);

void *__wrap_malloc(size_t size)
{
    const size_t poisoned_max = 4096; /* a large block stays untouched, and so costs no time */
    static size_t total;

    total += size < poisoned_max ? size : poisoned_max;
    if (total > MEMORY_MAX) {
        inside_refuse(_("This process keeps allocating memory. Is there an endless loop?"));
    }
    void *memory = __real_malloc(size);
    return memory != nullptr ? memset(memory, POISON, size < poisoned_max ? size : poisoned_max) : nullptr;
}

/* A freed block ends with a mark, by which a second free is noticed. */
void __wrap_free(void *memory)
{
    static const unsigned char mark[] = {POISON, 'f', 'r', 'e', 'e', 'd', POISON, POISON};

    if (memory == nullptr) {
        return;
    }
    size_t size = malloc_usable_size(memory);
    if (size < sizeof mark) {
        inside_refuse(_("The program frees memory that is not from malloc."));
    }
    unsigned char *end = (unsigned char *)memory + size - sizeof mark;
    if (memcmp(end, mark, sizeof mark) == 0) {
        inside_refuse(_("The program frees the same memory twice.\n"
                        "To keep a command, a handler must copy it: cJSON_Duplicate."));
    }
    memset(memory, POISON, size);
    memcpy(end, mark, sizeof mark);
}

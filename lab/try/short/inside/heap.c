/* New and freed memory is filled with one byte, and a freed block is not used again for a long time. So a
 * program that keeps a command without copying it crashes at the line that uses it, and in every run. */
#include "lab/try/short/inside/inside.h"

#include "common/short/short.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#define POISON           0xDB
#define QUARANTINE_BYTES (1024 * 1024)     /* of freed blocks; only a long run frees that much */
#define QUARANTINE_MAX   (16 * 1024)       /* blocks */
#define CHECK_BYTES      (8 * 1024 * 1024) /* of new blocks, between two checks of the memory in use */

void *__real_malloc(size_t size);
void __real_free(void *memory);

/* A large block counts only as far as the program has touched it. */
static void check_use(size_t size)
{
    static size_t unchecked;
    struct rusage usage;

    unchecked += size;
    if (unchecked >= CHECK_BYTES && getrusage(RUSAGE_SELF, &usage) == 0 && usage.ru_maxrss > MEMORY_MAX_KIB) {
        inside_incarnation.mailbox->lacks_memory = true;
        abort();
    }
    unchecked %= CHECK_BYTES;
}

void *__wrap_malloc(size_t size)
{
    const size_t poisoned_max = 4096; /* a large block stays untouched, and so costs no time */

    check_use(size);
    void *memory = __real_malloc(size);
    if (memory == nullptr) {
        inside_incarnation.mailbox->lacks_memory = true;
        return nullptr;
    }
    return memset(memory, POISON, size < poisoned_max ? size : poisoned_max);
}

/* Keeps a freed block, and really frees the oldest ones. They lose their marks, because malloc reuses them.
 */
static void quarantine(void *memory, size_t size)
{
    static void *blocks[QUARANTINE_MAX];
    static size_t oldest, count, bytes;

    while (count == QUARANTINE_MAX || (count > 0 && bytes + size > QUARANTINE_BYTES)) {
        const size_t freed = malloc_usable_size(blocks[oldest]);

        explicit_bzero(blocks[oldest], freed);
        __real_free(blocks[oldest]);
        bytes -= freed;
        oldest = (oldest + 1) % QUARANTINE_MAX;
        count--;
    }
    blocks[(oldest + count++) % QUARANTINE_MAX] = memory;
    bytes += size;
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
    quarantine(memory, size);
}

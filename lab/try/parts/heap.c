/* The heap of the simulated processes. The linker redirects their calls of malloc to __wrap_malloc.
 *
 * All blocks are freed together after a run, so a killed process leaks nothing. No block is reused within a
 * run, so each access to freed memory is detected. A granule in front of each block holds its size. */
#include "common/base/words.h"
#include "lab/try/harness/checks.h"
#include "lab/try/parts/simulation.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the linker and the compiler generate the calls */

#define HEAP_SIZE    ((size_t)1 << 30) /* address space; a run touches about a megabyte */
#define GRANULE      16
#define POISONED_MAX 256  /* bytes of a freed block that are overwritten */
#define NULL_PAGE    4096 /* an address below this one is a member of a null pointer */

#define FRESH_POINTER (UINTPTR_MAX / 0xFF * CHECKS_FRESH)

static char *heap;
static size_t heap_used;
/* For each granule: the number of its bytes in use, or CHECKS_FREED. */
static unsigned char usable[HEAP_SIZE / GRANULE];

void sim_free_all(void)
{
    if (heap == nullptr) {
        heap = mmap(nullptr, HEAP_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE,
                    -1, 0);
    }
    memset(usable, 0, heap_used / GRANULE);
    heap_used = 0;
}

[[noreturn]] static void crash(const char *reason)
{
    fprintf(stderr, "%s\n", reason);
    abort();
}

/* Returns a block that is filled with `filling`. A large block gets fresh pages of zeros instead. */
static void *allocate(size_t size, int filling)
{
    size_t unit = size < CHECKS_LARGE_BLOCK ? GRANULE : (size_t)getpagesize();
    size_t at = (heap_used + GRANULE + unit - 1) & ~(unit - 1);

    if (heap == MAP_FAILED || size >= HEAP_SIZE || at + size + unit >= HEAP_SIZE) {
        crash(_("The run is out of memory."));
    }
    heap_used = at + (size / GRANULE + 1) * GRANULE;
    memcpy(heap + at - GRANULE, &size, sizeof size);
    memset(usable + at / GRANULE, GRANULE, size / GRANULE);
    usable[(at + size) / GRANULE] = size % GRANULE;
    if (size < CHECKS_LARGE_BLOCK || madvise(heap + at, size, MADV_DONTNEED) != 0) {
        memset(heap + at, filling, size);
    }
    return heap + at;
}

void *sim_allocate(size_t size)
{
    return allocate(size, 0);
}

/* Returns HEAP_SIZE or more for memory outside this heap, such as the result of strdup. */
static size_t heap_offset(const void *address)
{
    return (uintptr_t)address - (uintptr_t)heap;
}

static size_t block_size(const void *block)
{
    size_t size;

    if (usable[heap_offset(block) / GRANULE] == CHECKS_FREED) {
        crash(_("Memory is freed twice."));
    }
    memcpy(&size, (const char *)block - GRANULE, sizeof size);
    return size;
}

void *__wrap_malloc(size_t size)
{
    return allocate(size, CHECKS_FRESH);
}

void __wrap_free(void *block)
{
    if (heap_offset(block) >= HEAP_SIZE) {
        free(block);
        return;
    }
    size_t size = block_size(block);
    memset(usable + heap_offset(block) / GRANULE, CHECKS_FREED, size / GRANULE + 1);
    /* Overwrite the pointers of a freed message, so that even unchecked code crashes on them. */
    memset(block, CHECKS_FREED, MIN(size, POISONED_MAX));
}

void *__wrap_realloc(void *old, size_t size)
{
    if (old != nullptr && heap_offset(old) >= HEAP_SIZE) {
        return realloc(old, size);
    }
    void *block = allocate(size, CHECKS_FRESH);
    if (old != nullptr) {
        size_t old_size = block_size(old);
        memcpy(block, old, MIN(old_size, size));
        __wrap_free(old);
    }
    return block;
}

void *__wrap_reallocarray(void *old, size_t count, size_t size)
{
    size_t bytes;

    if (__builtin_mul_overflow(count, size, &bytes)) {
        return nullptr;
    }
    return __wrap_realloc(old, bytes);
}

void *__wrap_calloc(size_t count, size_t size)
{
    size_t bytes;

    return __builtin_mul_overflow(count, size, &bytes) ? nullptr : sim_allocate(bytes);
}

/* With -fsanitize=kernel-address, the rule calls the functions below before each access to memory. */
static void check_access(const char *address, size_t size)
{
    size_t last = heap_offset(address) + size - 1;

    if ((uintptr_t)address < NULL_PAGE) {
        crash(_("A null pointer is dereferenced."));
    } else if ((uintptr_t)address - FRESH_POINTER < NULL_PAGE) {
        crash(_("A pointer that was never set is used. Unlike calloc, malloc does not clear memory."));
    } else if (last < HEAP_SIZE && usable[last / GRANULE] == CHECKS_FREED) {
        crash(_("Freed memory is used. To keep a message, call message_ref."));
    } else if (last < HEAP_SIZE && usable[last / GRANULE] <= last % GRANULE) {
        crash(_("Memory outside an allocated block is used."));
    }
}

/* clang-format off */
#define CHECK_ACCESSES_OF(size) \
    void __asan_load##size##_noabort(void *address) { check_access(address, size); } \
    void __asan_store##size##_noabort(void *address) { check_access(address, size); }
CHECK_ACCESSES_OF(1) CHECK_ACCESSES_OF(2) CHECK_ACCESSES_OF(4) CHECK_ACCESSES_OF(8) CHECK_ACCESSES_OF(16)
void __asan_loadN_noabort(void *address, long size) { check_access(address, size); }
void __asan_storeN_noabort(void *address, long size) { check_access(address, size); }
void __asan_handle_no_return(void) {}
/* clang-format on */

/* lab/try/harness/compile redirects the rule's calls of memcpy, memmove and memset to these functions. */
void *checked_memmove(void *to, const void *from, size_t size)
{
    if (size > 0) {
        check_access(from, size);
        check_access(to, size);
    }
    return memmove(to, from, size);
}

void *checked_memcpy(void *to, const void *from, size_t size)
{
    return checked_memmove(to, from, size);
}

void *checked_memset(void *to, int byte, size_t size)
{
    if (size > 0) {
        check_access(to, size);
    }
    return memset(to, byte, size);
}

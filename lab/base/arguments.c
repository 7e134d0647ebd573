#include "lab/base/arguments.h"

#include "common/memory.h"

#include <stdlib.h>

void arguments_add(struct arguments *list, const char *const *more)
{
    for (; more != nullptr && *more != nullptr; more++) {
        list->items = memory_grow(list->items, &list->capacity, list->count + 2, sizeof *list->items);
        list->items[list->count++] = memory_copy_text(*more, strlen(*more));
        list->items[list->count] = nullptr;
    }
}

void arguments_free(struct arguments *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free((char *)list->items[i]);
    }
    free(list->items);
    *list = (struct arguments){};
}

#include "lab/judge/history/names.h"

#include "common/memory.h"

#include <stdlib.h>
#include <uthash.h>

/* The table grows when a chain gets this long. uthash waits for 10, but each link costs a cache miss. */
#undef HASH_BKT_CAPACITY_THRESH
#define HASH_BKT_CAPACITY_THRESH 6U

struct name {
    UT_hash_handle hh;
    uint32_t number;
    uint32_t length;
    char text[];
};

uint32_t names_find(const struct names *names, struct text text)
{
    struct name *name = nullptr;

    if (text.bytes != nullptr) {
        HASH_FIND(hh, names->table, text.bytes, text.length, name);
    }
    return name != nullptr ? name->number : NAMES_NONE;
}

static uint32_t find_or_add(struct names *names, struct text text)
{
    uint32_t number = names_find(names, text);

    if (number != NAMES_NONE) {
        return number;
    }
    struct name *name = memory_new(sizeof *name + text.length + 1);
    name->number = (uint32_t)names->count;
    name->length = (uint32_t)text.length;
    memcpy(name->text, text.bytes, text.length);
    name->text[text.length] = '\0';
    HASH_ADD_KEYPTR(hh, names->table, name->text, text.length, name);
    names->order = memory_grow(names->order, &names->capacity, names->count + 1, sizeof(struct name *));
    names->order[names->count++] = name;
    return name->number;
}

/* A log often repeats the name of the line above, or lists commands in the order of an earlier log. Trying
 * these two numbers first avoids most of the hash table's cache misses. */
uint32_t names_number(struct names *names, struct text text)
{
    if (text.bytes == nullptr) {
        return NAMES_NONE;
    }
    for (uint32_t guess = names->latest; guess <= names->latest + 1 && guess < names->count; guess++) {
        if (text_equal(text, names_text(names, guess))) {
            names->latest = guess;
            return guess;
        }
    }
    names->latest = find_or_add(names, text);
    return names->latest;
}

struct text names_text(const struct names *names, uint32_t number)
{
    if (number == NAMES_NONE) {
        return (struct text){"", 0};
    }
    return (struct text){names->order[number]->text, names->order[number]->length};
}

uint32_t *names_new_none(size_t count)
{
    uint32_t *numbers = memory_new(count * sizeof *numbers);

    memset(numbers, 0xFF, count * sizeof *numbers);
    return numbers;
}

void names_free(struct names *names)
{
    HASH_CLEAR(hh, names->table);
    for (size_t i = 0; i < names->count; i++) {
        free(names->order[i]);
    }
    free(names->order);
    *names = (struct names){};
}

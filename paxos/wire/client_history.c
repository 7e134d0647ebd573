#include "paxos/wire/client_history.h"

#define ITEM_BYTES 4096 /* a larger buffer is freed before reuse */

void client_history_add(struct client_history *history, struct text json)
{
    struct buffer *item = &history->items[history->count++ % HISTORY_MAX];

    if (item->capacity > ITEM_BYTES) {
        buffer_free(item);
    }
    buffer_clear(item);
    buffer_add_text(item, json);
}

cJSON *client_history_page(const struct client_history *history, uint64_t after, size_t most)
{
    uint64_t wanted = most < HISTORY_MAX ? most : HISTORY_MAX;
    uint64_t first = history->count > wanted ? history->count - wanted : 0;

    if (after > first && after <= history->count) {
        first = after;
    }
    cJSON *page = cJSON_CreateObject();
    document_add_unsigned(page, "next", history->count);
    cJSON *items = cJSON_AddArrayToObject(page, "items");
    for (uint64_t number = first; number < history->count; number++) {
        document_add_json(items, nullptr, buffer_text(&history->items[number % HISTORY_MAX]));
    }
    return page;
}

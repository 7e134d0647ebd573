#include "lab/base/shortening.h"

#include <sys/param.h>

static size_t first_difference(struct text text, struct text other)
{
    size_t equal = 0;

    while (equal < text.length && equal < other.length && text.bytes[equal] == other.bytes[equal]) {
        equal++;
    }
    return text_width(text_cut(text, equal));
}

void shortening_compare(struct shortening *shortening, struct text other)
{
    if (text_equal(shortening->text, other)) {
        return;
    }
    size_t place = first_difference(shortening->text, other);
    size_t *places = shortening->places;
    size_t at = 0;

    while (at < shortening->count && places[at] < place) {
        at++;
    }
    if (at < shortening->count && places[at] == place) {
        return;
    }
    memmove(places + at + 1, places + at, (shortening->count - at) * sizeof *places);
    places[at] = place;
    if (shortening->count < SHORTENING_PLACES_MAX) {
        shortening->count++;
    } else {
        memmove(places, places + 1, SHORTENING_PLACES_MAX * sizeof *places);
    }
}

/* The columns that remain of a text: its first ones, and some at each later place where another text differs.
 */
struct extract {
    size_t head;
    size_t at_each_place;
};

static void add_columns(struct buffer *out, struct text text, size_t from, size_t to)
{
    size_t skipped = text_of_width(text, from).length;

    buffer_add(out, text.bytes + skipped, text_of_width(text, to).length - skipped);
}

static void add_extract(struct buffer *out, const struct shortening *shortening, struct extract extract)
{
    size_t width = text_width(shortening->text);
    size_t done = extract.head;

    add_columns(out, shortening->text, 0, done);
    for (size_t i = 0; i < shortening->count && extract.at_each_place > 0; i++) {
        if (shortening->places[i] < extract.head) {
            continue;
        }
        size_t to = MIN(shortening->places[i] + extract.at_each_place, width);
        size_t from = to - extract.at_each_place; /* near the end of the text, it lies before the place */
        buffer_add_string(out, from > done ? "…" : "");
        add_columns(out, shortening->text, MAX(from, done), to);
        done = to;
    }
    buffer_add_string(out, done < width ? "…" : "");
}

static bool fits(const struct shortening *shortening, struct extract extract, size_t columns)
{
    struct buffer trial = {};

    add_extract(&trial, shortening, extract);
    size_t width = text_width(buffer_text(&trial));
    buffer_free(&trial);
    return width <= columns;
}

/* The head gets two thirds of the room, unless the places need more. If even a single column at each place is
 * too much, only the head remains. */
static struct extract choose_extract(const struct shortening *shortening, size_t columns)
{
    const struct extract only_head = {.head = columns - 1};
    struct extract extract = {.head = columns * 2 / 3, .at_each_place = 1};

    if (shortening->count == 0 || shortening->places[shortening->count - 1] < only_head.head) {
        return only_head;
    }
    while (!fits(shortening, extract, columns)) {
        if (extract.head == 0) {
            return only_head;
        }
        extract.head--;
    }
    while (fits(shortening, (struct extract){extract.head, extract.at_each_place + 1}, columns)) {
        extract.at_each_place++;
    }
    return extract;
}

void shortening_add(struct buffer *out, const struct shortening *shortening, size_t columns)
{
    if (text_width(shortening->text) <= columns) {
        buffer_add_text(out, shortening->text);
    } else {
        add_extract(out, shortening, choose_extract(shortening, columns));
    }
}

/* A checker explains a violation only with a sentence: "at index 1, node2 applies a and node3 applies b". For
 * each node that the English sentence names, this file cites the requests and outputs that have the most
 * words in common with it: here `apply index=1 value=a` at node2. */
#include "lab/engine/world/citation.h"

#include "common/memory.h"
#include "common/min_max.h"
#include "common/words.h"
#include "lab/engine/base/body.h"

#include <stdlib.h>

#define STEM_LENGTH 4 /* "applies" begins like "apply", and "leads" like "leader" */
#define SEPARATORS  " ,.:;=()[]{}\"'"

/* ---- words ---- */

/* Takes the next word, and leaves the separator after it. The result is empty at the end. */
static struct text take_word(const char **rest)
{
    const char *start = *rest + strspn(*rest, SEPARATORS);

    *rest = start + strcspn(start, SEPARATORS);
    return (struct text){start, (size_t)(*rest - start)};
}

/* Compares at most `length` bytes of each word. */
static bool has_word(const char *sentence, struct text wanted, size_t length)
{
    wanted.length = MIN(wanted.length, length);
    while (*sentence != '\0') {
        struct text word = take_word(&sentence);
        word.length = MIN(word.length, length);
        if (word.length > 0 && text_equal(word, wanted)) {
            return true;
        }
    }
    return false;
}

/* Counts the type and the values of a body that the sentence has. A sentence that has none of the values
 * speaks of another body of that type. */
static int count_common_words(const char *sentence, const struct symbol *body)
{
    struct buffer shown = {0};
    int values = 0;
    int common = 0;

    body_show(&shown, symbol_text(body));
    const char *rest = buffer_string(&shown);
    bool has_type = has_word(sentence, take_word(&rest), STEM_LENGTH);
    for (struct text word = take_word(&rest); word.length > 0; word = take_word(&rest)) {
        bool is_value = *rest != '=';
        values += is_value;
        common += is_value && has_word(sentence, word, SIZE_MAX);
    }
    buffer_free(&shown);
    if (values > 0 && common == 0) {
        return 0;
    }
    return has_type ? 2 * (common + 1) : 1;
}

/* ---- the journal ---- */

static bool is_request(const struct happening *entry)
{
    return entry->kind == HAPPENED_MOVE &&
           (entry->move.kind == MOVE_REQUEST || entry->move.kind == MOVE_FINALLY);
}

/* The body of a request or an output; NULL for any other entry. */
static const struct symbol *observed_body(const struct happening *entry)
{
    if (entry->kind == HAPPENED_ACTION && entry->action->kind == NODE_OUTPUTS) {
        return entry->action->body;
    }
    return is_request(entry) ? entry->content : NULL;
}

static bool is_cited_later(const struct world *world, size_t at, const bool *cited)
{
    const struct happening *entry = &world->journal[at];

    for (size_t i = at + 1; i < world->journal_count; i++) {
        if (cited[i] && world->journal[i].node == entry->node &&
            observed_body(&world->journal[i]) == observed_body(entry)) {
            return true;
        }
    }
    return false;
}

/* Of equal bodies it cites the last. If none matches, the node may owe an answer to its last request. */
static void cite_node(const struct world *world, int node, const char *sentence, bool *cited)
{
    int *scores = memory_new_zeroed(world->journal_count, sizeof *scores);
    int best = 0;
    size_t last = 0;

    for (size_t i = 0; i < world->journal_count; i++) {
        const struct symbol *body = observed_body(&world->journal[i]);
        if (body != NULL && world->journal[i].node == node) {
            scores[i] = count_common_words(sentence, body);
            best = MAX(best, scores[i]);
            last = i;
        }
    }
    for (size_t i = world->journal_count; best > 0 && i-- > 0;) {
        cited[i] = cited[i] || (scores[i] == best && !is_cited_later(world, i, cited));
    }
    if (best == 0 && is_request(&world->journal[last])) {
        cited[last] = true;
    }
    free(scores);
}

static void cite_last_step(const struct world *world, bool *cited)
{
    for (size_t i = world->journal_count; i-- > 0;) {
        if (world->journal[i].kind == HAPPENED_MOVE) {
            cited[i] = true;
            return;
        }
    }
}

bool *citation_find(struct world *world, int guarantee)
{
    bool *cited = memory_new_zeroed(world->journal_count + 1, sizeof *cited);
    struct ruling ruling = {0};

    bool was_portuguese = words_use_portuguese(false);
    world_explain(world, &ruling);
    words_use_portuguese(was_portuguese);
    if (!has_bit(ruling.broken, guarantee)) {
        return cited;
    }
    if (guarantee == NO_ERROR) { /* an error ends the run */
        cite_last_step(world, cited);
        return cited;
    }
    for (int node = 0; node < world->trace.size; node++) {
        const char *sentence = ruling.why[guarantee].english;
        if (has_word(sentence, text_of(node_name(node)), SIZE_MAX)) {
            cite_node(world, node, sentence, cited);
        }
    }
    return cited;
}

/* A checker explains a violation only with a sentence: "at index 1, node2 applies a and node3 applies b".
 * This file cites the requests and outputs whose node and values the English sentence names, such as
 * `apply index=1 value=a` at node2. It also cites the step that breaks the guarantee. Only where the engine
 * itself judges may a ruling have a proof, which names the observations. */
#include "course/engine/story/citation.h"

#include "common/base/min_max.h"
#include "common/base/words.h"
#include "common/json/json_scan.h"
#include "common/memory.h"
#include "course/engine/base/body.h"

#include <stdlib.h>

#define STEM_LENGTH 4 /* "applies" begins like "apply", and "leads" like "leader" */
#define SEPARATORS  " ,.:;()[]{}\"'"

/* How a sentence speaks of a body whose values it all has. */
enum match {
    MATCH_NONE,
    MATCH_VALUE, /* by a value that is no number and no node: "commits" for `decide outcome=commit` */
    MATCH_TYPE,
};

struct mention {
    enum match match;
    bool has_values; /* it has at least one value besides the type, and the sentence has them all */
    uint64_t key;    /* equal for bodies that the sentence cannot tell apart */
};

struct search {
    const struct world *world;
    const char *sentence;
    size_t end;
    bool *cited;
};

/* ---- words ---- */

/* True if a word of the sentence is `wanted`, or with `is_stem` if it begins with it. */
static bool has_word(const char *sentence, struct text wanted, bool is_stem)
{
    while (*sentence != '\0') {
        struct text word = {sentence, strcspn(sentence, SEPARATORS)};
        sentence += word.length;
        sentence += strspn(sentence, SEPARATORS);
        word.length = is_stem ? MIN(word.length, wanted.length) : word.length;
        if (word.length > 0 && text_equal(word, wanted)) {
            return true;
        }
    }
    return false;
}

bool citation_names_node(const char *sentence, int node)
{
    return has_word(sentence, text_of(node_name(node)), false);
}

bool citation_names_value(const char *sentence, struct text json)
{
    const struct symbol *string = body_string(json);

    return has_word(sentence, string != nullptr ? symbol_text(string) : json, false);
}

/* It ignores lists, objects and null, which sentences do not repeat. */
static struct mention find_mention(const char *sentence, const struct symbol *body)
{
    struct json_scan scan = json_scan_of(symbol_text(body));
    struct mention mention = {MATCH_NONE};
    struct text name;
    struct text json;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &json)) {
        const struct symbol *string = body_string(json);
        struct text value = string != nullptr ? symbol_text(string) : json;
        bool is_word = string != nullptr && strncmp(string->string, "node", strlen("node")) != 0;
        if (json.bytes[0] == '[' || json.bytes[0] == '{' || text_is(json, "null")) {
            continue;
        }
        mention.key = hash_add(mention.key, symbol_hash_of(json));
        if (text_is(name, "type")) {
            value.length = MIN(value.length, STEM_LENGTH);
            mention.match = has_word(sentence, value, true) ? MATCH_TYPE : mention.match;
        } else if (!has_word(sentence, value, is_word && value.length >= STEM_LENGTH)) {
            return (struct mention){MATCH_NONE};
        } else {
            mention.has_values = true;
            mention.match = is_word && mention.match == MATCH_NONE ? MATCH_VALUE : mention.match;
        }
    }
    return mention;
}

/* ---- the journal ---- */

static bool is_move(const struct happening *entry, enum move_kind kind)
{
    return entry->kind == HAPPENED_MOVE && entry->move.kind == kind;
}

static bool is_request(const struct happening *entry)
{
    return is_move(entry, MOVE_REQUEST) || is_move(entry, MOVE_FINALLY);
}

/* A request, an output or a crash as JSON; nullptr for any other entry. */
static const struct symbol *observed_body(const struct happening *entry)
{
    if (entry->kind == HAPPENED_ACTION && entry->action->kind == NODE_OUTPUTS) {
        return entry->action->body;
    }
    if (is_move(entry, MOVE_CRASH) || entry->kind == HAPPENED_CRASH_POINT) {
        return symbol_of_string("{\"type\":\"crash\"}");
    }
    return is_request(entry) ? entry->content : nullptr;
}

/* The number of cited entries after `at` that the sentence cannot tell from it. */
static size_t count_cited_later(const struct search *search, const struct mention *mentions, size_t at)
{
    size_t count = 0;

    for (size_t i = at + 1; i < search->end; i++) {
        count += search->cited[i] && mentions[i].key == mentions[at].key;
    }
    return count;
}

/* Cites the entries of a node that match best; of equal ones the last. Returns false if none matches. */
static bool cite_mentions(struct search *search, int node)
{
    struct mention *mentions = memory_new_zeroed(search->end + 1, sizeof *mentions);
    size_t most = has_word(search->sentence, text_of("twice"), false) ? 2 : 1;
    enum match best = MATCH_NONE;

    for (size_t i = 0; i < search->end; i++) {
        const struct happening *entry = &search->world->journal[i];
        const struct symbol *body = entry->node == node ? observed_body(entry) : nullptr;
        if (body != nullptr) {
            mentions[i] = find_mention(search->sentence, body);
            best = MAX(best, mentions[i].match);
        }
    }
    for (size_t i = search->end; best != MATCH_NONE && i-- > 0;) {
        if (mentions[i].match == best && count_cited_later(search, mentions, i) < most) {
            search->cited[i] = true;
        }
    }
    free(mentions);
    return best != MATCH_NONE;
}

/* Missing progress concerns a node's last output, as in "node1 follows node2", or the requests after that
 * output, as in "node1 waits forever". */
static void cite_last_observations(struct search *search, int node)
{
    for (size_t i = search->end; i-- > 0;) {
        const struct happening *entry = &search->world->journal[i];
        const struct symbol *body = entry->node == node ? observed_body(entry) : nullptr;
        if (body != nullptr && is_request(entry)) {
            search->cited[i] = true;
        } else if (body != nullptr) {
            search->cited[i] = find_mention(search->sentence, body).has_values;
            return;
        }
    }
}

static void cite_last_step(struct search *search)
{
    for (size_t i = search->end; i-- > 0;) {
        if (search->world->journal[i].kind == HAPPENED_MOVE) {
            search->cited[i] = true;
            return;
        }
    }
}

/* A sentence that names no node may speak of all: "a majority accepted b in ballot 12". */
static void cite_nodes(struct search *search, bool is_progress)
{
    bool names_any = false;

    for (int node = 0; node < search->world->trace.size; node++) {
        names_any = names_any || citation_names_node(search->sentence, node);
    }
    for (int node = 0; node < search->world->trace.size; node++) {
        if (!names_any) {
            cite_mentions(search, node);
        } else if (citation_names_node(search->sentence, node) && !cite_mentions(search, node) &&
                   is_progress) {
            cite_last_observations(search, node);
        }
    }
}

static bool is_in_proof(const struct run_proof *proof, size_t observation)
{
    for (int i = 0; i < proof->count; i++) {
        if (proof->observations[i] == observation) {
            return true;
        }
    }
    return false;
}

/* The observed requests and outputs have the same order in the journal, which has more. */
static void cite_proof(struct search *search, const struct run_proof *proof)
{
    const struct world *world = search->world;
    size_t next = 0;

    for (size_t i = 0; i < world->journal_count; i++) {
        const struct observation *items = world->observations.items;
        while (next < world->observations.count && items[next].kind != OBSERVED_REQUEST &&
               items[next].kind != OBSERVED_FINALLY && items[next].kind != OBSERVED_OUTPUT) {
            next++;
        }
        if (next < world->observations.count && world->journal[i].node == items[next].node &&
            observed_body(&world->journal[i]) == items[next].body) {
            search->cited[i] = is_in_proof(proof, next++);
        }
    }
}

void citation_explain_in_english(struct world *world, struct ruling *ruling)
{
    bool is_portuguese = words_are_portuguese();

    if (is_portuguese) {
        words_use_portuguese(false);
    }
    world_explain(world, ruling);
    if (is_portuguese) {
        words_use_portuguese(true);
    }
}

bool *citation_find(struct world *world, int guarantee, size_t end)
{
    struct search search = {world, .end = end};
    struct ruling ruling = {};

    search.cited = memory_new_zeroed(world->journal_count + 1, sizeof *search.cited);
    citation_explain_in_english(world, &ruling);
    if (!has_bit(ruling.broken, guarantee)) {
        return search.cited;
    }
    if (ruling.proofs[guarantee].count > 0) {
        cite_proof(&search, &ruling.proofs[guarantee]);
        return search.cited;
    }
    bool is_progress = world->harness->exercise->guarantees[guarantee].is_progress;
    search.sentence = ruling.why[guarantee].english;
    if (guarantee != NO_ERROR) { /* the text of an error is the program's own */
        cite_nodes(&search, is_progress);
    }
    if (guarantee == NO_ERROR || !world->is_calm) { /* a calm ending goes on after a violation */
        cite_last_step(&search);
    }
    return search.cited;
}

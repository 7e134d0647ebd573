/* Each name counts as the number of different names before its first use. So `a = b + a` equals `x = y + x`,
 * but not `x = y + y`. */
#include "course/grade/task/code_structure.h"

#include "common/base/random.h"
#include "common/memory.h"
#include "course/engine/base/table.h"
#include "course/grade/task/code_functions.h"

#include <ctype.h>
#include <stdlib.h>

/* The words that decide what a program does, and that a copy therefore cannot rename. */
#define FIXED_WORDS                                                                                          \
    "all and any break case catch class continue def del do elif else except false False for function if "   \
    "in is len max min new None not null or pass return sorted sum switch true True try while "              \
    "send send_to output save load set_timer setTimer cancel_timer cancelTimer others nodes"

/* A field, a variable and a string may have the same name, and a copy may rename only one of them. */
enum space { OF_VARIABLES, OF_FIELDS, OF_STRINGS };

struct names {
    struct table numbers; /* each entry is a uint64_t */
    uint64_t count;
};

static uint64_t number_name(struct names *names, enum space space, struct text name)
{
    uint64_t key = random_mix(random_hash(name), space);
    uint64_t *number = table_get(&names->numbers, key);

    if (number == nullptr) {
        number = memory_new(sizeof *number);
        *number = names->count++;
        table_put(&names->numbers, key, number);
    }
    return *number;
}

static uint64_t hash_token(struct names *names, struct text token, bool follows_dot)
{
    unsigned char first = (unsigned char)token.bytes[0];

    if (first == '"' || first == '\'') {
        return number_name(names, OF_STRINGS, source_take_string(&token));
    }
    bool is_name = (isalpha(first) || first == '_' || first >= 0x80) && !text_is_one_of(token, FIXED_WORDS);
    if (!is_name) {
        return random_hash(token);
    }
    return number_name(names, follows_dot ? OF_FIELDS : OF_VARIABLES, token);
}

static uint64_t hash_code(struct names *names, enum language language, struct text code, uint64_t hash)
{
    const char *rest = code.bytes;
    bool follows_dot = false;
    bool is_in_head = false; /* of a file in Java, which an IDE rewrites when the file moves */

    for (struct text token;
         (token = source_take_token(&rest)).length > 0 && token.bytes < code.bytes + code.length;) {
        is_in_head |= language == LANGUAGE_JAVA && text_is_one_of(token, "package import");
        bool is_layout = text_is_one_of(token, ", ; \\ @ Override"); /* formatters add and remove these */
        if (!is_in_head && !is_layout) {
            hash = random_mix(hash + 1, hash_token(names, token, follows_dot));
        }
        is_in_head = is_in_head && !text_is(token, ";");
        follows_dot = text_is(token, ".");
    }
    return hash;
}

/* A function, and its hash as if it stood alone. */
struct ranked_function {
    struct text code;
    uint64_t rank;
};

static int compare_functions(const void *a, const void *b)
{
    const struct ranked_function *left = a;
    const struct ranked_function *right = b;

    if (left->rank != right->rank) {
        return left->rank < right->rank ? -1 : 1;
    }
    return left->code.bytes < right->code.bytes ? -1 : 1;
}

static struct ranked_function rank_function(enum language language, struct text code)
{
    struct names names = {};
    struct ranked_function ranked = {code, hash_code(&names, language, code, 0)};

    table_free(&names.numbers);
    return ranked;
}

/* It hashes the code between the functions, and then the functions in an order that no copy can change. */
uint64_t code_structure(const struct source *source)
{
    struct functions functions = code_find_functions(source);
    struct ranked_function *ranked = memory_new_zeroed(functions.count + 1, sizeof *ranked);
    struct names names = {};
    const char *rest = source->code.bytes;
    size_t count = 0;
    uint64_t hash = 0;

    for (size_t i = 0; i < functions.count; i++) {
        struct text whole = functions.items[i].whole;
        hash = hash_code(&names, source->language, (struct text){rest, (size_t)(whole.bytes - rest)}, hash);
        rest = whole.bytes + whole.length;
        if (!functions.items[i].is_idle) {
            ranked[count++] = rank_function(source->language, whole);
        }
    }
    hash = hash_code(&names, source->language, text_of(rest), hash);
    qsort(ranked, count, sizeof *ranked, compare_functions);
    for (size_t i = 0; i < count; i++) {
        hash = hash_code(&names, source->language, ranked[i].code, hash);
    }
    table_free(&names.numbers);
    free(ranked);
    free(functions.items);
    return hash;
}

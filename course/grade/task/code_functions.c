#include "course/grade/task/code_functions.h"

#include "common/memory.h"

#include <ctype.h>

#define FUNCTIONS_MAX 200 /* of a file; the others count as the code between them */

/* The lab or the language calls these. */
#define ENTRY_NAMES                                                                                          \
    "on_start on_request on_message on_timer onStart onRequest onMessage onTimer constructor main "          \
    "compareTo equals hashCode"

/* Such code may call a function without naming it. */
#define REFLECTION_WORDS "getattr globals getMethod getDeclaredMethod"

static struct text text_between(const char *start, const char *end)
{
    return (struct text){start, (size_t)(end - start)};
}

static struct text peek_token(const char *at)
{
    return source_take_token(&at);
}

/* Takes all up to the bracket that closes the next one. */
static void skip_brackets(const char **at, char opening, char closing)
{
    int depth = 0;

    do {
        char first = source_take_token(at).bytes[0];
        depth += (first == opening) - (first == closing);
    } while (depth > 0 && **at != '\0');
}

/* Goes back from `at` to just behind the last of the `ends`. */
static const char *find_start(const struct source *source, const char *at, const char *ends)
{
    while (at > source->code.bytes && strchr(ends, at[-1]) == nullptr) {
        at--;
    }
    return at;
}

/* ---- where a function ends ---- */

/* `name` is followed by a parenthesis at `at`. These two return false if that begins no definition. */
static bool read_indented(const struct source *source, struct text name, const char *at, struct function *out)
{
    const char *line = find_start(source, name.bytes, "\n");
    size_t indent = strspn(line, " \t");

    if (!text_is(peek_token(line), "def") || peek_token(line + indent + strlen("def")).bytes != name.bytes) {
        return false;
    }
    skip_brackets(&at, '(', ')');
    at += strcspn(at, ":");
    at += *at == ':';
    const char *end = at + strcspn(at, "\n");
    while (*end != '\0' &&
           (strspn(end + 1, " \t") > indent || strchr("\r\n", end[1 + strspn(end + 1, " \t")]))) {
        end += 1 + strcspn(end + 1, "\n");
    }
    *out = (struct function){name, text_between(line, end), text_between(at, end)};
    return true;
}

static bool read_braced(const struct source *source, struct text name, const char *at, struct function *out)
{
    skip_brackets(&at, '(', ')');
    if (text_is(peek_token(at), "throws")) {
        at += strcspn(at, "{;");
    }
    if (!text_is(peek_token(at), "{") || text_is_one_of(name, "if for while switch catch")) {
        return false;
    }
    const char *body = at;
    skip_brackets(&at, '{', '}');
    *out = (struct function){name, text_between(find_start(source, name.bytes, "\n;{}"), at),
                             text_between(body, at)};
    return true;
}

/* ---- which functions count ---- */

static bool is_empty(const struct function *function)
{
    const char *rest = function->body.bytes;
    const char *end = rest + function->body.length;

    for (struct text token; (token = source_take_token(&rest)).length > 0 && token.bytes < end;) {
        bool is_void_cast = text_is(token, "(") && text_is(peek_token(rest), "void");
        if (is_void_cast) {
            rest += strcspn(rest, ";");
        } else if (!text_is_one_of(token, "{ } ; . pass return None")) {
            return false;
        }
    }
    return true;
}

/* True if the name stands outside the function itself, and outside all idle ones. */
static bool is_named(const struct source *source, const struct functions *functions,
                     const struct function *function)
{
    const char *start = source->code.bytes;

    for (const struct function *other = functions->items; other < functions->items + functions->count;
         other++) {
        if (other == function || other->is_idle) {
            if (source_text_has_word(text_between(start, other->whole.bytes), function->name)) {
                return true;
            }
            start = other->whole.bytes + other->whole.length;
        }
    }
    return source_text_has_word(text_of(start), function->name);
}

/* Only in the file of a node is it known which functions are called from outside. */
static bool names_all_calls(const struct source *source)
{
    for (struct text words = text_of(REFLECTION_WORDS); words.length > 0;) {
        if (source_has_word(source, text_take(&words, ' '))) {
            return false;
        }
    }
    return source_defines_node(source) && strstr(source->code.bytes, "this[") == nullptr;
}

static void mark_uncalled(const struct source *source, struct functions *functions)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct function *each = functions->items; each < functions->items + functions->count; each++) {
            bool is_entry = text_is_one_of(each->name, ENTRY_NAMES) || text_is(text_cut(each->name, 2), "__");
            if (!each->is_idle && !is_entry && !is_named(source, functions, each)) {
                each->is_idle = has_changed = true;
            }
        }
    }
}

struct functions code_find_functions(const struct source *source)
{
    struct functions functions = {};
    const char *rest = source->code.bytes;

    for (struct text token; (token = source_take_token(&rest)).length > 0;) {
        bool is_name = isalpha((unsigned char)token.bytes[0]) || token.bytes[0] == '_';
        struct function function = {};
        if (is_name && text_is(peek_token(rest), "(") && functions.count < FUNCTIONS_MAX &&
            (source->language == LANGUAGE_PYTHON ? read_indented : read_braced)(source, token, rest,
                                                                                &function)) {
            function.is_idle = is_empty(&function);
            *memory_add(functions.items, functions.count, functions.capacity) = function;
            rest = function.whole.bytes + function.whole.length;
        }
    }
    if (functions.count > 0 && names_all_calls(source)) {
        mark_uncalled(source, &functions);
    }
    return functions;
}

#include "lab/plan/level_line.h"

#include "common/base/words.h"
#include "common/memory.h"

#include <stdlib.h>

#define KEY_BYTES_MAX 256 /* as in common/short/command.c */

#define EXPECT_FORM N_("write it as in: expect x=1 y=2 or x=3 y=")

/* ---- words ---- */

/* Text from slides may have no-break spaces, which look like the others. */
static bool skip_blank(struct text *rest)
{
    return text_skip(rest, " ") || text_skip(rest, "\t") || text_skip(rest, "\u00A0") ||
           text_skip(rest, "\u2007") || text_skip(rest, "\u202F");
}

static bool is_at_word_end(struct text rest)
{
    return rest.length == 0 || skip_blank(&rest);
}

/* Skips the blanks, and returns true if a word follows. */
static bool find_word(struct text *rest)
{
    while (skip_blank(rest)) {
    }
    return rest->length > 0;
}

static void skip_byte(struct text *rest)
{
    *rest = (struct text){rest->bytes + 1, rest->length - 1};
}

/* Cuts off all bytes up to the next blank. */
static struct text take_plain(struct text *rest)
{
    const char *start = rest->bytes;

    while (!is_at_word_end(*rest)) {
        skip_byte(rest);
    }
    return (struct text){start, (size_t)(rest->bytes - start)};
}

/* Skips an opening quote, and returns the quote that closes it, or nullptr. A word processor makes the last
 * two kinds. */
static const char *skip_quote(struct text *rest)
{
    static const char *const quotes[][2] = {{"\"", "\""}, {"'", "'"}, {"“", "”"}, {"‘", "’"}};

    for (size_t i = 0; i < COUNT_OF(quotes); i++) {
        if (text_skip(rest, quotes[i][0])) {
            return quotes[i][1];
        }
    }
    return nullptr;
}

/* Cuts off a word, or a text in quotes. The closing quote is the first one that ends a word. */
static const char *take_value(struct text *rest, struct text *value)
{
    const char *closing = skip_quote(rest);
    const char *start = rest->bytes;

    if (closing == nullptr) {
        *value = take_plain(rest);
        return nullptr;
    }
    for (; rest->length > 0; skip_byte(rest)) {
        struct text after = *rest;

        if (text_skip(&after, closing) && is_at_word_end(after)) {
            *value = (struct text){start, (size_t)(rest->bytes - start)};
            *rest = after;
            return nullptr;
        }
    }
    return N_("a value in quotes must end with a quote, and then a space or the end of the line");
}

static const char *check_no_comment(struct text rest)
{
    return text_skip(&rest, "#") ? N_("a comment needs a line of its own") : nullptr;
}

static char *copy_of(struct text text)
{
    return memory_copy_text(text.bytes, text.length);
}

/* ---- reading: each function returns what is wrong with the line, or nullptr ---- */

static size_t index_of_key(struct expectation *expectation, struct text key)
{
    size_t index = 0;

    while (index < expectation->key_count && !text_is(key, expectation->keys[index])) {
        index++;
    }
    if (index == expectation->key_count) {
        *memory_add(expectation->keys, expectation->key_count, expectation->key_capacity) = copy_of(key);
    }
    return index;
}

static const char *add_pair(struct expectation *expectation, struct text key, const struct text *value)
{
    struct expected_pair pair = {expectation->alternatives - 1, index_of_key(expectation, key)};

    for (size_t i = 0; i < expectation->pair_count; i++) {
        if (expectation->pairs[i].alternative == pair.alternative && expectation->pairs[i].key == pair.key) {
            return N_("a key comes twice: put \"or\" between two alternatives");
        }
    }
    pair.value = value != nullptr ? copy_of(*value) : nullptr;
    *memory_add(expectation->pairs, expectation->pair_count, expectation->pair_capacity) = pair;
    return nullptr;
}

/* Cuts off KEY=VALUE, or KEY= */
static const char *read_pair(struct expectation *expectation, struct text *rest)
{
    struct text ahead = *rest;
    struct text word = take_plain(&ahead);
    struct text value = word;
    struct text key = text_take(&value, '=');

    if (key.length == 0 || key.length == word.length || text_skip(&value, "=")) {
        return EXPECT_FORM;
    }
    if (key.length > KEY_BYTES_MAX) {
        return N_("a key has at most 256 bytes");
    }
    if (skip_quote(&value) == nullptr && strchr(",;", word.bytes[word.length - 1]) != nullptr) {
        return N_("only a space separates two pairs; a value that ends with , or ; needs quotes");
    }
    text_take(rest, '=');
    if (is_at_word_end(*rest)) {
        return add_pair(expectation, key, nullptr);
    }
    const char *problem = take_value(rest, &value);
    return problem != nullptr ? problem : add_pair(expectation, key, &value);
}

static const char *read_expectation(struct expectation *expectation, struct text rest)
{
    bool has_pair = false; /* in the current alternative */

    expectation->alternatives = 1;
    while (find_word(&rest)) {
        struct text ahead = rest;
        const char *problem = check_no_comment(rest);

        if (has_pair && text_is_caseless(take_plain(&ahead), "or")) {
            rest = ahead;
            has_pair = false;
            expectation->alternatives++;
        } else if (problem != nullptr || (problem = read_pair(expectation, &rest)) != nullptr) {
            return problem;
        } else {
            has_pair = true;
        }
    }
    return has_pair ? nullptr : EXPECT_FORM;
}

/* Writes the remaining words with one space between them, and counts them. */
static const char *join_words(struct text rest, struct buffer *out, unsigned *count)
{
    while (find_word(&rest)) {
        struct text word;
        const char *problem = check_no_comment(rest);

        if (problem != nullptr || (problem = take_value(&rest, &word)) != nullptr) {
            return problem;
        }
        if (word.length == 0) {
            return N_("the keyboard cannot type an empty value");
        }
        buffer_add_string(out, (*count)++ > 0 ? " " : "");
        buffer_add_text(out, word);
    }
    return nullptr;
}

static const char *check_command(struct text command, unsigned words)
{
    struct text verb = text_take(&command, ' ');

    if (text_is_caseless(verb, "GET") || text_is_caseless(verb, "PRINT")) {
        return N_("the lab would not check that answer: use expect");
    }
    if (text_is_caseless(verb, "EXIT")) {
        return N_("to stop a node, use kill");
    }
    if (text_is_caseless(verb, "SET") && words < 3) {
        return N_("SET needs a key and a value, as in: SET x 1");
    }
    if (text_take(&command, ' ').length > KEY_BYTES_MAX) {
        return N_("a key has at most 256 bytes");
    }
    return words < 2 ? N_("a command and a key must follow the node, as in: SET x 1") : nullptr;
}

/* Reads the words after the first, for any line but an `expect`. */
static const char *read_words(struct level_line *line, struct text rest)
{
    struct buffer joined = {};
    unsigned count = 0;
    const char *problem = join_words(rest, &joined, &count);
    struct text words = text_of(buffer_string(&joined));

    if (problem == nullptr && line->kind == LINE_COMMAND) {
        line->command = copy_of(words);
        problem = check_command(words, count);
    } else if (problem == nullptr && line->kind == LINE_UNRELIABLE) {
        problem = text_is_caseless(words, "unreliable") ? nullptr : N_("write it as: network unreliable");
    } else if (problem == nullptr) {
        line->process = copy_of(words);
        problem = count == 1 ? nullptr : N_("kill and restart take the name of one process");
    }
    buffer_free(&joined);
    return problem;
}

static bool has_control_besides_tabs(struct text rest)
{
    while (rest.length > 0) {
        if (text_has_control(text_take(&rest, '\t'))) {
            return true;
        }
    }
    return false;
}

const char *level_line_read(struct level_line *line, struct text text)
{
    struct text rest = text_trim(text);

    *line = (struct level_line){LINE_BLANK};
    if (!find_word(&rest) || rest.bytes[0] == '#') {
        return nullptr;
    }
    if (rest.length > LEVEL_LINE_BYTES_MAX) {
        return N_("a line has at most 400 bytes");
    }
    if (!text_is_utf8(rest) || has_control_besides_tabs(rest)) {
        return N_("a line must be UTF-8 text without control characters");
    }
    struct text first = take_plain(&rest);

    if (text_is_caseless(first, "expect")) {
        line->kind = LINE_EXPECT;
        return read_expectation(&line->expectation, rest);
    }
    if (text_is_caseless(first, "network")) {
        line->kind = LINE_UNRELIABLE;
    } else if (text_is_caseless(first, "kill")) {
        line->kind = LINE_KILL;
    } else if (text_is_caseless(first, "restart")) {
        line->kind = LINE_RESTART;
    } else {
        line->kind = LINE_COMMAND;
        line->process = copy_of(first);
    }
    return read_words(line, rest);
}

void level_line_free(struct level_line *line)
{
    for (size_t i = 0; i < line->expectation.key_count; i++) {
        free(line->expectation.keys[i]);
    }
    for (size_t i = 0; i < line->expectation.pair_count; i++) {
        free(line->expectation.pairs[i].value);
    }
    free((void *)line->expectation.keys);
    free(line->expectation.pairs);
    free(line->process);
    free(line->command);
    *line = (struct level_line){LINE_BLANK};
}

/* ---- an expectation, and the values of a node ---- */

bool expectation_allows(const struct expectation *expectation, unsigned alternative, char *const values[])
{
    for (size_t i = 0; i < expectation->pair_count; i++) {
        const struct expected_pair *pair = &expectation->pairs[i];
        const char *value = values[pair->key];
        bool is_equal = value != nullptr && pair->value != nullptr ? strcmp(value, pair->value) == 0
                                                                   : value == pair->value;

        if (pair->alternative == alternative && !is_equal) {
            return false;
        }
    }
    return true;
}

static void add_pair_text(struct buffer *out, const char *key, const char *value)
{
    bool needs_quotes = value != nullptr && (value[0] == '\0' || strpbrk(value, " \"',;") != nullptr);

    buffer_add_format(out, needs_quotes ? "%s=\"%s\"" : "%s=%s", key, value != nullptr ? value : "");
}

void expectation_add_values(const struct expectation *expectation, char *const values[], struct buffer *out)
{
    for (size_t key = 0; key < expectation->key_count; key++) {
        buffer_add_string(out, key > 0 ? " " : "");
        add_pair_text(out, expectation->keys[key], values[key]);
    }
    text_make_printable(buffer_string(out));
}

void expectation_add_alternatives(const struct expectation *expectation, struct buffer *out)
{
    for (size_t i = 0; i < expectation->pair_count; i++) {
        const struct expected_pair *pair = &expectation->pairs[i];

        if (i > 0) {
            buffer_add_string(out, pair->alternative == pair[-1].alternative ? " " : " or ");
        }
        add_pair_text(out, expectation->keys[pair->key], pair->value);
    }
}

#include "course/engine/program/source_code.h"

#include "common/memory.h"
#include "common/system/path.h"

#include <ctype.h>
#include <stdlib.h>

#define DEFINITIONS_MAX 1000 /* of one file; the choice compares them in pairs */

/* ---- comments, strings and words ---- */

static bool is_quote(char byte)
{
    return byte == '"' || byte == '\'';
}

/* The end of the string that begins at `at`. A string that is not closed ends with its line. */
static const char *skip_string(const char *at)
{
    char quote = *at++;

    while (*at != '\0' && *at != quote && *at != '\n') {
        at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
    }
    return at + (*at == quote);
}

static const char *skip_past(const char *at, const char *end)
{
    const char *found = strstr(at, end);

    return found != nullptr ? found + strlen(end) : at + strlen(at);
}

/* The end of the comment that begins at `at`; `at` if none does. Python's long strings count as comments. */
static const char *skip_comment(const char *at, enum language language)
{
    const char *line_comment = language == LANGUAGE_PYTHON ? "#" : "//";

    if (strncmp(at, line_comment, strlen(line_comment)) == 0) {
        return at + strcspn(at, "\n");
    }
    if (language != LANGUAGE_PYTHON && strncmp(at, "/*", 2) == 0) {
        return skip_past(at + 2, "*/");
    }
    if (language == LANGUAGE_PYTHON && strncmp(at, "'''", 3) == 0) {
        return skip_past(at + 3, "'''");
    }
    return strncmp(at, "\"\"\"", 3) == 0 ? skip_past(at + 3, "\"\"\"") : at;
}

static void remove_comments(struct source *source)
{
    for (const char *at = buffer_string(&source->content); *at != '\0';) {
        const char *end = skip_comment(at, source->language);
        if (end > at) {
            buffer_add_char(&source->code, ' ');
        } else {
            end = is_quote(*at) ? skip_string(at) : at + 1;
            buffer_add(&source->code, at, (size_t)(end - at));
        }
        at = end;
    }
    buffer_string(&source->code);
}

static bool is_word_byte(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_' || (byte & 0x80) != 0;
}

struct text source_take_identifier(struct text *rest, const char *more)
{
    size_t start = 0;

    while (start < rest->length && !is_word_byte(rest->bytes[start])) {
        start++;
    }
    size_t end = start;
    while (end < rest->length &&
           (is_word_byte(rest->bytes[end]) || strchr(more, rest->bytes[end]) != nullptr)) {
        end++;
    }
    struct text word = {rest->bytes + start, end - start};
    *rest = (struct text){rest->bytes + end, rest->length - end};
    return word;
}

struct text source_take_string(struct text *rest)
{
    const char *start = rest->bytes + strcspn(rest->bytes, "\"'");

    if (*start == '\0') {
        return (struct text){nullptr, 0};
    }
    const char *end = skip_string(start);
    size_t length = (size_t)(end - start) - 1;
    bool is_closed = length > 0 && end[-1] == *start;
    *rest = (struct text){end, rest->length - (size_t)(end - rest->bytes)};
    return (struct text){start + 1, length - is_closed};
}

bool source_text_has_word(struct text code, struct text word)
{
    for (size_t at = 0; word.length > 0 && at + word.length <= code.length; at++) {
        if (code.bytes[at] != word.bytes[0] || memcmp(code.bytes + at, word.bytes, word.length) != 0) {
            continue;
        }
        size_t end = at + word.length;
        bool starts_word = at == 0 || !is_word_byte(code.bytes[at - 1]);
        if (starts_word && (end == code.length || !is_word_byte(code.bytes[end]))) {
            return true;
        }
    }
    return false;
}

bool source_has_word(const struct source *source, struct text word)
{
    return source_text_has_word(buffer_text(&source->code), word);
}

/* ---- tokens ---- */

struct scanner {
    const char *at;
    int braces; /* that are open */
};

static const char *skip_spaces(const char *at)
{
    return at + strspn(at, " \t\r\n\f");
}

/* A word, a string or one other character. It is empty at the end. */
static struct text take_token(struct scanner *scanner)
{
    const char *start = skip_spaces(scanner->at);
    const char *end = start;

    while (is_word_byte(*end)) {
        end++;
    }
    if (end == start && *start != '\0') {
        end = is_quote(*start) ? skip_string(start) : start + 1;
    }
    scanner->braces += (*start == '{') - (*start == '}' && scanner->braces > 0);
    scanner->at = end;
    return (struct text){start, (size_t)(end - start)};
}

struct text source_take_token(const char **rest)
{
    struct scanner scanner = {*rest, 0};
    struct text token = take_token(&scanner);

    *rest = scanner.at;
    return token;
}

static char next_byte(const struct scanner *scanner)
{
    return *skip_spaces(scanner->at);
}

/* If `opening` comes next, takes all up to the `closing` that matches it. Returns what it took. */
static struct text take_brackets(struct scanner *scanner, char opening, char closing)
{
    const char *start = scanner->at;

    for (int depth = 0; next_byte(scanner) == opening || (depth > 0 && next_byte(scanner) != '\0');) {
        char first = take_token(scanner).bytes[0];
        depth += (first == opening) - (first == closing);
        if (depth == 0) {
            break;
        }
    }
    return (struct text){start, (size_t)(scanner->at - start)};
}

static bool take_if(struct scanner *scanner, const char *word)
{
    struct scanner after = *scanner;
    bool is_next = text_is(take_token(&after), word);

    if (is_next) {
        *scanner = after;
    }
    return is_next;
}

/* ---- definitions ---- */

static void add_definition(struct source *source, struct definition definition)
{
    if (source->definition_count < DEFINITIONS_MAX) {
        *memory_add(source->definitions, source->definition_count, source->definition_capacity) = definition;
    }
}

/* Takes what follows the name of a class, up to the end of the classes that it extends. */
static struct text take_parents(struct scanner *scanner, enum language language)
{
    if (language == LANGUAGE_PYTHON) {
        take_brackets(scanner, '[', ']');
        return take_brackets(scanner, '(', ')');
    }
    take_brackets(scanner, '<', '>');
    bool has_parent = take_if(scanner, "extends");
    const char *start = scanner->at;
    while (has_parent && strchr("{<", next_byte(scanner)) == nullptr && !take_if(scanner, "implements")) {
        take_token(scanner);
    }
    return (struct text){start, (size_t)(scanner->at - start)};
}

static void scan_classes(struct source *source)
{
    const char *keywords = source->language == LANGUAGE_JAVA ? "class record enum interface" : "class";
    struct scanner scanner = {source->code.bytes, 0};
    struct definition next = {};

    for (struct text token; (token = take_token(&scanner)).length > 0;) {
        if (text_is(token, "package") && source->language == LANGUAGE_JAVA) {
            source->package =
                source_take_identifier(&(struct text){scanner.at, strcspn(scanner.at, ";")}, ".");
        } else if (text_is_one_of(token, keywords) && is_word_byte(next_byte(&scanner))) {
            struct scanner ahead = scanner;
            if (!take_if(&ahead, "extends")) {
                next.name = take_token(&scanner);
            }
            next.is_inner = scanner.braces > 0;
            next.parents = take_parents(&scanner, source->language);
            add_definition(source, next);
        }
        next.is_public |= text_is(token, "public");
        next.is_abstract |= text_is(token, "abstract");
        if (!is_word_byte(token.bytes[0])) {
            next = (struct definition){};
        }
    }
}

/* Skips the rest of a line of the preprocessor, with the lines that continue it. */
static void skip_directive(struct scanner *scanner)
{
    while (*scanner->at != '\0' && (*scanner->at != '\n' || scanner->at[-1] == '\\')) {
        scanner->at++;
    }
}

static void scan_functions_and_variables(struct source *source)
{
    struct scanner scanner = {source->code.bytes, 0};
    struct definition next = {};

    for (struct text token; (token = take_token(&scanner)).length > 0;) {
        bool may_be_name = scanner.braces == 0 && is_word_byte(token.bytes[0]);
        next.name = token;
        if (text_is(token, "#")) {
            skip_directive(&scanner);
        } else if (text_is_one_of(token, "; }")) {
            next = (struct definition){};
        } else if (text_is(token, "static")) {
            next.is_inner = true;
        } else if (text_is(token, "extern")) {
            next.is_declaration = true;
        } else if (may_be_name && next_byte(&scanner) == '(') {
            take_brackets(&scanner, '(', ')');
            next.is_declaration = next_byte(&scanner) != '{';
            add_definition(source, next);
        } else if (may_be_name && strchr("=;,[", next_byte(&scanner)) != nullptr) {
            add_definition(source, next);
        }
    }
}

void source_scan(struct source *source)
{
    buffer_clear(&source->code);
    source->package = text_of("");
    source->definition_count = 0;
    remove_comments(source);
    if (source->language == LANGUAGE_C) {
        scan_functions_and_variables(source);
    } else {
        scan_classes(source);
    }
}

void source_free(struct source *source)
{
    buffer_free(&source->content);
    buffer_free(&source->code);
    free(source->definitions);
}

/* ---- questions ---- */

const struct definition *source_find_definition(const struct source *source, struct text name)
{
    for (size_t i = 0; i < source->definition_count; i++) {
        if (!source->definitions[i].is_declaration && text_equal(source->definitions[i].name, name)) {
            return &source->definitions[i];
        }
    }
    return nullptr;
}

bool source_defines_node(const struct source *source)
{
    if (source->language == LANGUAGE_C) {
        return source_find_definition(source, text_of("on_message")) != nullptr ||
               source_find_definition(source, text_of("on_request")) != nullptr;
    }
    for (size_t i = 0; i < source->definition_count; i++) {
        if (source_text_has_word(source->definitions[i].parents, text_of("Node"))) {
            return true;
        }
    }
    return false;
}

/* The library's other classes are not public, so a solution cannot name them. */
static bool is_java_library(const struct source *source)
{
    if (strcmp(path_name(source->path), "Node.java") != 0) {
        return false;
    }
    if (source_defines_node(source)) { /* the library also has an empty class of this kind */
        return !source_has_word(source, text_of("void"));
    }
    return source_text_has_word(source->package, text_of("ordem"));
}

/* A student may also give the library's name to a file: "ordem" is the Portuguese word for order. */
bool source_is_library(const struct source *source)
{
    struct text name = text_of(path_name(source->path));

    if (source->language == LANGUAGE_JAVA) {
        return is_java_library(source);
    }
    if (source->language == LANGUAGE_C) {
        bool is_interface = text_is(name, "ordem.h") && source_has_word(source, text_of("on_message"));
        return is_interface || source_has_word(source, text_of("ordem_inside"));
    }
    bool has_own_classes =
        source->definition_count > 0 && source_find_definition(source, text_of("Node")) == nullptr;
    return text_is(text_take(&name, '.'), "ordem") && !has_own_classes && !source_defines_node(source);
}

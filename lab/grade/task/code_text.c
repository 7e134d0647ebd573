#include "lab/grade/task/code_text.h"

#include "common/encoding.h"
#include "common/memory.h"
#include "common/random.h"
#include "lab/grade/base/files.h"

#include <assert.h>
#include <ctype.h>
#include <regex.h>
#include <stdlib.h>

#define FOREIGN_FILES                                                                                        \
    "*/node_modules/* */site-packages/* */venv/* */target/generated* */module-info.java "                    \
    "*/ordem.py */ordem.js */ordem.[ch] */Ordem.java */ordem_host.* */ordem_solution.* */ordem_states.py "   \
    "*/ordem_forbidden.* */ordem_watch.js */ordem_json.c */ordem_errors.c */ordem_inside.h"

#define JAVA_LIBRARY_FILES                                                                                   \
    "Node.java Host.java Json.java Solution.java ClassFile.java Misuse.java Step.java Convert.java"

/* ---- reading ---- */

/* Moodle stores pasted code as HTML. Removes the tags, in place. */
static void strip_html(char *code)
{
    static const struct {
        const char *html;
        char plain;
    } replacements[] = {{"&lt;", '<'},    {"&gt;", '>'},     {"&amp;", '&'},   {"&quot;", '"'},
                        {"&apos;", '\''}, {"&#39;", '\''},   {"&#039;", '\''}, {"&nbsp;", ' '},
                        {"&#160;", ' '},  {"\xC2\xA0", ' '}, {"<br", '\n'},    {"</p", '\n'},
                        {"</div", '\n'}};
    const char *body = strstr(code, "<body");

    for (const char *at = body != NULL ? body : code; *at != '\0';) {
        bool is_tag = *at == '<' && strchr(at, '>') != NULL;
        char plain = is_tag ? '\0' : *at;
        size_t length = 1;
        for (size_t i = 0; i < COUNT_OF(replacements); i++) {
            if (strncasecmp(at, replacements[i].html, strlen(replacements[i].html)) == 0) {
                plain = replacements[i].plain;
                length = strlen(replacements[i].html);
            }
        }
        at += is_tag ? strcspn(at, ">") + 1 : length;
        if (is_tag && plain == '\n') {
            at += strspn(at, "\r\n");
        }
        if (plain != '\0') {
            *code++ = plain;
        }
    }
    *code = '\0';
}

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* Returns the end of the string or the character that starts at `at`. An open one ends with its line. */
static const char *skip_literal(const char *at)
{
    char quote = *at++;

    while (*at != '\0' && *at != quote && *at != '\n') {
        bool is_escape = at[0] == '\\' && at[1] != '\0';
        at += is_escape ? 2 : 1;
    }
    return *at == quote ? at + 1 : at;
}

static const char *skip_past(const char *at, const char *end)
{
    const char *found = strstr(at, end);

    return found != NULL ? found + strlen(end) : at + strlen(at);
}

/* Returns `at` if no comment starts there. Python's long strings count as comments. */
static const char *skip_comment(const char *at, enum language language)
{
    bool is_python = language == LANGUAGE_PYTHON;
    const char *line_comment = is_python ? "#" : "//";

    if (strncmp(at, line_comment, strlen(line_comment)) == 0) {
        return at + strcspn(at, "\n");
    }
    if (is_python && strncmp(at, "\"\"\"", 3) == 0) {
        return skip_past(at + 3, "\"\"\"");
    }
    if (!is_python && strncmp(at, "/*", 2) == 0) {
        return skip_past(at + 2, "*/");
    }
    return at;
}

/* Also sets `bare`, because the language decides what a comment is. */
static void set_language(struct code *code, enum language language)
{
    struct buffer bare = {0};

    for (const char *at = code->text; *at != '\0';) {
        const char *end = skip_comment(at, language);
        if (end > at) {
            buffer_add_char(&bare, ' ');
        } else {
            end = is_quote(*at) ? skip_literal(at) : at + 1;
            buffer_add(&bare, at, (size_t)(end - at));
        }
        at = end;
    }
    free(code->bare);
    code->bare = buffer_string(&bare);
    code->language = language;
}

/* Windows hides endings, so "Order.C" and "order.c.txt" are common. */
static enum language language_by_ending(const char *path)
{
    char name[NAME_MAX + 1];

    text_copy(name, sizeof name, text_of(basename(path)));
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    if (path_matches(name, "*.txt")) {
        name[strlen(name) - strlen(".txt")] = '\0';
    }
    return language_of(name);
}

/* Returns false if the text is a solution in no language. */
static bool infer_language(struct code *code)
{
    for (enum language language = 0; language < LANGUAGE_UNKNOWN; language++) {
        set_language(code, language);
        bool is_java = code_matches(code, "\\bvoid\\b", NULL);
        bool is_c = code_matches(code, "#include", NULL);
        if (language == LANGUAGE_C) {
            return is_c;
        }
        if (language == LANGUAGE_JAVA && !is_java) { /* both Java and JavaScript say "extends Node" */
            continue;
        }
        if (code_implements(code, INTERFACE_NODE) || code_implements(code, INTERFACE_RULE)) {
            return true;
        }
    }
    return false;
}

/* A student's own class may also be called Node or Json. */
static bool is_java_library(const struct code *code)
{
    if (code->language != LANGUAGE_JAVA) {
        return false;
    }
    if (code_matches(code, "class\\s+Node\\s+extends\\s+ordem\\.Node", NULL)) {
        return true;
    }
    return code_matches(code, "package\\s+(\\w+\\.)*ordem\\s*;", NULL) &&
           path_matches(basename(code->file->path), JAVA_LIBRARY_FILES);
}

static void code_free(struct code *code)
{
    free(code->text);
    free(code->bare);
}

static void add_code(struct codes *codes, const struct bundle_file *file)
{
    enum language language = language_by_ending(file->path);
    bool is_pasted =
        file->origin != NULL && path_matches(file->origin, "*_assignsubmission_onlinetext*.html");
    struct code code = {file, language, .has_ending = language != LANGUAGE_UNKNOWN};

    if (!code.has_ending && !is_pasted && !path_matches(file->path, "*.txt *.cpp")) {
        return;
    }
    code.text = utf8_from(file->bytes);
    if (is_pasted) {
        strip_html(code.text);
    }
    if (code.has_ending) {
        set_language(&code, language);
    }
    bool is_code = code.has_ending || infer_language(&code);
    if (is_code && !is_java_library(&code)) {
        *memory_add(codes->items, codes->count, codes->capacity) = code;
    } else {
        code_free(&code);
    }
}

struct codes codes_read(const struct bundle *files)
{
    struct codes codes = {0};

    for (size_t i = 0; i < files->count; i++) {
        const struct bundle_file *file = &files->files[i];
        const char *text = file->bytes.bytes;
        if (text == NULL) {
            continue;
        }
        /* A rule in C has no library, and its author may well call it ordem.c. */
        bool is_c_rule = path_matches(file->path, "*.[ch]") && strstr(text, "on_message") == NULL &&
                         strstr(text, "ordem_") == NULL;
        if (is_c_rule || !path_matches(file->path, FOREIGN_FILES)) {
            add_code(&codes, file);
        }
    }
    return codes;
}

void codes_free(struct codes *codes)
{
    for (size_t i = 0; i < codes->count; i++) {
        code_free(&codes->items[i]);
    }
    free(codes->items);
    *codes = (struct codes){0};
}

/* ---- searching ---- */

/* Returns the end of the first match, or NULL. */
static const char *find_pattern(const char *text, const char *pattern, char group[NAME_MAX + 1])
{
    regex_t expression;
    regmatch_t groups[3];
    int code = regcomp(&expression, pattern, REG_EXTENDED | REG_NEWLINE);

    assert(code == 0);
    bool found = code == 0 && regexec(&expression, text, COUNT_OF(groups), groups, 0) == 0;
    regfree(&expression);
    if (found && group != NULL) {
        text_copy(group, NAME_MAX + 1,
                  (struct text){text + groups[2].rm_so, groups[2].rm_eo - groups[2].rm_so});
    }
    return found ? text + groups[0].rm_eo : NULL;
}

bool code_matches(const struct code *code, const char *pattern, char group[NAME_MAX + 1])
{
    return find_pattern(code->bare, pattern, group) != NULL;
}

static bool is_word_byte(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (c & 0x80) != 0;
}

bool code_has_word(const struct code *code, const char *word)
{
    if (word[0] == '\0') {
        return false;
    }
    for (const char *at = strstr(code->bare, word); at != NULL; at = strstr(at + 1, word)) {
        bool starts_word = at == code->bare || !is_word_byte(at[-1]);
        if (starts_word && !is_word_byte(at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

static bool implements_node(const struct code *code)
{
    if (code->language == LANGUAGE_PYTHON) {
        return code_matches(code, "class\\s+[^ (]+\\s*\\([^)]*\\bNode\\b", NULL);
    }
    if (code->language == LANGUAGE_C) {
        return code_matches(code, "void\\s+on_(message|request)\\s*\\([^;]*$", NULL);
    }
    return code_matches(code, "extends\\s+(\\w+\\.|require\\([^)]*\\)\\.)*Node\\b", NULL);
}

/* A rule in Python or Java starts the lab's helper, or reads the events itself. */
static bool implements_rule(const struct code *code)
{
    if (code->language == LANGUAGE_C) {
        return code_has_word(code, "order_receive") && code_matches(code, "#include", NULL) &&
               !code_matches(code, "int main\\(", NULL);
    }
    bool has_helper = code_has_word(code, "ordem") || code_has_word(code, "Ordem");
    bool starts_helper = has_helper && code_matches(code, "(^\\s*|[Oo]rdem\\.)run\\s*\\(", NULL);
    bool reads_events = code_matches(code, "sys\\.stdin|System\\.in", NULL) && code_has_word(code, "submit");
    return code->language != LANGUAGE_JAVASCRIPT && (starts_helper || reads_events);
}

bool code_implements(const struct code *code, enum interface interface)
{
    if (interface == INTERFACE_NODE) {
        return implements_node(code);
    }
    return implements_rule(code);
}

/* The code in one line, without literals and without the text between braces. The caller frees it. */
static char *outline_of(const struct code *code)
{
    struct buffer outline = {0};
    int depth = 0;

    for (const char *at = code->bare; *at != '\0';) {
        if (is_quote(*at)) {
            at = skip_literal(at);
            continue;
        }
        if (*at == '}' && depth > 0) {
            depth--;
        }
        if (depth == 0) {
            buffer_add_char(&outline, *at == '\n' ? ' ' : *at);
        }
        if (*at == '{') {
            depth++;
        }
        at++;
    }
    return buffer_string(&outline);
}

void code_list_definitions(const struct code *code, struct buffer *names)
{
    const char *of_java = "\\b(class|record|enum|interface)\\s+([^ <({]+)";
    const char *of_c = "([ *])(\\w+)\\s*\\([^;{}()]*\\)\\s*\\{";
    const char *pattern = code->language == LANGUAGE_C ? of_c : of_java;
    char *outline = outline_of(code);
    char name[NAME_MAX + 1];

    for (const char *at = outline; (at = find_pattern(at, pattern, name)) != NULL;) {
        buffer_add_format(names, "%s ", name);
    }
    free(outline);
}

uint64_t code_fingerprint(const struct code *code)
{
    uint64_t hash = 0;

    for (const char *at = code->bare; *at != '\0'; at++) {
        if (!isspace((unsigned char)*at)) {
            hash = random_mix(hash, (unsigned char)*at);
        }
    }
    return hash;
}

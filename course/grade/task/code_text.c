#include "course/grade/task/code_text.h"

#include "common/base/random.h"
#include "common/memory.h"
#include "course/engine/base/symbol.h"
#include "course/grade/base/files.h"
#include "lab/base/encoding.h"

#include <assert.h>
#include <ctype.h>
#include <regex.h>
#include <stdlib.h>

#define INSTALLED_FILES "*/node_modules/* */site-packages/* */venv/* */target/generated*"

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

    for (const char *at = body != nullptr ? body : code; *at != '\0';) {
        bool is_tag = *at == '<' && strchr(at, '>') != nullptr;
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

/* Windows hides endings, so "Order.C" and "order.c.txt" are common. Returns "Order.c" and "order.c". */
static const char *with_usual_ending(const char *path)
{
    char usual[PATH_MAX];

    path_format(usual, "%s", path);
    if (path_matches(basename(usual), "*.*.txt")) {
        usual[strlen(usual) - strlen(".txt")] = '\0';
    }
    for (char *at = strrchr(basename(usual), '.'); at != nullptr && *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return symbol_of_string(usual)->string;
}

/* Returns false if the text is a solution in no language. */
static bool infer_language(struct code *code)
{
    for (enum language language = 0; language < LANGUAGE_UNKNOWN; language++) {
        code->source.language = language;
        source_scan(&code->source);
        if (language == LANGUAGE_C) {
            return code_matches(code, "#include");
        }
        bool is_java = code_has_word(code, "void"); /* both Java and JavaScript say "extends Node" */
        if (language == LANGUAGE_JAVA && !is_java) {
            continue;
        }
        if (source_defines_node(&code->source) || code_implements(code, INTERFACE_RULE)) {
            return true;
        }
    }
    return false;
}

static bool is_library(const struct code *code)
{
    const char *path = code->source.path;
    bool is_java_helper = path_matches(path, "*/Ordem.java") && code_has_word(code, "System.in");
    bool is_python_helper = path_matches(path, "*/ordem.py") && code_has_word(code, "sys.stdin");

    return is_java_helper || is_python_helper || source_is_library(&code->source);
}

static void add_code(struct codes *codes, const struct bundle_file *file)
{
    const char *path = with_usual_ending(file->path);
    const char *inside = path + strcspn(path, "/"); /* the student's name means nothing */
    bool is_pasted =
        file->origin != nullptr && path_matches(file->origin, "*_assignsubmission_onlinetext*.html");
    struct code code = {file, {path, language_of(path), .is_aside = source_path_is_aside(inside)}};

    code.has_ending = code.source.language != LANGUAGE_UNKNOWN;
    if (!code.has_ending && !is_pasted && !path_matches(file->path, "*.txt *.cpp")) {
        return;
    }
    char *text = utf8_from(file->bytes);
    if (is_pasted) {
        strip_html(text);
    }
    buffer_add_string(&code.source.content, text);
    free(text);
    if (code.has_ending) {
        source_scan(&code.source);
    }
    bool is_code = code.has_ending || infer_language(&code);
    if (is_code && !is_library(&code)) {
        *memory_add(codes->items, codes->count, codes->capacity) = code;
    } else {
        source_free(&code.source);
    }
}

struct codes codes_read(const struct bundle *files)
{
    struct codes codes = {};

    for (size_t i = 0; i < files->count; i++) {
        const struct bundle_file *file = &files->files[i];
        if (file->bytes.bytes != nullptr && !path_matches(file->path, INSTALLED_FILES)) {
            add_code(&codes, file);
        }
    }
    for (size_t i = 0; i < codes.count; i++) {
        source_pool_add(&codes.pool, &codes.items[i].source);
    }
    source_pool_find_nodes(&codes.pool);
    return codes;
}

void codes_free(struct codes *codes)
{
    for (size_t i = 0; i < codes->count; i++) {
        source_free(&codes->items[i].source);
    }
    free(codes->pool.items);
    free(codes->items);
    *codes = (struct codes){};
}

/* ---- searching ---- */

bool code_matches(const struct code *code, const char *pattern)
{
    regex_t expression;
    int status = regcomp(&expression, pattern, REG_EXTENDED | REG_NEWLINE | REG_NOSUB);

    assert(status == 0);
    bool found = status == 0 && regexec(&expression, code->source.code.bytes, 0, nullptr, 0) == 0;
    regfree(&expression);
    return found;
}

bool code_has_word(const struct code *code, const char *word)
{
    return source_has_word(&code->source, text_of(word));
}

/* The helper for rules and the library for nodes are both named "ordem". So a bare run() is the file's own
 * function if the file defines it, imports Node, or is a part of a handout's Java library. */
static bool starts_helper(const struct code *code)
{
    bool names_ordem = code_has_word(code, "ordem") || code_has_word(code, "Ordem");
    bool imports_node = code_matches(code, "ordem\\.(Node|\\*)|from\\s+ordem\\s+import\\s.*\\bNode\\b");
    bool defines_run = code_matches(code, "^def\\s+run\\s*\\(");
    bool has_own_run = defines_run || imports_node || text_is(code->source.package, "ordem");

    return names_ordem &&
           code_matches(code, has_own_run ? "[Oo]rdem\\.run\\s*\\(" : "(^\\s*|[Oo]rdem\\.)run\\s*\\(");
}

/* A rule in Python or Java starts the lab's helper, or reads the events itself. */
static bool implements_rule(const struct code *code)
{
    if (code->source.language == LANGUAGE_C) {
        return code_has_word(code, "order_receive") && code_matches(code, "#include") &&
               !code_matches(code, "int main\\(");
    }
    bool reads_events = code_matches(code, "sys\\.stdin|System\\.in") && code_has_word(code, "submit");
    return code->source.language != LANGUAGE_JAVASCRIPT && (starts_helper(code) || reads_events);
}

static bool is_short_program(const struct code *code)
{
    return code->source.language == LANGUAGE_C && code_matches(code, "#\\s*include.*common/short/") &&
           code_matches(code, "\\bmain\\s*\\([^)]*\\)\\s*\\{");
}

bool code_implements(const struct code *code, enum interface interface)
{
    if (interface == INTERFACE_SHORT) {
        return is_short_program(code);
    }
    if (interface == INTERFACE_NODE) {
        return code->source.is_main;
    }
    return implements_rule(code);
}

uint64_t code_fingerprint(const struct source *source)
{
    uint64_t hash = 0;

    for (const char *at = source->code.bytes; *at != '\0'; at++) {
        if (!isspace((unsigned char)*at)) {
            hash = random_mix(hash, (unsigned char)*at);
        }
    }
    return hash;
}

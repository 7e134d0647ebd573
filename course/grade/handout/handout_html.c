#include "course/grade/handout/handout_html.h"

#include "course/grade/base/files.h"
#include "course/page/page.h"
#include "lab/base/diagram/html.h"

#include <ctype.h>
#include <locale.h>
#include <md4c-html.h>
#include <stdio.h>
#include <stdlib.h>
#include <wctype.h>

#define LINK_START "<a href=\""

#define PAGE_STYLE                                                                                           \
    ":root{color-scheme:light dark}"                                                                         \
    "body{font:16px/1.5 system-ui,sans-serif;max-width:52em;margin:2em auto;padding:0 1em}"                  \
    "pre{overflow-x:auto;padding:1em;border:1px solid #8888}img{max-width:100%}"                             \
    "pre,code{font:.9em/1.25 ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace}"                      \
    "pre code{font:inherit}"                                                                                 \
    "table{display:block;margin:1em 0;overflow-x:auto;border-collapse:collapse}"                             \
    "td,th{padding:.3em 1em .3em 0;border-bottom:1px solid #8884;text-align:left;vertical-align:top}"

/* ---- what md4c's HTML lacks ----
 *
 * md4c escapes all text, so each "<" in its output begins one of its own tags. */

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool has_anchor(struct buffer *page, const char *words, const char *number)
{
    struct buffer attribute = {};

    buffer_add_format(&attribute, " id=\"%s%s\">", words, number);
    bool has_it = strstr(buffer_string(page), buffer_string(&attribute)) != nullptr;
    buffer_free(&attribute);
    return has_it;
}

/* Appends the character at the start of `text` as an anchor has it, and returns its length. */
static size_t add_anchor_character(struct buffer *out, const char *text)
{
    wchar_t character;
    char bytes[MB_LEN_MAX];
    int length = mbtowc(&character, text, MB_LEN_MAX);

    if (length <= 0) {
        return 1;
    }
    bool is_accent = character >= 0x300 && character <= 0x36F; /* that follows its letter */
    if (character == ' ' || character == '-') {
        buffer_add_char(out, '-');
    } else if (iswalnum((wint_t)character) || character == '_' || is_accent) {
        buffer_add(out, bytes, (size_t)wctomb(bytes, (wchar_t)towlower((wint_t)character)));
    }
    return (size_t)length;
}

/* The anchor is that of GitHub, on which the pages' links rely: "Crashes, and time" has "crashes-and-time".
 * If the page has that anchor already, a number follows. */
static void add_anchor(struct buffer *page, const char *title)
{
    locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    locale_t usual = uselocale(utf8);
    struct buffer anchor = {};

    for (const char *at = title; !starts_with(at, "</h");) {
        if (*at == '<' || *at == '&') {
            at = strchr(at, *at == '<' ? '>' : ';') + 1;
        } else {
            at += add_anchor_character(&anchor, at);
        }
    }
    uselocale(usual);
    if (utf8 != nullptr) {
        freelocale(utf8);
    }

    char number[16] = "";
    for (unsigned n = 1; has_anchor(page, buffer_string(&anchor), number); n++) {
        snprintf(number, sizeof number, "-%u", n);
    }
    buffer_add_format(page, " id=\"%s%s\">", buffer_string(&anchor), number);
    buffer_free(&anchor);
}

/* A link to NAME.md in the same folder leads to NAME.html. Returns the rest of the target, from its "#". */
static const char *add_linked_path(struct buffer *out, const char *target)
{
    int length = (int)strcspn(target, "#\"");
    const char *path = PATH_OF("%.*s", length, target);
    const char *name = starts_with(path, "./") ? path + strlen("./") : path;

    if (path_matches(name, "?*.md") && strchr(name, '/') == nullptr) {
        buffer_add_format(out, "%.*s.html", length - (int)strlen(".md"), target);
    } else {
        buffer_add(out, target, (size_t)length);
    }
    return target + length;
}

/* Copies the HTML. It gives headings their anchors, changes links, and drops the comments outside code. */
static void add_completed(struct buffer *out, const char *html)
{
    bool is_code = false;

    while (*html != '\0') {
        is_code = starts_with(html, "<code") || (is_code && !starts_with(html, "</code>"));
        const char *comment_end = !is_code && starts_with(html, "&lt;!--") ? strstr(html, "--&gt;") : nullptr;

        if (comment_end != nullptr) {
            html = comment_end + strlen("--&gt;");
        } else if (starts_with(html, "<h") && isdigit((unsigned char)html[2])) {
            buffer_add_format(out, "<h%c", html[2]);
            html += strlen("<h1>");
            add_anchor(out, html);
        } else if (starts_with(html, LINK_START)) {
            buffer_add_string(out, LINK_START);
            html = add_linked_path(out, html + strlen(LINK_START));
        } else {
            buffer_add_char(out, *html++);
        }
    }
}

/* ---- the pages ---- */

static void collect(const MD_CHAR *bytes, MD_SIZE length, void *buffer)
{
    buffer_add(buffer, bytes, length);
}

static void add_body(struct buffer *out, struct text markdown)
{
    struct buffer html = {};

    md_html(markdown.bytes, (MD_SIZE)markdown.length, collect, &html, MD_FLAG_TABLES | MD_FLAG_NOHTML, 0);
    add_completed(out, buffer_string(&html));
    buffer_free(&html);
}

void handout_add_html_pages(struct bundle *out, const struct grading *grading)
{
    for (size_t i = 0, count = out->count; i < count; i++) {
        const char *path = out->files[i].path;
        struct buffer page = {};
        if (!path_matches(path, HANDOUT_PAGES "*.md")) {
            continue;
        }
        html_add_head(&page, grading->task.name, PAGE_STYLE);
        buffer_add_format(&page, "<body lang=\"%s\">\n", path_matches(path, "*.pt-BR.md") ? "pt-BR" : "en");
        add_body(&page, out->files[i].bytes);
        bundle_add(out, PATH_OF("%.*s.html", (int)(strlen(path) - strlen(".md")), path), buffer_text(&page));
        buffer_free(&page);
    }
}

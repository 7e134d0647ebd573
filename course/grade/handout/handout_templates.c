#include "course/grade/handout/handout_templates.h"

#include "course/grade/base/files.h"
#include "course/grade/task/skeletons.h"
#include "course/page/page.h"
#include "lab/base/diagram/html.h"
#include "lab/base/encoding.h"

#include <inttypes.h>
#include <stdlib.h>

struct replacement {
    const char *from, *to;
};

bool handout_has_language(const struct grading *grading, enum language language)
{
    enum language wanted = grading->options.language;

    return (wanted == LANGUAGE_UNKNOWN || wanted == language) &&
           skeleton_in(&grading->skeletons, language) != nullptr;
}

bool handout_has_default_points(const struct grading *grading)
{
    return grading->rubric.default_points == grading->rubric.total_points;
}

static bool has_path(const struct bundle *files, const char *path)
{
    for (size_t i = 0; i < files->count; i++) {
        if (strcmp(files->files[i].path, path) == 0 || path_is_below(files->files[i].path, path)) {
            return true;
        }
    }
    return false;
}

/* Appends the text, with each `from` replaced by its `to`. */
static void add_replaced(struct buffer *out, struct text text, const struct replacement *replacements,
                         size_t count)
{
    while (text.length > 0) {
        size_t i = 0;
        while (i < count && !text_skip(&text, replacements[i].from)) {
            i++;
        }
        if (i < count) {
            buffer_add_string(out, replacements[i].to);
        } else {
            buffer_add_char(out, text.bytes[0]);
            text = (struct text){text.bytes + 1, text.length - 1};
        }
    }
}

/* ---- templates ---- */

/* The language of the examples: C for a rule, as in earlier handouts, and Python for a node. */
static enum language first_language(const struct grading *grading)
{
    if (grading->options.language != LANGUAGE_UNKNOWN) {
        return grading->options.language;
    }
    return grading->interface == INTERFACE_RULE ? LANGUAGE_C : LANGUAGE_PYTHON;
}

/* Removes a mark such as @java@ from the line, and sets `language`. Returns false if the handout lacks that
 * language. */
static bool take_condition(const struct grading *grading, struct text *line, enum language *language)
{
    for (enum language marked = 0; marked < LANGUAGE_UNKNOWN; marked++) {
        if (text_skip(line, STRING_OF("@%s@", language_folder(marked)))) {
            *language = marked;
            return handout_has_language(grading, marked);
        }
    }
    return true;
}

/* Removes the mark @default@, @table@, @algorithm@ or @up-to@ from the line. Returns false if the terms of
 * the grades are not those that the mark names. */
static bool take_points_condition(const struct grading *grading, struct text *line)
{
    if (text_skip(line, "@default@")) {
        return handout_has_default_points(grading);
    }
    if (text_skip(line, "@table@")) {
        return !handout_has_default_points(grading);
    }
    if (text_skip(line, "@algorithm@")) {
        return grading->rubric.algorithm != nullptr;
    }
    return !text_skip(line, "@up-to@") || grading->rubric.last_level != nullptr;
}

/* Removes the mark @page@, @exe@ or @no-exe@ from the line. Returns false if the files that the handout has
 * so far contradict the mark. */
static bool take_file_condition(const struct bundle *files, const struct task *task, struct text *line)
{
    if (text_skip(line, "@page@")) {
        return has_path(files, PATH_OF("%s.html", task->name));
    }
    if (text_skip(line, "@exe@")) {
        return has_path(files, HANDOUT_WINDOWS_LAB);
    }
    return !text_skip(line, "@no-exe@") || !has_path(files, HANDOUT_WINDOWS_LAB);
}

static void add_template_line(struct buffer *out, const struct grading *grading, struct text line)
{
    const struct task *task = &grading->task;
    enum language language = first_language(grading);
    const char *library = task->library;
    const char *folder = task->folder;
    const char *algorithm = grading->rubric.algorithm;
    const char *last_level = grading->rubric.last_level;
    struct buffer languages = {};

    if (!take_condition(grading, &line, &language) || !take_points_condition(grading, &line)) {
        return;
    }
    if (grading->interface == INTERFACE_NODE) {
        library = "libcore.a";
        folder = "";
    }
    for (enum language each = 0; each < LANGUAGE_UNKNOWN; each++) {
        if (handout_has_language(grading, each)) {
            buffer_add_format(&languages, "%s%s", languages.length > 0 ? " " : "", language_folder(each));
        }
    }
    const struct replacement replacements[] = {{"@TASK@", task->name},
                                               {"@LANGUAGES@", buffer_string(&languages)},
                                               {"@INTERFACE@", interface_name(grading->interface)},
                                               {"@LANGUAGE@", language_folder(language)},
                                               {"@FILE@", skeleton_name(grading, language)},
                                               {"@ALGORITHM@", algorithm != nullptr ? algorithm : ""},
                                               {"@LEVEL@", last_level != nullptr ? last_level : ""},
                                               {"@LIBRARY@", library},
                                               {"@PAGES@", HANDOUT_PAGES},
                                               {"@FOLDER@", folder},
                                               {"@SEED@", STRING_OF("%" PRId64, grading->options.seed)},
                                               {"@MOST@", STRING_OF("%g", grading->rubric.total_points)}};
    add_replaced(out, line, replacements, COUNT_OF(replacements));
    buffer_add_char(out, '\n');
    buffer_free(&languages);
}

static void add_template(struct bundle *out, const struct grading *grading, const char *path)
{
    const struct task *task = &grading->task;
    char *text = nullptr;
    struct buffer filled = {};

    if (grading->interface == INTERFACE_NODE) {
        text = utf8_from_file(skeleton_source_path(task, PATH_OF(TEMPLATES "/node-%s.in", basename(path))));
    }
    if (text == nullptr) {
        text = utf8_from_file(skeleton_source_path(task, PATH_OF(TEMPLATES "/%s.in", basename(path))));
    }
    for (struct text rest = text_of(text); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        if (take_file_condition(out, task, &line)) {
            add_template_line(&filled, grading, line);
        }
    }
    bool is_script = strncmp(buffer_string(&filled), "#!", 2) == 0;
    bundle_add(out, path, buffer_text(&filled))->executable = is_script;
    buffer_free(&filled);
    free(text);
}

void handout_add_templates(struct bundle *out, const struct grading *grading, const char *paths)
{
    for (struct text rest = text_of(paths); rest.length > 0;) {
        struct text path = text_take(&rest, ' ');
        add_template(out, grading, PATH_OF("%.*s", (int)path.length, path.bytes));
    }
}

/* ---- pages ---- */

/* Writes where a link leads in the handout. `top` leads from the page's folder to the handout's. Returns
 * false if the handout lacks that file. */
static bool find_target(const struct bundle *files, const char *top, const char *target, char found[PATH_MAX])
{
    static const struct replacement pages[] = {
        {"README.md", "TASK.md"},
        {"README.pt-BR.md", "TASK.pt-BR.md"},
        {"../README.md */exercises/README.md */course/README.md", "README.md"},
        {"../README.pt-BR.md */exercises/README.pt-BR.md */course/README.pt-BR.md", "README.pt-BR.md"},
        {"node.md */node.md", "NODE.md"},
        {"node.pt-BR.md */node.pt-BR.md", "NODE.pt-BR.md"},
        {"real.md */real.md", "REAL.md"},
        {"real.pt-BR.md */real.pt-BR.md", "REAL.pt-BR.md"},
        {"laptops.md */laptops.md", "LAPTOPS.md"},
        {"laptops.pt-BR.md */laptops.pt-BR.md", "LAPTOPS.pt-BR.md"},
        {"skeleton skeleton/", "./"}};
    const char *path = PATH_OF("%.*s", (int)strcspn(target, "#"), target);
    const char *anchor = target + strlen(path);

    for (size_t i = 0; i < COUNT_OF(pages); i++) {
        if (path_matches(path, pages[i].from)) {
            bool is_at_top = strcmp(pages[i].to, "./") == 0;
            path_format(found, "%s%s%s", is_at_top ? top : "", pages[i].to, anchor);
            return true;
        }
    }
    path_format(found, "%s", target);
    if (path[0] == '\0' || strchr(path, ':') != nullptr ||
        has_path(files, PATH_OF(HANDOUT_PAGES "%s", path))) {
        return true;
    }
    const char *from_top = path + strspn(path, "./");
    const char *in_course = PATH_OF(".ordem/course/%s", from_top); /* a link in a page of course/docs */
    const char *in_sources = has_path(files, in_course) ? in_course : PATH_OF(".ordem/%s", from_top);
    const char *inner = has_path(files, path) ? path : in_sources;
    path_format(found, "%s%s%s", top, inner, anchor);
    return has_path(files, inner);
}

/* Appends the page with each [title](target) adjusted, or reduced to its title if the target is missing. */
static void add_with_links(struct buffer *out, const struct bundle *files, const char *top, const char *page)
{
    for (const char *middle; (middle = strstr(page, "](")) != nullptr;) {
        const char *start = memrchr(page, '[', (size_t)(middle - page));
        const char *target = middle + strlen("](");
        size_t length = strcspn(target, ") \n\"'");
        char found[PATH_MAX];
        if (start == nullptr || target[length] != ')') {
            buffer_add(out, page, (size_t)(target - page));
            page = target;
            continue;
        }
        if (find_target(files, top, PATH_OF("%.*s", (int)length, target), found)) {
            buffer_add_format(out, "%.*s%s)", (int)(target - page), page, found);
        } else {
            buffer_add(out, page, (size_t)(start - page));
            buffer_add(out, start + 1, (size_t)(middle - start - 1));
        }
        page = target + length + 1;
    }
    buffer_add_string(out, page);
}

/* Finds the next "build/lab try TASK" or "build/lab run TASK", except for those in course/examples. */
static const char *find_command(const char *page)
{
    for (; (page = strstr(page, "build/lab ")) != nullptr; page++) {
        struct text rest = text_of(page + strlen("build/lab "));
        if (text_skip(&rest, "try ") || (text_skip(&rest, "run ") && !text_skip(&rest, "course/") &&
                                         !text_skip(&rest, "parte") && !text_skip(&rest, "paxos "))) {
            return page;
        }
    }
    return nullptr;
}

/* The handout's script knows its task, so "build/lab try TASK" becomes "./lab try". A file of another
 * exercise, or in a language that the handout lacks, becomes the handout's skeleton. */
static void add_with_commands(struct buffer *out, const struct grading *grading, const char *page)
{
    for (const char *found; (found = find_command(page)) != nullptr;) {
        const char *verb = found + strlen("build/lab ");
        const char *task = verb + strlen("try ");
        buffer_add_format(out, "%.*s./lab %.3s", (int)(found - page), page, verb);
        page = task + strcspn(task, " `\n");
        const char *name = PATH_OF("%.*s", (int)(page - task), task);
        bool is_other = strcmp(path_name(name), grading->task.name) != 0 && exercise_exists(name);

        size_t length = page[0] == ' ' ? 1 + strcspn(page + 1, " `\n") : 0;
        enum language language = language_of(PATH_OF("%.*s", (int)length, page));
        if (language != LANGUAGE_UNKNOWN && (is_other || !handout_has_language(grading, language))) {
            buffer_add_format(out, " %s", skeleton_name(grading, first_language(grading)));
            page += length;
        }
    }
    buffer_add_string(out, page);
}

/* The beginning of the paragraph that contains `at`. */
static const char *find_paragraph(const char *page, const char *at)
{
    while (at > page && strncmp(at - 1, "\n\n", 2) != 0) {
        at--;
    }
    return at;
}

/* Leaves out each block of commands that needs Ordem's own folder, with the paragraph that introduces it. */
static void add_without_foreign_commands(struct buffer *out, const char *page)
{
    static const char opening[] = ":\n\n```sh\n";
    static const char closing[] = "\n```\n";
    static const char foreign[] = "\nbuild/lab ";

    for (const char *block;
         (block = strstr(page, opening)) != nullptr && strstr(block, closing) != nullptr;) {
        const char *end = strstr(block, closing) + strlen(closing);
        bool is_foreign = memmem(block, (size_t)(end - block), foreign, strlen(foreign)) != nullptr;
        const char *kept_end = is_foreign ? find_paragraph(page, block) : end;
        buffer_add(out, page, (size_t)(kept_end - page));
        page = end;
    }
    buffer_add_string(out, page);
}

/* A line "<!-- handouts: raft consensus -->" keeps the following lines from the handouts of all other tasks.
 * "<!-- handouts: all -->" ends that passage. */
static void add_own_passages(struct buffer *out, const struct task *task, const char *page)
{
    bool is_kept = true;

    for (struct text rest = text_of(page); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        if (text_skip(&line, "<!-- handouts: ")) {
            const char *tasks = STRING_OF("%.*s", (int)line.length, line.bytes);
            is_kept = text_is_one_of(text_of("all"), tasks) || text_is_one_of(text_of(task->name), tasks);
        } else if (is_kept) {
            buffer_add_text(out, line);
            buffer_add_char(out, '\n');
        }
    }
}

static void add_page(struct bundle *out, const struct grading *grading, const char *text, const char *path)
{
    /* A handout has its skeletons in place, and its README.md lists them. */
    static const struct replacement phrases[] = {
        {"[All exercises", "[How to run it"},
        {"[Todos os exercícios", "[Como executar"},
        {"Copy the file for your language from [`skeleton/`](skeleton/)",
         "Complete [the file for your language](../README.md)"},
        {"Copie de [`skeleton/`](skeleton/) o arquivo da sua linguagem",
         "Complete [o arquivo da sua linguagem](../README.pt-BR.md)"},
        {"[`skeleton/`]", "[`./`]"}};
    struct buffer passages = {};
    struct buffer with_phrases = {};
    struct buffer with_commands = {};
    struct buffer runnable = {};
    struct buffer with_links = {};

    add_own_passages(&passages, &grading->task, text);
    add_replaced(&with_phrases, buffer_text(&passages), phrases, COUNT_OF(phrases));
    add_with_commands(&with_commands, grading, buffer_string(&with_phrases));
    add_without_foreign_commands(&runnable, buffer_string(&with_commands));
    add_with_links(&with_links, out, strchr(path, '/') != nullptr ? "../" : "", buffer_string(&runnable));
    bundle_add(out, path, text_of(buffer_string(&with_links)));
    buffer_free(&passages);
    buffer_free(&with_phrases);
    buffer_free(&with_commands);
    buffer_free(&runnable);
    buffer_free(&with_links);
}

void handout_add_pages(struct bundle *out, const struct grading *grading, const char *source,
                       const char *name)
{
    char *english = utf8_from_file(PATH_OF("%s.md", source));
    char *portuguese = utf8_from_file(PATH_OF("%s.pt-BR.md", source));
    const char *fallback = english != nullptr ? english : portuguese; /* a teacher may write only one page */

    if (fallback == nullptr) {
        fallback = STRING_KEPT("# %s\n", grading->task.name);
    }
    add_page(out, grading, fallback, PATH_OF("%s.md", name));
    add_page(out, grading, portuguese != nullptr ? portuguese : fallback, PATH_OF("%s.pt-BR.md", name));
    free(english);
    free(portuguese);
}

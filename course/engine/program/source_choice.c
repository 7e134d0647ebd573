#include "course/engine/program/source_choice.h"

#include "common/memory.h"
#include "common/system/path.h"
#include "course/engine/base/symbol.h"

#include <ctype.h>

#define ASIDE_FOLDERS   "target build out bin runs test tests node_modules __pycache__ __MACOSX venv"
#define GENERATIONS_MAX 32 /* of classes below Node */
#define C_HANDLERS      "on_start on_request on_message on_timer"

/* ---- paths ---- */

/* With its last slash; empty for a path without one. */
static struct text folder_of(const char *path)
{
    return (struct text){path, (size_t)(path_name(path) - path)};
}

/* The first name of a path, without its ending. */
static struct text stem_of(const char *path)
{
    return (struct text){path, strcspn(path, "./")};
}

static struct text parent_of(struct text folder)
{
    const char *slash =
        folder.length > 0 ? text_find_last((struct text){folder.bytes, folder.length - 1}, '/') : nullptr;

    return (struct text){folder.bytes, slash != nullptr ? (size_t)(slash + 1 - folder.bytes) : 0};
}

/* The rest of the path, or nullptr if it is not below the folder. */
static const char *path_below(struct text folder, const char *path)
{
    return strncmp(path, folder.bytes, folder.length) == 0 ? path + folder.length : nullptr;
}

/* The deepest folder that holds both. */
static struct text common_folder(struct text folder, const char *path)
{
    while (path_below(folder, path) == nullptr) {
        folder = parent_of(folder);
    }
    return folder;
}

/* True if `a` lies nearer to `user` than `b` does. */
static bool is_nearer(const struct source *user, const struct source *a, const struct source *b)
{
    size_t shared_with_a = common_folder(folder_of(user->path), a->path).length;
    size_t shared_with_b = common_folder(folder_of(user->path), b->path).length;

    if (shared_with_a != shared_with_b) {
        return shared_with_a > shared_with_b;
    }
    return folder_of(a->path).length < folder_of(b->path).length;
}

bool source_folder_is_aside(struct text name)
{
    return text_is_one_of(name, ASIDE_FOLDERS);
}

/* Takes the next word of a name such as "test_mutex" or "MutexTest", or one other character. */
static struct text take_name_word(struct text *rest)
{
    size_t length = 1;

    while (isalpha((unsigned char)rest->bytes[0]) && length < rest->length &&
           islower((unsigned char)rest->bytes[length])) {
        length++;
    }
    struct text word = {rest->bytes, length};
    *rest = (struct text){rest->bytes + length, rest->length - length};
    return word;
}

bool source_path_is_aside(const char *path)
{
    for (struct text folders = folder_of(path); folders.length > 0;) {
        if (source_folder_is_aside(text_take(&folders, '/'))) {
            return true;
        }
    }
    for (struct text name = text_of(path_name(path)); name.length > 0;) {
        if (text_is_one_of(take_name_word(&name), "test tests teste testes Test Tests Teste Testes")) {
            return true;
        }
    }
    return false;
}

/* ---- the main file ---- */

void source_pool_add(struct source_pool *pool, struct source *source)
{
    pool->items = memory_grow(pool->items, &pool->capacity, pool->count + 1, sizeof(struct source *));
    pool->items[pool->count++] = source;
}

/* True if the code of `user` can name the classes of `other`. */
static bool can_see(const struct source *user, const struct source *other)
{
    if (user->language != other->language) {
        return false;
    }
    if (user->language == LANGUAGE_JAVA) {
        return text_equal(user->package, other->package) || source_has_word(user, other->package);
    }
    struct text module = stem_of(path_name(other->path));
    return user == other || text_is_one_of(module, "__init__ index") || source_has_word(user, module);
}

/* A file of JavaScript may export a class under any name. That name is mostly the file's. */
static bool names_class(struct text parents, const struct source *owner, const struct definition *class)
{
    struct text module = stem_of(path_name(owner->path));

    for (struct text word; (word = source_take_identifier(&parents, "")).length > 0;) {
        bool names_file = owner->language == LANGUAGE_JAVASCRIPT && !text_is(word, "ordem") &&
                          text_is_caseless(word, STRING_OF("%.*s", (int)module.length, module.bytes));
        if (names_file || text_equal(word, class->name)) {
            return true;
        }
    }
    return false;
}

/* True if a class of that name lies nearer to the heir. The one in `owner` is then another version. */
static bool is_hidden(const struct source_pool *pool, const struct source *user,
                      const struct definition *heir, const struct source *owner, struct text name)
{
    for (size_t i = 0; owner != user && i < pool->count; i++) {
        const struct source *other = pool->items[i];
        const struct definition *rival = source_find_definition(other, name);
        bool is_rival = rival != nullptr && rival != heir && other != owner && can_see(user, other);
        if (is_rival && (other == user || is_nearer(user, other, owner))) {
            return true;
        }
    }
    return false;
}

/* Marks the class as a node, and all classes that are derived from it. */
static void mark_node(struct source_pool *pool, const struct source *owner, struct definition *class,
                      int generation)
{
    bool is_complete =
        source_has_word(owner, text_of("on_message")) || source_has_word(owner, text_of("onMessage"));

    if (class->is_node || generation == GENERATIONS_MAX) {
        return;
    }
    class->is_node = true;
    for (size_t i = 0; i < pool->count; i++) {
        struct source *user = pool->items[i];
        for (size_t d = 0; d < user->definition_count; d++) {
            struct definition *heir = &user->definitions[d];
            if (heir == class || !names_class(heir->parents, owner, class) || !can_see(user, owner) ||
                is_hidden(pool, user, heir, owner, class->name)) {
                continue;
            }
            bool is_test_of_class = user->is_aside && !owner->is_aside && is_complete;
            class->is_extended |= !is_test_of_class;
            mark_node(pool, user, heir, generation + 1);
        }
    }
}

static bool defines(const struct source *source, const char *name)
{
    return source_find_definition(source, text_of(name)) != nullptr;
}

/* If the handlers of a node in C are in several files, the one with on_message is the main file. */
static bool is_main_in_c(const struct source_pool *pool, const struct source *source)
{
    if (defines(source, "on_message") || !source_defines_node(source)) {
        return source_defines_node(source);
    }
    for (size_t i = 0; i < pool->count; i++) {
        const struct source *other = pool->items[i];
        bool is_beside = text_equal(folder_of(other->path), folder_of(source->path));
        if (is_beside && defines(other, "on_message") && !defines(other, "on_request")) {
            return false;
        }
    }
    return true;
}

static bool has_last_heir(const struct source *source)
{
    for (size_t d = 0; d < source->definition_count; d++) {
        const struct definition *class = &source->definitions[d];
        if (class->is_node && !class->is_extended && !class->is_abstract) {
            return true;
        }
    }
    return false;
}

void source_pool_find_nodes(struct source_pool *pool)
{
    for (size_t i = 0; i < pool->count; i++) {
        struct source *source = pool->items[i];
        for (size_t d = 0; d < source->definition_count; d++) {
            if (source_text_has_word(source->definitions[d].parents, text_of("Node"))) {
                mark_node(pool, source, &source->definitions[d], 0);
            }
        }
    }
    for (size_t i = 0; i < pool->count; i++) {
        struct source *source = pool->items[i];
        source->is_main = source->language == LANGUAGE_C ? is_main_in_c(pool, source) : has_last_heir(source);
    }
}

/* ---- the files that a file uses ---- */

struct chooser {
    struct source_choice *choice;
    struct source_pool *pool;
    const struct source *main;
    struct text top; /* the folder that the build folder stands for */
};

void source_choice_add(struct source_choice *choice, const struct source *source)
{
    for (size_t i = 0; i < choice->count; i++) {
        if (choice->items[i].source == source) {
            return;
        }
    }
    if (choice->count == SOLUTION_FILES_MAX) {
        choice->is_full = true;
    } else {
        choice->items[choice->count++].source = source;
    }
}

/* The folder is `top`, followed by `more`. */
static void look_into(struct chooser *chooser, struct text top, struct text more, bool is_deep)
{
    const char *folder = PATH_OF("%.*s%.*s%s", (int)top.length, top.bytes, (int)more.length, more.bytes,
                                 more.length > 0 ? "/" : "");

    if (chooser->pool->add_folder != nullptr) {
        chooser->pool->add_folder(chooser->pool, folder, is_deep);
    }
}

/* Python finds a module or a package beside the main file. */
static void add_module(struct chooser *chooser, struct text name)
{
    look_into(chooser, chooser->top, name, true);
    for (size_t i = 0; i < chooser->pool->count; i++) {
        const struct source *source = chooser->pool->items[i];
        const char *path = path_below(chooser->top, source->path);
        if (source->language == LANGUAGE_PYTHON && path != nullptr && text_equal(stem_of(path), name)) {
            source_choice_add(chooser->choice, source);
        }
    }
}

static void add_modules(struct chooser *chooser, const struct source *user)
{
    for (struct text code = buffer_text(&user->code); code.length > 0;) {
        struct text line = text_take(&code, '\n');
        if (!text_contains(line, text_of("import")) && !text_contains(line, text_of("sys.path"))) {
            continue;
        }
        for (struct text word; (word = source_take_identifier(&line, "")).length > 0;) {
            if (!text_is(word, "ordem")) {
                add_module(chooser, word);
            }
        }
    }
}

/* JavaScript and C name a file by its path. JavaScript may leave out the ending, or name a folder. */
static void add_path(struct chooser *chooser, const struct source *user, struct text relative)
{
    struct text folder = folder_of(user->path);
    bool leads_up = false;

    text_skip(&relative, "./");
    while (text_skip(&relative, "../")) {
        leads_up = true;
        folder = parent_of(folder);
    }
    const char *wanted =
        PATH_OF("%.*s%.*s", (int)folder.length, folder.bytes, (int)relative.length, relative.bytes);
    look_into(chooser, folder_of(wanted), text_of(""), false);
    look_into(chooser, folder, relative, false);
    for (size_t i = 0; i < chooser->pool->count; i++) {
        const struct source *source = chooser->pool->items[i];
        const char *ending = path_below(text_of(wanted), source->path);
        bool is_named = ending != nullptr &&
                        (ending[0] == '\0' || text_is_one_of(text_of(ending), ".js .cjs .mjs /index.js"));
        if (is_named && source->language == user->language) {
            source_choice_add(chooser->choice, source);
            if (leads_up) {
                chooser->top = common_folder(chooser->top, source->path);
            }
        }
    }
}

static void add_paths(struct chooser *chooser, const struct source *user)
{
    struct text code = buffer_text(&user->code);

    for (struct text string; (string = source_take_string(&code)).bytes != nullptr;) {
        bool may_be_path = text_contains(string, text_of(user->language == LANGUAGE_C ? ".h" : "./"));
        if (may_be_path) {
            add_path(chooser, user, string);
        }
    }
}

/* The folder of a package, below the top of the sources: "br/tp" for "br.tp". */
static struct text package_folder(struct text package)
{
    char folder[PATH_MAX];

    text_copy(folder, sizeof folder, package);
    for (char *point; (point = strchr(folder, '.')) != nullptr;) {
        *point = '/';
    }
    return symbol_text(symbol_of_string(folder));
}

/* The packages that a file of Java names lie in folders beside that of its own package. */
static void look_into_packages(struct chooser *chooser, const struct source *user)
{
    struct text top = folder_of(user->path);
    struct text code = buffer_text(&user->code);

    for (struct text package = user->package; package.length > 0; text_take(&package, '.')) {
        top = parent_of(top);
    }
    for (struct text name; (name = source_take_identifier(&code, ".")).length > 0;) {
        /* Any part before a class or a star may end a package: a package's name may have capitals, too. */
        for (size_t at = 1; at < name.length; at++) {
            bool may_end_package = name.bytes[at] == '.' &&
                                   (at + 1 == name.length || isupper((unsigned char)name.bytes[at + 1]));
            if (may_end_package) {
                look_into(chooser, top, package_folder((struct text){name.bytes, at}), false);
            }
        }
    }
}

static bool is_defined(const struct source_choice *choice, struct text name)
{
    for (size_t i = 0; i < choice->count; i++) {
        const struct definition *definition = source_find_definition(choice->items[i].source, name);
        if (definition != nullptr && !definition->is_inner) {
            return true;
        }
    }
    return false;
}

/* True if `user` needs a class, a function or a variable of this name from another file. */
static bool needs(const struct source *user, struct text name)
{
    if (source_find_definition(user, name) != nullptr) {
        return false;
    }
    if (user->language == LANGUAGE_JAVA) {
        return source_has_word(user, name);
    }
    for (size_t d = 0; d < user->definition_count; d++) {
        if (text_equal(user->definitions[d].name, name)) {
            return true;
        }
    }
    return false;
}

/* Returns a definition of `other` that `user` needs, or nullptr. A file that repeats a class or a handler of
 * the solution is another version of a chosen file, and offers nothing. */
static const struct definition *find_offer(const struct chooser *chooser, const struct source *user,
                                           const struct source *other)
{
    bool is_java = user->language == LANGUAGE_JAVA;
    bool is_beside = text_equal(folder_of(other->path), folder_of(chooser->main->path));
    const struct definition *offer = nullptr;

    if (other->language != user->language || (is_java ? !can_see(user, other) : defines(other, "main"))) {
        return nullptr;
    }
    for (size_t d = 0; d < other->definition_count; d++) {
        const struct definition *definition = &other->definitions[d];
        bool is_handler = !is_java && text_is_one_of(definition->name, C_HANDLERS);
        if (definition->is_inner || definition->is_declaration) {
            continue;
        }
        if (!is_defined(chooser->choice, definition->name)) {
            offer = (is_handler && is_beside) || needs(user, definition->name) ? definition : offer;
        } else if (is_java || is_handler) {
            return nullptr;
        }
    }
    return offer;
}

/* Of two files with the same definition, takes the nearer one, and then the one that is named after it. */
static void add_definitions(struct chooser *chooser, const struct source *user)
{
    const struct source *origin = user->language == LANGUAGE_C ? chooser->main : user; /* not a header */

    while (!chooser->choice->is_full) {
        const struct source *best = nullptr;
        for (size_t i = 0; i < chooser->pool->count; i++) {
            const struct source *other = chooser->pool->items[i];
            const struct definition *offer = find_offer(chooser, user, other);
            if (offer == nullptr) {
                continue;
            }
            bool has_its_name = text_equal(offer->name, stem_of(path_name(other->path)));
            if (best == nullptr || is_nearer(origin, other, best) ||
                (has_its_name && !is_nearer(origin, best, other))) {
                best = other;
            }
        }
        if (best == nullptr) {
            return;
        }
        source_choice_add(chooser->choice, best);
    }
}

static void add_used_files(struct chooser *chooser, const struct source *user)
{
    look_into(chooser, folder_of(user->path), text_of(""), false);
    if (user->language == LANGUAGE_PYTHON) {
        add_modules(chooser, user);
    } else if (user->language == LANGUAGE_JAVASCRIPT) {
        add_paths(chooser, user);
    } else if (user->language == LANGUAGE_JAVA) {
        look_into_packages(chooser, user);
        add_definitions(chooser, user);
    } else {
        add_paths(chooser, user);
        add_definitions(chooser, user);
    }
}

/* ---- the names of the copies ---- */

/* A public class must be in a file of its name, but a download may be called "Mutex (1).java". */
static const char *name_java_copy(const struct source *source)
{
    struct text folder = package_folder(source->package);
    struct text name = stem_of(path_name(source->path));

    for (size_t d = 0; d < source->definition_count; d++) {
        if (source->definitions[d].is_public && !source->definitions[d].is_inner) {
            name = source->definitions[d].name;
        }
    }
    return symbol_of_string(PATH_OF("%s%s%.*s.java", folder.bytes, folder.length > 0 ? "/" : "",
                                    (int)name.length, name.bytes))
        ->string;
}

static const char *name_copy(const struct chooser *chooser, const struct source *source)
{
    const char *below = path_below(chooser->top, source->path);

    if (source->language == LANGUAGE_JAVA) {
        return name_java_copy(source);
    }
    bool stays_inside = below != nullptr && strstr(below, "../") == nullptr;
    char *name = PATH_OF("%s", stays_inside ? below : path_name(source->path));

    /* An #include spells the name of a header as it is. */
    bool is_header = text_is_caseless(text_of(strrchr(name, '.')), ".h");
    return symbol_of_string(is_header ? name : language_lower_ending(name))->string;
}

void source_choice_complete(struct source_choice *choice, struct source_pool *pool)
{
    const struct source *main = choice->items[0].source;
    struct chooser chooser = {choice, pool, main, folder_of(main->path)};

    for (size_t i = 0; i < choice->count; i++) { /* the count grows */
        add_used_files(&chooser, choice->items[i].source);
    }
    for (size_t i = 0; i < choice->count; i++) {
        choice->items[i].name = name_copy(&chooser, choice->items[i].source);
    }
}

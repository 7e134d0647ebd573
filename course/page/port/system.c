/* system.h, cache.h and the files of common/, in a browser. A folder exists as long as it has a file. */
#include "course/engine/system/system.h"

#include "course/engine/base/symbol.h"
#include "course/engine/system/cache.h"
#include "course/page/port/imports.h"
#include "lab/base/processors.h"
#include "lab/base/subprocess.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

/* ---- files ---- */

bool system_is_file(const char *path)
{
    return page_is_file(path);
}

bool system_is_folder(const char *path)
{
    return page_list(path) > 0;
}

bool system_is_link(const char *)
{
    return false;
}

bool system_is_writable(const char *)
{
    return true;
}

/* The working directory is the root, and no path has "..". */
bool system_resolve(const char *path, char resolved[PATH_MAX])
{
    struct buffer absolute = {};

    for (struct text rest = text_of(path); rest.length > 0;) {
        struct text name = text_take(&rest, '/');
        if (name.length > 0 && !text_is(name, ".")) {
            buffer_add_char(&absolute, '/');
            buffer_add_text(&absolute, name);
        }
    }
    path_format(resolved, "%s", absolute.length > 0 ? buffer_string(&absolute) : "/");
    buffer_free(&absolute);
    return system_is_file(resolved) || system_is_folder(resolved);
}

void system_list(const char *folder, struct arguments *names)
{
    struct buffer lines = {};

    page_add_result(&lines, page_list(folder));
    for (struct text rest = buffer_text(&lines); rest.length > 0;) {
        arguments_add(names, LIST_OF(symbol_of(text_take(&rest, '\n'))->string));
    }
    buffer_free(&lines);
}

int file_read(const char *path, size_t most, struct buffer *out)
{
    FILE *file = fopen(path, "rb");

    buffer_clear(out);
    if (file == nullptr) {
        return errno;
    }
    size_t length = 0;
    while (out->length <= most && (length = fread(buffer_reserve(out, BUFSIZ), 1, BUFSIZ, file)) > 0) {
        out->length += length;
    }
    fclose(file);
    if (out->length > most) {
        buffer_clear(out);
        return EFBIG;
    }
    return 0;
}

int file_replace(const char *path, struct text content, unsigned)
{
    FILE *file = fopen(path, "wb");

    if (file == nullptr) {
        return errno;
    }
    fwrite(content.bytes, 1, content.length, file);
    return fclose(file) == 0 ? 0 : errno;
}

int directory_make(const char *, const char *, struct error *)
{
    return 0;
}

int directory_remove(const char *path, struct error *)
{
    page_remove(path);
    return 0;
}

/* ---- the cache ---- */

const char *cache_folder(uint64_t key)
{
    return symbol_of_string(PATH_OF("/cache/%016" PRIx64, key))->string;
}

/* The page compiles nothing, so a folder is not worth keeping. */
bool cache_enter(struct cache_entry *entry, const char *folder, uint64_t version)
{
    *entry = (struct cache_entry){folder, version};
    page_remove(folder);
    return false;
}

void cache_leave(struct cache_entry *, bool)
{
}

/* ---- programs ---- */

bool system_is_program(const char *)
{
    return false;
}

bool system_has_command(const char *name)
{
    return text_is_one_of(text_of(name), "python3 node");
}

const char *system_program_name(void)
{
    return "lab";
}

/* The engine finds /exercises and /locale from here. */
bool system_program_path(char path[PATH_MAX])
{
    path_format(path, "/bin/lab");
    return true;
}

const char *system_signal_name(int)
{
    return "";
}

int subprocess_run(const struct subprocess *)
{
    return -ENOENT;
}

int processors_available(int most)
{
    int count = page_count_processors();

    return count < most ? count : most;
}

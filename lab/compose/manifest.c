#include "lab/compose/manifest.h"

#include "common/config.h"
#include "common/log/group_folder.h"
#include "common/memory.h"
#include "common/system/file.h"
#include "lab/compose/group_log.h"
#include "lab/plan/run_programs.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>

#define MEMBERS_FILE "members"
#define SOURCES_FILE "sources"
#define FILE_MAX     (1024 * 1024) /* bytes of a list, or of a source */

/* The file of members has one name on each line. A short program also accepts spaces in its MEMBERS. */
#define SEPARATORS ", \n"

int manifest_write(const char *folder, const struct arguments *members, struct error *error)
{
    struct buffer names = {};
    struct buffer checksums = {};

    for (size_t i = 0; i < members->count; i++) {
        buffer_add_format(&names, "%s\n", members->items[i]);
    }
    file_read(config_text("LAB_SOURCES", ""), FILE_MAX, &checksums); /* empty outside an image */

    int number = file_replace(PATH_OF("%s/" MEMBERS_FILE, folder), buffer_text(&names), 0644);
    if (number == 0) {
        number = file_replace(PATH_OF("%s/" SOURCES_FILE, folder), buffer_text(&checksums), 0644);
    }
    buffer_free(&names);
    buffer_free(&checksums);
    if (number != 0) {
        return error_set_errno(error, ERROR_FILE, number, "LAB_GROUP_DIR %.200s cannot be used", folder);
    }
    return 0;
}

static void add_names(struct arguments *names, struct text list)
{
    char *copy = memory_copy_text(list.bytes, list.length);
    char *rest;

    for (char *name = strtok_r(copy, SEPARATORS, &rest); name != nullptr;
         name = strtok_r(nullptr, SEPARATORS, &rest)) {
        arguments_add(names, LIST_OF(name));
    }
    free(copy);
}

void manifest_read_members(const char *folder, struct arguments *members)
{
    struct buffer names = {};

    file_read(PATH_OF("%s/" MEMBERS_FILE, folder), FILE_MAX, &names);
    add_names(members, buffer_text(&names));
    buffer_free(&names);
}

/* ---- what the nodes say of themselves ---- */

/* Returns the value of a variable in the lock file of that member. It lies in `content`, and may be empty. */
static struct text read_variable(const char *folder, const char *member, const char *name,
                                 struct buffer *content)
{
    buffer_clear(content);
    file_read(PATH_OF("%s/%s" GROUP_LOCK_ENDING, folder, member), FILE_MAX, content);
    for (struct text rest = buffer_text(content); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        if (text_is(text_take(&line, '='), name)) {
            return line;
        }
    }
    return text_of("");
}

void manifest_read_nodes(const char *folder, struct arguments *nodes)
{
    struct arguments running = {};
    struct buffer content = {};

    group_list_running(folder, &running);
    for (size_t i = 0; i < running.count && nodes->count == 0; i++) {
        add_names(nodes, read_variable(folder, running.items[i], "MEMBERS", &content));
    }
    buffer_free(&content);
    arguments_free(&running);
}

static bool are_equal(const struct arguments *one, const struct arguments *other)
{
    for (size_t i = 0; one->count == other->count && i < one->count; i++) {
        if (strcmp(one->items[i], other->items[i]) != 0) {
            return false;
        }
    }
    return one->count == other->count;
}

bool manifest_has_other_nodes(const char *folder, const struct arguments *nodes)
{
    struct arguments running = {};
    struct buffer content = {};
    bool has_list = false;
    bool has_same_list = false;

    group_list_running(folder, &running);
    for (size_t i = 0; i < running.count && !has_same_list; i++) {
        struct arguments listed = {};
        add_names(&listed, read_variable(folder, running.items[i], "MEMBERS", &content));
        has_list |= listed.count > 0;
        has_same_list = are_equal(&listed, nodes);
        arguments_free(&listed);
    }
    buffer_free(&content);
    arguments_free(&running);
    return has_list && !has_same_list;
}

const char *manifest_find_target(const char *folder, const struct part_plan *plan, const char *node,
                                 char room[PATH_MAX])
{
    struct buffer content = {};

    if (plan->users == USERS_TYPE) {
        return path_format(room, "%s/%s.fifo", folder, node);
    }
    text_copy(room, PATH_MAX, read_variable(folder, node, "TARGET", &content));
    buffer_free(&content);
    return room[0] != '\0' ? room : nullptr;
}

/* ---- the sources ---- */

static bool has_checksum(const char *path, struct text checksum)
{
    unsigned char hash[SHA256_DIGEST_LENGTH];
    char digits[2 * sizeof hash + 1];
    struct buffer content = {};

    file_read(path, FILE_MAX, &content);
    SHA256((const unsigned char *)buffer_string(&content), content.length, hash);
    buffer_free(&content);
    for (size_t i = 0; i < sizeof hash; i++) {
        snprintf(digits + 2 * i, sizeof "00", "%02x", hash[i]);
    }
    return text_is(checksum, digits);
}

void manifest_find_edit(const char *folder, struct buffer *name)
{
    struct buffer list = {};
    char clone[PATH_MAX];

    if (!run_find_sources(clone, sizeof clone)) {
        return;
    }
    file_read(PATH_OF("%s/" SOURCES_FILE, folder), FILE_MAX, &list);
    for (struct text rest = buffer_text(&list); rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        struct text checksum = text_take(&line, ' ');
        struct text source = text_trim(line);
        if (!has_checksum(PATH_OF("%s/%.*s", clone, (int)source.length, source.bytes), checksum)) {
            buffer_add_text(name, source);
            break;
        }
    }
    buffer_free(&list);
}

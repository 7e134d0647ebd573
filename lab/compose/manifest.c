#include "lab/compose/manifest.h"

#include "common/config.h"
#include "common/system/file.h"
#include "lab/plan/run_programs.h"

#include <openssl/sha.h>
#include <stdio.h>

#define MEMBERS_FILE "members"
#define SOURCES_FILE "sources"
#define FILE_MAX     (1024 * 1024) /* bytes of a list, or of a source */

int manifest_write(const char *folder, const struct arguments *members, struct error *error)
{
    struct buffer names = {0};
    struct buffer checksums = {0};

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

void manifest_read_members(const char *folder, struct arguments *members)
{
    struct buffer names = {0};

    file_read(PATH_OF("%s/" MEMBERS_FILE, folder), FILE_MAX, &names);
    for (struct text rest = buffer_text(&names); rest.length > 0;) {
        struct text name = text_take(&rest, '\n');
        arguments_add(members, LIST_OF(STRING_OF("%.*s", (int)name.length, name.bytes)));
    }
    buffer_free(&names);
}

static bool has_checksum(const char *path, struct text checksum)
{
    unsigned char hash[SHA256_DIGEST_LENGTH];
    char digits[2 * sizeof hash + 1];
    struct buffer content = {0};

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
    struct buffer list = {0};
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

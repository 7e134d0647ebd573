#include "course/grade/base/bundle.h"

#include "common/memory.h"
#include "course/grade/base/files.h"
#include "lab/base/encoding.h"

#include <archive.h>
#include <archive_entry.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#define MIB        ((size_t)1024 * 1024)
#define PLAIN_MAX  (4 * MIB)    /* bytes of a file that is not an archive */
#define BUNDLE_MAX (1024 * MIB) /* bytes of all files together: a small archive can unpack to any size */
#define FILES_MAX  100000

#define COMPRESSED_FILES "*.gz *.xz *.bz2 *.zst"
#define UNKNOWN_ARCHIVES "*.zipx *.lz *.lz4 *.lzma *.lzh *.z *.br *.arj *.ace *.cab *.sit *.sitx *.iso *.dmg"

/* ---- names ---- */

size_t path_without_archive(const char *name)
{
    static const char *const extensions[] = {".zip",     ".rar",     ".7z",  ".tar.gz", ".tar.xz",
                                             ".tar.bz2", ".tar.zst", ".tar", ".tgz",    ".txz",
                                             ".gz",      ".xz",      ".bz2", ".zst"};
    size_t length = strlen(name);

    for (size_t i = 0; i < COUNT_OF(extensions); i++) {
        size_t end = strlen(extensions[i]);
        if (length > end && strcasecmp(name + length - end, extensions[i]) == 0) {
            return length - end;
        }
    }
    return length;
}

bool path_is_archive(const char *path)
{
    return path[path_without_archive(path)] != '\0';
}

static bool is_hidden(const char *path)
{
    for (struct text rest = text_of(path); rest.length > 0;) {
        struct text name = text_take(&rest, '/');
        bool has_leading_dot = name.length > 0 && name.bytes[0] == '.' && !text_is_one_of(name, ". ..");
        if (has_leading_dot || text_is(name, "__MACOSX")) {
            return true;
        }
    }
    return false;
}

/* ---- reading ---- */

struct bundle_file *bundle_add(struct bundle *bundle, const char *path, struct text bytes)
{
    struct bundle_file *file = memory_add(bundle->files, bundle->count, bundle->capacity);

    *file = (struct bundle_file){.path = utf8_from(text_of(path))};
    if (bytes.bytes != nullptr) {
        file->bytes = (struct text){memory_copy_text(bytes.bytes, bytes.length), bytes.length};
    }
    return file;
}

/* The most bytes that may still be read from this file. */
static size_t size_limit_for(const struct bundle *bundle, const char *path)
{
    if (bundle->bytes_read >= BUNDLE_MAX) {
        return 0;
    }
    size_t left = BUNDLE_MAX - bundle->bytes_read;
    bool may_be_large = bundle->keeps_large_files || path_is_archive(path);
    return may_be_large ? left : MIN(left, PLAIN_MAX);
}

/* Reads the archive's current entry into `bytes`. Returns an absent text if it is damaged or too large. */
static struct text read_entry(struct archive *archive, size_t most, struct buffer *bytes)
{
    buffer_clear(bytes);
    while (bytes->length < most) {
        la_ssize_t length = archive_read_data(archive, buffer_reserve(bytes, MIB), MIB);
        if (length == 0) {
            return buffer_text(bytes);
        }
        if (length < 0) {
            break;
        }
        bytes->length += (size_t)length;
    }
    return text_of(nullptr);
}

/* libarchive has the same error code for a damaged archive and for a method that it lacks. */
static bool lacks_method(struct archive *archive)
{
    const char *message = archive_error_string(archive);

    return message != nullptr && path_matches(message, "*support* *passphrase* *encrypt*");
}

static struct archive *new_reader(const char *path)
{
    struct archive *archive = archive_read_new();

    archive_read_support_filter_gzip(archive);
    archive_read_support_filter_bzip2(archive);
    archive_read_support_filter_xz(archive);
    archive_read_support_filter_zstd(archive);
    archive_read_support_format_zip(archive);
    archive_read_support_format_tar(archive);
    archive_read_support_format_rar(archive);
    archive_read_support_format_rar5(archive);
    archive_read_support_format_7zip(archive);
    if (path_matches(path, COMPRESSED_FILES)) {
        archive_read_support_format_raw(archive);
    }
    return archive;
}

/* The only entry of order.c.gz is order.c. Some Windows programs write backslashes between folders. */
static void name_entry(char path[PATH_MAX], struct archive *archive, const char *outer, const char *name)
{
    if (archive_format(archive) == ARCHIVE_FORMAT_RAW) {
        path_format(path, "%s/%.*s", outer, (int)path_without_archive(basename(outer)), basename(outer));
    } else {
        path_format(path, "%s/%s", outer, name);
    }
    for (char *backslash; (backslash = strchr(path, '\\')) != nullptr;) {
        *backslash = '/';
    }
}

static void add_or_unpack(struct bundle *bundle, const struct bundle_file *file, unsigned depth);

/* Returns false if libarchive lacks a method that the list of entries needs. */
static bool unpack(struct bundle *bundle, const struct bundle_file *file, unsigned depth)
{
    struct archive *archive = new_reader(file->path);
    struct archive_entry *entry;
    struct buffer bytes = {};
    char path[PATH_MAX];
    int status = archive_read_open_memory(archive, file->bytes.bytes, file->bytes.length);

    while ((status == ARCHIVE_OK || status == ARCHIVE_WARN) && bundle->count < FILES_MAX) {
        status = archive_read_next_header(archive, &entry);
        if (status != ARCHIVE_OK && status != ARCHIVE_WARN) {
            bundle->is_damaged = bundle->is_damaged || status != ARCHIVE_EOF;
            break;
        }
        const char *name = archive_entry_pathname(entry);
        if (name == nullptr || is_hidden(name) || archive_entry_filetype(entry) == AE_IFDIR) {
            continue;
        }
        name_entry(path, archive, file->path, name);
        struct bundle_file inner = {.path = path, .origin = file->origin};
        if (archive_entry_filetype(entry) == AE_IFREG) {
            inner.bytes = read_entry(archive, size_limit_for(bundle, path), &bytes);
            inner.is_unsupported = inner.bytes.bytes == nullptr && lacks_method(archive);
            if (inner.bytes.bytes == nullptr && archive_errno(archive) != 0) {
                bundle->is_damaged = true;
            }
            bundle->bytes_read += bytes.length;
        }
        add_or_unpack(bundle, &inner, depth - 1);
    }
    bool is_supported = status == ARCHIVE_EOF || !lacks_method(archive);
    bundle->is_full = bundle->is_full || bundle->count >= FILES_MAX || bundle->bytes_read >= BUNDLE_MAX;
    buffer_free(&bytes);
    archive_read_free(archive);
    return is_supported;
}

/* Adds the entries of an archive, or else the file itself. */
static void add_or_unpack(struct bundle *bundle, const struct bundle_file *file, unsigned depth)
{
    size_t before = bundle->count;
    bool is_binary = file->bytes.length > 0 && memchr(file->bytes.bytes, '\0', file->bytes.length) != nullptr;
    bool is_unsupported = file->is_unsupported || (depth > 0 && path_matches(file->path, UNKNOWN_ARCHIVES));

    /* Any binary file may be an archive: students rename archives to get them past an upload form. */
    if (depth > 0 && is_binary && !unpack(bundle, file, depth)) {
        is_unsupported = true;
    }
    if (bundle->count == before || is_unsupported) {
        bool is_unread = is_unsupported || (depth > 0 && path_is_archive(file->path));
        struct bundle_file *added =
            bundle_add(bundle, file->path, is_unread ? text_of(nullptr) : file->bytes);
        added->origin = memory_copy_text(file->origin, strlen(file->origin));
        added->executable = file->executable;
        added->is_unsupported = is_unsupported;
    }
}

static int compare_entries(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static void read_from_disk(struct bundle *bundle, const FTSENT *entry, const char *path, unsigned depth)
{
    struct bundle_file file = {.path = (char *)path,
                               .origin = entry->fts_path,
                               .executable = (entry->fts_statp->st_mode & S_IXUSR) != 0,
                               .is_unsupported = entry->fts_info == FTS_DNR};
    size_t size = (size_t)entry->fts_statp->st_size;
    struct buffer bytes = {};

    if (entry->fts_info == FTS_F && size <= size_limit_for(bundle, path)) {
        file.is_unsupported = file_read(file.origin, size, &bytes) != 0;
        if (!file.is_unsupported) {
            file.bytes = (struct text){buffer_string(&bytes), bytes.length};
        }
        bundle->bytes_read += bytes.length;
    }
    bundle->is_full = bundle->is_full || size > BUNDLE_MAX;
    add_or_unpack(bundle, &file, depth);
    buffer_free(&bytes);
}

void bundle_read(struct bundle *bundle, const char *origin, const char *path, unsigned depth)
{
    FTS *tree = fts_open((char *[]){(char *)origin, nullptr}, FTS_PHYSICAL | FTS_NOCHDIR, compare_entries);

    if (tree == nullptr) {
        return;
    }
    for (FTSENT *entry; (entry = fts_read(tree)) != nullptr;) {
        bool is_folder = entry->fts_info == FTS_D || entry->fts_info == FTS_DP;
        if (entry->fts_level > 0 && is_hidden(entry->fts_name)) {
            fts_set(tree, entry, FTS_SKIP);
        } else if (!is_folder && entry->fts_info != FTS_NS) {
            read_from_disk(bundle, entry, PATH_OF("%s%s", path, entry->fts_path + strlen(origin)), depth);
        }
    }
    fts_close(tree);
}

/* ---- writing ---- */

int bundle_write_folder(const struct bundle *bundle, const char *folder, struct error *error)
{
    for (size_t i = 0; i < bundle->count; i++) {
        const char *path = PATH_OF("%s/%s", folder, bundle->files[i].path);
        if (path_write(path, bundle->files[i].bytes, error) != 0) {
            return ERROR_FILE;
        }
        if (bundle->files[i].executable) {
            chmod(path, 0755);
        }
    }
    return 0;
}

int bundle_write_zip(const struct bundle *bundle, const char *prefix, const char *zip, struct error *error)
{
    /* Date the files two days back. A zip file stores local times, and make warns if a time lies in the
     * future. */
    time_t modified = time(nullptr) - 2 * 24 * 3600;
    struct archive *archive = archive_write_new();
    bool is_written = archive_write_set_format_zip(archive) == ARCHIVE_OK &&
                      archive_write_open_filename(archive, zip) == ARCHIVE_OK;

    for (size_t i = 0; is_written && i < bundle->count; i++) {
        const struct bundle_file *file = &bundle->files[i];
        struct archive_entry *entry = archive_entry_new();
        archive_entry_copy_pathname(entry, PATH_OF("%s%s", prefix, file->path));
        archive_entry_set_mode(entry, AE_IFREG | (file->executable ? 0755 : 0644));
        archive_entry_set_size(entry, (la_int64_t)file->bytes.length);
        archive_entry_set_mtime(entry, modified, 0);
        is_written = archive_write_header(archive, entry) >= ARCHIVE_WARN &&
                     archive_write_data(archive, file->bytes.bytes, file->bytes.length) >= 0;
        archive_entry_free(entry);
    }
    int code = 0;
    if (!is_written || archive_write_close(archive) != ARCHIVE_OK) {
        code = error_set_errno(error, ERROR_FILE, archive_errno(archive), "%s cannot be written", zip);
    }
    archive_write_free(archive);
    return code;
}

void bundle_free(struct bundle *bundle)
{
    for (size_t i = 0; i < bundle->count; i++) {
        free(bundle->files[i].path);
        free((char *)bundle->files[i].bytes.bytes);
        free(bundle->files[i].origin);
    }
    free(bundle->files);
    *bundle = (struct bundle){};
}

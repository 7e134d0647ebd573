/* A bundle is a list of files in memory. It is read from folders and archives, and written as a folder or a
 * zip file.
 *
 * Archives are unpacked in memory, so their links and their paths with ".." do not reach the disk. */
#ifndef ORDEM_BUNDLE_H
#define ORDEM_BUNDLE_H

#include "common/base/error.h"
#include "common/system/file.h"

struct bundle_file {
    char *path;        /* inside the bundle, in UTF-8; an unpacked archive counts as a folder */
    struct text bytes; /* owned, followed by a NUL; `bytes.bytes` is nullptr if the file was not read */
    char *origin;      /* the path on disk of this file, or of its outermost archive; nullptr for none */
    bool executable;
    bool is_unsupported; /* not read because of this machine: an unknown format, a password, no permission */
};

struct bundle {
    struct bundle_file *files;
    size_t count, capacity;
    size_t bytes_read;
    bool keeps_large_files; /* set it to read files of more than 4 MiB that are not archives */
    bool is_damaged;        /* an archive could not be read to its end */
    bool is_full;           /* a limit was reached, so files may be missing */
};

/* Adds a copy of `bytes`. The result is valid until the next file is added. */
struct bundle_file *bundle_add(struct bundle *bundle, const char *path, struct text bytes);

/* Adds a file, or all files below a folder, as `path`. Unpacks archives up to `depth` levels. Skips hidden
 * files. Links, pipes, damaged archives and oversized files are listed without their bytes. */
void bundle_read(struct bundle *bundle, const char *origin, const char *path, unsigned depth);

/* Both return ERROR_FILE. In the zip file, every path starts with `prefix`. */
int bundle_write_folder(const struct bundle *bundle, const char *folder, struct error *error);
int bundle_write_zip(const struct bundle *bundle, const char *prefix, const char *zip, struct error *error);

void bundle_free(struct bundle *bundle);

/* The length of a file name without an archive's extension, such as .zip or .tar.gz. */
size_t path_without_archive(const char *name);
bool path_is_archive(const char *path);

#endif

/* Adds to a trace the files that a process finds at its restart. */
#include "lab/try/short/world.h"

#include "common/system/file.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILES_MAX   3     /* of more files, the trace has only the list */
#define BYTES_MAX   65536 /* the same for a larger file */
#define LINES_MAX   6     /* of a longer file, it has the last lines */
#define WHOLE_BYTES 420   /* in a larger file, a long line loses its middle */
#define COLUMNS     68
#define HEAP_BYTES  (64 * 1024 * 1024) /* a process allocates this near to the end of the engine's heap */

static uint64_t hashes[PROCESSES_MAX][FILES_MAX]; /* of each process's files at its last restart */

struct listing {
    char folder[PATH_MAX];
    struct dirent **entries;
    int count;
};

static int is_visible(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static void listing_read(struct listing *listing, unsigned process)
{
    process_folder(&world.processes[process], listing->folder);
    listing->entries = nullptr;
    listing->count = scandir(listing->folder, &listing->entries, is_visible, alphasort);
}

static void listing_free(struct listing *listing)
{
    for (int i = 0; i < listing->count; i++) {
        free(listing->entries[i]);
    }
    free(listing->entries);
}

void trace_list_files(unsigned process, struct buffer *out)
{
    struct listing listing;

    listing_read(&listing, process);
    for (int i = 0; i < listing.count; i++) {
        const char *name = listing.entries[i]->d_name;
        struct stat status = {};

        lstat(PATH_OF("%s/%s", listing.folder, name), &status);
        buffer_add_format(out, "%s%s", i > 0 ? ", " : "", name);
        if (S_ISREG(status.st_mode)) {
            unsigned long size = (unsigned long)status.st_size;
            buffer_add_format(out, ngettext(" (%lu byte)", " (%lu bytes)", size), size);
        }
    }
    listing_free(&listing);
}

/* ---- text files ---- */

static void show_row(char *row)
{
    for (char *tab = strchr(row, '\t'); tab != nullptr; tab = strchr(tab, '\t')) {
        *tab = ' ';
    }
    text_make_printable(row);
    TELL("", "  | %s", row);
}

static struct text take_columns(struct text *line, size_t columns)
{
    struct text taken = text_of_width(*line, columns);

    *line = (struct text){line->bytes + taken.length, line->length - taken.length};
    return taken;
}

/* A row that continues a line begins with "…". */
static void show_whole_line(struct text line)
{
    for (const char *mark = ""; line.length > 0; mark = "…") {
        struct text row = take_columns(&line, COLUMNS);

        show_row(STRING_OF("%s%.*s", mark, (int)row.length, row.bytes));
    }
}

static void show_ends_of_line(struct text line)
{
    const size_t end_columns = 16;
    struct text start = take_columns(&line, COLUMNS - end_columns);

    take_columns(&line, text_width(line) - end_columns);
    show_row(STRING_OF("%.*s…%.*s", (int)start.length, start.bytes, (int)line.length, line.bytes));
}

static size_t count_lines(struct text text)
{
    size_t count = 0;

    for (; text.length > 0; count++) {
        text_take(&text, '\n');
    }
    return count;
}

static void show_lines(struct text content)
{
    struct text rest = text_trim(content);
    size_t left = count_lines(rest);

    if (left > LINES_MAX) {
        TELL("", "  | …");
    }
    for (; left > LINES_MAX; left--) {
        text_take(&rest, '\n');
    }
    while (rest.length > 0) {
        struct text line = text_take(&rest, '\n');

        if (content.length > WHOLE_BYTES && text_width(line) > COLUMNS) {
            show_ends_of_line(line);
        } else {
            show_whole_line(line);
        }
    }
}

/* ---- any file ---- */

/* True if the bytes contain an address on the heap, as after fwrite of a struct with a pointer. */
static bool has_pointer(struct text content)
{
    const uintptr_t heap = (uintptr_t)sbrk(0);
    uintptr_t word;

    for (size_t i = 0; i + sizeof word <= content.length; i++) {
        memcpy(&word, content.bytes + i, sizeof word);
        if (word > heap - HEAP_BYTES && word < heap + HEAP_BYTES) {
            return true;
        }
    }
    return false;
}

static void show_file(const char *name, struct text content, bool is_only)
{
    if (text_is_utf8(content) && memchr(content.bytes, '\0', content.length) == nullptr) {
        if (!is_only) {
            show_row(STRING_OF("==> %s <==", name));
        }
        show_lines(content);
    } else if (has_pointer(content)) {
        show_row(STRING_OF(_("(%s contains a pointer, which is invalid after a restart)"), name));
    }
}

/* A process may restart many times. Its files are shown again only if they have changed. */
static bool has_changed(unsigned process, int file, struct text content)
{
    uint64_t earlier = hashes[process][file];

    hashes[process][file] = random_hash(content);
    return hashes[process][file] != earlier;
}

void trace_show_files(unsigned process)
{
    struct listing listing;
    struct buffer content = {};

    if (world.processes[process].incarnations == 1) {
        memset(hashes[process], 0, sizeof hashes[process]);
    }
    listing_read(&listing, process);
    for (int i = 0; i < listing.count && listing.count <= FILES_MAX; i++) {
        const char *name = listing.entries[i]->d_name;

        file_read_tail(PATH_OF("%s/%s", listing.folder, name), BYTES_MAX, &content);
        if (has_changed(process, i, buffer_text(&content)) && content.length > 0 &&
            content.length < BYTES_MAX) {
            show_file(name, buffer_text(&content), listing.count == 1);
        }
    }
    buffer_free(&content);
    listing_free(&listing);
}

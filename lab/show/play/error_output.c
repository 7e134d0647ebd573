#include "lab/show/play/error_output.h"

#include "common/memory.h"
#include "lab/judge/logs/screen_line.h"

#include <stdio.h>
#include <stdlib.h>

#define SHOWN_MAX 65536 /* bytes of one member in one call, so that a flood cannot block the prompt */

/* A full program also writes its log to standard error, and log_view.h shows those lines already. */
static bool is_log_line(const struct member *member, struct text line)
{
    return !member->group->plan->is_short && screen_line_find(line).bytes == line.bytes;
}

static void read_member(const struct member *member, off_t *read_to, struct buffer *lines)
{
    const size_t limit = lines->length + SHOWN_MAX;
    FILE *file = fopen(member->screen_path, "re");
    char *bytes = nullptr;
    size_t capacity = 0;
    ssize_t length;

    if (file == nullptr) {
        return;
    }
    fseeko(file, *read_to, SEEK_SET);
    while (lines->length < limit && (length = getline(&bytes, &capacity, file)) > 0) {
        bool is_whole = bytes[length - 1] == '\n';
        struct text line = {bytes, (size_t)length - is_whole};

        if (!is_whole && !member->group->plan->is_short) {
            break; /* it may be the start of a log line */
        }
        *read_to += length;
        if (line.length > 0 && !is_log_line(member, line)) {
            buffer_add_format(lines, "%-9s %.*s\n", member->name, text_precision(line, SHOWN_MAX),
                              line.bytes);
        }
    }
    free(bytes);
    fclose(file);
}

const char *error_output_read(struct error_output *output, const struct group *group)
{
    if (output->read_to == nullptr) {
        output->read_to = memory_new_zeroed(group->count, sizeof *output->read_to);
    }
    buffer_clear(&output->lines);
    for (size_t i = 0; i < group->count; i++) {
        read_member(&group->members[i], &output->read_to[i], &output->lines);
    }
    return buffer_string(&output->lines);
}

void error_output_free(struct error_output *output)
{
    free(output->read_to);
    buffer_free(&output->lines);
}

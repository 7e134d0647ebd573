/* Reads any bytes as a file for `lab compare`: unpacks, decodes and joins its lines, and judges them. */
#include "lab/judge/history/log_source.h"
#include "lab/judge/judge.h"
#include "lab/judge/logs/log_plain.h"
#include "lab/judge/logs/screen_line.h"
#include "tests/fuzz/fuzz.h"

#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error error;
    int descriptor = memfd_create("log", MFD_CLOEXEC);

    assert(descriptor >= 0);
    assert(write(descriptor, data, size) == (ssize_t)size);
    if (log_make_plain(descriptor, "a file", &error) == 0) {
        struct log_source source = {.path = "a file", .descriptor = descriptor};
        struct log_sources sources = {.items = &source, .count = 1};
        struct history history = {};
        struct history_runs runs = {};
        struct judgement judgement;
        if (log_sources_read(&sources, &history, &error) == 0) {
            history_find_runs(&history, 1, &runs);
            history_runs_free(&runs);
            judge(&history, &judgement);
            judgement_free(&judgement);
        }
        history_free(&history);
        screen_lines_free(&sources.dialect.screen);
        short_ids_free(&sources.short_ids);
    }
    close(descriptor);
    return 0;
}

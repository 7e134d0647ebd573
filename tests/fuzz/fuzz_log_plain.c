/* Reads any bytes as a file for `lab compare`: unpacks, decodes and joins its lines, and judges them. */
#include "common/memory.h"
#include "lab/judge/history/log_source.h"
#include "lab/judge/judge.h"
#include "lab/judge/logs/log_plain.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error error;
    int descriptor = memfd_create("log", MFD_CLOEXEC);

    assert(descriptor >= 0);
    assert(write(descriptor, data, size) == (ssize_t)size);
    if (log_make_plain(descriptor, "a file", &error) == 0) {
        struct log_sources sources = {.items = memory_new(sizeof *sources.items), .count = 1};
        sources.items[0] = (struct log_source){.path = strdup("a file"), .descriptor = dup(descriptor)};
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
        log_sources_free(&sources);
    }
    close(descriptor);
    return 0;
}

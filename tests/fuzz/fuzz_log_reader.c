/* Reads any bytes as a log, judges it, and writes the reports. Nothing may crash, and each violation needs a
 * count and evidence. */
#include "lab/judge/judge.h"
#include "lab/judge/logs/log_record.h"
#include "lab/report/report.h"
#include "tests/fuzz/fuzz.h"

#include <fcntl.h>

/* Writes all reports. They quote lines of a file, which is empty here. */
static void write_reports(struct report *report)
{
    static FILE *nowhere;
    static struct log_source nothing;
    struct error error;

    if (nowhere == nullptr) {
        nowhere = fopen("/dev/null", "we");
        nothing = (struct log_source){"a file", open("/dev/null", O_RDONLY | O_CLOEXEC)};
    }
    report->sources = (struct log_sources){&nothing, 1, 1};
    report_text(report, nowhere, true);
    document_print(nowhere, report_document(report));
    assert(report_shiviz(report, "/dev/null", &error) == 0);
    report->sources = (struct log_sources){};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct log_line_reader reader = {};
    struct report report = {.history.takes_requests = size % 2 == 1}; /* covers both meanings of `request` */
    struct line_place place = {};
    struct text rest = {(const char *)data, size};

    while (rest.length > 0) {
        struct log_record record;
        place.number++;
        if (log_line_read(&reader, text_take(&rest, '\n'), &record) == LOG_LINE_RECORD) {
            history_add(&report.history, &record, place);
        }
    }
    log_line_reader_free(&reader);
    history_complete(&report.history);

    judge(&report.history, &report.judgement);
    for (enum guarantee g = report.judgement.first; g < report.judgement.end; g++) {
        const struct verdict *verdict = &report.judgement.verdicts[g];
        bool is_violated = verdict->outcome == OUTCOME_VIOLATED;
        assert(is_violated == (verdict->count > 0));
        assert(!is_violated || verdict->evidence_count > 0);
    }
    write_reports(&report);
    report_free(&report);
    return 0;
}

#include "lab/report/html/report_html.h"

#include "common/base/words.h"
#include "lab/base/diagram/diagram.h"
#include "lab/report/html/html_run.h"
#include "lab/report/html/html_words.h"
#include "lab/report/html/page_policy.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

/* C strings from page/page.S. */
extern const char page_style[], page_script[];

/* ---- the file ---- */

struct report_html {
    FILE *out;
    const char *path;
    size_t runs;
};

/* Writes the head of the page. Its translated texts are HTML, so they must not contain "<" or "&". */
static int open_file(struct report_html *html, const char *path, struct error *error)
{
    bool is_portuguese =
        strstr(gettext(""), "Language: pt_BR") != nullptr; /* the head of gettext's catalogue */
    struct buffer style = {};
    struct buffer policy = {};

    *html = (struct report_html){.out = fopen(path, "we"), .path = path};
    if (html->out == nullptr) {
        error_set_errno(error, ERROR_FILE, errno, "%s", path);
        return ERROR_FILE;
    }
    diagram_add_style(&style);
    buffer_add_string(&style, page_style);
    page_policy_add(&policy, buffer_string(&style), page_script);
    fprintf(html->out,
            "<!DOCTYPE html>\n<html lang=\"%s\">\n<meta charset=\"utf-8\">\n"
            "<meta http-equiv=\"Content-Security-Policy\" content=\"%s\">\n"
            "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
            "<title>%s</title>\n<style>%s</style>\n<noscript>%s</noscript>\n"
            "<main id=\"page\"><p id=\"loading\">%s</p></main>\n",
            is_portuguese ? "pt-BR" : "en", buffer_string(&policy), _("Ordem: report"), buffer_string(&style),
            _("This page needs JavaScript."), _("Loading the report…"));
    buffer_free(&style);
    buffer_free(&policy);
    html_put_document(html->out, "words", html_translate_words());
    return 0;
}

/* Completes the file. Removes it if `code` is an error or a write has failed, unless --out names a device. */
static int close_file(struct report_html *html, int code, struct error *error)
{
    struct stat status;
    bool is_file = fstat(fileno(html->out), &status) == 0 && S_ISREG(status.st_mode);

    errno = 0;
    fprintf(html->out, "<script>%s</script>\n</html>\n", page_script);
    bool failed = ferror(html->out) != 0;
    failed |= fclose(html->out) != 0;
    if (failed && code == 0) {
        code = error_set_errno(error, ERROR_FILE, errno != 0 ? errno : EIO, "%s", html->path);
    }
    if (code != 0 && is_file) {
        unlink(html->path);
    }
    return code;
}

/* ---- a run ---- */

static int add_logs(struct report_html *html, const char *argument, struct report_kills *kills,
                    struct error *error)
{
    struct report report = {.sources.killed = kills != nullptr ? kills->declared : nullptr};
    int code = log_sources_add(&report.sources, argument, error);

    if (code == 0) {
        code = report_judge(&report, error);
    }
    if (code == 0 && report.history.event_count == 0) {
        code = error_set(error, ERROR_FILE, "%.200s contains no Ordem log lines", argument);
    }
    if (code == 0) {
        html_put_run(html->out, html->runs++, report_html_name(argument), &report);
    }
    if (code == 0 && kills != nullptr) {
        history_suggest_kills(&report.history, &kills->suggested);
    }
    report_free(&report);
    return code;
}

int report_html_write(const char *path, const char *name, const struct report *report, struct error *error)
{
    struct report_html html;

    if (open_file(&html, path, error) != 0) {
        return ERROR_FILE;
    }
    html_put_run(html.out, 0, name, report);
    return close_file(&html, 0, error);
}

int report_html_write_logs(const char *path, char *const *logs, int count, struct report_kills *kills,
                           struct error *error)
{
    struct report_html html;
    int code = open_file(&html, path, error);

    if (code != 0) {
        return code;
    }
    for (int i = 0; code == 0 && i < count; i++) {
        code = add_logs(&html, logs[i], kills, error);
    }
    return close_file(&html, code, error);
}

const char *report_html_name(const char *path)
{
    const char *name = path;

    for (const char *c = path; *c != '\0'; c++) {
        bool precedes_name = c[0] == '/' && c[1] != '\0' && c[1] != '/';
        if (precedes_name) {
            name = c + 1;
        }
    }
    return name;
}

/* ---- a demonstration ---- */

/* Runs appear by name only, because their folders may be private. */
static cJSON *describe_matrix(const struct matrix *matrix)
{
    const char *const costs[] = {_("messages per write"), _("network delays"), _("p50"), _("p99"),
                                 _("commands per second")};
    struct matrix shown = *matrix;
    cJSON *object = cJSON_CreateObject();
    cJSON *columns = cJSON_AddObjectToObject(object, "columns");
    cJSON *titles = cJSON_AddObjectToObject(object, "titles");

    for (enum promise c = 0; c < PROMISE_TABLE_COUNT; c++) {
        cJSON_AddStringToObject(columns, promise_name(c), _(promise_title(c)));
    }
    for (size_t r = 0; r < matrix->row_count; r++) {
        struct matrix_row *row = &shown.rows[r];
        cJSON_AddStringToObject(titles, row->name, _(row->title));
        row->runs = 0;
        row->file = nullptr;
        for (enum promise c = 0; c < PROMISE_COUNT; c++) {
            const char *directory = row->cells[c].proof.directory;
            row->cells[c].proof.directory =
                directory != nullptr ? (char *)report_html_name(directory) : nullptr;
        }
    }
    document_add(object, "priceTitles", cJSON_CreateStringArray(costs, COUNT_OF(costs)));
    cJSON_AddStringToObject(object, "priceNote",
                            _("A write takes one network delay for each link on its way to the last "
                              "replica. p50 and p99 are the times within which 50 and 99 of 100 "
                              "writes were answered. On one machine, they and the rate measure RabbitMQ and "
                              "the disk rather than the algorithm."));
    document_add(object, "rows", matrix_document(&shown));
    return object;
}

/* Adds the given runs that have logs, and the runs that the counterexamples come from. */
static int add_runs(struct report_html *html, const struct matrix *matrix, const char *const *directories,
                    size_t count, struct error *error)
{
    struct names added = {};
    int code = 0;

    for (size_t i = 0; i < count; i++) {
        names_number(&added, text_of(directories[i]));
        add_logs(html, directories[i], nullptr, nullptr);
    }
    for (size_t r = 0; r < matrix->row_count; r++) {
        for (size_t c = 0; code == 0 && c < PROMISE_COUNT; c++) {
            const char *proof = matrix->rows[r].cells[c].proof.directory;
            if (proof != nullptr && names_find(&added, text_of(proof)) == NAMES_NONE) {
                names_number(&added, text_of(proof));
                code = add_logs(html, proof, nullptr, error);
            }
        }
    }
    names_free(&added);
    return code;
}

int report_html_write_matrix(const char *path, const struct matrix *matrix, const char *const *directories,
                             size_t count, struct error *error)
{
    struct report_html html;
    int code = open_file(&html, path, error);

    if (code != 0) {
        return code;
    }
    html_put_document(html.out, "matrix", describe_matrix(matrix));
    code = add_runs(&html, matrix, directories, count, error);
    return close_file(&html, code, error);
}

#include "course/engine/real_command/real_figures.h"

#include "course/engine/real_command/real_words.h"

#include "common/base/words.h"
#include "common/memory.h"

#include <stdlib.h>

#define NO_VALUE (-1.0)

/* ---- values ---- */

static double per_request(const struct real_cost *cost, int64_t total)
{
    return cost->requests > 0 && cost->sees_traffic ? (double)total / (double)cost->requests : NO_VALUE;
}

static double value_of(const struct real_cost *cost, enum real_figure figure)
{
    switch (figure) {
    case FIGURE_REQUESTS:
        return (double)cost->requests;
    case FIGURE_ANSWERED:
        return (double)cost->answered;
    case FIGURE_MESSAGES:
        return per_request(cost, cost->messages);
    case FIGURE_BYTES:
        return per_request(cost, cost->bytes);
    case FIGURE_MEDIAN_WAIT:
        return cost->answered > 1 ? (double)cost->median_us / 1000 : NO_VALUE;
    case FIGURE_LONGEST_WAIT:
        return cost->answered > 0 ? (double)cost->longest_us / 1000 : NO_VALUE;
    default:
        return cost->rate > 0 ? cost->rate : NO_VALUE;
    }
}

static int compare_values(const void *a, const void *b)
{
    double first = *(const double *)a;
    double second = *(const double *)b;

    return (first > second) - (first < second);
}

struct real_spread real_figure_spread(const struct judged_run *runs, int count, enum real_figure figure)
{
    double *values = memory_new((size_t)count * sizeof *values);
    struct real_spread spread = {};
    int known = 0;

    for (int i = 0; i < count; i++) {
        double value = value_of(&runs[i].cost, figure);
        if (value >= 0) {
            values[known++] = value;
        }
    }
    qsort(values, (size_t)known, sizeof *values, compare_values);
    if (known > 1 || (known == 1 && count == 1)) {
        double median = (values[(known - 1) / 2] + values[known / 2]) / 2;
        spread = (struct real_spread){true, median, values[0], values[known - 1]};
    }
    free(values);
    return spread;
}

/* ---- the table ---- */

static const char *show(enum real_figure figure, double value)
{
    char number[WORDS_NUMBER_MAX];
    bool is_whole = value == (double)(int64_t)value;
    bool has_decimal =
        figure == FIGURE_MESSAGES || figure == FIGURE_RATE || (figure != FIGURE_BYTES && !is_whole);

    if (figure == FIGURE_MEDIAN_WAIT || figure == FIGURE_LONGEST_WAIT) {
        return real_words_time((int64_t)(value * 1000 + 0.5));
    }
    return STRING_KEPT("%s", words_number(number, value, has_decimal));
}

/* "9.5–12.0 ms", but "950 ms–1.2 s". */
static const char *show_range(enum real_figure figure, struct real_spread spread)
{
    const char *least = show(figure, spread.least);
    const char *most = show(figure, spread.most);
    size_t digits = strcspn(least, " ");
    bool has_same_unit = strcmp(least + digits, most + strcspn(most, " ")) == 0;

    if (strcmp(least, most) == 0) {
        return "";
    }
    return STRING_KEPT("%.*s–%s", (int)(has_same_unit ? digits : strlen(least)), least, most);
}

static struct real_cell cell_of(const char *title, const struct judged_run *runs, int count,
                                enum real_figure figure)
{
    struct real_spread spread = real_figure_spread(runs, count, figure);

    if (!spread.is_known) {
        return (struct real_cell){title, "–", ""};
    }
    return (struct real_cell){title, show(figure, spread.median), show_range(figure, spread)};
}

static struct real_cell cell_of_requests(const struct judged_run *runs, int count)
{
    struct real_cell all = cell_of(_("requests (answered)"), runs, count, FIGURE_REQUESTS);
    struct real_cell answered = cell_of("", runs, count, FIGURE_ANSWERED);

    if (answered.range[0] != '\0') {
        all.range = STRING_KEPT("%s (%s)", all.range[0] != '\0' ? all.range : all.value, answered.range);
    }
    all.value = STRING_KEPT("%s (%s)", all.value, answered.value);
    return all;
}

struct real_column real_figures_column(const struct real_result *result, int program, int size_index)
{
    const struct judged_run *runs = real_result_repeats(result, program, size_index);
    int count = result->setup->options->repeats;
    struct real_column column = {
        {
            {_("nodes"), STRING_KEPT("%d", runs->run.conditions.size), ""},
            {_("level"), runs->run.level->key, ""},
            cell_of_requests(runs, count),
            cell_of(_("messages for each"), runs, count, FIGURE_MESSAGES),
            cell_of(_("bytes for each"), runs, count, FIGURE_BYTES),
            cell_of(_("median wait"), runs, count, FIGURE_MEDIAN_WAIT),
            cell_of(_("longest wait"), runs, count, FIGURE_LONGEST_WAIT),
            cell_of(_("requests in a second"), runs, count, FIGURE_RATE),
            {_("worst verdict"), real_words_mark(judged_run_outcome(judged_runs_worst(runs, count))), ""},
        },
        REAL_ROWS_MAX,
    };

    if (result->run_count == 1) {
        column.count--; /* one run has its verdicts above the table */
    }
    return column;
}

void real_figures_explain(const struct real_result *result, struct buffer *out)
{
    const struct real_options *options = result->setup->options;

    if (options->repeats > 1) {
        buffer_add_format(out,
                          _("Each figure is the median of %d runs, with its range below it if they differ."),
                          options->repeats);
        buffer_add_char(out, ' ');
    }
    if (options->has_program) {
        buffer_add_format(out, "%s ",
                          _("Only messages to the addresses in PEERS, and the answers to them, count."));
    }
}

/* ---- CSV ---- */

static void add_quoted(struct buffer *out, const char *text)
{
    buffer_add_char(out, '"');
    for (; *text != '\0'; text++) {
        if (*text == '"') {
            buffer_add_char(out, '"');
        }
        buffer_add_char(out, *text);
    }
    buffer_add_char(out, '"');
}

void real_figures_csv(const struct real_result *result, struct buffer *out)
{
    buffer_add_string(out, "program,nodes,seed,level,outcome,requests,answered,messages_per_request,"
                           "bytes_per_request,median_wait_ms,longest_wait_ms,requests_per_second\n");
    for (const struct judged_run *judged = result->runs; judged < result->runs + result->run_count;
         judged++) {
        const struct real_run *run = &judged->run;
        add_quoted(out, real_options_name_program(run->setup->options));
        buffer_add_format(out, ",%d,%llu,%s,%s", run->conditions.size, (unsigned long long)run->seed,
                          run->level->key, real_words_json_outcome(judged_run_outcome(judged)));
        for (enum real_figure figure = 0; figure < FIGURE_COUNT; figure++) {
            double value = value_of(&judged->cost, figure);
            buffer_add_char(out, ',');
            if (value >= 0) {
                buffer_add_format(out, "%.*f", figure <= FIGURE_ANSWERED ? 0 : 3, value);
            }
        }
        buffer_add_char(out, '\n');
    }
}

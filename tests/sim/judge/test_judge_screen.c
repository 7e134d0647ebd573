/* Judges seeded runs twice: from their JSON logs, and from the screens that the real writer makes of them.
 * Whole screens must get the same verdicts. Screens that have lost text must never get the opposite one. */
#include "common/base/min_max.h"
#include "common/base/uuid.h"
#include "common/log/log_screen.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/judge/history/log_source.h"
#include "tests/sim/judge/log_edit.h"
#include "tests/sim/judge/made_run.h"
#include "tests/unit/unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define SEEDS    100
#define ALL_LOGS SIZE_MAX

static char folder[] = "/tmp/ordem-screen-XXXXXX";

/* ---- runs ---- */

/* An even seed gives a run of Parte 4 with a crash, a second epoch and a client. An odd one gives a run of
 * Parte 1 on a bad network. */
struct run {
    uint64_t seed;
    struct random random;
    struct made_run scripted;
    struct sim simulated;
    struct sim_log *logs; /* first those of the three nodes */
    size_t count;
    bool digests_ids;
    const struct decoration *decorations; /* one for each node; or nullptr */
};

static size_t draw(struct run *run, size_t limit)
{
    return (size_t)random_below(&run->random, limit);
}

static char *find_uuid(char *line)
{
    char *field = strstr(line, "\"message_uuid\":\"");

    return field != nullptr ? field + strlen("\"message_uuid\":\"") : nullptr;
}

/* Scripted UUIDs differ only in their last digits. Copies these to the start. */
static void vary_uuids(struct run *run)
{
    for (struct sim_log *log = run->logs; log < run->logs + run->count; log++) {
        for (size_t i = 0; i < log->count; i++) {
            char *uuid = find_uuid(log->lines[i]);
            if (uuid != nullptr) {
                memcpy(uuid, uuid + UUID_LENGTH - LOG_SHORT_ID_LENGTH, LOG_SHORT_ID_LENGTH);
            }
        }
    }
}

/* Moves the run so that the local midnight is some milliseconds after its start. */
static void move_to_midnight(struct run *run)
{
    int64_t start_us = 0;

    assert_true(clock_parse((struct text){run->logs[0].lines[0] + strlen("{\"ts\":\""), CLOCK_TEXT_LENGTH},
                            &start_us));
    int64_t midnight_us = INT64_C(1767236400000000); /* 2026-01-01T00:00:00-03:00 */
    int64_t shift_us = midnight_us - start_us - (int64_t)draw(run, 200000);
    for (size_t i = 0; i < run->count; i++) {
        log_set_clock(&run->logs[i], shift_us);
    }
}

static void run_begin(struct run *run, uint64_t seed)
{
    *run = (struct run){.seed = seed, .random = {seed}, .digests_ids = seed % 4 == 0};
    if (seed % 2 == 0) {
        made_run_begin(&run->scripted, seed);
        run->logs = run->scripted.made.logs;
        run->count = run->scripted.made.count;
    } else {
        struct sim_options options = {
            .nodes = MADE_NODES, .writers = 2, .operations = 12, .keys = 2, .pace_ms = 3};
        options.network =
            (struct fault_settings){.delay_max_ms = 6, .loss = seed % 4 == 1 ? 0.1 : 0, .seed = seed};
        sim_run(&run->simulated, &options);
        run->logs = run->simulated.logs;
        run->count = MADE_NODES;
    }
    if (seed % 4 == 2) {
        vary_uuids(run);
    }
    move_to_midnight(run);
}

static void run_end(struct run *run)
{
    if (run->seed % 2 == 0) {
        made_end(&run->scripted.made);
    } else {
        sim_free(&run->simulated);
    }
}

/* Lets one of the first two nodes break a guarantee, in four of five runs. */
static void break_guarantee(struct run *run)
{
    struct sim_log *log = &run->logs[draw(run, 2)];
    size_t first = log_find_line(log, "deliver", draw(run, 3));
    size_t second = log_find_line(log, "deliver", 3 + draw(run, 3));
    char *uuid = find_uuid(log->lines[second]);

    switch (draw(run, 5)) {
    case 0: /* a command that was not sent */
        uuid[0] = uuid[0] == 'f' ? 'e' : 'f';
        break;
    case 1:
        log_replace_in_line(&log->lines[first], "\"key\":\"", "\"key\":\"other ");
        break;
    case 2:
        log_insert_copy(log, first, second);
        log_renumber(log);
        break;
    case 3:
        log_insert_copy(log, second, first);
        log_drop_line(log, second + 1);
        log_renumber(log);
        break;
    default:
        break;
    }
}

/* ---- saved logs ---- */

/* Selects the lines that are deleted or cut before they reach the file. */
struct damage {
    uint64_t deletion_seed; /* deletes one line in eight; 0 for none */
    const char *filter;     /* keeps only the lines with this text; or nullptr */
    size_t skipped;         /* deletes this many lines at the start of each log */
    size_t log, line;       /* the line that is cut, or with ALL_LOGS all lines */
    size_t width;           /* the columns that remain of it; 0 for all */
};

/* What a tool or an editor adds to the lines of a screen. It loses no text. */
struct decoration {
    const char *prefix;
    size_t width;             /* pads each line with spaces */
    bool has_returns;         /* ends each line with CRLF */
    bool has_no_break_spaces; /* a space in front of a space becomes one */
};

static bool is_deleted(const struct damage *damage, const struct run *run, size_t log, size_t line)
{
    bool is_drawn =
        damage->deletion_seed != 0 && random_mix(damage->deletion_seed, log << 16 | line) % 8 == 0;
    bool is_filtered =
        damage->filter != nullptr && strstr(run->logs[log].lines[line], damage->filter) == nullptr;

    return log < MADE_NODES && (is_drawn || is_filtered || line < damage->skipped);
}

static void write_line(FILE *file, const char *line, struct decoration decoration)
{
    const char *text = STRING_OF("%s%-*s", decoration.prefix, (int)decoration.width, line);

    for (const char *c = text; *c != '\0'; c++) {
        if (decoration.has_no_break_spaces && c[0] == ' ' && c[1] == ' ') {
            fputs("\u00A0", file);
        } else {
            fputc(*c, file);
        }
    }
    fputs(decoration.has_returns ? "\r\n" : "\n", file);
}

/* Saves the logs as `docker compose logs` does, one after the other. Only the nodes have screens. */
static void save(const struct run *run, const struct damage *damage, bool as_screens)
{
    FILE *file = fopen(PATH_OF("%s/run.log", folder), "we");
    struct buffer line = {};

    for (size_t turn = 0; turn < run->count; turn++) {
        size_t log = (turn + run->seed / 4) % run->count;
        struct log_screen screen = {.digests_ids = run->digests_ids};
        bool is_screen = as_screens && log < MADE_NODES;
        for (size_t i = 0; i < run->logs[log].count; i++) {
            const char *json = run->logs[log].lines[i];
            if (strstr(json, "\"event\":\"start\"") != nullptr) {
                screen = (struct log_screen){.digests_ids = run->digests_ids};
            }
            buffer_clear(&line);
            buffer_add_format(&line, "kv4_node%zu      | %s", log + 1, is_screen ? "" : json);
            assert_true(!is_screen || log_screen_add(&screen, text_of(json), &line));
            bool is_cut =
                damage->width > 0 && (damage->log == ALL_LOGS || (damage->log == log && damage->line == i));
            if (is_screen && is_cut) {
                line.length = MIN(line.length, damage->width);
            }
            if (is_screen && run->decorations != nullptr) {
                write_line(file, buffer_string(&line), run->decorations[log]);
                write_line(file, "A sentence for the user.", run->decorations[log]);
            } else if (!is_deleted(damage, run, log, i)) {
                fprintf(file, "%s\n", buffer_string(&line));
            }
        }
    }
    buffer_free(&line);
    assert_int_equal(fclose(file), 0);
}

/* One letter for each guarantee: + holds, x is violated, ? is unknown, and a space does not apply. */
struct verdicts {
    char signs[GUARANTEE_EXCLUSION + 1];
};

static struct verdicts judge_history(const struct history *history)
{
    static const char signs[] = {[OUTCOME_HOLDS] = '+', [OUTCOME_VIOLATED] = 'x', [OUTCOME_UNKNOWN] = '?'};
    struct judgement judgement;
    struct verdicts verdicts = {};

    judge(history, &judgement);
    for (enum guarantee g = 0; g < GUARANTEE_EXCLUSION; g++) {
        const struct verdict *verdict = &judgement.verdicts[g];
        bool applies = g >= judgement.first && g < judgement.end && !verdict->not_applicable;
        verdicts.signs[g] = applies ? signs[verdict->outcome] : ' ';
    }
    judgement_free(&judgement);
    return verdicts;
}

static void read_saved(struct log_sources *sources, struct history *history)
{
    struct error error;

    assert_int_equal(log_sources_add(sources, PATH_OF("%s/run.log", folder), &error), 0);
    assert_int_equal(log_sources_read(sources, history, &error), 0);
}

static struct verdicts judge_saved(const struct run *run, struct damage damage, bool as_screens)
{
    struct log_sources sources = {};
    struct history history = {};

    save(run, &damage, as_screens);
    read_saved(&sources, &history);
    struct verdicts verdicts = judge_history(&history);
    history_free(&history);
    log_sources_free(&sources);
    return verdicts;
}

static bool are_opposite(const struct verdicts *one, const struct verdicts *other)
{
    for (size_t g = 0; g < GUARANTEE_EXCLUSION; g++) {
        bool are_decided = strchr("+x", one->signs[g]) != nullptr && strchr("+x", other->signs[g]) != nullptr;
        if (are_decided && one->signs[g] != other->signs[g]) {
            return true;
        }
    }
    return false;
}

/* Expects the same verdicts from the screens as from the same lines in JSON. Returns them. */
static struct verdicts expect_equal(const struct run *run, struct damage damage, const char *what)
{
    struct verdicts json = judge_saved(run, damage, false);
    struct verdicts screen = judge_saved(run, damage, true);

    if (strcmp(json.signs, screen.signs) != 0) {
        fail_msg("seed %" PRIu64 ", %s: JSON [%s], screen [%s]", run->seed, what, json.signs, screen.signs);
    }
    return json;
}

static void expect_not_opposite(const struct run *run, struct damage damage, const char *what)
{
    struct verdicts json = judge_saved(run, damage, false);
    struct verdicts screen = judge_saved(run, damage, true);

    if (are_opposite(&json, &screen)) {
        fail_msg("seed %" PRIu64 ", %s: JSON [%s], screen [%s]", run->seed, what, json.signs, screen.signs);
    }
}

/* ---- the tests ---- */

static void whole_screens_get_the_verdicts_of_the_json_logs(void **)
{
    unsigned broken = 0;

    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct run run;
        run_begin(&run, seed);
        break_guarantee(&run);
        broken += strchr(expect_equal(&run, (struct damage){}, "whole").signs, 'x') != nullptr;
        run_end(&run);
    }
    assert_in_range(broken, SEEDS / 2, SEEDS - 1);
}

static void prefixes_and_padding_change_no_verdict(void **)
{
    static const char *const prefixes[] = {"",
                                           "> ",
                                           "    ",
                                           "[node1] ",
                                           "3f2a9c81d0b7 ",
                                           "2027-03-10 14:10:01 ",
                                           "2027-03-10 14:10:01.123 ",
                                           "mar 10 14:10:01.123456 pc07 podman[812]: ",
                                           "14:10:01.123 kv4 stdout ",
                                           "run.log:12:",
                                           "{ana}\t"};

    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct run run;
        struct decoration decorations[MADE_NODES];
        run_begin(&run, seed);
        break_guarantee(&run);
        for (size_t i = 0; i < MADE_NODES; i++) {
            decorations[i].prefix = prefixes[draw(&run, COUNT_OF(prefixes))];
            decorations[i].width = draw(&run, 2) * 160;
            decorations[i].has_returns = draw(&run, 2) == 0;
            decorations[i].has_no_break_spaces = draw(&run, 3) == 0;
        }
        run.decorations = decorations;
        expect_equal(&run, (struct damage){}, "decorated");
        run_end(&run);
    }
}

/* Moves the lines of the second run behind those of the first: one hour later, and with other ids. */
static void append_run(struct run *first, struct run *second)
{
    for (size_t i = 0; i < second->count; i++) {
        for (size_t line = 0; line < second->logs[i].count; line++) {
            char *uuid = find_uuid(second->logs[i].lines[line]);
            if (uuid != nullptr) {
                uuid[1] = uuid[1] == 'f' ? 'e' : 'f';
            }
        }
        log_set_clock(&second->logs[i], INT64_C(3600) * 1000000);
        log_move_lines(&second->logs[i], &first->logs[i], "", "");
    }
}

static void expect_runs(const struct run *joined, bool as_screens, const struct verdicts expected[2])
{
    struct log_sources sources = {};
    struct history history = {};
    struct history_runs runs = {};
    struct error error;

    save(joined, &(struct damage){}, as_screens);
    read_saved(&sources, &history);
    assert_int_equal(log_sources_find_runs(&sources, &history, &runs, &error), 0);
    assert_int_equal(runs.count, 2);
    for (size_t i = 0; i < runs.count; i++) {
        history_free(&history);
        assert_int_equal(log_sources_read_run(&sources, &runs.items[i], &history, &error), 0);
        struct verdicts found = judge_history(&history);
        if (strcmp(found.signs, expected[i].signs) != 0) {
            fail_msg("seed %" PRIu64 ", run %zu: alone [%s], joined [%s]", joined->seed, i + 1,
                     expected[i].signs, found.signs);
        }
    }
    history_runs_free(&runs);
    history_free(&history);
    log_sources_free(&sources);
}

static void two_runs_that_are_saved_container_by_container_keep_their_verdicts(void **)
{
    for (uint64_t seed = 1; seed < SEEDS; seed += 2) { /* the lab's kills mark the even seeds as one run */
        struct run runs[2];
        struct verdicts alone[2];
        for (size_t i = 0; i < COUNT_OF(runs); i++) {
            run_begin(&runs[i], seed + i * SEEDS);
            break_guarantee(&runs[i]);
            alone[i] = judge_saved(&runs[i], (struct damage){}, false);
        }
        append_run(&runs[0], &runs[1]);
        expect_runs(&runs[0], false, alone);
        expect_runs(&runs[0], true, alone);
        run_end(&runs[0]);
        run_end(&runs[1]);
    }
}

static void a_line_means_the_same_without_the_lines_before_it(void **)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct run run;
        run_begin(&run, seed);
        const struct damage damages[] = {{.filter = "\"deliver\""},
                                         {.skipped = 1 + draw(&run, 12)},
                                         {.deletion_seed = seed + 1}};
        size_t count = run.count;
        for (size_t i = 0; i < COUNT_OF(damages); i++) {
            run.count = MADE_NODES;
            expect_equal(&run, damages[i], STRING_OF("damage %zu", i));
            run.count = count; /* the other logs are JSON, and the screens may have lost their zone */
            expect_not_opposite(&run, damages[i], STRING_OF("damage %zu, with the other logs", i));
        }
        break_guarantee(&run);
        expect_not_opposite(&run, damages[draw(&run, COUNT_OF(damages))], "a broken run");
        run_end(&run);
    }
}

static void lines_that_are_cut_never_get_the_opposite_verdict(void **)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct run run;
        run_begin(&run, seed);
        for (unsigned i = 0; i < 4; i++) {
            struct damage damage = {.log = draw(&run, MADE_NODES), .width = 45 + draw(&run, 50)};
            damage.line = draw(&run, run.logs[damage.log].count);
            expect_not_opposite(&run, damage,
                                STRING_OF("line %zu of node%zu cut at %zu", damage.line + 1, damage.log + 1,
                                          damage.width));
        }
        if (seed % 3 == 0) {
            break_guarantee(&run);
        }
        expect_not_opposite(&run, (struct damage){.log = ALL_LOGS, .width = 45 + seed % 60}, "all lines cut");
        run_end(&run);
    }
}

static void a_cut_number_of_a_copy_is_not_a_gap(void **)
{
    struct run run;

    run_begin(&run, 0);
    for (size_t width = 45; width < 90; width++) {
        struct damage damage = {.log = 2, .line = log_find_line(&run.logs[2], "recover", 0), .width = width};
        expect_not_opposite(&run, damage, STRING_OF("recover cut at %zu", width));
    }
    run_end(&run);
}

static void two_commands_with_one_short_id_get_no_verdict(void **)
{
    struct run run;

    run_begin(&run, 0);
    run.digests_ids = false; /* all scripted UUIDs begin alike */
    assert_string_equal(judge_saved(&run, (struct damage){}, false).signs, "+++++++++");
    assert_string_equal(judge_saved(&run, (struct damage){}, true).signs, "?????????");
    run.count = MADE_NODES; /* without the client's log and the sends, no line has a whole UUID */
    assert_null(strpbrk(judge_saved(&run, (struct damage){.filter = "\"deliver\""}, true).signs, "+x"));
    run_end(&run);
}

static void an_omitted_epoch_never_hides_an_older_one(void **)
{
    struct run run;

    run_begin(&run, 0);
    char **line = &run.logs[1].lines[log_find_line(&run.logs[1], "deliver", RUN_RETURN)];
    log_replace_in_line(line, "\"epoch\":2", "\"epoch\":1");
    assert_int_equal(judge_saved(&run, (struct damage){}, false).signs[GUARANTEE_GAP_FREE], 'x');
    assert_int_equal(judge_saved(&run, (struct damage){}, true).signs[GUARANTEE_GAP_FREE], '?');
    log_replace_in_line(line, "\"epoch\":1", "\"epoch\":3");
    assert_int_equal(expect_equal(&run, (struct damage){}, "epoch 3").signs[GUARANTEE_GAP_FREE], 'x');
    run_end(&run);
}

static enum log_line_kind read_alone(const char *line)
{
    struct log_line_reader reader = {};
    struct log_record record;
    enum log_line_kind kind = log_line_read(&reader, text_of(line), &record);

    log_line_reader_free(&reader);
    return kind;
}

/* A student's program prints such lines between its JSON lines. They must not add a node named INFO. */
static void a_sentence_of_another_program_is_not_a_screens_line(void **)
{
    static const char *const sentences[] = {
        "10:00:04.124 INFO received message id:9e3779b9-7f4a-4c15-b39c-c0605cedc834",
        "10:00:04.124 INFO received SET x=1 node1:9e3779b9",
        "10:00:04.124 INFO stored entry key:\"x\"",
        "10:00:04.124 INFO deliver message id:9e3779b9",
        "2026-12-01T10:00:04.124-03:00 INFO started role=leader",
    };

    for (size_t i = 0; i < COUNT_OF(sentences); i++) {
        assert_int_equal(read_alone(sentences[i]), LOG_LINE_FOREIGN);
    }
    assert_int_equal(read_alone("10:00:04.124 ana deliver SET x=1 node1:9e3779b9"), LOG_LINE_RECORD);
    assert_int_equal(read_alone("10:00:04.124 s1 deliver #3 epoch=1 login ana:9e3779b9"), LOG_LINE_RECORD);
    assert_int_equal(read_alone("2026-12-01T10:00:04.124-03:00 ana start role=leader"), LOG_LINE_RECORD);
}

static int set_up(void **)
{
    setenv("TZ", "BRT3", 1);
    tzset();
    return mkdtemp(folder) == nullptr;
}

static int tear_down(void **)
{
    struct error error;
    return directory_remove(folder, &error);
}

int main(void)
{
    struct CMUnitTest tests[] = {cmocka_unit_test(whole_screens_get_the_verdicts_of_the_json_logs),
                                 cmocka_unit_test(prefixes_and_padding_change_no_verdict),
                                 cmocka_unit_test(
                                     two_runs_that_are_saved_container_by_container_keep_their_verdicts),
                                 cmocka_unit_test(a_line_means_the_same_without_the_lines_before_it),
                                 cmocka_unit_test(lines_that_are_cut_never_get_the_opposite_verdict),
                                 cmocka_unit_test(a_cut_number_of_a_copy_is_not_a_gap),
                                 cmocka_unit_test(two_commands_with_one_short_id_get_no_verdict),
                                 cmocka_unit_test(an_omitted_epoch_never_hides_an_older_one),
                                 cmocka_unit_test(a_sentence_of_another_program_is_not_a_screens_line)};
    return unit_run(tests, COUNT_OF(tests), set_up, tear_down);
}

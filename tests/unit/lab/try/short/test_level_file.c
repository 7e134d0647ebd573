/* lab/try/short/level_file and lab/plan/level_line: levels as teachers type and save them. */
#include "lab/try/short/level_file.h"

#include "common/base/random.h"
#include "tests/unit/unit.h"

#define BANK                                                                                                 \
    "node1 SET ana 100\n"                                                                                    \
    "kill node2\n"                                                                                           \
    "node3 SET nome João Luís\n"                                                                             \
    "restart node2\n"                                                                                        \
    "expect ana=100 bia= or nome=\"João Luís\"\n"

static struct level_file file;

/* Writes the level as the lab has understood it, or its error. */
static const char *understood(const char *part_name, struct text bytes)
{
    static struct buffer out;
    const struct short_part *part = short_part_find(part_name);
    struct error error;

    buffer_clear(&out);
    if (level_file_parse(&file, part, "a.level", bytes, &error) != 0) {
        buffer_add_string(&out, error.text);
    }
    for (unsigned i = 0; i < file.count; i++) {
        const struct level_line *line = &file.lines[i].line;
        const char *name = part->members[file.lines[i].process].name;

        if (line->kind == LINE_EXPECT) {
            buffer_add_string(&out, "expect ");
            expectation_add_alternatives(&line->expectation, &out);
        } else if (line->kind == LINE_COMMAND) {
            buffer_add_format(&out, "%s %s", name, line->command);
        } else {
            buffer_add_format(&out, "%s %s", line->kind == LINE_KILL ? "kill" : "restart", name);
        }
        buffer_add_char(&out, '\n');
    }
    level_file_free(&file);
    return buffer_string(&out);
}

static void assert_is_bank(struct text bytes)
{
    assert_string_equal(understood("parte3", bytes), BANK);
}

static void a_file_means_the_same_however_it_is_typed_and_saved(void **)
{
    assert_is_bank(TEXT(BANK));
    assert_is_bank(TEXT("\xEF\xBB\xBF# a comment\r\n\r\n\tNode1\tSET\tana\t\t100 \r\nKILL NODE2\r\n"
                        "node3 SET nome \"João Luís\"\r\nRestart node2\r\n"
                        "EXPECT ana='100'\u00A0bia=\tOR nome=“João Luís”"));
    assert_is_bank(TEXT("node1 SET ana 100\rkill node2\rnode3 SET nome Jo\xE3o Lu\xEDs\rrestart node2\r"
                        "expect ana=100 bia= or nome=\"Jo\xE3o Lu\xEDs\"\r"));
}

static void quotes_keep_what_would_end_a_value(void **)
{
    const char *level = "expect a=\"\" b=\"1, 2\" c=\"or\" d=\"#\" e=d'água\n";

    assert_string_equal(understood("parte1", text_of(level)),
                        "expect a=\"\" b=\"1, 2\" c=or d=# e=\"d'água\"\n");
}

static void each_slip_gets_its_line_and_its_cause(void **)
{
    static const char *const slips[][2] = {
        {"node4 SET x 1",
         "\"node4\" is not expect, kill, restart, or a process of this part (sequencer, node1"},
        {"espera x=1", "\"espera\" is not expect"},
        {"kill leader", "\"leader\" is not a process"},
        {"kill node1 node2", "the name of one process"},
        {"kill", "the name of one process"},
        {"sequencer SET x 1", "no keyboard"},
        {"node3 SET x 1", "dead here"},
        {"kill node3", "dead here"},
        {"node1 SET x=1", "SET needs a key and a value"},
        {"node1 INCR", "a command and a key"},
        {"node1 get x", "use expect"},
        {"node1 EXIT", "use kill"},
        {"node1 SET x \"\"", "empty value"},
        {"node1 SET x \"a b", "must end with a quote"},
        {"node1 SET x 1 # one", "a line of its own"},
        {"node1 SET x \x1B", "control characters"},
        {"expect x=1 # one", "a line of its own"},
        {"expect", "write it as in"},
        {"expect x = 1", "write it as in"},
        {"expect x==1", "write it as in"},
        {"expect x= 1", "write it as in"},
        {"expect x=1 or", "write it as in"},
        {"expect or x=1", "write it as in"},
        {"expect x=1 ou x=2", "write it as in"},
        {"expect x=1, y=2", "only a space"},
        {"expect x=1 x=2", "comes twice"},
        {"network lossy", "network unreliable"},
        {"network unreliable", "only the network of parte1"},
    };

    for (size_t i = 0; i < COUNT_OF(slips); i++) {
        const char *level = STRING_OF("# a comment\r\nkill node3\r\n%s\r\nexpect x=1\r\n", slips[i][0]);
        const char *error = understood("parte3", text_of(level));

        if (strncmp(error, "a.level, line 3: ", 17) != 0 || strstr(error, slips[i][1]) == nullptr) {
            fail_msg("%s: %s", slips[i][0], error);
        }
    }
}

static void assert_refused(const char *part, const char *level, const char *words)
{
    const char *error = understood(part, text_of(level));

    if (strstr(error, words) == nullptr) {
        fail_msg("%s", error);
    }
}

static void the_whole_file_is_checked(void **)
{
    assert_refused("parte1", "# nothing\n", "has no command and no expect");
    assert_refused("parte1", "expect x=\nnode1 SET x 1\n\n", "line 2: an expect must follow");
    assert_refused("parte1", "expect x=\nnetwork unreliable\n",
                   "line 2: network unreliable must come before");
    assert_refused("parte3", "kill node1\nkill node2\nkill node3\nexpect x=", "line 4: all nodes are dead");
    assert_refused("paxos", "expect x=", "only in parts 1 to 4");
}

static void the_limits_are_exact(void **)
{
    struct buffer level = {};

    for (unsigned i = 0; i < LEVEL_FILE_LINES_MAX; i++) {
        buffer_add_string(&level, "# a comment\nexpect x=\n");
    }
    assert_null(strstr(understood("parte1", buffer_text(&level)), "a.level"));
    buffer_add_string(&level, "expect x=\n");
    assert_refused("parte1", buffer_string(&level), "line 201: a level has at most 100 lines");
    assert_null(strstr(understood("parte1", text_of(STRING_OF("expect x=%0391d", 1))), "a.level"));
    assert_refused("parte1", STRING_OF("expect x=%0392d", 1), "at most 400 bytes");
    buffer_free(&level);
}

static void an_alternative_demands_only_its_own_keys(void **)
{
    struct level_line line;

    assert_null(level_line_read(&line, TEXT("expect x=1 y= or y=\"\"")));
    assert_true(expectation_allows(&line.expectation, 0, (char *[]){"1", nullptr}));
    assert_false(expectation_allows(&line.expectation, 0, (char *[]){"1", ""}));
    assert_false(expectation_allows(&line.expectation, 0, (char *[]){"10", nullptr}));
    assert_true(expectation_allows(&line.expectation, 1, (char *[]){"7", ""}));
    assert_false(expectation_allows(&line.expectation, 1, (char *[]){"7", nullptr}));
    level_line_free(&line);
}

static void any_words_give_a_level_or_an_error_with_its_line(void **)
{
    static const char *const pieces[] = {"node1 ", "expect ", "kill ", "SET ", "or ", "x", "=", "1 ",
                                         "\"",     "“",       "”",     "#",    "\t",  ",", "\n"};
    struct random random = {1};
    struct buffer level = {};

    for (unsigned round = 0; round < 5000; round++) {
        buffer_clear(&level);
        buffer_add_string(&level, pieces[round % 2]);
        for (uint64_t count = random_below(&random, 10); count > 0; count--) {
            buffer_add_string(&level, pieces[random_below(&random, COUNT_OF(pieces))]);
        }
        buffer_add_string(&level, "\nexpect z=");
        const char *answer = understood("parte1", buffer_text(&level));

        if (strncmp(answer, "a.level, line ", 14) != 0 && strstr(answer, "expect z=\n") == nullptr) {
            fail_msg("%s: %s", buffer_string(&level), answer);
        }
    }
    buffer_free(&level);
}

UNIT_MAIN(cmocka_unit_test(a_file_means_the_same_however_it_is_typed_and_saved),
          cmocka_unit_test(quotes_keep_what_would_end_a_value),
          cmocka_unit_test(each_slip_gets_its_line_and_its_cause),
          cmocka_unit_test(the_whole_file_is_checked), cmocka_unit_test(the_limits_are_exact),
          cmocka_unit_test(an_alternative_demands_only_its_own_keys),
          cmocka_unit_test(any_words_give_a_level_or_an_error_with_its_line))

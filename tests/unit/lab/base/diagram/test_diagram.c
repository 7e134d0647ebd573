/* lab/base/diagram: where arrows start and end, what labels keep, and that texts stay text. */
#include "lab/base/diagram/diagram.h"
#include "lab/base/diagram/label.h"

#include "tests/unit/unit.h"

static struct buffer html;

static int free_html(void **)
{
    buffer_free(&html);
    return 0;
}

static const char *draw(struct diagram *diagram)
{
    buffer_clear(&html);
    diagram_write_html(diagram, "a \"title\"", &html);
    diagram_free(diagram);
    return buffer_string(&html);
}

/* Returns the label without its tags, and with "|" after each cell. `neighbour` may be nullptr. */
static const char *shorten(const char *text, const char *neighbour, size_t columns)
{
    struct label label = {text, "node1", columns};
    struct buffer tagged = {};

    label_add_neighbour(&label, neighbour != nullptr ? neighbour : "");
    bool omits = label_write(&label, &tagged);
    buffer_clear(&html);
    for (struct text rest = buffer_text(&tagged); rest.length > 0;) {
        buffer_add_text(&html, text_take(&rest, '<'));
        buffer_add_string(&html, text_is(text_take(&rest, '>'), "/i") ? "|" : "");
    }
    buffer_add_string(&html, omits ? " (more)" : "");
    buffer_free(&tagged);
    return buffer_string(&html);
}

/* ---- arrows ---- */

static void a_message_that_is_overtaken_crosses_the_other(void **)
{
    struct diagram diagram = {};

    size_t slow = diagram_send(&diagram, "a", "b", "slow");
    diagram_mark(&diagram, "a", DIAGRAM_EVENT, "timer");
    diagram_arrive(&diagram, diagram_send(&diagram, "a", "b", "fast"));
    diagram_arrive(&diagram, slow);

    const char *picture = draw(&diagram);
    assert_non_null(strstr(picture, "\"arrives kind1\" style=\"grid-row:2/5\""));
    assert_non_null(strstr(picture, "\"arrives kind2\" style=\"grid-row:3/4\""));
    assert_null(strstr(picture, "travels"));
}

static void a_message_in_transit_ends_at_its_receiver(void **)
{
    struct diagram diagram = {};

    diagram_add_process(&diagram, "a");
    diagram_add_process(&diagram, "b");
    diagram_add_process(&diagram, "c");
    diagram_send(&diagram, "d", "a", "waits");
    const char *arrow = strstr(draw(&diagram), "travels kind1");
    assert_non_null(strstr(arrow, "<line x1=\"87.5%\" y1=\"0%\" x2=\"12.5%\" y2=\"100%\"/>"));
}

static void a_failing_run_folds_the_messages_that_never_arrived(void **)
{
    struct diagram diagram = {.is_failure = true};

    diagram_send(&diagram, "a", "b", "ask n=1");
    diagram_send(&diagram, "a", "c", "ask n=2");
    const char *picture = draw(&diagram);
    assert_non_null(strstr(picture, "travels receded"));
    assert_non_null(strstr(picture, "2\xc2\xa0"
                                    "ask"));
    assert_non_null(strstr(picture, "<p>a → c: ask n=2</p>"));
}

static void a_failure_has_a_cross_and_names_its_steps(void **)
{
    struct diagram diagram = {.is_failure = true};
    size_t message = diagram_send(&diagram, "a", "b", "pay");

    diagram_set_owner(&diagram, message, 2);
    for (int step = 1; step <= 2; step++) {
        diagram_set_margin(&diagram, STRING_OF("%d", step));
        diagram_arrive(&diagram, message);
        diagram_mark(&diagram, "b", DIAGRAM_OUTPUT, "paid");
        diagram_cite(&diagram);
    }
    buffer_clear(&html);
    diagram_write_page(&diagram, "Bank", "b pays twice", &html);
    diagram_free(&diagram);

    const char *page = buffer_string(&html);
    assert_non_null(strstr(page, "✗ b pays twice"));
    assert_non_null(strstr(page, "in the verdict: 1, 2<"));
    assert_non_null(strstr(page, "\"arrives kind4\" style=\"grid-row:2/3\""));
    assert_non_null(strstr(page, "\"arrives again kind4\" style=\"grid-row:2/4\""));
}

static void only_the_last_events_are_drawn(void **)
{
    struct diagram diagram = {.events_max = 1};

    diagram_mark(&diagram, "a", DIAGRAM_CRASH, "first");
    diagram_mark(&diagram, "b", DIAGRAM_OUTPUT, "second");
    const char *picture = draw(&diagram);
    assert_null(strstr(picture, "first"));
    assert_non_null(strstr(picture, "second"));
    assert_non_null(strstr(picture, "down fault")); /* a is still down */
}

/* ---- labels ---- */

static void a_label_keeps_the_field_in_which_its_neighbour_differs(void **)
{
    const char *text = "Append term=1 leader=node1 previous=4 commit=2";

    assert_string_equal(shorten(text, nullptr, 80), text);
    assert_string_equal(shorten(text, nullptr, 40), "Append term=1 previous=4 commit=2 (more)");
    assert_string_equal(shorten(text, "Append term=1 leader=node1 previous=4 commit=3", 1),
                        "Append commit=2 (more)");
    assert_string_equal(shorten(text, "Vote term=2", 1), "Append (more)");
}

static void a_remark_displaces_no_field(void **)
{
    const char *late = "accept #1 ballot=11 (SET x A) (sent before the restart)";

    assert_string_equal(shorten(late, "accept #1 ballot=11 (SET x B)", 40), late);
}

static void a_list_becomes_cells(void **)
{
    const char *list = "log = [1,2,3,4,5,6,7,8,9,10,11,12]";

    assert_string_equal(shorten("a e=[{term=1 value=a},{term=2 value=b}]", nullptr, 80),
                        "a e=1 a|2 b| (more)");
    assert_string_equal(shorten("log = [[1,a],[1,\"b, c\"]]", nullptr, 80), "log = 1 a|1 &quot;b, c&quot;|");
    assert_string_equal(shorten("log = [{'term': 1}, {'term': 2}]", nullptr, 80), "log = 1|2| (more)");
    assert_string_equal(shorten("a clock={n1=0 n2=[1,2]}", nullptr, 80), "a clock=n1=0|n2=[1,2]|");
    assert_string_equal(shorten(list, nullptr, 80), "log = +4|5|6|7|8|9|10|11|12| (more)");
    assert_string_equal(shorten(list, "log = [1,7]", 80), "log = +1|2|3|4|5|6|7|8|9|+3| (more)");
}

static void odd_texts_stay_as_they_are(void **)
{
    const char *const texts[] = {"", "=", "a=[", "a=] b=[] =c", "[]", "((( x", "]]] x=1"};

    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        assert_string_equal(shorten(texts[i], "a=[,", 80), texts[i]);
    }
}

static void markup_in_texts_is_escaped(void **)
{
    struct diagram diagram = {};

    diagram_set_margin(&diagram, "<u>");
    diagram_lose(&diagram, diagram_send(&diagram, "<u>", "<u>", "<u>&\x01\xff <u>=[{<u>=<u>}]"));
    diagram_mark(&diagram, nullptr, DIAGRAM_EVENT, "<u>");
    for (int i = 0; i < 9; i++) {
        diagram_send(&diagram, "<u>", "b", "<u>");
    }
    const char *picture = draw(&diagram);
    assert_null(strstr(picture, "<u>"));
    assert_non_null(strstr(picture, ">&lt;u&gt;&amp;\?\?<"));
    assert_non_null(strstr(picture, "a &quot;title&quot;"));
}

#define TEST(name) cmocka_unit_test_teardown(name, free_html)

UNIT_MAIN(TEST(a_message_that_is_overtaken_crosses_the_other),
          TEST(a_message_in_transit_ends_at_its_receiver),
          TEST(a_failing_run_folds_the_messages_that_never_arrived),
          TEST(a_failure_has_a_cross_and_names_its_steps), TEST(only_the_last_events_are_drawn),
          TEST(a_label_keeps_the_field_in_which_its_neighbour_differs), TEST(a_remark_displaces_no_field),
          TEST(a_list_becomes_cells), TEST(odd_texts_stay_as_they_are), TEST(markup_in_texts_is_escaped))

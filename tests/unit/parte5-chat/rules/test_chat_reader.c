/* The chat's reader, against a proxy that loses, repeats and reorders, and servers whose logs differ. */
#include "common/base/random.h"
#include "parte5-chat/rules/chat.h"
#include "parte5-chat/rules/reader.h"

#include "tests/unit/unit.h"

#include <inttypes.h>
#include <sys/param.h>

#define SEEDS 400
#define STEPS 300

static struct world {
    struct random random;
    uint64_t now_ms;
    struct change_list all;   /* every post; its `clock` is its index here */
    struct change_list log;   /* the channel's posts at the primary */
    struct change_list other; /* those at a stale backup, or at a second primary */
    bool is_old;              /* the servers name no place at a join, and no previous post */
    size_t page_max;

    struct reader reader;
    struct reader_topic *topic;
    struct change_list shown;
    size_t skipped, pages;
    bool skipped_more;
} world;

static size_t below(size_t bound)
{
    return random_below(&world.random, bound);
}

/* ---- the servers ---- */

/* Odd numbers belong to other changes, such as the join. */
static int64_t end_of(const struct change_list *log)
{
    return 2 * (int64_t)log->count + 1;
}

static struct text last_id_of(const struct change_list *log)
{
    return log->count > 0 ? log->items[log->count - 1]->request_id : text_of(READER_NO_POST);
}

/* The body of a post is the id of its predecessor. */
static struct change *post_to(struct change_list *log)
{
    const char *id = STRING_OF("00000000-0000-4000-8000-%012zu", world.all.count);
    struct change *post = change_new(&(struct change){.type = CHANGE_PUBLISH,
                                                      .request_id = text_of(id),
                                                      .target = text_of("sala"),
                                                      .body = last_id_of(log),
                                                      .timestamp_ms = (int64_t)++world.now_ms,
                                                      .clock = (int64_t)world.all.count,
                                                      .seq = end_of(log) + 1,
                                                      .epoch = 1});

    change_list_add(log, post);
    change_list_add(&world.all, post);
    change_unref(post);
    return post;
}

static void post_many(size_t count)
{
    for (size_t i = 0; i < count; i++) {
        post_to(&world.log);
    }
}

static void take_output(struct reader_output *out)
{
    change_list_copy(&world.shown, &out->posts, 0);
    world.skipped += out->skipped;
    world.skipped_more |= out->skipped_more;
    change_list_free(&out->posts);
}

static void publish(struct change *post)
{
    struct reader_output out = {};

    reader_hear_publication(&world.reader, world.topic, post, world.is_old ? text_of("") : post->body,
                            world.now_ms, &out);
    take_output(&out);
}

/* Returns false if the reader wants no page. */
static bool serve_page(const struct change_list *log)
{
    const struct reader_fetch *fetch = &world.reader.fetch;
    struct reader_output out = {};
    struct change_list page = {};

    if (!reader_wants_page(&world.reader, world.now_ms)) {
        return false;
    }
    assert_in_range(fetch->limit, 1, CHAT_HISTORY_MAX);
    size_t end = fetch->before > 0 ? change_list_below(log, fetch->before) : log->count;
    size_t count = fetch->topic == world.topic ? MIN(end, MIN((size_t)fetch->limit, world.page_max)) : 0;
    for (size_t i = end - count; i < end; i++) {
        change_list_add(&page, log->items[i]);
    }
    reader_hear_page(&world.reader, &page, world.is_old ? 0 : end_of(log), world.now_ms, &out);
    change_list_free(&page);
    take_output(&out);
    world.pages++;
    return true;
}

static void wait_for_check(void)
{
    world.now_ms += READER_QUIET_MS;
    while (serve_page(&world.log)) {
    }
}

static struct reader_topic *join(const char *name)
{
    struct reader_topic *topic = reader_join(&world.reader, text_of(name), false);
    struct reader_place place = {end_of(&world.log), (int64_t)world.now_ms};

    reader_start(&world.reader, topic, place, world.is_old ? text_of("") : last_id_of(&world.log),
                 world.now_ms);
    return topic;
}

static int reset(void **)
{
    reader_free(&world.reader);
    change_list_free(&world.all);
    change_list_free(&world.log);
    change_list_free(&world.other);
    change_list_free(&world.shown);
    world = (struct world){.page_max = CHAT_HISTORY_MAX};
    return 0;
}

/* ---- seeded runs ---- */

enum fault { STALE_BACKUP, SPLIT_BRAIN, FRESH_START };

static void take_step(enum fault fault, size_t loss_percent)
{
    bool at_other = below(3) == 0;
    size_t choice = below(10);

    world.now_ms += below(300);
    if (choice < 4) {
        struct change *post = post_to(fault == SPLIT_BRAIN && at_other ? &world.other : &world.log);
        if (below(100) >= loss_percent) {
            publish(post);
        }
    } else if (choice == 4 && world.all.count > 0) { /* a repeated or a late publication */
        publish(world.all.items[world.all.count - 1 - below(MIN(world.all.count, 10))]);
    } else if (choice == 5 && fault == STALE_BACKUP && at_other) {
        change_list_copy(&world.other, &world.log, world.other.count);
    } else if (choice == 5 && fault == FRESH_START && below(10) == 0) {
        change_list_free(&world.log);
    } else {
        serve_page(at_other ? &world.other : &world.log);
    }
}

/* Returns what is wrong with the shown posts, or nullptr. The first `earlier` posts preceded the join. */
static const char *find_violation(int64_t earlier)
{
    size_t rows[2 * STEPS] = {}; /* by post: where it was shown, from 1 */
    size_t last_row = 0;

    for (size_t i = 0; i < world.shown.count; i++) {
        int64_t post = world.shown.items[i]->clock;
        if (post < earlier || rows[post] != 0) {
            return "a post is shown twice, or precedes the join";
        }
        rows[post] = i + 1;
    }
    for (size_t i = 0; i < world.log.count; i++) {
        int64_t post = world.log.items[i]->clock;
        if (post >= earlier && rows[post] <= last_row) {
            return "a post is missing, or out of order";
        }
        last_row = rows[post];
    }
    return nullptr;
}

static void run_seeds(enum fault fault)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        reset(nullptr);
        world.random = (struct random){seed};
        world.is_old = below(4) == 0;
        post_many(below(5));
        change_list_copy(&world.other, &world.log, 0);
        post_many(below(5));
        int64_t earlier = (int64_t)world.all.count;
        world.topic = join("sala");
        if (world.is_old) {
            publish(post_to(&world.log));
        }
        size_t loss_percent = 25 * below(5);
        for (int step = 0; step < STEPS; step++) {
            take_step(fault, loss_percent);
        }
        wait_for_check();
        if (find_violation(earlier) != nullptr) {
            fail_msg("seed %" PRIu64 ": %s; repeat with make test ONLY=test_chat_reader", seed,
                     find_violation(earlier));
        }
    }
}

static void each_post_is_shown_once_and_in_order_beside_a_stale_backup(void **)
{
    run_seeds(STALE_BACKUP);
}

static void the_same_holds_for_the_log_that_survives_a_split_brain(void **)
{
    run_seeds(SPLIT_BRAIN);
}

static void the_same_holds_for_a_log_that_starts_afresh(void **)
{
    run_seeds(FRESH_START);
}

/* ---- limits ---- */

static void assert_shows_the_last(size_t count)
{
    assert_int_equal(world.shown.count, count);
    for (size_t i = 0; i < count; i++) {
        assert_ptr_equal(world.shown.items[i], world.log.items[world.log.count - count + i]);
    }
}

static void skipped_posts_are_counted_and_never_appear_later(void **state)
{
    static const size_t surpluses[] = {0, 1, 2500};

    for (size_t i = 0; i < COUNT_OF(surpluses); i++) {
        reset(state);
        world.topic = join("sala");
        post_many(READER_MISSED_MAX + surpluses[i]);
        wait_for_check();
        publish(world.log.items[0]);
        assert_shows_the_last(READER_MISSED_MAX);
        assert_int_equal(world.skipped, surpluses[i]);
        assert_false(world.skipped_more);
    }
}

static void a_fetch_of_too_many_pages_ends_and_says_so(void **)
{
    world.topic = join("sala");
    world.page_max = 2;
    post_many(3 * READER_PAGES_MAX);
    wait_for_check();
    wait_for_check();
    assert_in_range(world.shown.count, READER_PAGES_MAX, 2 * READER_PAGES_MAX);
    assert_shows_the_last(world.shown.count);
    assert_true(world.skipped_more);
}

static void a_full_hold_back_queue_loses_no_post(void **)
{
    world.topic = join("sala");
    post_many(5);
    publish(world.log.items[4]);
    assert_true(serve_page(&world.log));
    for (int i = 0; i < 2 * READER_HELD_MAX; i++) {
        publish(post_to(&world.log));
    }
    assert_int_equal(world.topic->held_count, READER_HELD_MAX);
    while (serve_page(&world.log)) {
    }
    assert_shows_the_last(world.log.count);
}

/* ---- requests ---- */

static void publications_without_a_gap_need_no_request(void **)
{
    world.topic = join("sala");
    for (int i = 0; i < 10; i++) {
        publish(post_to(&world.log));
        world.now_ms += READER_QUIET_MS / 2;
        assert_false(serve_page(&world.log));
    }
    assert_shows_the_last(10);
}

static void one_request_checks_all_topics_of_an_idle_chat(void **)
{
    world.topic = join("sala");
    join("geral");
    join("aula");
    wait_for_check();
    assert_int_equal(world.pages, 3);
    wait_for_check();
    assert_int_equal(world.pages, 4);
    post_many(1);
    wait_for_check();
    assert_shows_the_last(1);
}

static void a_notice_causes_a_fetch_at_once(void **)
{
    world.topic = join("sala");
    wait_for_check();
    post_many(1);
    assert_false(serve_page(&world.log));
    reader_hear_notice(world.topic);
    while (serve_page(&world.log)) {
    }
    assert_shows_the_last(1);
}

static void after_a_refusal_posts_are_shown_despite_a_gap_but_only_once(void **)
{
    struct reader_output out = {};

    world.topic = join("sala");
    post_many(3);
    publish(world.log.items[1]);
    assert_true(reader_wants_page(&world.reader, world.now_ms));
    reader_hear_refusal(&world.reader, &out);
    take_output(&out);
    publish(world.log.items[2]);
    publish(world.log.items[2]);
    wait_for_check();
    assert_shows_the_last(2);
    assert_int_equal(world.pages, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, reset, reset)

UNIT_MAIN(TEST(each_post_is_shown_once_and_in_order_beside_a_stale_backup),
          TEST(the_same_holds_for_the_log_that_survives_a_split_brain),
          TEST(the_same_holds_for_a_log_that_starts_afresh),
          TEST(skipped_posts_are_counted_and_never_appear_later),
          TEST(a_fetch_of_too_many_pages_ends_and_says_so), TEST(a_full_hold_back_queue_loses_no_post),
          TEST(publications_without_a_gap_need_no_request),
          TEST(one_request_checks_all_topics_of_an_idle_chat), TEST(a_notice_causes_a_fetch_at_once),
          TEST(after_a_refusal_posts_are_shown_despite_a_gap_but_only_once))

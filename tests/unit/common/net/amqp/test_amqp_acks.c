/* common/net/amqp/amqp_window: acknowledgements in any order are batched, and no batch covers an unhandled
 * delivery. */
#include "common/base/random.h"
#include "common/net/amqp/amqp_window.h"

#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

static struct amqp_acks delivered(uint64_t count)
{
    struct amqp_acks acks = {};

    for (uint64_t tag = 1; tag <= count; tag++) {
        amqp_acks_expect(&acks, tag);
    }
    return acks;
}

static void acks_in_order_are_batched(void **)
{
    struct amqp_acks acks = delivered(1000);

    for (uint64_t tag = 1; tag <= 1000; tag++) {
        assert_int_equal(amqp_acks_settle(&acks, tag), AMQP_ACK_MULTIPLE);
    }
    assert_null(acks.by_tag);
}

static void acks_beyond_a_gap_are_sent_singly(void **)
{
    struct amqp_acks acks = delivered(6);

    assert_int_equal(amqp_acks_settle(&acks, 2), AMQP_ACK_SINGLE);
    assert_int_equal(amqp_acks_settle(&acks, 3), AMQP_ACK_SINGLE);
    assert_int_equal(amqp_acks_settle(&acks, 5), AMQP_ACK_SINGLE);
    assert_int_equal(amqp_acks_settle(&acks, 1), AMQP_ACK_MULTIPLE);
    assert_int_equal(amqp_acks_settle(&acks, 4), AMQP_ACK_MULTIPLE);
    assert_int_equal(amqp_acks_settle(&acks, 6), AMQP_ACK_MULTIPLE);
    assert_null(acks.by_tag);
}

static void a_repeated_ack_is_not_sent(void **)
{
    struct amqp_acks acks = delivered(4);
    static const uint64_t tags[] = {1, 1, 3, 3, 4, 3, 2, 2, 4, 1};
    unsigned count = 0;

    for (size_t i = 0; i < COUNT_OF(tags); i++) {
        count += amqp_acks_settle(&acks, tags[i]) != AMQP_ACK_NONE;
    }
    assert_int_equal(count, 4);
    assert_null(acks.by_tag);
}

static void an_earlier_connection_is_forgotten(void **)
{
    struct amqp_acks acks = delivered(7);

    amqp_acks_clear(&acks);
    amqp_acks_expect(&acks, 1);
    assert_int_equal(amqp_acks_settle(&acks, 7), AMQP_ACK_NONE);
    assert_int_equal(amqp_acks_settle(&acks, 1), AMQP_ACK_MULTIPLE);
    assert_null(acks.by_tag);
}

enum { TAGS = 400 };

/* Acts as RabbitMQ: an ack must name an open delivery, and a multiple ack covers all deliveries up to it. */
static void broker_receives_ack(uint64_t tag, bool multiple, const bool handled[TAGS + 1],
                                bool open[TAGS + 1])
{
    assert_true(open[tag]);
    for (uint64_t t = multiple ? 1 : tag; t <= tag; t++) {
        assert_true(handled[t]);
        open[t] = false;
    }
}

static void acks_in_any_order_cover_exactly_the_handled_deliveries(void **)
{
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct random random = {seed};
        struct amqp_acks acks = delivered(TAGS);
        uint64_t batched = 0; /* the link delays a multiple, and sends only the last */
        bool handled[TAGS + 1] = {false};
        bool open[TAGS + 1];
        uint64_t reach = 1 + random_below(&random, 40); /* how far out of order acknowledgements may be */
        uint64_t oldest = 1;

        memset(open, true, sizeof open);
        while (oldest <= TAGS) {
            uint64_t tag = oldest + random_below(&random, reach);
            if (tag <= TAGS) {
                handled[tag] = true;
                enum amqp_ack ack = amqp_acks_settle(&acks, tag);
                if (ack == AMQP_ACK_MULTIPLE) {
                    batched = tag;
                } else if (ack == AMQP_ACK_SINGLE) {
                    broker_receives_ack(tag, false, handled, open);
                }
            }
            while (oldest <= TAGS && handled[oldest]) {
                oldest++;
            }
            if (batched != 0 && (oldest > TAGS || random_below(&random, 5) == 0)) {
                broker_receives_ack(batched, true, handled, open);
                batched = 0;
            }
        }
        for (size_t tag = 1; tag <= TAGS; tag++) {
            assert_false(open[tag]);
        }
        assert_null(acks.by_tag);
    }
}

UNIT_MAIN(cmocka_unit_test(acks_in_order_are_batched), cmocka_unit_test(acks_beyond_a_gap_are_sent_singly),
          cmocka_unit_test(a_repeated_ack_is_not_sent), cmocka_unit_test(an_earlier_connection_is_forgotten),
          cmocka_unit_test(acks_in_any_order_cover_exactly_the_handled_deliveries))

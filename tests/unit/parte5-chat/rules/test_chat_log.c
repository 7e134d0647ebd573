/* parte5-chat/rules/replication_log: wherever two logs diverge, the backup ends with the primary's log. */
#include "tests/unit/unit_replication.h"

#define LATER_EPOCH (EPOCH + EPOCHS_APART)
#define ROUNDS_MAX  100 /* each round halves the search, or transfers 64 changes */

/* Appends this many changes of that epoch. */
static void extend(struct chat *chat, unsigned count, int64_t epoch)
{
    for (unsigned i = 0; i < count; i++) {
        struct change *change = change_new(
            &(struct change){.type = CHANGE_IN_SYNC_SET, .seq = chat_last_seq(chat) + 1, .epoch = epoch});
        chat_apply(chat, change);
        change_unref(change);
    }
}

/* Appends the primary's answer to each FETCH message among the actions. */
static void answer_fetches(struct replication *primary, const struct fixture *f,
                           struct replication_actions *answers)
{
    for (size_t i = 0; i < f->out.count; i++) {
        if (f->out.items[i].type == REPLICATION_SEND && f->out.items[i].message.type == MESSAGE_FETCH) {
            replication_answer_fetch(primary, &f->out.items[i].message, answers);
        }
    }
}

/* Both logs begin with `common` changes. This server then has `surplus` more, and the primary has `others`.
 * The primary gets the first FETCH `copies` times, as after a timeout. */
static void expect_backup_to_converge(struct fixture *f, unsigned common, unsigned surplus, unsigned others,
                                      unsigned copies)
{
    struct chat primary_log = {};
    struct replication primary;
    struct replication_actions answers = {};
    unsigned rounds = 0;

    extend(&f->chat, common + surplus, EPOCH);
    extend(&primary_log, common, EPOCH);
    extend(&primary_log, others, LATER_EPOCH);
    replication_init(&primary, &(struct replication_options){.self = 2, .peers = SERVER_BIT(1)}, &primary_log,
                     0);

    receive(f, (struct replication_message){.type = MESSAGE_PING,
                                            .from = 2,
                                            .epoch = LATER_EPOCH,
                                            .seq = chat_last_seq(&primary_log),
                                            .last_epoch = LATER_EPOCH});
    for (unsigned i = 0; i < copies; i++) {
        answer_fetches(&primary, f, &answers);
    }
    for (; rounds < ROUNDS_MAX && answers.count > 0; rounds++) {
        clear_actions(f);
        for (size_t i = 0; i < answers.count; i++) {
            replication_hear(&f->replication, &answers.items[i].message, f->now_ms, &f->out);
        }
        replication_actions_free(&answers);
        answer_fetches(&primary, f, &answers);
    }

    if (f->chat.changes.count != primary_log.changes.count || chat_last_epoch(&f->chat) != LATER_EPOCH) {
        fail_msg("%u in common, then %u here and %u there: %zu changes after %u rounds", common, surplus,
                 others, f->chat.changes.count, rounds);
    }
    replication_actions_free(&answers);
    chat_free(&primary_log);
}

static void expect_all_lengths_to_converge(void **state, unsigned copies)
{
    static const unsigned lengths[] = {0, 1, 2, 62, 63, 64, 65, 66, 100, 129, 200, 1000};
    static const unsigned count = COUNT_OF(lengths);

    for (unsigned common = 0; common < count; common++) {
        for (unsigned surplus = 0; surplus < count; surplus++) {
            /* The primary's epoch starts with a change, so it never has 0 others. */
            for (unsigned others = 1; others < count; others++) {
                (void)setup(state);
                expect_backup_to_converge(*state, lengths[common], lengths[surplus], lengths[others], copies);
                (void)teardown(state);
            }
        }
    }
}

static void a_diverged_backup_ends_with_the_primarys_log(void **state)
{
    expect_all_lengths_to_converge(state, 1);
}

static void the_search_ends_with_several_fetches_under_way(void **state)
{
    expect_all_lengths_to_converge(state, 2);
    expect_all_lengths_to_converge(state, 3);
}

UNIT_MAIN(cmocka_unit_test(a_diverged_backup_ends_with_the_primarys_log),
          cmocka_unit_test(the_search_ends_with_several_fetches_under_way))

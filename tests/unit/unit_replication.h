/* Shared by the tests of the replication: one server, the messages that it receives and the actions that it
 * returns. */
#ifndef ORDEM_UNIT_REPLICATION_H
#define ORDEM_UNIT_REPLICATION_H

#include "parte5-chat/rules/replication_parts.h"

#include "tests/unit/unit.h"

#include <stdio.h>

#define PATIENCE_MS 200
#define TICK_MS     50
#define EPOCH       65 /* the first epoch of server1 */

struct fixture {
    struct chat chat;
    struct replication replication;
    struct replication_actions out;
    uint64_t now_ms;
};

static inline int setup(void **state)
{
    static struct fixture f;

    f = (struct fixture){.now_ms = 0};
    replication_init(&f.replication,
                     &(struct replication_options){.self = 1,
                                                   .peers = SERVER_BIT(2) | SERVER_BIT(3),
                                                   .patience_ms = PATIENCE_MS},
                     &f.chat, 0);
    *state = &f;
    return 0;
}

static inline int teardown(void **state)
{
    struct fixture *f = *state;

    replication_actions_free(&f->out);
    chat_free(&f->chat);
    return 0;
}

static inline void receive(struct fixture *f, struct replication_message message)
{
    replication_hear(&f->replication, &message, f->now_ms, &f->out);
    change_list_free(&message.changes.list);
}

static inline void pass_time(struct fixture *f, uint64_t ms)
{
    for (uint64_t waited_ms = 0; waited_ms < ms; waited_ms += TICK_MS) {
        f->now_ms += TICK_MS;
        replication_tick(&f->replication, f->now_ms, &f->out);
    }
}

static inline unsigned count_actions(const struct fixture *f, enum replication_action_type type)
{
    unsigned found = 0;

    for (size_t i = 0; i < f->out.count; i++) {
        if (f->out.items[i].type == type) {
            found++;
        }
    }
    return found;
}

/* Counts the messages of this type that the server has sent to the peer `to`. */
static inline unsigned count_sent(const struct fixture *f, unsigned to, enum replication_message_type type)
{
    unsigned found = 0;

    for (size_t i = 0; i < f->out.count; i++) {
        const struct replication_action *action = &f->out.items[i];
        if (action->type == REPLICATION_SEND && action->to == to && action->message.type == type) {
            found++;
        }
    }
    return found;
}

/* From now on the log names the in-sync servers. */
static inline void name_servers(struct fixture *f)
{
    static const struct text names[] = {{"", 0}, {"server1", 7}, {"server2", 7}, {"server3", 7}};

    f->replication.options.names = names;
}

/* A peer answers the server's takeover. It `vouches` if it was in sync in the previous epoch. */
static inline void answer(struct fixture *f, unsigned from, bool vouches)
{
    receive(f, (struct replication_message){.type = MESSAGE_ANSWER,
                                            .from = from,
                                            .epoch = f->replication.epoch,
                                            .answer.vouches = vouches});
}

static inline void clear_actions(struct fixture *f)
{
    replication_actions_free(&f->out);
}

/* Submits a login whose request id is made from `request`. */
static inline int submit(struct fixture *f, unsigned request)
{
    char id[40];

    snprintf(id, sizeof id, "%08x-0000-4000-8000-000000000000", request);
    struct change *change =
        change_new(&(struct change){.type = CHANGE_LOGIN, .user = TEXT("ana"), .request_id = text_of(id)});
    int code = replication_submit(&f->replication, change, &f->out, nullptr);
    change_unref(change);
    return code;
}

static inline void acknowledge(struct fixture *f, unsigned from, int64_t seq)
{
    receive(f, (struct replication_message){
                   .type = MESSAGE_ACK, .from = from, .epoch = EPOCH, .seq = seq, .last_epoch = EPOCH});
}

/* Makes the server the primary, with both peers in sync and its first change acknowledged. */
static inline void lead(struct fixture *f)
{
    replication_lead(&f->replication, EPOCH, &f->out);
    receive(f, (struct replication_message){.type = MESSAGE_ANSWER, .from = 2, .epoch = EPOCH});
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 0);
    receive(f, (struct replication_message){.type = MESSAGE_ANSWER, .from = 3, .epoch = EPOCH});
    assert_int_equal(count_actions(f, REPLICATION_LEADING), 1);
    acknowledge(f, 2, 1);
    acknowledge(f, 3, 1);
    clear_actions(f);
}

/* Returns a message with one change, as a primary sends it. */
static inline struct replication_message changes_message(unsigned from, int64_t epoch, int64_t after_seq,
                                                         int64_t after_epoch)
{
    struct replication_message message = {.type = MESSAGE_CHANGES,
                                          .from = from,
                                          .epoch = epoch,
                                          .seq = after_seq + 1,
                                          .last_epoch = epoch,
                                          .changes.after_seq = after_seq,
                                          .changes.after_epoch = after_epoch};
    struct change *change =
        change_new(&(struct change){.type = CHANGE_IN_SYNC_SET, .seq = after_seq + 1, .epoch = epoch});

    change_list_add(&message.changes.list, change);
    change_unref(change);
    return message;
}

/* Ticks on a machine that pauses often: it runs for 50 ms, and then pauses for 150 ms. */
static inline void pass_time_with_pauses(struct fixture *f, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        pass_time(f, 50);
        f->now_ms += 150;
        replication_tick(&f->replication, f->now_ms, &f->out);
    }
}

#define REPLICATION_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif

#include "common/net/amqp/amqp_window.h"

#include "common/base/error.h"
#include "common/memory.h"

#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

/* ---- publishes ---- */

struct amqp_job *amqp_job_new(struct text exchange, struct text routing_key, struct text reply_to,
                              struct text body)
{
    const struct text texts[] = {exchange, routing_key, reply_to, body};
    struct text copies[COUNT_OF(texts)];
    size_t size = sizeof(struct amqp_job) + texts_length(texts, COUNT_OF(texts));
    struct amqp_job *job = memory_new(size);

    texts_copy(copies, (char *)(job + 1), texts, COUNT_OF(texts));
    *job = (struct amqp_job){.size = size,
                             .exchange = copies[0],
                             .routing_key = copies[1],
                             .reply_to = copies[2],
                             .body = copies[3]};
    return job;
}

struct amqp_job *amqp_window_send(struct amqp_window *window)
{
    struct amqp_job *job = window->waiting;
    uint64_t limit = window->suspects > 0 ? 1 : window->size;
    bool is_full = window->sent != nullptr && window->last_tag + 1 - window->sent->tag >= limit;

    if (job == nullptr || is_full) {
        return nullptr;
    }
    job->tag = ++window->last_tag;
    job->waited_ms = 0;
    DL_DELETE(window->waiting, job);
    DL_APPEND(window->sent, job);
    return job;
}

static void complete(struct amqp_window *window, struct amqp_job **list, struct amqp_job *job, int code)
{
    job->code = code;
    DL_DELETE(*list, job);
    DL_APPEND(window->done, job);
    if (window->suspects > 0) {
        window->suspects--;
    }
}

void amqp_window_confirm(struct amqp_window *window, uint64_t tag, bool multiple, int code)
{
    uint64_t last = multiple && tag == 0 ? UINT64_MAX : tag; /* with `multiple`, tag 0 means all */
    struct amqp_job *next;

    for (struct amqp_job *job = window->sent; job != nullptr && job->tag <= last; job = next) {
        next = job->next;
        if (multiple || job->tag == tag) {
            complete(window, &window->sent, job, code);
        }
    }
}

unsigned amqp_window_wait(struct amqp_window *window, unsigned elapsed_ms)
{
    if (window->sent == nullptr) {
        return 0;
    }
    window->sent->waited_ms += elapsed_ms;
    return window->sent->waited_ms;
}

void amqp_window_rewind(struct amqp_window *window, bool blamed)
{
    struct amqp_job *job;

    /* The broker does not say which job made it close the channel. At first, all sent jobs are suspects, and
     * are sent again one at a time. If it closes again, the one job that was sent is the cause, and fails. */
    if (blamed && window->suspects == 0) {
        DL_COUNT(window->sent, job, window->suspects);
    } else if (blamed && window->sent != nullptr) {
        complete(window, &window->sent, window->sent, ERROR_BROKER);
    }
    DL_CONCAT(window->sent, window->waiting);
    window->waiting = window->sent;
    window->sent = nullptr;
    window->last_tag = 0;
}

void amqp_window_fail(struct amqp_window *window, int code)
{
    while (window->waiting != nullptr) {
        complete(window, &window->waiting, window->waiting, code);
    }
}

/* ---- acknowledgements ---- */

struct amqp_unacked {
    uint64_t tag;
    UT_hash_handle hh;
};

void amqp_acks_expect(struct amqp_acks *acks, uint64_t tag)
{
    struct amqp_unacked *delivery = memory_new(sizeof *delivery);

    delivery->tag = tag;
    HASH_ADD(hh, acks->by_tag, tag, sizeof tag, delivery);
}

enum amqp_ack amqp_acks_settle(struct amqp_acks *acks, uint64_t tag)
{
    struct amqp_unacked *delivery;

    HASH_FIND(hh, acks->by_tag, &tag, sizeof tag, delivery);
    if (delivery == nullptr) {
        return AMQP_ACK_NONE;
    }
    enum amqp_ack ack = delivery == acks->by_tag ? AMQP_ACK_MULTIPLE : AMQP_ACK_SINGLE;
    HASH_DEL(acks->by_tag, delivery);
    free(delivery);
    return ack;
}

void amqp_acks_clear(struct amqp_acks *acks)
{
    struct amqp_unacked *delivery = acks->by_tag;

    HASH_CLEAR(hh, acks->by_tag);
    while (delivery != nullptr) {
        struct amqp_unacked *next = delivery->hh.next;
        free(delivery);
        delivery = next;
    }
}

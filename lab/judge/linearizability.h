/* Decides whether the operations on one register are linearizable (Herlihy and Wing 1990). A store is
 * linearizable if each of its keys is (locality; P-compositionality in Horn and Kroening 2015). This module
 * is pure.
 *
 * It uses the first method that applies:
 *
 *   - By seq: if every operation has a seq, try that order. n log n.
 *   - By zones: if no value is written twice, each write and its reads form a group. The history is
 *     linearizable unless two groups must each precede the other (Gibbons and Korach 1997). n log n.
 *   - By a read: find a read whose value was not yet written, or surely overwritten. n log n.
 *   - By search: try every order that real time allows, and no configuration twice (Wing and Gong 1993; Lowe
 *     2017; Athalye's Porcupine). The problem is NP-complete, so the search has a limit. */
#ifndef ORDEM_LINEARIZABILITY_H
#define ORDEM_LINEARIZABILITY_H

#include <stddef.h>
#include <stdint.h>

#define REGISTER_NEVER  UINT32_MAX
#define REGISTER_NO_SEQ INT64_MIN

/* A configuration of the search takes 32 bytes at most. */
#define REGISTER_CONFIGURATIONS_MAX 2000000

struct register_operation {
    uint32_t invoked;   /* a time in any unit */
    uint32_t completed; /* a later time, which no other operation has; REGISTER_NEVER without an answer */
    int64_t seq;        /* REGISTER_NO_SEQ if the operation has none */
    uint32_t value;     /* read or written; an unanswered write may take effect at any later time, or never */
    bool is_write;
};

enum register_outcome { REGISTER_LINEARIZABLE, REGISTER_NOT_LINEARIZABLE, REGISTER_GAVE_UP };

enum register_method { REGISTER_BY_SEQ, REGISTER_BY_ZONES, REGISTER_BY_READ, REGISTER_BY_SEARCH };

#define REGISTER_NONE SIZE_MAX

struct register_verdict {
    enum register_outcome outcome;
    enum register_method method;
    uint64_t configurations; /* the number that the search visited */

    /* On a violation: the operations up to the end of this read fit no order. Except with REGISTER_BY_READ,
     * it is the first such read. */
    size_t read;

    /* The proof that the read is stale. `older` is an operation on the value that was read (REGISTER_NONE for
     * the initial value). `newer_begun` and `newer_ended` are operations on one other value. `older` ended
     * before `newer_begun` began, and `newer_ended` ended before the read began. All three are REGISTER_NONE
     * after a search, or if the value was never written. */
    size_t older, newer_begun, newer_ended;
};

/* Judges `operations`, which are sorted by `invoked`; the register holds `initial` at first. The search gives
 * up at more than `configurations_max` configurations. A limit of 0 turns the search off. */
void register_judge(const struct register_operation *operations, size_t count, uint32_t initial,
                    uint64_t configurations_max, struct register_verdict *verdict);

#endif

/* This file is compiled once for each part, which PART names. */
#include "lab/try/harness/checks.h"

#include "common/base/words.h"
#include "lab/plan/abilities.h"
#include "order.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the linker and the compiler generate the calls */

extern char rule_data[], rule_data_end[], rule_bss[], rule_bss_end[];

/* ---- repeatable runs ---- */

void checks_reset_statics(void)
{
    static void *saved; /* may itself be among the variables that are reset */
    size_t size = (uintptr_t)rule_data_end - (uintptr_t)rule_data;
    void *initial = saved;

    if (initial == NULL) {
        /* In a simulation, memory from malloc lasts for one run only. */
        initial = mmap(NULL, size + 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        memcpy(initial, rule_data, size);
    }
    memcpy(rule_data, initial, size);
    memset(rule_bss, 0, (uintptr_t)rule_bss_end - (uintptr_t)rule_bss);
    *(void *volatile *)&saved = initial;
}

/* Ends a rule that asks for a random number. Otherwise a rule that fails once in a million calls would pass
 * or fail by luck. */
_Noreturn void __wrap_rand(void)
{
    fputs(_("Do not use random numbers: with them, the rule is not deterministic.\n"), stderr);
    abort();
}

__attribute__((noreturn, alias("__wrap_rand"))) void __wrap_random(void), __wrap_drand48(void),
    __wrap_lrand48(void);

/* A rule that reads the clock gets a constant, so that its grade depends only on the seed. */
time_t __wrap_time(time_t *out)
{
    if (out != NULL) {
        *out = 0;
    }
    return 0;
}

/* ---- references ---- */

/* The message that the node passes to the rule in the current call. */
static struct loan {
    const struct message *message;
    unsigned references; /* the node's references to it */
    const struct actions *out;
} loan;

/* Replaces invariant_fail in a rule: see checks.h. */
void checks_ignore_invariant(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
}

/* Replaces message_unref in the rule. Without this check, a wrong call would crash the node later, far from
 * its line. */
void checks_message_unref(struct message *message)
{
    if (message == NULL) {
        return;
    }
    unsigned foreign = message == loan.message ? loan.references : 0;
    for (size_t i = 0; loan.out != NULL && i < loan.out->count; i++) {
        foreign += loan.out->items[i].message == message;
    }
    bool is_freed = message->references == CHECKS_FREED * 0x01010101U;
    if (is_freed || message->references <= foreign) {
        fputs(_("message_unref without a reference: call message_ref to keep a message.\n"), stderr);
        abort();
    }
    message_unref(message);
}

/* ---- the linker redirects the node's calls of the rule to these functions ---- */

__typeof__(order_submit) __real_order_submit, __real_order_receive;

void __wrap_order_submit(struct order *order, struct message *command, struct actions *out)
{
    checks_called |= 1U << RULE_SUBMIT;
    loan = (struct loan){command, command->references, out};
    __real_order_submit(order, command, out);
    loan = (struct loan){0};
}

void __wrap_order_receive(struct order *order, struct message *message, struct actions *out)
{
    checks_called |= 1U << RULE_RECEIVE;
    loan = (struct loan){message, message->references, out};
    __real_order_receive(order, message, out);
    loan = (struct loan){0};
}

#if PART_HAS(SEQUENCER)
__typeof__(order_give_up) __real_order_give_up;

void __wrap_order_give_up(struct order *order, struct actions *out)
{
    checks_called |= 1U << RULE_GIVE_UP;
    __real_order_give_up(order, out);
}

__typeof__(order_hear) __real_order_hear;
__typeof__(order_install) __real_order_install;

void __wrap_order_hear(struct order *order, int64_t seq)
{
    checks_called |= 1U << RULE_HEAR;
    __real_order_hear(order, seq);
}

bool __wrap_order_install(struct order *order, int64_t seq, struct actions *out)
{
    checks_called |= 1U << RULE_INSTALL;
    return __real_order_install(order, seq, out);
}
#elif PART_HAS(LEADER)
__typeof__(order_hear) __real_order_hear;
__typeof__(order_install) __real_order_install;
__typeof__(order_lead) __real_order_lead;

void __wrap_order_hear(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    checks_called |= 1U << RULE_HEAR;
    __real_order_hear(order, epoch, seq, out);
}

bool __wrap_order_install(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    checks_called |= 1U << RULE_INSTALL;
    return __real_order_install(order, epoch, seq, out);
}

void __wrap_order_lead(struct order *order, int64_t epoch)
{
    checks_called |= 1U << RULE_LEAD;
    __real_order_lead(order, epoch);
}
#endif

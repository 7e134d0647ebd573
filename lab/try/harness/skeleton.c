/* An order.c whose functions do nothing. A handout has the lines of its part, from the second #include on. */
#include "lab/plan/abilities.h"

#include "order.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

void order_init(struct order *order, const struct order_options *options)
{
    *order = (struct order){.options = *options};
}

void order_submit(struct order *order, struct message *command, struct actions *out)
{
}

void order_receive(struct order *order, struct message *message, struct actions *out)
{
}

void order_tick(struct order *order, uint64_t now_ms, struct actions *out)
{
}

void order_free(struct order *order)
{
}

#if PART_HAS(SEQUENCER)
void order_hear(struct order *order, int64_t seq)
{
}

bool order_install(struct order *order, int64_t seq, struct actions *out)
{
    return false;
}

void order_give_up(struct order *order, struct actions *out)
{
}
#elif PART_HAS(LEADER)
void order_lead(struct order *order, int64_t epoch)
{
}

void order_hear(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
}

bool order_install(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    return false;
}
#endif

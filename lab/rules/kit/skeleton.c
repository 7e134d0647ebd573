/* An order.c whose functions do nothing. `lab grade` compares submissions with it. PARTE is the part's
 * number. */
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

#if PARTE == 3
void order_hear(struct order *order, int64_t seq)
{
}

bool order_install(struct order *order, int64_t seq, struct actions *out)
{
    return false;
}
#elif PARTE == 4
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

#if PARTE >= 3
void order_give_up(struct order *order, struct actions *out)
{
}
#endif

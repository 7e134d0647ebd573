#include "lab/compose/guide/replica_notes.h"

/* ---- delays ---- */

/* A number waits in the simulated network from such a line until the replica receives it. */
void delays_add_fault(struct delays *delays, const struct log_record *line)
{
    if (line->seq > 0) {
        bool is_lost = text_is_one_of(line->fault, "drop loss") && line->delay_ms == LOG_RECORD_NO_NUMBER;
        delays->seqs[line->seq % DELAYS_KEPT] = is_lost ? 0 : line->seq;
    }
}

static bool is_delayed(const struct delays *delays, int64_t seq)
{
    return seq > 0 && delays->seqs[seq % DELAYS_KEPT] == seq;
}

void delays_add_arrival(struct delays *delays, const struct log_record *line)
{
    if (is_delayed(delays, line->seq)) {
        delays->seqs[line->seq % DELAYS_KEPT] = 0;
    }
}

int64_t delays_find_due(const struct delays *delays, int64_t highest_seq, int64_t held_seq)
{
    if (held_seq <= highest_seq) {
        return 0;
    }
    int64_t due = highest_seq + 1;
    return due < held_seq && is_delayed(delays, due) ? due : 0;
}

/* ---- guests ---- */

static size_t find_or_add_guest(struct guests *guests, struct text name)
{
    size_t guest = 0;

    while (guest < GUESTS_KEPT - 1 && guests->names[guest][0] != '\0' &&
           !text_is(name, guests->names[guest])) {
        guest++;
    }
    text_copy(guests->names[guest], sizeof guests->names[guest],
              guest < GUESTS_KEPT - 1 ? name : text_of("…"));
    return guest;
}

unsigned guests_find(const struct guests *guests, struct recent_key id)
{
    int64_t bits;

    return recent_get(&guests->writes, id, &bits) ? (unsigned)bits : 0;
}

void guests_add_delivery(struct guests *guests, struct text name, struct recent_key id)
{
    unsigned bits = guests_find(guests, id) | 1U << find_or_add_guest(guests, name);

    recent_put(&guests->writes, id, bits, 0);
}

void guests_free(struct guests *guests)
{
    recent_free(&guests->writes);
}

/* ---- the numberer ---- */

void numberer_add(struct numberer *numberer, struct text name)
{
    if (numberer->name[0] == '\0') {
        text_copy(numberer->name, sizeof numberer->name, name);
    }
    numberer->has_rival |= !text_is(name, numberer->name);
}

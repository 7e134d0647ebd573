/* Counts the messages that a request causes when nothing fails, so that students can compare solutions. The
 * rest of the request's script counts, too, up to a request with which some script begins. */
#ifndef ORDEM_ENGINE_COST_H
#define ORDEM_ENGINE_COST_H

#include "course/engine/world/harness.h"

struct costs {
    int nodes;        /* the largest size of the first level */
    bool never_rests; /* the nodes also send without a request; messages count until the last output then */
    struct cost {
        const char *request; /* the type of the first request in a client's script */
        double messages;     /* without those to oneself; the mean over the nodes */
    } items[CLIENTS_MAX];
    int count;
};

void costs_measure(struct harness *harness, struct costs *costs);

#endif

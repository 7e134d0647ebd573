/* The stages of a fault_link. Only its own files include this header; fault_link.c shows their order.
 *
 * Each `receive` takes a reference if it keeps the message. Each `drop` frees the messages that wait in its
 * stage. */
#ifndef ORDEM_FAULT_LINK_STAGES_H
#define ORDEM_FAULT_LINK_STAGES_H

#include "common/net/faults/fault_link.h"

/* ---- fault_link_hold.c ---- */

void hold_stage_receive(struct fault_link *link, struct text sender, struct message *message,
                        struct receipt receipt);
void hold_stage_drop(struct fault_link *link);

/* ---- fault_link.c: chooses between datagrams and streams ---- */

void network_stage_receive(struct fault_link *link, struct text sender, struct message *message,
                           struct receipt receipt);

/* ---- fault_link_datagrams.c ---- */

void datagram_stage_receive(struct fault_link *link, struct text sender, struct message *message);
void datagram_stage_drop(struct fault_link *link);

/* ---- fault_link_streams.c ---- */

void stream_stage_open(struct fault_link *link);
void stream_stage_receive(struct fault_link *link, struct text sender, struct message *message,
                          struct receipt receipt);
void stream_stage_drop(struct fault_link *link);

/* ---- fault_link_lag.c ---- */

void lag_stage_open(struct fault_link *link);
void lag_stage_receive(struct fault_link *link, struct message *message, struct receipt receipt);
void lag_stage_change(struct fault_link *link, int64_t lag_ms);
void lag_stage_drop(struct fault_link *link);

#endif

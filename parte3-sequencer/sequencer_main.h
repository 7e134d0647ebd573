/* The sequencer as a process: the rule of sequencer.c between two queues of the broker. */
#ifndef ORDEM_SEQUENCER_MAIN_H
#define ORDEM_SEQUENCER_MAIN_H

/* The ids of so many writes are sent with a state. Every peer sends one for each gap. */
#define STATE_IDS 4096

#define SEQUENCER_NAME "sequencer" /* default of NODE_ID */

/* The struct links_group of this part. */
#define SEQUENCER_GROUP                                                                                      \
    {.variable = "ORDERED_EXCHANGE",                                                                         \
     .exchange = "kv3_ordered",                                                                              \
     .queue = "_ordered",                                                                                    \
     .control = "kv3_control",                                                                               \
     .sender = SEQUENCER_NAME}

/* Returns the exit status. */
int sequencer_main(int argc, char **argv);

#endif

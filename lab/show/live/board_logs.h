/* Fills the board of a part from the logs of its processes. board_logs.c reads the logs, and board_paxos.c
 * the lines about the ballots of Paxos. */
#ifndef ORDEM_BOARD_LOGS_H
#define ORDEM_BOARD_LOGS_H

#include "lab/show/live/board.h"

void board_read_log_line(struct board *board, struct text text);

/* Removes the messages that a process held when it ended. */
void board_lose_process(struct board *board, int card);

/* Shows the commands that the sequencer has neither received nor numbered. Call it after reading the logs. */
void board_update_queue(struct board *board);

/* These read a line other than a fault. */
void board_read_proposer_line(struct board *board, int card, const cJSON *line);
void board_read_acceptor_line(struct board *board, int card, const cJSON *line);

/* Counts a promise or an `accepted` that has reached a proposer. */
void board_count_answer(struct board *board, int proposer, int acceptor, const struct log_message *answer);

/* Counts the votes in an acceptor's `learn`. A broken acceptor may send a learner other votes than a
 * proposer. */
void board_count_learn(struct board *board, int acceptor, const cJSON *line);

/* Returns `board->violation`, or else a value that a learner has applied without a decision. */
struct board_violation board_find_violation(const struct board *board);

/* Appends the sentence of a violation, and returns its title; both in the current language. */
const char *board_explain_violation(const struct board *board, const struct board_violation *violation,
                                    struct buffer *out);

#endif

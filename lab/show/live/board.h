/* The board holds what the cards of a scene show: the state of each process, and its rows. For a part they
 * come only from the processes' logs (board_logs.h). */
#ifndef ORDEM_BOARD_H
#define ORDEM_BOARD_H

#include "lab/judge/logs/log_message.h"
#include "lab/show/live/scene/scene.h"

/* The section of a card in which an item is a row. Each kind of scene fills some of them:
 *
 *                parts 1 to 4, the chat            Paxos                            an exercise
 *   TRANSIT      a message that the network holds  the same                         the same
 *   QUEUED       a command before the sequencer
 *   WAITING      a command that is held back
 *   DELIVERED    a delivered or numbered command   an applied command               a request or an output
 *   FACT                                           a ballot, promise or acceptance  a printed line
 *   VALUE        a key of the store                a key of the store               a key of the disk
 *   TALLY                                          the answers to a proposer
 *   TIMER                                                                           a timer
 *   OFFER                                                                           a possible request
 *   DECIDED                                        a value of a majority (no card)
 *   COMMAND                                        a command of such a value (no card)
 *
 * PLACE_PAST is not shown. It has earlier promises and accepted values, a learner's deliveries before its
 * restart, commands that have a number, and messages that may arrive again. */
enum item_place {
    PLACE_TRANSIT,
    PLACE_QUEUED,
    PLACE_WAITING,
    PLACE_DELIVERED,
    PLACE_FACT,
    PLACE_VALUE,
    PLACE_TALLY,
    PLACE_TIMER,
    PLACE_OFFER,
    PLACE_DECIDED,
    PLACE_COMMAND,
    PLACE_PAST
};

/* Where a message is, and how to release it. */
struct board_route {
    int source;        /* the card that sent or forwarded it; SCENE_NO_CARD if unknown */
    int holder;        /* the card whose process holds it */
    int64_t held_as;   /* its number in NET_NEXT, or in the exercise's network */
    bool is_behind;    /* its channel keeps the order, and an earlier message is in transit */
    unsigned shortcut; /* the lowest number that was free, from 1; the page maps it to a key */
};

/* One row of a card. All kinds of scenes share this type, so that one page draws them, and one cue selects
 * them. */
struct board_item {
    struct board_item *prev, *next;
    int64_t id;
    enum item_place place;
    int card;
    char name[SCENE_TEXT_MAX];  /* identifies it within its place: a UUID, a key, an instance */
    struct log_message content; /* the number of a tally counts its answers */
    char old[SCENE_TEXT_MAX];   /* the text that it replaced */
    unsigned moment;            /* board.moment at its last change */

    /* Each of these is zero for the other items. */
    struct board_route route; /* of a message */
    char key[SCENE_NAME_MAX]; /* of a delivered SET */
    unsigned answered;        /* of a tally: a bit for each card */
    const char *whole;        /* of an exercise: the text before it was cut. It belongs to a symbol */
};

enum card_state { CARD_STARTING, CARD_UP, CARD_KILLED, CARD_CRASHED };

struct board_card {
    enum card_state state;
    bool leads;
    bool is_cut_off; /* it is on the side of the partition that `cut` named */
    bool is_behind;  /* at the latest verdict, it lacked a write that could still reach it */

    /* According to the process's log since its start. */
    struct logged_state {
        char hold[SCENE_TEXT_MAX], partition[SCENE_TEXT_MAX];
        int64_t timeouts;
    } logged;
};

/* A violation of Paxos that the acceptors' logs prove. The judge cannot see it: it compares only the
 * learners. */
struct board_violation {
    enum paxos_breach {
        BREACH_NONE,
        BREACH_TWO_DECISIONS,
        BREACH_TWO_VALUES, /* in one ballot */
        BREACH_LOWER_PROMISE,
        BREACH_LOWER_ACCEPT,
        BREACH_OMISSION,  /* a promise omits an accepted value */
        BREACH_UNDECIDED, /* a learner has applied a value that is not decided */
    } breach;
    struct board_item earlier, later; /* the two facts that contradict each other */
};

struct board {
    const struct scene *scene;
    struct board_card cards[SCENE_MEMBERS_MAX];
    struct board_item *items; /* a list, owned; oldest first */
    struct board_violation violation;
    bool has_open_write; /* a client still retries a write, or waits for its answer */

    int probed;      /* the chat: the server that got the latest probe (users.c) */
    unsigned moment; /* the owner increments it before each action, so that the page can mark its effects */
    int64_t changes; /* counts all changes; a new item takes it as its id */
};

/* ---- changing ---- */

/* Adds a copy of the item, and returns it. A message in transit gets a shortcut. */
struct board_item *board_add(struct board *board, enum item_place place, const struct board_item *item);

/* Replaces the item of the same name, or adds it. Returns false if the two are equal. */
bool board_put(struct board *board, enum item_place place, const struct board_item *item);

/* Does nothing for nullptr. */
void board_drop(struct board *board, struct board_item *item);

/* Removes a card's items in that place whose number is in a range; or all of them. */
void board_drop_range(struct board *board, int card, enum item_place place, int64_t first, int64_t last);
void board_clear(struct board *board, int card, enum item_place place);

void board_set_state(struct board *board, int card, enum card_state state, bool leads);

/* Cuts off the processes of a comma-separated list, and no others. */
void board_set_partition(struct board *board, const char *names);

/* ---- reading ---- */

/* The oldest item in that place with that name, or with any name for nullptr. */
struct board_item *board_find(const struct board *board, int card, enum item_place place, const char *name);

/* The message that a cue selects, or nullptr. A message cannot cross a partition or overtake on an ordered
 * channel, but it can be lost there. */
const struct board_item *board_find_message(const struct board *board, const struct cue *cue);

/* True if the message fits the filters of the cue. */
bool board_is_selected(const struct board *board, const struct board_item *item, const struct cue *cue);

/* True if the item is part of a process's state: a value, a fact or, in a part without these, a delivery. */
bool board_is_state(const struct board *board, const struct board_item *item);

/* True if a process is in the state that an `expect … at` line names. */
bool board_shows(const struct board *board, const struct cue *cue);

static inline bool board_is_down(const struct board *board, int card)
{
    return board->cards[card].state == CARD_KILLED || board->cards[card].state == CARD_CRASHED;
}

/* Adds "cards", "decided" and "commands" to the state for the page. */
void board_describe(const struct board *board, cJSON *state);

void board_free(struct board *board);

#endif

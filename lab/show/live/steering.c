#include "lab/show/live/steering.h"

#include <inttypes.h>

static const struct member *member_of(const struct steering *steering, int card)
{
    return group_find(steering->group, steering->board->scene->cards[card].name);
}

/* ---- orders for one process ---- */

/* Writes NET_NEXT. */
static bool give_order(struct steering *steering, int card, int64_t number, enum fault_order order)
{
    struct group *group = steering->group;

    snprintf(group->next, sizeof group->next, "%s/%" PRId64 ":%s", member_of(steering, card)->name, number,
             fault_order_name(order));
    return group_write_faults(group, steering->notice) == 0;
}

bool steering_withdraw_order(struct steering *steering)
{
    steering->group->next[0] = '\0';
    return group_write_faults(steering->group, steering->notice) == 0;
}

bool steering_move(struct steering *steering, const struct board_item *message, enum cue_verb verb)
{
    static const enum fault_order orders[] = {[CUE_LET] = FAULT_RELEASE,
                                              [CUE_LOSE] = FAULT_DROP,
                                              [CUE_DUPLICATE] = FAULT_DUPLICATE};
    const struct cue same = {.verb = CUE_LOSE, .card = SCENE_NO_CARD, .id = message->id};
    bool goes_on = give_order(steering, message->route.holder, message->route.held_as, orders[verb]);

    while (goes_on && board_find_message(steering->board, &same) != nullptr) {
        goes_on = steering->wait_more(steering);
    }
    return goes_on;
}

bool steering_time_out(struct steering *steering, int card)
{
    const struct logged_state *logged = &steering->board->cards[card].logged;
    int64_t number = logged->timeouts + 1;
    bool goes_on = give_order(steering, card, number, FAULT_TIMEOUT);

    while (goes_on && logged->timeouts < number && !member_of(steering, card)->exited) {
        goes_on = steering->wait_more(steering);
    }
    return goes_on;
}

/* ---- settings for all processes ---- */

/* True if a running member has not logged the current hold and partition yet. The board truncates a long
 * partition, so only its start is compared. */
static bool lacks_settings(const struct steering *steering, int card)
{
    const struct group *group = steering->group;
    const struct member *member = member_of(steering, card);
    const struct logged_state *logged = &steering->board->cards[card].logged;
    bool is_current = strcmp(logged->hold, group->hold) == 0 &&
                      strncmp(logged->partition, group->partition, sizeof logged->partition - 1) == 0;

    return !is_current && !member->exited && !member->paused;
}

bool steering_wait_for_settings(struct steering *steering)
{
    for (int card = 0; card < steering->board->scene->card_count; card++) {
        while (lacks_settings(steering, card)) {
            if (!steering->wait_more(steering)) {
                return false;
            }
        }
    }
    return true;
}

/* Processes notice a hold up to 100 ms apart, so the chat's hold may catch the acknowledgements of earlier
 * pings. This function releases them. */
static bool release_acks(struct steering *steering)
{
    static const struct cue acks = {.verb = CUE_LET, .card = SCENE_NO_CARD, .kind = "ack"};

    while (steering->settle(steering)) {
        const struct board_item *ack = board_find_message(steering->board, &acks);
        if (ack == nullptr) {
            break;
        }
        if (!steering_move(steering, ack, CUE_LET)) {
            return false;
        }
    }
    return true;
}

bool steering_hold(struct steering *steering, const char *kinds)
{
    struct group *group = steering->group;
    bool had_pings = part_is_chat(group->plan) && group->hold[0] == '\0';

    text_copy(group->hold, sizeof group->hold, text_of(kinds));
    if (!steering_withdraw_order(steering) || !steering_wait_for_settings(steering)) {
        return false;
    }
    if (had_pings) {
        return release_acks(steering);
    }
    return true;
}

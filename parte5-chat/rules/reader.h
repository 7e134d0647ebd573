/* Decides which posts a client shows, and which it fetches; see reader.c. A post is a change for which
 * change_is_message is true. */
#ifndef ORDEM_CHAT_READER_H
#define ORDEM_CHAT_READER_H

#include "common/base/recent.h"
#include "parte5-chat/rules/change.h"
#include "parte5-chat/rules/names.h"

#define READER_NO_POST "00000000-0000-0000-0000-000000000000" /* the id before a topic's first post */

#define READER_QUIET_MS 3000 /* the reader checks a topic after this long without a publication */
#define READER_SOON_MS  500  /* the same after a join, and after a check that found posts */

#define READER_HELD_MAX   1000  /* publications in the hold-back queue of a topic */
#define READER_MISSED_MAX 10000 /* a fetch keeps this many posts, and only counts older ones */
#define READER_PAGES_MAX  100   /* a fetch ends after this many pages */

/* A place in the log. A new log reuses the numbers of the old one, so the time is part of it. */
struct reader_place {
    int64_t seq, timestamp_ms;
};

struct reader_publication {
    struct change *post;  /* a reference */
    struct uuid after_id; /* the id of the previous post; empty if the server names none */
};

/* A channel, or the private messages of a user. */
struct reader_topic {
    struct reader_topic *prev, *next;
    char name[NAME_MAX_LENGTH + 1];
    bool is_private;

    struct reader_place start; /* only later posts are shown; zero until a server has named a place */
    struct recent known;       /* the ids of the posts that need no more showing */
    struct uuid last_id;       /* the latest of them */

    struct reader_publication *held; /* the hold-back queue; owned */
    size_t held_count, held_capacity;

    uint64_t check_at_ms;
    bool has_notice;   /* since the last fetch began, a server has announced a post without its text */
    int64_t committed; /* the end of the log at the last check; 0 if unknown */
};

/* A walk backwards through the history of one topic. */
struct reader_fetch {
    struct reader_topic *topic; /* NULL between fetches */
    int64_t before, limit;      /* the next page: at most `limit` posts with a seq below `before` */
    struct uuid oldest_id;      /* of the posts so far; the next page must end with it */
    unsigned pages;             /* that were accepted */
    unsigned misfits;           /* pages in a row that came from another log */
    int64_t committed;          /* the end of the log at the first page */
    struct change_list missed;  /* the newest first */
    size_t skipped;
};

/* Initialise with zeros. */
struct reader {
    struct reader_topic *topics; /* a list, the least recently checked first; owned */
    struct reader_fetch fetch;
    bool lacks_history; /* the server has refused a fetch since the last reader_start */
};

/* The posts that the client prints next. Initialise with zeros, and free `posts`. */
struct reader_output {
    size_t skipped;    /* the number of posts that are left out before these */
    bool skipped_more; /* further posts may be left out, which were not counted */
    struct change_list posts;
};

/* Returns NULL for a topic that the reader has not joined. */
struct reader_topic *reader_find(const struct reader *reader, struct text name);

/* Adds a topic with a valid, new name. */
struct reader_topic *reader_join(struct reader *reader, struct text name, bool is_private);

/* Takes the server's answer to a join: its place in the log, and the id of the topic's last post before it.
 * Either may be missing. A topic that has started keeps its place. */
void reader_start(struct reader *reader, struct reader_topic *topic, struct reader_place place,
                  struct text after_id, uint64_t now_ms);

/* Frees the topic, and cancels its fetch. */
void reader_leave(struct reader *reader, struct reader_topic *topic);

/* Returns true if the post has an id and a place in a log. Third-party servers may omit them. */
bool reader_can_order(const struct change *post);

/* Takes a post from the proxy. `after_id` is the id of the topic's previous post, or empty. */
void reader_hear_publication(struct reader *reader, struct reader_topic *topic, struct change *post,
                             struct text after_id, uint64_t now_ms, struct reader_output *out);

/* Takes the notice of a post that only the history has. */
static inline void reader_hear_notice(struct reader_topic *topic)
{
    topic->has_notice = true;
}

/* Returns true if the client must request the page that `reader->fetch` describes. Begins a fetch if one is
 * due. */
bool reader_wants_page(struct reader *reader, uint64_t now_ms);

/* Takes that page, the oldest post first; reader_can_order holds for each. `committed` is the end of the
 * server's log, or 0. */
void reader_hear_page(struct reader *reader, const struct change_list *page, int64_t committed,
                      uint64_t now_ms, struct reader_output *out);

/* Takes the refusal of that page. Until the next reader_start, the reader only drops repeats. */
void reader_hear_refusal(struct reader *reader, struct reader_output *out);

/* Returns true if the reader can fetch the missed posts of all its topics. */
bool reader_fills_gaps(const struct reader *reader);

void reader_free(struct reader *reader);

#endif

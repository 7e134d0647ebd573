/* The chat's table in the terminal of `docker compose up`: each server, its role, and whether it has
 * delivered the latest post of a person. The bots post all the time, so their posts get no table.
 *
 *     server1  (down)
 *     server2  primary  deliver #41 ana: bom dia
 *     server3  backup   deliver #41 ana: bom dia
 *
 * In a split brain, the old primary still accepts posts, in an older epoch. So the table follows two posts:
 * the latest of the newest epoch, and the latest of an older one. */
#ifndef ORDEM_POST_TABLE_H
#define ORDEM_POST_TABLE_H

#include "lab/judge/logs/log_record.h"
#include "lab/report/columns.h"

enum { POST_OF_NEWEST_EPOCH, POST_OF_OLDER_EPOCH, POSTS_FOLLOWED };

enum post_state { POST_MISSING, POST_DELIVERED, POST_SET_ASIDE };

struct watched_post {
    int64_t epoch, seq; /* identify the post */
    char words[COLUMN_TEXT_MAX];
    enum post_state states[COLUMN_ROWS_MAX]; /* at each server */
    bool was_sent; /* otherwise it is older than the log, and the other servers may have it on their disks */
    bool has_news;
    bool is_last_shown; /* the latest call that printed anything printed this post */
};

/* Initialise with zeros. */
struct post_table {
    bool shares_volume; /* the servers do not replicate: only the leader has the posts */
    int64_t changed_us; /* the time of the latest news */

    /* Private. */

    struct watched_server {
        const char *name;
        bool leads;
    } servers[COLUMN_ROWS_MAX];
    size_t server_count;

    struct watched_post posts[POSTS_FOLLOWED];
};

/* Adds a server, if there is room for it. `name` must outlive the table. */
void post_table_watch(struct post_table *table, const char *name);

/* Counts a line of the group's log. The lines must come in their order. */
void post_table_add(struct post_table *table, const struct log_record *line);

/* Lets the next post_table_print repeat its latest output, which other lines have followed at `time_us`. */
void post_table_repeat(struct post_table *table, int64_t time_us);

/* Prints the posts that have news since the last call. `folder` is the group's. */
void post_table_print(struct post_table *table, const char *folder, const struct page *page);

#endif

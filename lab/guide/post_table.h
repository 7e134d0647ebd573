/* The chat's table in the terminal of `docker compose up`: each server, its role, and whether it has
 * delivered the latest post of a person. The bots post all the time, so their posts get no table.
 *
 *     server1  (down)
 *     server2  primary  deliver #41 ana: bom dia
 *     server3  backup   deliver #41 ana: bom dia */
#ifndef ORDEM_POST_TABLE_H
#define ORDEM_POST_TABLE_H

#include "lab/logs/log_record.h"
#include "lab/report/columns.h"

/* Initialise with zeros. */
struct post_table {
    bool shares_volume; /* the servers do not replicate: only the leader has the posts */
    int64_t changed_us; /* the time of the post's latest delivery */

    /* Private. */

    struct watched_server {
        const char *name;
        bool leads;
        bool has_delivered;
    } servers[COLUMN_ROWS_MAX];
    size_t server_count;

    int64_t epoch, seq; /* identify the post */
    char words[COLUMN_TEXT_MAX];
    bool was_sent; /* otherwise it is older than the log, and the other servers may have it on their disks */
    bool has_news;
};

/* Adds a server, if there is room for it. `name` must outlive the table. */
void post_table_watch(struct post_table *table, const char *name);

/* Counts a line of the group's log. The lines must come in their order. */
void post_table_add(struct post_table *table, const struct log_record *line);

/* Prints nothing if no server has delivered that post since the last call. `folder` is the group's. */
void post_table_print(struct post_table *table, const char *folder, const struct page *page);

#endif

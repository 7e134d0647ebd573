#include "lab/compose/guide/post_table.h"

#include "common/base/words.h"
#include "common/log/group_folder.h"

#include <inttypes.h>

#define GAP           "  "
#define NAME_WIDTH    16
#define BOT_ID_DIGITS 8 /* as in bot-5f1d7a70 (parte5-chat/client/bot.c) */

/* ---- following the log ---- */

void post_table_watch(struct post_table *table, const char *name)
{
    if (table->server_count < COUNT_OF(table->servers)) {
        table->servers[table->server_count++] = (struct watched_server){.name = name};
    }
}

static bool is_bot(struct text user)
{
    bool is_named_so = text_skip(&user, "bot-") && user.length == BOT_ID_DIGITS;

    for (size_t i = 0; is_named_so && i < user.length; i++) {
        is_named_so = text_hex_digit(user.bytes[i]) >= 0;
    }
    return is_named_so;
}

/* The log has no text of a private message. The table also omits its receiver. */
static void begin_post(struct watched_post *post, const struct log_record *line)
{
    struct text text = text_is(line->command_type, "publish") ? line->value : text_of(_("(private message)"));
    struct buffer words = {};

    *post = (struct watched_post){.epoch = line->epoch, .seq = line->seq};
    buffer_add_format(&words, "#%" PRId64 " %.*s: ", line->seq, (int)line->sender_id.length,
                      line->sender_id.bytes);
    buffer_add_text(&words, text);
    text_copy(post->words, sizeof post->words, text_cut(buffer_text(&words), sizeof post->words - 1));
    text_make_printable(post->words);
    buffer_free(&words);
}

static void mark_changed(struct post_table *table, struct watched_post *post, int64_t time_us)
{
    post->has_news = true;
    table->changed_us = time_us;
}

/* A backup may log its delivery before the primary logs that it has sent the post. A server that returns
 * delivers older posts, too, but sends none of them. */
static void add_post(struct post_table *table, size_t server, const struct log_record *line)
{
    bool is_older = line->epoch < table->posts[POST_OF_NEWEST_EPOCH].epoch;
    struct watched_post *post = &table->posts[is_older ? POST_OF_OLDER_EPOCH : POST_OF_NEWEST_EPOCH];
    bool is_send = text_is(line->event, "send");
    bool is_same = line->epoch == post->epoch && line->seq == post->seq;
    bool is_later = line->epoch > post->epoch || (line->epoch == post->epoch && line->seq > post->seq);

    if (is_later) {
        begin_post(post, line);
    } else if (!is_same) {
        return;
    }
    post->was_sent |= is_send;
    if (!is_send) {
        post->states[server] = POST_DELIVERED;
    }
    mark_changed(table, post, line->wall_us);
}

/* After a split brain, the old primary sets aside its changes after the number in this line. */
static void add_cut(struct post_table *table, size_t server, const struct log_record *line)
{
    for (struct watched_post *post = table->posts; post < table->posts + POSTS_FOLLOWED; post++) {
        if (post->states[server] == POST_DELIVERED && post->seq > line->seq) {
            post->states[server] = POST_SET_ASIDE;
            mark_changed(table, post, line->wall_us);
        }
    }
}

void post_table_add(struct post_table *table, const struct log_record *line)
{
    for (size_t i = 0; i < table->server_count; i++) {
        struct watched_server *server = &table->servers[i];
        if (!text_is(line->node, server->name)) {
            continue;
        }
        if (text_is(line->event, "elect") && text_is(line->state, "leads")) {
            server->leads = true;
        } else if (text_is_one_of(line->event, "start step_down")) {
            server->leads = false;
        } else if (text_is(line->event, "recover") && text_is(line->reason, "forget")) {
            add_cut(table, i, line);
        } else if (text_is_one_of(line->event, "send deliver") &&
                   text_is_one_of(line->command_type, "publish message") && !is_bot(line->sender_id)) {
            add_post(table, i, line);
        }
    }
}

void post_table_repeat(struct post_table *table, int64_t time_us)
{
    for (struct watched_post *post = table->posts; post < table->posts + POSTS_FOLLOWED; post++) {
        if (post->is_last_shown) {
            mark_changed(table, post, time_us);
        }
    }
}

/* ---- the screen ---- */

static const char *role_of(const struct post_table *table, const struct watched_server *server)
{
    if (table->shares_volume) {
        return server->leads ? _("leader") : _("follower");
    }
    return server->leads ? _("primary") : _("backup");
}

static void add_state(struct column *column, const struct post_table *table, const struct watched_post *post,
                      size_t server)
{
    if (post->states[server] == POST_DELIVERED) {
        column_add_step_of_kind(column, EVENT_DELIVER, text_of(post->words));
    } else if (post->states[server] == POST_SET_ASIDE) {
        column_add(column, STYLE_BAD, text_of(STRING_OF(_("set aside %s"), post->words)));
    } else if (table->shares_volume) {
        column_add(column, STYLE_FAINT, text_of(_("no copy: it shares the leader's volume")));
    } else { /* in a split brain, it may have another post with the same number */
        column_add(column, STYLE_DOUBT, text_of(_("has not delivered this post")));
    }
}

static void print_post(const struct post_table *table, const struct watched_post *post, const char *folder,
                       const struct page *page)
{
    struct column columns[] = {{.margin = GAP}, {.margin = GAP}, {.margin = GAP}};
    struct column *names = &columns[0];
    struct column *roles = &columns[1];
    struct column *deliveries = &columns[2];

    for (size_t i = 0; i < table->server_count; i++) {
        const struct watched_server *server = &table->servers[i];
        column_add(names, STYLE_PLAIN, text_of(server->name));
        if (group_folder_is_running(folder, server->name)) {
            column_add(roles, STYLE_PLAIN, text_of(role_of(table, server)));
            add_state(deliveries, table, post, i);
        } else {
            column_add(roles, STYLE_DOUBT, text_of(STRING_OF("(%s)", _("down"))));
            column_add(deliveries, STYLE_PLAIN, text_of(""));
        }
    }
    column_fit(names, 0, NAME_WIDTH);
    column_fit(roles, 0, NAME_WIDTH);
    column_fit(deliveries, 0, page->width - names->width - roles->width - COUNT_OF(columns) * strlen(GAP));
    fputc('\n', page->out);
    columns_print(page, columns, COUNT_OF(columns));
}

static bool is_due(const struct watched_post *post)
{
    return post->has_news && post->was_sent;
}

void post_table_print(struct post_table *table, const char *folder, const struct page *page)
{
    if (!is_due(&table->posts[POST_OF_NEWEST_EPOCH]) && !is_due(&table->posts[POST_OF_OLDER_EPOCH])) {
        return;
    }
    for (struct watched_post *post = table->posts; post < table->posts + POSTS_FOLLOWED; post++) {
        post->is_last_shown = is_due(post);
        if (is_due(post)) {
            print_post(table, post, folder, page);
            post->has_news = false;
        }
    }
}

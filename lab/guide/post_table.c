#include "lab/guide/post_table.h"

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
static void begin_post(struct post_table *table, const struct log_record *line)
{
    struct text text = text_is(line->command_type, "publish") ? line->value : text_of(_("(private message)"));
    struct buffer words = {0};

    buffer_add_format(&words, "#%" PRId64 " %.*s: ", line->seq, (int)line->sender_id.length,
                      line->sender_id.bytes);
    buffer_add_text(&words, text);
    text_copy(table->words, sizeof table->words, text_cut(buffer_text(&words), sizeof table->words - 1));
    text_make_printable(table->words);
    buffer_free(&words);

    table->epoch = line->epoch;
    table->seq = line->seq;
    table->was_sent = false;
    for (size_t i = 0; i < table->server_count; i++) {
        table->servers[i].has_delivered = false;
    }
}

/* A backup may log its delivery before the primary logs that it has sent the post. A server that returns
 * delivers older posts, too. */
static void add_post(struct post_table *table, struct watched_server *server, const struct log_record *line)
{
    if (line->epoch > table->epoch || (line->epoch == table->epoch && line->seq > table->seq)) {
        begin_post(table, line);
    }
    if (line->epoch == table->epoch && line->seq == table->seq) {
        table->was_sent |= text_is(line->event, "send");
        server->has_delivered |= text_is(line->event, "deliver");
        table->has_news = true;
        table->changed_us = line->wall_us;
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
        } else if (text_is_one_of(line->event, "send deliver") &&
                   text_is_one_of(line->command_type, "publish message") && !is_bot(line->sender_id)) {
            add_post(table, server, line);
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

static void add_delivery(struct column *column, const struct post_table *table,
                         const struct watched_server *server)
{
    if (server->has_delivered) {
        column_add_step_of_kind(column, EVENT_DELIVER, text_of(table->words));
    } else if (table->shares_volume) {
        column_add(column, STYLE_FAINT, text_of(_("no copy: it shares the leader's volume")));
    } else {
        column_add(column, STYLE_DOUBT,
                   text_of(STRING_OF(_("has not delivered #%lld"), (long long)table->seq)));
    }
}

void post_table_print(struct post_table *table, const char *folder, const struct page *page)
{
    if (!table->has_news || !table->was_sent) {
        return;
    }
    struct column columns[] = {{.margin = GAP}, {.margin = GAP}, {.margin = GAP}};
    struct column *names = &columns[0];
    struct column *roles = &columns[1];
    struct column *deliveries = &columns[2];

    for (size_t i = 0; i < table->server_count; i++) {
        const struct watched_server *server = &table->servers[i];
        column_add(names, STYLE_PLAIN, text_of(server->name));
        if (group_folder_is_running(folder, server->name)) {
            column_add(roles, STYLE_PLAIN, text_of(role_of(table, server)));
            add_delivery(deliveries, table, server);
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
    table->has_news = false;
}

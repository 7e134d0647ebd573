#include "lab/guide/replica_table.h"

#include "common/base/words.h"
#include "lab/base/shortening.h"
#include "lab/report/columns.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define KEYS_SHOWN       4
#define OLD_KEYS_SHOWN   2 /* of these */
#define DELIVERIES_SHOWN 8 /* at each replica; the keys share them */
#define LACKING_SHOWN    2 /* writes, in the line of a replica that is behind */

#define GAP         "  "
#define LEAST_WIDTH 14 /* of a column */
#define KEY_WIDTH   8  /* a longer key would leave no room for its value */
#define VALUE_WIDTH 24

struct table {
    const struct replica_values *values;
    const struct page *page;
    const struct watched_replica *running[REPLICAS_MAX];
    size_t running_count;
    size_t keys[KEYS_SHOWN];
    size_t key_count;
    size_t column_width; /* at most */
    bool omits_verb;     /* "deliver" would leave no room for the values */
};

/* ---- comparing the replicas on one key ---- */

/* The worst comes first. */
enum key_state { KEY_DIVERGED, KEY_BEHIND, KEY_UNCLEAR, KEY_AGREED };

/* Returns NULL if the key is not set, or if its value is unknown. */
static const struct write *held_write(const struct watched_replica *replica, size_t key)
{
    const struct held_value *value = &replica->store.values[key];

    return value->state == VALUE_KNOWN ? &value->write : NULL;
}

static bool have_diverged(const struct watched_replica *one, const struct watched_replica *other, size_t key)
{
    const struct write *here = held_write(one, key);
    const struct write *there = held_write(other, key);

    return here != NULL && there != NULL && strcmp(here->value, there->value) != 0 &&
           replica_has_delivered(one, key, there) && replica_has_delivered(other, key, here);
}

static bool has_diverged(const struct table *table, const struct watched_replica *replica, size_t key)
{
    for (size_t r = 0; r < table->running_count; r++) {
        if (have_diverged(replica, table->running[r], key)) {
            return true;
        }
    }
    return false;
}

/* The writes of one key that the running replicas hold, or have delivered lately. */
struct writes {
    const struct write *items[REPLICAS_MAX * (DELIVERIES_KEPT + 1)]; /* oldest first */
    size_t count;
};

static void writes_add(struct writes *writes, const struct write *write)
{
    size_t at = writes->count;

    for (size_t i = 0; i < writes->count; i++) {
        if (strcmp(writes->items[i]->id.text, write->id.text) == 0) {
            return;
        }
    }
    for (; at > 0 && writes->items[at - 1]->age_rank > write->age_rank; at--) {
        writes->items[at] = writes->items[at - 1];
    }
    writes->items[at] = write;
    writes->count++;
}

static struct writes writes_of(const struct table *table, size_t key)
{
    struct writes writes = {0};

    for (size_t r = 0; r < table->running_count; r++) {
        const struct deliveries *latest = &table->running[r]->deliveries[key];
        for (size_t i = 0; i < latest->count; i++) {
            writes_add(&writes, &latest->items[i].write);
        }
        if (held_write(table->running[r], key) != NULL) {
            writes_add(&writes, held_write(table->running[r], key));
        }
    }
    return writes;
}

/* True if each replica holds a later write. A replica may then lack this one without being behind: the
 * network may have lost it, or the rule may have ignored it. */
static bool is_overwritten(const struct table *table, size_t key, const struct write *write)
{
    for (size_t r = 0; r < table->running_count; r++) {
        const struct write *held = held_write(table->running[r], key);
        if (held == NULL || held->age_rank <= write->age_rank) {
            return false;
        }
    }
    return true;
}

static struct writes lacking_writes(const struct table *table, const struct watched_replica *replica,
                                    size_t key)
{
    struct writes all = writes_of(table, key);
    struct writes lacking = {0};

    for (size_t i = 0; i < all.count; i++) {
        if (replica_lacks(replica, key, all.items[i]) && !is_overwritten(table, key, all.items[i])) {
            writes_add(&lacking, all.items[i]);
        }
    }
    return lacking;
}

static bool are_known_to_agree(const struct held_value *one, const struct held_value *other)
{
    if (one->state == VALUE_KNOWN && other->state == VALUE_KNOWN) {
        return strcmp(one->write.value, other->write.value) == 0;
    }
    return one->state == VALUE_NOT_SET && other->state == VALUE_NOT_SET;
}

static enum key_state state_of(const struct table *table, size_t key)
{
    enum key_state state = KEY_AGREED;

    for (size_t r = 0; r < table->running_count; r++) {
        const struct watched_replica *replica = table->running[r];
        if (has_diverged(table, replica, key)) {
            return KEY_DIVERGED;
        }
        if (lacking_writes(table, replica, key).count > 0) {
            state = KEY_BEHIND;
        } else if (!are_known_to_agree(&replica->store.values[key], &table->running[0]->store.values[key])) {
            state = MIN(state, KEY_UNCLEAR);
        }
    }
    return state;
}

/* ---- choosing the keys ---- */

/* Adds the keys in this state, the latest first, until the table has `limit` keys. */
static void add_keys(struct table *table, bool has_news, enum key_state state, size_t limit)
{
    const struct watched_key *keys = table->values->keys;

    for (uint64_t before = UINT64_MAX; table->key_count < limit;) {
        const struct watched_key *latest = NULL;
        for (size_t key = 0; key < table->values->key_count; key++) {
            bool is_next = keys[key].change < before && (latest == NULL || keys[key].change > latest->change);
            if (is_next && keys[key].has_news == has_news && state_of(table, key) == state) {
                latest = &keys[key];
            }
        }
        if (latest == NULL) {
            return;
        }
        table->keys[table->key_count++] = (size_t)(latest - keys);
        before = latest->change;
    }
}

static int compare_changes(const void *a, const void *b, void *keys)
{
    uint64_t first = ((const struct watched_key *)keys)[*(const size_t *)a].change;
    uint64_t second = ((const struct watched_key *)keys)[*(const size_t *)b].change;

    return (first > second) - (first < second);
}

/* The last lines speak only of the table's keys. So a key in a worse state gets a row first. */
static void choose_keys(struct table *table)
{
    add_keys(table, false, KEY_DIVERGED, OLD_KEYS_SHOWN);
    add_keys(table, false, KEY_BEHIND, OLD_KEYS_SHOWN);
    for (enum key_state state = KEY_DIVERGED; state <= KEY_AGREED; state++) {
        add_keys(table, true, state, KEYS_SHOWN);
    }
    qsort_r(table->keys, table->key_count, sizeof *table->keys, compare_changes, (void *)table->values->keys);
}

/* ---- keys and values as text ---- */

static void add_key_name(struct buffer *out, const struct table *table, size_t key)
{
    struct shortening name = {.text = text_of(table->values->keys[key].name)};

    for (size_t i = 0; i < table->key_count; i++) {
        shortening_compare(&name, text_of(table->values->keys[table->keys[i]].name));
    }
    shortening_add(out, &name, KEY_WIDTH);
}

static void add_value(struct buffer *out, const struct table *table, size_t key, const struct write *write)
{
    struct shortening value = {.text = text_of(write->value)};
    struct writes others = writes_of(table, key);

    for (size_t i = 0; i < others.count; i++) {
        shortening_compare(&value, text_of(others.items[i]->value));
    }
    shortening_add(out, &value, VALUE_WIDTH);
}

/* Appends "x = 1". */
static void add_write(struct buffer *out, const struct table *table, size_t key, const struct write *write)
{
    add_key_name(out, table, key);
    buffer_add_string(out, " = ");
    add_value(out, table, key, write);
}

/* ---- the columns ---- */

static size_t first_that_fits(const struct table *table, const struct deliveries *latest)
{
    return latest->count - MIN(latest->count, DELIVERIES_SHOWN / table->key_count);
}

/* True if a replica has delivered the write, but its column has no room for it. */
static bool has_scrolled_off(const struct table *table, size_t key, const struct write *write)
{
    for (size_t r = 0; r < table->running_count; r++) {
        const struct deliveries *latest = &table->running[r]->deliveries[key];
        bool fits = false;
        for (size_t i = first_that_fits(table, latest); i < latest->count; i++) {
            fits |= latest->items[i].write.age_rank == write->age_rank;
        }
        if (!fits && replica_has_delivered(table->running[r], key, write)) {
            return true;
        }
    }
    return false;
}

/* The column of a replica that is behind begins at the same write as the others, as far as it can. */
static size_t first_shown(const struct table *table, const struct deliveries *latest, size_t key)
{
    size_t first = first_that_fits(table, latest);

    while (first + 1 < latest->count && has_scrolled_off(table, key, &latest->items[first].write)) {
        first++;
    }
    return first;
}

static void add_origin(struct column *column, const struct watched_replica *replica)
{
    if (replica->origin == ORIGIN_GAP) {
        column_add(column, STYLE_DOUBT, text_of(_("(gap in the log)")));
    } else if (replica->origin == ORIGIN_COPY) {
        column_add_step_of_kind(column, EVENT_RECOVER, text_of(STRING_OF("#%" PRId64, replica->origin_seq)));
    } else {
        column_add(column, STYLE_DOUBT, text_of(_("(starts empty)")));
    }
}

static void add_delivery(struct column *column, const struct table *table, size_t key,
                         const struct write *write)
{
    struct buffer command = {0};

    if (write->seq != LOG_RECORD_NO_NUMBER) {
        buffer_add_format(&command, "#%" PRId64 " ", write->seq);
    }
    add_write(&command, table, key, write);
    if (table->omits_verb) {
        column_add(column, STYLE_PLAIN, buffer_text(&command));
    } else {
        column_add_step_of_kind(column, EVENT_DELIVER, buffer_text(&command));
    }
    buffer_free(&command);
}

/* Merges the deliveries of the table's keys, in the order in which this replica made them. */
static void add_steps(struct column *column, const struct table *table, const struct watched_replica *replica)
{
    size_t next[KEYS_SHOWN];
    bool follows_origin = false;

    for (size_t i = 0; i < table->key_count; i++) {
        const struct deliveries *latest = &replica->deliveries[table->keys[i]];
        next[i] = first_shown(table, latest, table->keys[i]);
        follows_origin |= latest->follows_origin && next[i] == 0;
    }
    if (follows_origin) {
        add_origin(column, replica);
    }
    for (;;) {
        const struct delivery *earliest = NULL;
        size_t of_earliest = 0;
        for (size_t i = 0; i < table->key_count; i++) {
            const struct deliveries *latest = &replica->deliveries[table->keys[i]];
            if (next[i] < latest->count && (!earliest || latest->items[next[i]].change < earliest->change)) {
                earliest = &latest->items[next[i]];
                of_earliest = i;
            }
        }
        if (earliest == NULL) {
            return;
        }
        add_delivery(column, table, table->keys[of_earliest], &earliest->write);
        next[of_earliest]++;
    }
}

static bool steps_fit(const struct table *table)
{
    for (size_t r = 0; r < table->running_count; r++) {
        struct column column = {0};
        add_steps(&column, table, table->running[r]);
        column_fit(&column, 0, SIZE_MAX);
        if (column.width > table->column_width) {
            return false;
        }
    }
    return true;
}

static void add_held_value(struct column *column, const struct table *table,
                           const struct watched_replica *replica, size_t key)
{
    const struct held_value *held = &replica->store.values[key];
    struct buffer name = {0};
    struct buffer value = {0};
    struct buffer cell = {0};

    add_key_name(&name, table, key);
    switch (held->state) {
    case VALUE_KNOWN:
        add_value(&value, table, key, &held->write);
        buffer_add_format(&cell, _("%s is %s"), buffer_string(&name), buffer_string(&value));
        break;
    case VALUE_NOT_SET:
        buffer_add_format(&cell, _("%s is not set"), buffer_string(&name));
        break;
    case VALUE_IN_COPY:
        buffer_add_format(&cell, _("%s: copy up to #%lld"), buffer_string(&name),
                          (long long)replica->origin_seq);
        break;
    case VALUE_IN_GAP:
        buffer_add_format(&cell, _("%s: gap in the log"), buffer_string(&name));
        break;
    case VALUE_FORGOTTEN:
        buffer_add_format(&cell, _("%s: not tracked"), buffer_string(&name));
        break;
    }
    column_add(column, STYLE_STRONG, buffer_text(&cell));
    buffer_free(&name);
    buffer_free(&value);
    buffer_free(&cell);
}

static void print_columns(const struct table *table, const bool *is_running)
{
    const struct watched_replica *replicas = table->values->replicas;
    size_t count = table->values->replica_count;
    struct column columns[REPLICAS_MAX];
    size_t rows_of_steps = 0;

    for (size_t r = 0; r < count; r++) {
        columns[r] = (struct column){.margin = GAP};
        column_add(&columns[r], STYLE_FAINT, text_of(replicas[r].name));
        if (is_running[r]) {
            add_steps(&columns[r], table, &replicas[r]);
        } else {
            column_add(&columns[r], STYLE_DOUBT, text_of(STRING_OF("(%s)", _("down"))));
        }
        rows_of_steps = MAX(rows_of_steps, columns[r].count);
    }
    for (size_t r = 0; r < count; r++) {
        while (columns[r].count < rows_of_steps) {
            column_add(&columns[r], STYLE_PLAIN, text_of(""));
        }
        for (size_t i = 0; is_running[r] && i < table->key_count; i++) {
            add_held_value(&columns[r], table, &replicas[r], table->keys[i]);
        }
        column_fit(&columns[r], LEAST_WIDTH, table->column_width);
    }
    columns_print(table->page, columns, count);
}

/* ---- the last lines ---- */

static void print_finding(const struct table *table, const char *sign, const char *finding)
{
    fputs(GAP, table->page->out);
    page_print_wrapped(table->page, text_of(STRING_OF("%s%s", sign, finding)), strlen(GAP), strlen(GAP GAP));
    fputc('\n', table->page->out);
}

static void print_if_behind(const struct table *table, const struct watched_replica *replica)
{
    struct buffer list = {0};
    size_t count = 0;

    for (size_t i = 0; i < table->key_count; i++) {
        struct writes lacking = lacking_writes(table, replica, table->keys[i]);
        for (size_t w = 0; w < lacking.count; w++, count++) {
            if (count < LACKING_SHOWN) {
                buffer_add_string(&list, count > 0 ? ", " : "");
                add_write(&list, table, table->keys[i], lacking.items[w]);
            }
        }
    }
    if (count > 0) {
        buffer_add_string(&list, count > LACKING_SHOWN ? ", …" : "");
        print_finding(table, "… ",
                      STRING_OF(_("%s has not delivered %s"), replica->name, buffer_string(&list)));
    }
    buffer_free(&list);
}

/* Two replicas that delivered two writes in the same order still diverge if one delivers the first again. */
static const char *find_repeater(const struct table *table)
{
    for (size_t i = 0; i < table->key_count; i++) {
        for (size_t r = 0; r < table->running_count; r++) {
            const struct deliveries *latest = &table->running[r]->deliveries[table->keys[i]];
            bool ends_with_repeat = latest->count > 0 && latest->items[latest->count - 1].is_repeat;
            if (ends_with_repeat && has_diverged(table, table->running[r], table->keys[i])) {
                return table->running[r]->name;
            }
        }
    }
    return NULL;
}

static void print_findings(const struct table *table)
{
    const char *repeater = find_repeater(table);
    enum key_state worst = KEY_AGREED;

    for (size_t i = 0; i < table->key_count; i++) {
        worst = MIN(worst, state_of(table, table->keys[i]));
    }
    for (size_t r = 0; r < table->running_count; r++) {
        print_if_behind(table, table->running[r]);
    }
    if (table->running_count < 2) {
        print_finding(table, "? ", _("fewer than two replicas are running"));
    } else if (repeater != NULL) {
        print_finding(table, "✗ ", STRING_OF(_("the replicas differ: %s delivered a write again"), repeater));
    } else if (worst == KEY_DIVERGED) {
        print_finding(table, "✗ ", _("the replicas differ: same writes, different orders"));
    } else if (worst == KEY_UNCLEAR) {
        print_finding(table, "? ", _("the log cannot tell: write the key again to compare"));
    } else if (worst == KEY_AGREED) {
        print_finding(table, "✓ ",
                      ngettext("the replicas agree on this key now", "the replicas agree on these keys now",
                               table->key_count));
    }
}

void replica_table_print(const struct replica_values *values, const bool *is_running, const struct page *page)
{
    struct table table = {.values = values, .page = page};

    for (size_t r = 0; r < values->replica_count; r++) {
        if (is_running[r]) {
            table.running[table.running_count++] = &values->replicas[r];
        }
    }
    choose_keys(&table);
    table.column_width = page->width / values->replica_count - strlen(GAP);
    table.omits_verb = !steps_fit(&table);
    fputc('\n', page->out);
    print_columns(&table, is_running);
    print_findings(&table);
}

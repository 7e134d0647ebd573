#include "lab/compose/guide/replica_table.h"

#include "common/base/words.h"
#include "lab/base/shortening.h"
#include "lab/compose/guide/key_verdict.h"
#include "lab/report/columns.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define KEYS_SHOWN  4
#define STEPS_SHOWN STEPS_KEPT /* at each replica; the keys share them */
#define NAMES_SHOWN 4          /* in a line about keys that differ, and have no rows */

/* Further columns go into another band, below the first. */
#define BAND_COLUMNS_MAX 5
#define BAND_COLUMNS_MIN 3 /* fewer would make the table too high */

#define GAP         "  "
#define LEAST_WIDTH 14 /* of a column */
#define KEY_WIDTH   8  /* a longer key would leave no room for its value */
#define VALUE_WIDTH 24

struct table_key {
    size_t index;
    int64_t rank;
    struct key_verdict verdict;
    bool is_newest; /* of the keys that have news */
    size_t rows;    /* for its steps */
};

/* The steps in the column of one replica, in the order in which it took them. */
struct shown_steps {
    struct shown_step {
        const struct step *step;
        size_t key;
    } items[STEPS_SHOWN];
    size_t count, omitted;
};

struct table {
    const struct replica_values *values;
    const struct page *page;
    const char *only_key; /* or nullptr */
    struct compared running;
    struct shown_steps steps[REPLICAS_MAX]; /* by the index in `running` */

    /* The first `shown_count` keys have rows, oldest first. Of the other keys, the worst comes first. */
    struct table_key keys[KEYS_KEPT];
    size_t key_count, shown_count;

    size_t band_columns;
    size_t column_width; /* at most */
    bool omits_verb;     /* "deliver" would leave no room for the values */
};

/* ---- choosing the keys ---- */

static int compare_ranks(const void *a, const void *b)
{
    const struct table_key *one = a, *other = b;

    return (one->rank > other->rank) - (one->rank < other->rank);
}

/* The key that a user has just written comes first. Then come the worst ones, and among equals the newer. */
static int compare_priorities(const void *a, const void *b)
{
    const struct table_key *one = a, *other = b;

    if (one->is_newest != other->is_newest) {
        return one->is_newest ? -1 : 1;
    }
    if (one->verdict.state != other->verdict.state) {
        return one->verdict.state < other->verdict.state ? -1 : 1;
    }
    return compare_ranks(other, one);
}

static bool belongs_in_table(const struct table *table, const struct table_key *key)
{
    const struct watched_key *watched = &table->values->keys[key->index];

    if (table->only_key != nullptr) {
        return strcmp(watched->name, table->only_key) == 0;
    }
    return !replica_values_is_hidden(table->values, key->index) &&
           (watched->has_news || key->verdict.state <= KEY_UNEVEN);
}

static void choose_keys(struct table *table)
{
    struct table_key *newest = nullptr;

    for (size_t index = 0; index < table->values->key_count; index++) {
        const struct watched_key *watched = &table->values->keys[index];
        struct table_key *key = &table->keys[table->key_count];
        *key = (struct table_key){index, watched->rank, key_verdict_of(&table->running, index)};
        if (!belongs_in_table(table, key)) {
            continue;
        }
        if (watched->has_news && (newest == nullptr || key->rank > newest->rank)) {
            newest = key;
        }
        table->key_count++;
    }
    if (newest != nullptr) {
        newest->is_newest = true;
    }
    table->shown_count = MIN(table->key_count, KEYS_SHOWN);
    /* The first sort decides which keys get rows. */
    qsort(table->keys, table->key_count, sizeof *table->keys, compare_priorities);
    /* The second one puts those keys into the order in which they were written. */
    qsort(table->keys, table->shown_count, sizeof *table->keys, compare_ranks);
}

/* ---- choosing the steps ---- */

static bool needs_a_row(const struct table *table, const struct table_key *key)
{
    for (size_t r = 0; r < table->running.count; r++) {
        if (table->running.items[r]->steps[key->index].count > key->rows) {
            return true;
        }
    }
    return false;
}

/* The keys take one row in turn, the newest first, for as long as they have steps to show. */
static void share_rows(struct table *table)
{
    size_t free_rows = STEPS_SHOWN;

    for (size_t round = 0; round < STEPS_SHOWN; round++) {
        for (size_t k = table->shown_count; k > 0 && free_rows > 0; k--) {
            if (needs_a_row(table, &table->keys[k - 1])) {
                table->keys[k - 1].rows++;
                free_rows--;
            }
        }
    }
}

static int compare_steps(const void *a, const void *b)
{
    const struct shown_step *one = a, *other = b;

    return (one->step->number > other->step->number) - (one->step->number < other->step->number);
}

static bool is_shown_key(const struct table *table, const char *name)
{
    for (size_t k = 0; k < table->shown_count; k++) {
        if (strcmp(table->values->keys[table->keys[k].index].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_shown_step(const struct shown_steps *shown, const struct step *step)
{
    for (size_t i = 0; i < shown->count; i++) {
        if (shown->items[i].step->number == step->number) {
            return true;
        }
    }
    return false;
}

/* A delivery that has set several keys gets one row. */
static struct shown_steps choose_steps(const struct table *table, const struct watched_replica *replica)
{
    struct shown_steps shown = {};
    size_t total = 0;
    size_t shown_of_total = 0;

    for (const struct table_key *key = table->keys; key < table->keys + table->shown_count; key++) {
        const struct steps *latest = &replica->steps[key->index];
        for (size_t i = latest->count - MIN(latest->count, key->rows); i < latest->count; i++) {
            if (!is_shown_step(&shown, &latest->items[i])) {
                shown.items[shown.count++] = (struct shown_step){&latest->items[i], key->index};
                shown_of_total += is_shown_key(table, latest->items[i].write.key);
            }
        }
        total += latest->total;
    }
    shown.omitted = total - MIN(total, shown_of_total);
    qsort(shown.items, shown.count, sizeof *shown.items, compare_steps);
    return shown;
}

/* ---- keys and values as text ---- */

static void add_name(struct buffer *out, const struct table *table, const char *key_name)
{
    struct shortening name = {.text = text_of(key_name)};

    for (size_t k = 0; k < MIN(table->key_count, KEYS_SHOWN + NAMES_SHOWN); k++) {
        shortening_compare(&name, text_of(table->values->keys[table->keys[k].index].name));
    }
    shortening_add(out, &name, KEY_WIDTH);
}

static void add_key_name(struct buffer *out, const struct table *table, size_t key)
{
    add_name(out, table, table->values->keys[key].name);
}

/* A word loses its quotes, unless it would then look like another value of the key, as "1" and 1 would. */
static struct text value_as_shown(const struct writes *others, const char *json)
{
    struct text typed = json_as_typed(text_of(json));

    for (size_t i = 0; i < others->count; i++) {
        if (text_is(typed, others->items[i]->value)) {
            return text_of(json);
        }
    }
    return typed;
}

static void add_value(struct buffer *out, const struct table *table, size_t key, const char *json)
{
    const struct writes others = writes_of_key(&table->running, key);
    struct shortening value = {.text = value_as_shown(&others, json)};

    for (size_t i = 0; i < others.count; i++) {
        shortening_compare(&value, value_as_shown(&others, others.items[i]->value));
    }
    for (size_t r = 0; r < table->running.count; r++) {
        const char *held = watched_value(table->running.items[r], key);
        shortening_compare(&value,
                           held != nullptr && held[0] != '\0' ? value_as_shown(&others, held) : value.text);
    }
    shortening_add(out, &value, VALUE_WIDTH);
}

/* Appends "x = 1" for a SET, and "DEL x" or "APPEND x 1" for another command. */
static void add_write(struct buffer *out, const struct table *table, size_t key,
                      const struct logged_write *write)
{
    bool is_set = write->effect == EFFECT_SETS;

    if (!is_set) {
        buffer_add_format(out, "%s ", write->type);
    }
    add_name(out, table, write->key);
    if (write->value[0] != '\0') {
        buffer_add_string(out, is_set ? " = " : " ");
        add_value(out, table, key, write->value);
    }
}

/* ---- the columns ---- */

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

static void add_step(struct column *column, const struct table *table, const struct shown_step *shown)
{
    const struct step *step = shown->step;
    struct buffer command = {};

    if (step->write.seq != LOG_RECORD_NO_NUMBER) {
        buffer_add_format(&command, "#%" PRId64 " ", step->write.seq);
    }
    add_write(&command, table, shown->key, &step->write);
    if (table->omits_verb && step->kind == EVENT_DELIVER) {
        column_add(column, STYLE_PLAIN, buffer_text(&command));
    } else {
        column_add_step_of_kind(column, step->kind, buffer_text(&command));
        if (table->omits_verb) {
            column_remove_padding(&column->cells[column->count - 1]);
        }
    }
    buffer_free(&command);
}

/* `r` is an index in `running`. */
static void add_steps(struct column *column, const struct table *table, size_t r)
{
    const struct watched_replica *replica = table->running.items[r];
    const struct shown_steps *shown = &table->steps[r];
    bool follows_origin = false;

    for (size_t k = 0; k < table->shown_count; k++) {
        follows_origin |= replica->steps[table->keys[k].index].follows_origin;
    }
    if (shown->omitted > 0) {
        const char *mark =
            STRING_OF(ngettext("(%zu more step)", "(%zu more steps)", shown->omitted), shown->omitted);
        column_add(column, STYLE_FAINT, text_of(mark));
    } else if (follows_origin) {
        add_origin(column, replica);
    }
    for (size_t i = 0; i < shown->count; i++) {
        add_step(column, table, &shown->items[i]);
    }
}

static bool steps_fit(const struct table *table)
{
    for (size_t r = 0; r < table->running.count; r++) {
        struct column column = {};
        add_steps(&column, table, r);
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
    const char *held = watched_value(replica, key);
    struct buffer name = {};
    struct buffer value = {};
    struct buffer cell = {};

    add_key_name(&name, table, key);
    switch (replica->store.values[key].state) {
    case VALUE_KNOWN:
    case VALUE_NOT_SET:
        if (held[0] == '\0') {
            buffer_add_format(&cell, _("%s is not set"), buffer_string(&name));
        } else {
            add_value(&value, table, key, held);
            buffer_add_format(&cell, _("%s is %s"), buffer_string(&name), buffer_string(&value));
        }
        break;
    case VALUE_UNKNOWN:
        buffer_add_format(&cell, _("%s: unknown effect"), buffer_string(&name));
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

static bool values_fit(const struct table *table)
{
    for (size_t r = 0; r < table->running.count; r++) {
        struct column column = {};
        for (size_t k = 0; k < table->shown_count; k++) {
            add_held_value(&column, table, table->running.items[r], table->keys[k].index);
        }
        column_fit(&column, 0, SIZE_MAX);
        if (column.width > table->column_width) {
            return false;
        }
    }
    return true;
}

/* Uses as few bands as possible without cutting a cell. */
static void choose_bands(struct table *table)
{
    size_t count = table->values->replica_count;

    for (size_t bands = howmany(count, BAND_COLUMNS_MAX); bands <= howmany(count, BAND_COLUMNS_MIN);
         bands++) {
        table->band_columns = howmany(count, bands);
        table->column_width = table->page->width / table->band_columns - strlen(GAP);
        table->omits_verb = false;
        table->omits_verb = !steps_fit(table);
        if (steps_fit(table) && values_fit(table)) {
            return;
        }
    }
}

/* Prints the replicas from `first` on. Each has a column, but only a running one has an index `*r`. */
static void print_band(const struct table *table, const bool *is_running, size_t first, size_t *r)
{
    const struct watched_replica *replicas = table->values->replicas + first;
    size_t count = MIN(table->values->replica_count - first, table->band_columns);
    struct column columns[BAND_COLUMNS_MAX];
    size_t rows_of_steps = 0;

    for (size_t column = 0; column < count; column++) {
        columns[column] = (struct column){.margin = GAP};
        column_add(&columns[column], STYLE_FAINT, text_of(replicas[column].name));
        if (is_running[first + column]) {
            add_steps(&columns[column], table, (*r)++);
        } else {
            column_add(&columns[column], STYLE_DOUBT, text_of(STRING_OF("(%s)", _("down"))));
        }
        rows_of_steps = MAX(rows_of_steps, columns[column].count);
    }
    for (size_t column = 0; column < count; column++) {
        while (columns[column].count < rows_of_steps) {
            column_add(&columns[column], STYLE_PLAIN, text_of(""));
        }
        for (size_t k = 0; is_running[first + column] && k < table->shown_count; k++) {
            add_held_value(&columns[column], table, &replicas[column], table->keys[k].index);
        }
        column_fit(&columns[column], LEAST_WIDTH, table->column_width);
    }
    columns_print(table->page, columns, count);
}

/* ---- the notes below the columns ---- */

static void print_line(const struct table *table, const char *sign, const char *words)
{
    fputs(GAP, table->page->out);
    page_print_wrapped(table->page, text_of(STRING_OF("%s%s", sign, words)), strlen(GAP), strlen(GAP GAP));
    fputc('\n', table->page->out);
}

static void add_comma(struct buffer *list)
{
    buffer_add_string(list, list->length > 0 ? ", " : "");
}

static void note_omissions(const struct table *table)
{
    bool omits_steps = false;

    for (size_t r = 0; r < table->running.count; r++) {
        omits_steps |= table->steps[r].omitted > 0;
    }
    bool has_dropped_keys = table->only_key == nullptr && table->values->has_dropped_news;
    if (table->key_count > table->shown_count || has_dropped_keys) {
        print_line(table, "", _("(more keys are not shown: see the members' lines above)"));
    } else if (omits_steps) {
        print_line(table, "", _("(for the other steps, see the members' lines above)"));
    }
}

/* One hold is enough as an example: that of the newest write. */
static void explain_numbers(const struct table *table)
{
    const struct numberer *numberer = &table->values->numberer;
    const struct step *hold = nullptr;
    const char *holder = nullptr;
    bool has_numbers = false;

    for (size_t r = 0; r < table->running.count; r++) {
        for (size_t i = 0; i < table->steps[r].count; i++) {
            const struct step *step = table->steps[r].items[i].step;
            has_numbers |= step->write.seq > 0;
            if (step->delayed_seq > 0 && (hold == nullptr || step->write.rank > hold->write.rank)) {
                hold = step;
                holder = table->running.items[r]->name;
            }
        }
    }
    if (has_numbers && numberer->name[0] != '\0' && !numberer->has_rival) {
        print_line(table, "", STRING_OF(_("%s numbered the writes"), numberer->name));
    }
    if (hold != nullptr) {
        print_line(table, "",
                   STRING_OF(_("the simulated network delayed #%lld, so %s held #%lld back"),
                             (long long)hold->delayed_seq, holder, (long long)hold->write.seq));
    }
}

static void name_guests(const struct table *table)
{
    struct buffer names = {};
    unsigned guests = 0;
    size_t count = 0;

    for (size_t r = 0; r < table->running.count; r++) {
        for (size_t i = 0; i < table->steps[r].count; i++) {
            guests |= guests_find(&table->values->guests, table->steps[r].items[i].step->write.id);
        }
    }
    for (size_t guest = 0; guest < GUESTS_KEPT; guest++) {
        if (guests & 1U << guest) {
            add_comma(&names);
            buffer_add_string(&names, table->values->guests.names[guest]);
            count++;
        }
    }
    if (count > 0) {
        print_line(table, "",
                   STRING_OF(ngettext("%s also delivered, but is not compared",
                                      "%s also delivered, but are not compared", count),
                             buffer_string(&names)));
    }
    buffer_free(&names);
}

/* ---- the verdicts ---- */

/* Returns the row of the write's first delivery in that column, or the number of rows if there is none. */
static size_t row_of_delivery(const struct shown_steps *shown, const struct logged_write *write)
{
    for (size_t row = 0; row < shown->count; row++) {
        const struct step *step = shown->items[row].step;
        if (step->kind == EVENT_DELIVER && !step->is_repeat && step->write.rank == write->rank) {
            return row;
        }
    }
    return shown->count;
}

/* True if the column of `r` shows the write that `other` holds, and below it the one that `r` holds. */
static bool shows_own_write_last(const struct table *table, size_t key, size_t r, size_t other)
{
    const struct logged_write *own = watched_held_write(table->running.items[r], key);
    const struct logged_write *foreign = watched_held_write(table->running.items[other], key);
    const struct shown_steps *shown = &table->steps[r];

    return own != nullptr && foreign != nullptr && row_of_delivery(shown, own) < shown->count &&
           row_of_delivery(shown, foreign) < row_of_delivery(shown, own);
}

static bool depends_on_repeat(const struct watched_replica *replica, size_t key)
{
    return replica->store.values[key].is_stored && replica->store.values[key].has_repeat;
}

static bool shows_different_orders(const struct table *table, size_t key)
{
    const struct comparison comparison = replicas_compare(&table->running, key);

    for (size_t i = 0; i < comparison.broken_count; i++) {
        const struct pair pair = comparison.broken[i];
        bool has_repeat = depends_on_repeat(table->running.items[pair.one], key) ||
                          depends_on_repeat(table->running.items[pair.other], key);
        if (!has_repeat && shows_own_write_last(table, key, pair.one, pair.other) &&
            shows_own_write_last(table, key, pair.other, pair.one)) {
            return true;
        }
    }
    return false;
}

/* Like add_write, but tells the write from others that look the same, as after a repeated race. */
static void name_write(struct buffer *out, const struct table *table, size_t key,
                       const struct logged_write *write)
{
    const struct writes others = writes_of_key(&table->running, key);
    bool has_earlier = false;
    bool has_later = false;
    struct buffer plain = {};

    for (size_t i = 0; i < others.count; i++) {
        const struct logged_write *other = others.items[i];
        bool looks_same = strcmp(other->type, write->type) == 0 && strcmp(other->key, write->key) == 0 &&
                          strcmp(other->value, write->value) == 0;
        has_earlier |= looks_same && other->rank < write->rank;
        has_later |= looks_same && other->rank > write->rank;
    }
    add_write(&plain, table, key, write);
    if (has_later) {
        buffer_add_format(out, _("an earlier %s"), buffer_string(&plain));
    } else {
        buffer_add_format(out, has_earlier ? _("the latest %s") : "%s", buffer_string(&plain));
    }
    buffer_free(&plain);
}

/* Names the replicas that lack the verdict's write, or that have discarded it. */
static void print_replicas_without_write(const struct table *table, const struct table_key *key,
                                         const char *key_name)
{
    bool is_late = key->verdict.state == KEY_BEHIND;
    struct buffer names = {};
    struct buffer write = {};
    size_t count = 0;

    for (size_t r = 0; r < table->running.count; r++) {
        const struct watched_replica *replica = table->running.items[r];
        if (is_late ? watched_lacks(replica, key->index, key->verdict.write)
                    : watched_has_discarded(replica, key->index, key->verdict.write)) {
            add_comma(&names);
            buffer_add_string(&names, replica->name);
            count++;
        }
    }
    name_write(&write, table, key->index, key->verdict.write);
    if (is_late) {
        print_line(table, "… ",
                   STRING_OF(ngettext("%s has not delivered %s", "%s have not delivered %s", count),
                             buffer_string(&names), buffer_string(&write)));
    } else {
        print_line(table, "… ",
                   STRING_OF(ngettext("%s differs for now: %s has discarded %s",
                                      "%s differs for now: %s have discarded %s", count),
                             key_name, buffer_string(&names), buffer_string(&write)));
    }
    buffer_free(&names);
    buffer_free(&write);
}

/* The write is no longer among the steps. But the replica that has delivered the fewest surely lacks one. */
static void print_uneven_key(const struct table *table, size_t key, const char *key_name)
{
    const char *behind = nullptr;
    size_t fewest = SIZE_MAX;
    bool counts_all_keys = false;

    for (size_t r = 0; r < table->running.count; r++) {
        counts_all_keys |= table->running.items[r]->sets_other_keys;
    }
    for (size_t r = 0; r < table->running.count; r++) {
        const struct watched_replica *replica = table->running.items[r];
        const struct held_value *value = &replica->store.values[key];
        bool is_counted = counts_all_keys ? replica->origin == ORIGIN_START
                                          : value->state == VALUE_KNOWN && value->shows_all;
        size_t count = counts_all_keys ? replica->delivered.count : value->all.count;
        if (is_counted && count < fewest) {
            behind = replica->name;
            fewest = count;
        }
    }
    print_line(table, "… ", STRING_OF(_("%s differs for now: %s lacks an earlier write"), key_name, behind));
}

static void print_verdict(const struct table *table, const struct table_key *key)
{
    struct buffer shortened = {};

    add_key_name(&shortened, table, key->index);
    const char *name = buffer_string(&shortened);

    switch (key->verdict.state) {
    case KEY_DIVERGED:
        if (shows_different_orders(table, key->index)) {
            print_line(table, "✗ ",
                       STRING_OF(_("the replicas differ on %s: same writes, different orders"), name));
        } else {
            print_line(table, "✗ ", STRING_OF(_("the replicas differ on %s"), name));
        }
        break;
    case KEY_DISCARDED:
    case KEY_BEHIND:
        print_replicas_without_write(table, key, name);
        break;
    case KEY_UNEVEN:
        print_uneven_key(table, key->index, name);
        break;
    case KEY_UNCLEAR:
        print_line(table, "? ", STRING_OF(_("the log cannot tell about %s: SET it again to compare"), name));
        break;
    case KEY_AGREED:
        print_line(table, "✓ ", STRING_OF(_("the replicas agree on %s"), name));
        break;
    }
    buffer_free(&shortened);
}

/* A key on which the replicas differ is named even without rows. */
static void print_keys_without_rows(const struct table *table, enum key_state state)
{
    struct buffer names = {};
    size_t count = 0;

    for (size_t k = KEYS_SHOWN; k < table->key_count; k++) {
        if (table->keys[k].verdict.state != state) {
            continue;
        }
        add_comma(&names);
        if (++count > NAMES_SHOWN) {
            buffer_add_string(&names, "…");
            break;
        }
        add_key_name(&names, table, table->keys[k].index);
    }
    if (count > 0 && state == KEY_DIVERGED) {
        print_line(table, "✗ ", STRING_OF(_("the replicas also differ on %s"), buffer_string(&names)));
    } else if (count > 0) {
        print_line(table, "… ",
                   STRING_OF(_("for now, the replicas also differ on %s"), buffer_string(&names)));
    }
    buffer_free(&names);
}

/* One line is enough for the keys that a late command sets. */
static bool repeats_verdict(const struct key_verdict *verdict, const struct key_verdict *previous)
{
    return verdict->state == KEY_BEHIND && previous->state == KEY_BEHIND &&
           verdict->write->rank == previous->write->rank;
}

static void print_verdicts(const struct table *table)
{
    if (table->running.count < 2) {
        print_line(table, "? ", _("fewer than two replicas are running"));
        return;
    }
    for (size_t k = 0; k < table->shown_count; k++) {
        if (k == 0 || !repeats_verdict(&table->keys[k].verdict, &table->keys[k - 1].verdict)) {
            print_verdict(table, &table->keys[k]);
        }
    }
    print_keys_without_rows(table, KEY_DIVERGED);
    print_keys_without_rows(table, KEY_DISCARDED);
    print_keys_without_rows(table, KEY_UNEVEN);
}

/* ---- the whole table ---- */

static void lay_out(struct table *table, const bool *is_running)
{
    const struct replica_values *values = table->values;

    for (size_t column = 0; column < values->replica_count; column++) {
        if (is_running[column]) {
            table->running.items[table->running.count++] = &values->replicas[column];
        }
    }
    choose_keys(table);
    share_rows(table);
    for (size_t r = 0; r < table->running.count; r++) {
        table->steps[r] = choose_steps(table, table->running.items[r]);
    }
    choose_bands(table);
}

static void print_table(const struct table *table, const bool *is_running)
{
    size_t r = 0;

    for (size_t first = 0; first < table->values->replica_count; first += table->band_columns) {
        fputc('\n', table->page->out);
        print_band(table, is_running, first, &r);
    }
    note_omissions(table);
    explain_numbers(table);
    name_guests(table);
    print_verdicts(table);
}

void replica_table_print(const struct replica_values *values, const bool *is_running, const struct page *page)
{
    struct table table = {.values = values, .page = page};

    lay_out(&table, is_running);
    print_table(&table, is_running);
}

bool replica_table_print_key(const struct replica_values *values, const char *key, const bool *is_running,
                             const struct page *page)
{
    struct table table = {.values = values, .page = page, .only_key = key};

    lay_out(&table, is_running);
    bool has_steps = table.shown_count > 0 && table.keys[0].rows > 0;
    if (has_steps) {
        print_table(&table, is_running);
    }
    return has_steps;
}

#include "lab/compose/replica_values.h"

#include "common/base/random.h"
#include "common/base/words.h"
#include "common/log/group_folder.h"
#include "lab/report/columns.h"

#define NEW_KEYS_SHOWN 4
#define OLD_KEYS_SHOWN 2
#define GAP            "  "
#define LEAST_WIDTH    10 /* of a column */
#define KEY_WIDTH      8  /* a longer key would leave no room for its value */

/* ---- following the log ---- */

void replica_values_watch(struct replica_values *table, const char *name)
{
    if (table->replica_count < RACE_REPLICAS_MAX) {
        table->replicas[table->replica_count++] = (struct watched_replica){.name = name};
    }
}

static void mark_changed(struct replica_values *table, struct watched_key *key, const struct log_record *line)
{
    key->change = ++table->changes;
    table->changed_us = line->wall_us;
}

/* The replica now has an empty store, or one whose content the log does not show. The table on the screen
 * is then no longer true, so each key counts as changed. */
static void replace_store(struct replica_values *table, size_t replica, bool is_empty,
                          const struct log_record *line)
{
    table->replicas[replica].lacks_other_keys = is_empty;
    table->replicas[replica].seq = LOG_RECORD_NO_NUMBER;
    for (size_t i = 0; i < table->key_count; i++) {
        table->keys[i].values[replica].state = is_empty ? VALUE_NOT_SET : VALUE_UNKNOWN;
        mark_changed(table, &table->keys[i], line);
    }
}

/* A snapshot has the values of the peer that sent it, if that peer has delivered nothing since. */
static void install_snapshot(struct replica_values *table, size_t replica, const struct log_record *line)
{
    replace_store(table, replica, line->keys == 0, line);
    for (size_t r = 0; r < table->replica_count; r++) {
        const struct watched_replica *peer = &table->replicas[r];
        if (text_is(line->from, peer->name) && peer->seq == line->installed_seq &&
            peer->epoch == line->epoch) {
            table->replicas[replica].lacks_other_keys = peer->lacks_other_keys;
            for (size_t i = 0; i < table->key_count; i++) {
                table->keys[i].values[replica] = table->keys[i].values[r];
            }
        }
    }
    table->replicas[replica].seq = line->installed_seq;
    table->replicas[replica].epoch = line->epoch;
}

/* Returns the place of the key that was written longest ago. */
static struct watched_key *forget_oldest_key(struct replica_values *table)
{
    struct watched_key *oldest = table->keys;

    for (size_t i = 1; i < table->key_count; i++) {
        if (table->keys[i].change < oldest->change) {
            oldest = &table->keys[i];
        }
    }
    for (size_t r = 0; r < table->replica_count; r++) {
        table->replicas[r].lacks_other_keys &= oldest->values[r].state == VALUE_NOT_SET;
    }
    return oldest;
}

static struct watched_key *find_or_add_key(struct replica_values *table, struct text name)
{
    for (size_t i = 0; i < table->key_count; i++) {
        if (text_is(name, table->keys[i].name)) {
            return &table->keys[i];
        }
    }
    bool is_full = table->key_count == VALUES_KEYS_MAX;
    struct watched_key *key = is_full ? forget_oldest_key(table) : &table->keys[table->key_count++];

    text_copy(key->name, sizeof key->name, name);
    for (size_t r = 0; r < table->replica_count; r++) {
        key->values[r].state = table->replicas[r].lacks_other_keys ? VALUE_NOT_SET : VALUE_UNKNOWN;
    }
    return key;
}

static void add_delivery(struct replica_values *table, size_t replica, const struct log_record *line)
{
    if (line->ordem_local != table->replicas[replica].deliveries + 1) { /* the log has dropped some lines */
        replace_store(table, replica, false, line);
    }
    table->replicas[replica].deliveries = line->ordem_local;
    table->replicas[replica].seq = line->seq;
    table->replicas[replica].epoch = line->epoch;
    if (!text_is(line->command_type, "SET")) {
        return;
    }
    struct watched_key *key = find_or_add_key(table, line->key);
    struct held_value *value = &key->values[replica];

    *value = (struct held_value){.state = VALUE_KNOWN, .hash = random_hash(line->value)};
    text_copy(value->beginning, sizeof value->beginning,
              text_cut(json_as_typed(line->value), sizeof value->beginning - 1));
    mark_changed(table, key, line);
}

void replica_values_add(struct replica_values *table, const struct log_record *line)
{
    for (size_t r = 0; r < table->replica_count; r++) {
        if (!text_is(line->node, table->replicas[r].name)) {
            continue;
        }
        if (text_is(line->event, "start")) {
            table->replicas[r].deliveries = 0;
            replace_store(table, r, true, line);
        } else if (text_is(line->event, "recover") && line->installed_seq != LOG_RECORD_NO_NUMBER) {
            install_snapshot(table, r, line);
        } else if (text_is(line->event, "deliver")) {
            add_delivery(table, r, line);
        }
    }
}

/* ---- comparing the replicas ---- */

/* The table at the moment of printing. */
struct view {
    const struct replica_values *table;
    bool is_running[RACE_REPLICAS_MAX];
    size_t running_count;
    const struct watched_key *rows[NEW_KEYS_SHOWN + OLD_KEYS_SHOWN];
    size_t row_count;
};

static bool are_equal(const struct held_value *a, const struct held_value *b)
{
    return a->state == b->state && (a->state == VALUE_NOT_SET || a->hash == b->hash);
}

/* Two known values that differ are a difference, whatever a third replica holds. */
static enum outcome compare_key(const struct view *view, const struct watched_key *key)
{
    const struct held_value *known = NULL;
    enum outcome outcome = OUTCOME_HOLDS;

    for (size_t r = 0; r < view->table->replica_count; r++) {
        const struct held_value *value = &key->values[r];
        if (!view->is_running[r]) {
            continue;
        }
        if (value->state == VALUE_UNKNOWN) {
            outcome = OUTCOME_UNKNOWN;
        } else if (known != NULL && !are_equal(known, value)) {
            return OUTCOME_VIOLATED;
        } else {
            known = value;
        }
    }
    return outcome;
}

/* Adds the keys that have this outcome, until the view has `limit` rows. */
static void add_rows(struct view *view, bool takes_new_keys, enum outcome outcome, size_t limit)
{
    const struct replica_values *table = view->table;

    for (size_t i = 0; i < table->key_count && view->row_count < limit; i++) {
        bool is_new = table->keys[i].change > table->printed_changes;
        if (is_new == takes_new_keys && compare_key(view, &table->keys[i]) == outcome) {
            view->rows[view->row_count++] = &table->keys[i];
        }
    }
}

/* The last line speaks only of the rows. So a key that differs, or that is unknown, gets a row first. */
static void choose_rows(struct view *view)
{
    add_rows(view, true, OUTCOME_VIOLATED, NEW_KEYS_SHOWN);
    add_rows(view, true, OUTCOME_UNKNOWN, NEW_KEYS_SHOWN);
    add_rows(view, true, OUTCOME_HOLDS, NEW_KEYS_SHOWN);
    add_rows(view, false, OUTCOME_VIOLATED, view->row_count + OLD_KEYS_SHOWN);
}

static bool has_row_with(const struct view *view, enum outcome outcome)
{
    for (size_t i = 0; i < view->row_count; i++) {
        if (compare_key(view, view->rows[i]) == outcome) {
            return true;
        }
    }
    return false;
}

/* ---- the screen ---- */

static void add_value(struct column *column, const struct watched_key *key, const struct held_value *value)
{
    struct text whole = text_of(key->name);
    struct text cut = text_of_width(whole, KEY_WIDTH - 1);
    const char *name =
        text_width(whole) <= KEY_WIDTH ? key->name : STRING_OF("%.*s…", (int)cut.length, cut.bytes);

    if (value->state == VALUE_KNOWN) {
        column_add(column, STYLE_PLAIN, text_of(STRING_OF(_("%s is %s"), name, value->beginning)));
    } else if (value->state == VALUE_NOT_SET) {
        column_add(column, STYLE_PLAIN, text_of(STRING_OF(_("%s is not set"), name)));
    } else {
        column_add(column, STYLE_PLAIN, text_of(STRING_OF("%s: ?", name)));
    }
}

static void print_columns(const struct view *view, const struct page *page)
{
    const struct replica_values *table = view->table;
    struct column columns[RACE_REPLICAS_MAX];

    for (size_t r = 0; r < table->replica_count; r++) {
        columns[r] = (struct column){.margin = GAP};
        column_add(&columns[r], STYLE_PLAIN, text_of(table->replicas[r].name));
        for (size_t i = 0; view->is_running[r] && i < view->row_count; i++) {
            add_value(&columns[r], view->rows[i], &view->rows[i]->values[r]);
        }
        if (!view->is_running[r]) {
            column_add(&columns[r], STYLE_PLAIN, text_of(STRING_OF("(%s)", _("down"))));
        }
        column_fit(&columns[r], LEAST_WIDTH, page->width / table->replica_count - strlen(GAP));
    }
    columns_print(page, columns, table->replica_count);
}

static void print_finding(const struct view *view, const struct page *page)
{
    enum outcome outcome = OUTCOME_UNKNOWN;
    const char *finding;

    if (view->running_count < 2) {
        finding = _("fewer than two replicas are running");
    } else if (has_row_with(view, OUTCOME_VIOLATED)) {
        outcome = OUTCOME_VIOLATED;
        finding = _("the replicas differ now");
    } else if (has_row_with(view, OUTCOME_UNKNOWN)) {
        finding = _("the values marked ? are unknown");
    } else {
        outcome = OUTCOME_HOLDS;
        finding = ngettext("the replicas agree on this key now", "the replicas agree on these keys now",
                           view->row_count);
    }
    fprintf(page->out, GAP "%s%s\n", outcome_marks[outcome].sign, finding);
}

void replica_values_print(struct replica_values *table, const char *folder, const struct page *page)
{
    struct view view = {.table = table};

    if (table->changes == table->printed_changes) {
        return;
    }
    for (size_t r = 0; r < table->replica_count; r++) {
        view.is_running[r] = group_folder_is_running(folder, table->replicas[r].name);
        view.running_count += view.is_running[r];
    }
    choose_rows(&view);
    fputc('\n', page->out);
    print_columns(&view, page);
    print_finding(&view, page);
    fflush(page->out);
    table->printed_changes = table->changes;
}

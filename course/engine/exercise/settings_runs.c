#include "course/engine/exercise/settings_runs.h"

#include "common/json/json.h"
#include "course/engine/base/source_text.h"
#include "course/engine/exercise/settings_request.h"

/* ---- nodes and faults ---- */

static int read_nodes(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;

    for (level->size_count = 0; rest.length > 0; level->size_count++) {
        int size = 0;
        if (settings_read_number(reader, source_take_word(&rest), 2, NODES_MAX, &size) != 0) {
            return ERROR_CONFIG;
        }
        if (level->size_count > 0 && size <= level->sizes[level->size_count - 1]) {
            return error_set(reader->error, ERROR_CONFIG, "the numbers of nodes must ascend");
        }
        level->sizes[level->size_count] = size;
    }
    return 0;
}

static int read_network(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;
    bool reorders = false;

    level->is_fifo = level->loses = level->duplicates = false;
    level->within_ms = 0;
    while (rest.length > 0) {
        struct text word = source_take_word(&rest);
        if (text_is(word, "fifo")) {
            level->is_fifo = true;
        } else if (text_is(word, "reorders")) {
            reorders = true;
        } else if (text_is(word, "loses")) {
            level->loses = true;
        } else if (text_is(word, "duplicates")) {
            level->duplicates = true;
        } else if (!text_skip(&word, "within=")) {
            return error_set(reader->error, ERROR_CONFIG,
                             "%s is unknown: use fifo, reorders, loses, duplicates or within=MS",
                             settings_quote(word));
        } else if (settings_read_number(reader, word, 1, 60000, &level->within_ms) != 0) {
            return ERROR_CONFIG;
        }
    }
    if (level->is_fifo && (reorders || level->loses)) {
        return error_set(reader->error, ERROR_CONFIG, "fifo excludes reorders and loses");
    }
    return 0;
}

/* [except NODE…]. Returns false for anything else. */
static bool read_exceptions(struct text rest, unsigned *nodes)
{
    bool has_exceptions = source_take_if(&rest, "except");

    for (*nodes = 0; rest.length > 0;) {
        int node = node_find(source_take_word(&rest));
        if (!has_exceptions || node < 0) {
            return false;
        }
        *nodes |= BIT_OF(node);
    }
    return true;
}

/* COUNT stop|restart|stop or restart [except NODE…] */
static int read_crashes(struct settings_reader *reader, struct text rest)
{
    static const char *const example = "crashes 2 stop|restart|stop or restart [except node1]";
    struct exercise_level *level = reader->level;

    if (settings_read_number(reader, source_take_word(&rest), 0, 20, &level->crashes) != 0) {
        return ERROR_CONFIG;
    }
    bool may_stop = source_take_if(&rest, "stop");
    bool has_or = may_stop && source_take_if(&rest, "or");
    level->may_restart = source_take_if(&rest, "restart");
    level->must_restart = level->may_restart && !may_stop;
    bool is_joined_wrongly = has_or != (may_stop && level->may_restart);
    bool lacks_kind = level->crashes > 0 && !may_stop && !level->may_restart;
    if (is_joined_wrongly || lacks_kind || !read_exceptions(rest, &level->spared)) {
        return settings_refuse_form(reader, example);
    }
    return 0;
}

/* down|cut-off|down or cut-off|none */
static int read_minority(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;

    level->minority_stops = source_take_if(&rest, "down");
    bool has_or = level->minority_stops && source_take_if(&rest, "or");
    level->minority_is_cut_off = source_take_if(&rest, "cut-off");
    bool is_joined_wrongly = has_or != (level->minority_stops && level->minority_is_cut_off);
    if (!level_has_minority(level)) {
        source_take_if(&rest, "none");
    }
    if (is_joined_wrongly || rest.length > 0) {
        return settings_refuse_form(reader, "minority down|cut-off|down or cut-off|none");
    }
    return 0;
}

/* heals|none */
static int read_partition(struct settings_reader *reader, struct text rest)
{
    reader->level->has_partition = text_is(rest, "heals");
    return text_is_one_of(rest, "heals none") ? 0 : settings_refuse_form(reader, "partition heals|none");
}

/* offset=MS drift=PPM [except NODE…] */
static int read_clocks(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;
    struct text offset = source_take_word(&rest);
    struct text drift = source_take_word(&rest);

    level->has_true_time = true;
    if (!text_skip(&offset, "offset=") || !text_skip(&drift, "drift=") ||
        !read_exceptions(rest, &level->exact_clocks)) {
        return settings_refuse_form(reader, "clocks offset=5000 drift=100 [except node1]");
    }
    if (settings_read_number(reader, offset, 0, CLOCK_LEAD_MS_MAX, &level->offset_max_ms) != 0) {
        return ERROR_CONFIG;
    }
    return settings_read_number(reader, drift, 0, CLOCK_DRIFT_PPM_MAX, &level->drift_max_ppm);
}

/* ---- what the nodes are given and asked ---- */

/* NAME VALUE… */
static int read_given(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;
    struct text name = source_take_word(&rest);

    if (rest.length == 0) {
        return settings_refuse_form(reader, "given vote yes no");
    }
    level->has_distinct_givens = false;
    for (level->given_count = 0; rest.length > 0; level->given_count++) {
        struct buffer object = {};
        if (level->given_count == GIVENS_MAX) {
            return settings_refuse_more(reader, GIVENS_MAX);
        }
        struct text value = source_take_word(&rest);
        if (value.bytes[0] == '$') {
            return error_set(reader->error, ERROR_CONFIG,
                             "%s is a variable, and only a request may have one: list the values, as in "
                             "\"distinct id 1 2 3\"",
                             settings_quote(value));
        }
        json_add_string(&object, "{", name);
        buffer_add_char(&object, ':');
        settings_add_literal(&object, value);
        buffer_add_char(&object, '}');
        level->givens[level->given_count] = symbol_take(&object);
    }
    return 0;
}

/* NAME VALUE… */
static int read_distinct(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;

    if (read_given(reader, rest) != 0) {
        return ERROR_CONFIG;
    }
    level->has_distinct_givens = true;
    for (int later = 1; later < level->given_count; later++) {
        for (int earlier = 0; earlier < later; earlier++) {
            if (level->givens[earlier] == level->givens[later]) {
                return error_set(reader->error, ERROR_CONFIG, "the values of this line must differ");
            }
        }
    }
    return 0;
}

/* [exactly] COUNT at any|NODE: REQUEST, await OUTPUT, … */
static int read_client(struct settings_reader *reader, struct text rest)
{
    struct exercise_level *level = reader->level;

    level->has_client_none = text_is(rest, "none");
    if (level->has_client_none) {
        level->client_count = 0;
        return 0;
    }
    struct text head = text_take(&rest, ':');
    struct exercise_client client = {.is_exact = source_take_if(&head, "exactly")};

    if (settings_read_number(reader, source_take_word(&head), 1, 100, &client.times) != 0) {
        return ERROR_CONFIG;
    }
    bool has_place = source_take_if(&head, "at");
    client.node = node_find(head);
    if (!has_place || (client.node == ANY_NODE && !text_is(head, "any"))) {
        return settings_refuse_form(reader, "client 6 at any|node1: acquire, await enter, release");
    }
    if (!reader->has_own_clients) {
        reader->has_own_clients = true;
        level->client_count = 0;
    }
    if (level->client_count == CLIENTS_MAX) {
        return settings_refuse_more(reader, CLIENTS_MAX);
    }
    int code = settings_read_script(reader, text_trim(rest), &client);
    level->clients[level->client_count++] = client;
    return code;
}

static int read_finally(struct settings_reader *reader, struct text rest)
{
    if (text_is(rest, "none")) {
        reader->level->finally = (struct request_form){};
        return 0;
    }
    return settings_read_request(reader, rest, &reader->level->finally);
}

static int read_requests(struct settings_reader *reader, struct text rest)
{
    static const char *const names[] = {[REQUESTS_ANY] = "any",
                                        [REQUESTS_SPACED] = "spaced",
                                        [REQUESTS_ANSWERED] = "answered",
                                        [REQUESTS_ALONE] = "alone"};

    for (size_t pace = 0; pace < COUNT_OF(names); pace++) {
        if (text_is(rest, names[pace])) {
            reader->level->requests = pace;
            return 0;
        }
    }
    return settings_refuse_form(reader, "requests any|spaced|answered|alone");
}

/* ---- the search ---- */

static int read_steps(struct settings_reader *reader, struct text rest)
{
    return settings_read_number(reader, rest, 4, 400, &reader->level->steps);
}

static int read_calm(struct settings_reader *reader, struct text rest)
{
    return settings_read_number(reader, rest, 10, 600000, &reader->level->calm_ms);
}

static int read_search(struct settings_reader *reader, struct text rest)
{
    reader->level->has_turns = text_is(rest, "turns");
    reader->level->has_comebacks = text_is(rest, "comebacks");
    if (!text_is_one_of(rest, "turns comebacks usual")) {
        return settings_refuse_form(reader, "search turns|comebacks|usual");
    }
    return 0;
}

const struct setting settings_of_runs[] = {
    {"nodes", read_nodes},       {"network", read_network},     {"crashes", read_crashes},
    {"minority", read_minority}, {"partition", read_partition}, {"clocks", read_clocks},
    {"given", read_given},       {"distinct", read_distinct},   {"client", read_client},
    {"finally", read_finally},   {"requests", read_requests},   {"steps", read_steps},
    {"calm", read_calm},         {"search", read_search},       {0},
};

#include "course/engine/real/by_hand.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/system/system.h"
#include "lab/base/wrap.h"

#include <stdio.h>
#include <stdlib.h>

#define FIRST_PORT 7001 /* of node1; the ports differ, so that the nodes can also share a machine */
#define HOST_MAX   253

static bool is_loopback(struct text host)
{
    return text_is(host, "localhost") || text_skip(&host, "127.");
}

/* Returns the address on which a node listens: all addresses if --peers names another machine, and else its
 * own loopback address. */
static struct text choose_bind_host(const char *list, int node)
{
    struct text own = {};
    int count = 0;

    for (struct text rest = text_of(list); rest.length > 0; count++) {
        struct text address = text_trim(text_take(&rest, ','));
        struct text host = text_take(&address, ':');
        if (!is_loopback(host)) {
            return text_of("0.0.0.0");
        }
        if (count == node) {
            own = host;
        }
    }
    return own;
}

/* Turns "HOST,HOST:PORT" into the value of PEERS. Returns the number of nodes, or 0. */
static int write_peers(struct buffer *out, const char *list)
{
    int count = 0;

    for (struct text rest = text_of(list); rest.length > 0; count++) {
        struct text address = text_trim(text_take(&rest, ','));
        bool has_port = text_find_last(address, ':') != nullptr;
        struct text host = text_take(&address, ':');
        int64_t port = FIRST_PORT + count;
        if (count == REAL_NODES_MAX || !text_is_name(host, HOST_MAX, ".-_") ||
            (has_port && !text_to_int(address, 1, UINT16_MAX, &port))) {
            return 0;
        }
        buffer_add_format(out, "%s%s=%.*s:%d", count > 0 ? "," : "", node_name(count), (int)host.length,
                          host.bytes, (int)port);
    }
    return count;
}

/* Shows one example of each request that the clients of a level make. */
static void print_requests(const struct exercise_level *level, int node, int size)
{
    struct request_variables variables = {.other = (node + 1) % size, .running = BIT_OF(size) - 1};
    struct buffer examples = {};
    struct buffer lines = {};

    for (const struct exercise_client *client = level->clients; client < level->clients + level->client_count;
         client++) {
        for (const struct script_item *item = client->script; item < client->script + client->length;
             item++) {
            struct buffer example = {};
            if (item->awaited == nullptr) {
                body_show(&example, symbol_text(request_make(&item->request, variables)));
            }
            if (example.length > 0 && strstr(buffer_string(&examples), buffer_string(&example)) == nullptr) {
                buffer_add_format(&examples, "%s%s", examples.length > 0 ? "; " : "",
                                  buffer_string(&example));
            }
            buffer_free(&example);
        }
    }
    wrap_paragraph(&lines, _("Requests: "), buffer_string(&examples));
    fputs(buffer_string(&lines), stdout);
    fflush(stdout);
    buffer_free(&examples);
    buffer_free(&lines);
}

int by_hand_run(const struct real_setup *setup, const char *folder)
{
    const struct real_options *options = setup->options;
    struct buffer peers = {};

    buffer_add_string(&peers, "PEERS=");
    int size = write_peers(&peers, options->peers);
    const char *peers_variable = symbol_take(&peers)->string;
    int node = real_node_find(text_of(options->own_name));
    if (size < 2 || node < 0 || node >= size) {
        error_set(
            fatal_error_blame(setup->fatal_error, BLAME_EXERCISE), ERROR_CONFIG,
            "--peers lists 2 to 16 machines, and --as names one of their nodes, as in: --as node2 --peers "
            "10.0.0.1,10.0.0.2,10.0.0.3:7000");
        return 0;
    }
    const struct solution *solution = setup->solutions[node];
    const struct exercise_level *level = conditions_choose_level(&(struct conditions){size}, setup->exercise);
    const char *given = getenv("GIVEN") != nullptr ? getenv("GIVEN") : real_given(level, node, 0)->string;
    const char *wanted_host = getenv("BIND_HOST");
    bool has_host = wanted_host != nullptr && wanted_host[0] != '\0';
    struct text host = has_host ? text_of(wanted_host) : choose_bind_host(options->peers, node);

    print_requests(level, node, size);
    int status = system_hand_over(&(struct subprocess){
        .arguments = solution->command.items,
        .environment = LIST_OF(STRING_OF("NODE_ID=%s", node_name(node)), peers_variable,
                               STRING_OF("BIND_HOST=%.*s", text_precision(host, 64), host.bytes), "PORT",
                               "ORDEM_LAB", PATH_OF("DATA_DIR=%s/%s.data", folder, node_name(node)),
                               PATH_OF("GIVEN=%s", given), "PYTHONHASHSEED=0", "PYTHONUTF8=1",
                               words_are_portuguese() ? "LANGUAGE=pt_BR" : "LANGUAGE=en"),
        .folder = solution->folder,
    });
    if (status < 0) {
        error_set_errno(fatal_error_blame(setup->fatal_error, BLAME_MACHINE), ERROR_PROCESS, -status,
                        "%.200s cannot be started", solution->command.items[0]);
    }
    return status < 0 ? 0 : status;
}

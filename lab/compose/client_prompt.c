#include "lab/compose/client_prompt.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/system/file.h"
#include "lab/base/arguments.h"
#include "lab/compose/group_log.h"
#include "lab/compose/manifest.h"
#include "lab/plan/run_programs.h"

#include <errno.h>
#include <unistd.h>

#define EXIT_NOT_STARTED 2

/* Paxos's service also takes a whole command line, as in `prompt client --json`. */
#define PAXOS_COMMANDS "client members"

struct node {
    char name[CONFIG_NODE_ID_MAX + 1];
    char address[256]; /* or "" */
};

/* Appends "NAME=ADDRESS" for each node, with spaces between. Paxos and the chat have that list in LAB_NODES.
 */
static void list_nodes(const char *folder, const struct part_plan *plan, struct buffer *list)
{
    struct arguments nodes = {};
    char room[PATH_MAX];

    if (plan->users != USERS_GRPC) {
        buffer_add_string(list, config_text("LAB_NODES", ""));
        return;
    }
    manifest_read_nodes(folder, &nodes);
    for (size_t i = 0; i < nodes.count; i++) {
        const char *target = manifest_find_target(folder, plan, nodes.items[i], room);
        buffer_add_format(list, "%s=%s ", nodes.items[i], target != nullptr ? target : "");
    }
    arguments_free(&nodes);
}

/* `wanted` is the name of a node or of its container. nullptr selects the first node. */
static int find_node(struct text list, const char *wanted, struct node *node, struct error *error)
{
    struct buffer names = {};

    for (struct text rest = list; rest.length > 0;) {
        struct text entry = text_take(&rest, ' ');
        text_copy(node->name, sizeof node->name, text_take(&entry, '='));
        text_copy(node->address, sizeof node->address, entry);
        if (wanted == nullptr || strcmp(node->name, wanted) == 0 || text_is(text_take(&entry, ':'), wanted)) {
            buffer_free(&names);
            return 0;
        }
        buffer_add_format(&names, "%s%s", names.length > 0 ? ", " : "", node->name);
    }
    if (names.length == 0) {
        group_report_not_running(error);
    } else {
        error_set(error, ERROR_CONFIG, "the node must be one of %s", buffer_string(&names));
    }
    buffer_free(&names);
    return error->code;
}

static int add_target(struct arguments *words, const struct part_plan *plan, const char *wanted,
                      struct error *error)
{
    const char *folder = group_log_folder(error);
    struct buffer list = {};
    struct node node = {};

    if (folder == nullptr) {
        return error->code;
    }
    list_nodes(folder, plan, &list);
    int code = find_node(buffer_text(&list), wanted, &node, error);
    buffer_free(&list);
    if (code != 0 || group_check_member(folder, node.name, error) != 0) {
        return error->code;
    }
    if (part_is_chat(plan)) {
        fputs(_("In the chat, the broker chooses the server for each request.\n"), stderr);
    } else if (node.address[0] != '\0') {
        arguments_add(words, LIST_OF("--target", node.address));
    }
    return 0;
}

/* `given` ends with nullptr. The clients of Paxos and the chat find a server themselves. */
static int add_arguments(struct arguments *words, const struct part_plan *plan, char **given,
                         struct error *error)
{
    const char *node = given[0] != nullptr && given[0][0] != '-' ? given[0] : nullptr;

    if (node != nullptr && part_is_paxos(plan) && text_is_one_of(text_of(node), PAXOS_COMMANDS)) {
        arguments_add(words, (const char *const *)given);
        return 0;
    }
    arguments_add(words, LIST_OF("client"));
    if ((node != nullptr || plan->users == USERS_GRPC) && add_target(words, plan, node, error) != 0) {
        return error->code;
    }
    arguments_add(words, (const char *const *)(node != nullptr ? given + 1 : given));
    return 0;
}

int client_prompt_command(int argc, char **argv)
{
    const struct part_plan *plan = argc > 1 ? part_plan_find(argv[1]) : nullptr;
    struct arguments words = {};
    struct error error;
    char program[PATH_MAX];

    if (plan == nullptr || plan->users == USERS_TYPE) {
        error_set(&error, ERROR_CONFIG, "usage: lab client PART [NODE] [OPTION…]");
    } else if (run_find_program(plan, program, sizeof program, &error) == 0) {
        arguments_add(&words, LIST_OF(program));
        if (add_arguments(&words, plan, argv + 2, &error) == 0) {
            execv(program, (char *const *)words.items);
            error_set_errno(&error, ERROR_PROCESS, errno, "%.200s", program);
        }
    }
    arguments_free(&words);
    fprintf(stderr, "lab: %s\n", error.words);
    return EXIT_NOT_STARTED;
}

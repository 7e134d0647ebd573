#include "course/engine/real/real_options.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"

#include <getopt.h>
#include <stdio.h>

#define DEFAULT_SEED       42
#define DEFAULT_TIMEOUT_MS 10000
#define DEFAULT_RATE       50
#define COUNT_MAX          1000
#define REPEATS_MAX        100
#define NAME_COLUMNS       200

#define FLAGS "--json --help --help-all -h --wait"

static const char *const usage =
    N_("usage: lab run EXERCISE FILE… [options]\n"
       "       lab run EXERCISE --program COMMAND [options]\n"
       "Runs your node on real processes and sockets, plays the exercise's clients, and\n"
       "asks its checker. node2=FILE gives one node another solution.\n"
       "\n"
       "Example: lab run election bully.py --kill leader@1s\n"
       "\n"
       "  --program COMMAND   a program that does its own communication; node3=COMMAND\n"
       "                      for one node\n"
       "  --versus OTHER      also run this file, or this command, and compare the costs\n"
       "  --nodes 3,5,7       a run for each of these numbers, from 2 to 16 (3)\n"
       "  --ops N             requests of each kind, for all nodes together\n"
       "  --delay 0-30ms      delay each message; each channel keeps its order\n"
       "  --loss P            probability that a message is lost\n"
       "  --kill node1@1s     kill -9 that long after the first request; also leader@1s\n");

static const char *const further_options =
    N_("  --restart-after 1s  restart each killed node after this time (never)\n"
       "  --duplicate P       probability that a message arrives twice\n"
       "  --reorder P         probability that the sender's next one overtakes it\n"
       "  --pause M@1s-2s     freeze node M between these times\n"
       "  --partition M,M@1s-2s  cut these nodes off from all others\n"
       "  --for 2s            the duration of a --pause or --partition without an end\n"
       "  --repeat N          make each run N times, and give medians with their range\n"
       "  --rate N            scripts that begin in a second, at most (50)\n"
       "  --seed N            other requests and faults (42)\n"
       "  --algorithm NAME    also demand an algorithm that the exercise's page names\n"
       "  --level NAME        the level to judge (one that allows these faults)\n"
       "  --timeout 10s       how long to wait for a start, or for progress\n"
       "  --expect KEYS       only these guarantees decide the exit status\n"
       "  --json              print one JSON object, for scripts\n"
       "  --out DIR           the folder for the logs and the report\n"
       "  --as node1 --peers HOST,HOST,HOST  start only this node, with a prompt; the\n"
       "                      others run on these machines. HOST:PORT chooses a port\n");

void real_options_print_help(bool is_whole)
{
    printf("%s%s\n", _(usage), is_whole ? _(further_options) : "");
    fputs(_("Exit status: 0 all guarantees hold, 1 one is violated, 2 cannot tell, or error.\n"), stdout);
    if (!is_whole) {
        printf(_("For all options, type lab %s --help-all.\n"), "run");
    }
}

const char *real_options_subject(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (argv[i][0] != '-') {
            return argv[i];
        }
        bool has_next_as_value = strchr(argv[i], '=') == nullptr && !text_is_one_of(text_of(argv[i]), FLAGS);
        i += has_next_as_value;
    }
    return nullptr;
}

/* Options that only complete the schedule. */
struct endings {
    bool has_restarts;
    uint32_t restart_after_ms, for_ms;
};

/* Splits "node2=VALUE". For any other text it returns ANY_NODE, and leaves the text. */
static int take_node(const char **text)
{
    struct text rest = text_of(*text);
    int node = real_node_find(text_take(&rest, '='));

    if (node < 0 || rest.length == 0) {
        return ANY_NODE;
    }
    *text = rest.bytes;
    return node;
}

static int read_program(struct real_options *options, const char *command, struct error *error)
{
    int chosen = take_node(&command);

    if (text_trim(text_of(command)).length == 0) {
        return error_set(error, ERROR_CONFIG, "--program needs a command, as in \"python3 main.py\"");
    }
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        if (chosen == node || (chosen == ANY_NODE && options->programs[node] == nullptr)) {
            options->programs[node] = command;
        }
    }
    options->has_program = true;
    return 0;
}

static int read_rival(struct real_options *options, const char *rival, struct error *error)
{
    if (text_trim(text_of(rival)).length == 0 || options->rival_count == REAL_PROGRAMS_MAX - 1) {
        return error_set(error, ERROR_CONFIG, "--versus needs a file or a command, and may be given %d times",
                         REAL_PROGRAMS_MAX - 1);
    }
    options->rivals[options->rival_count++] = rival;
    return 0;
}

static int read_sizes(struct real_options *options, const char *list, struct error *error)
{
    struct text rest = text_of(list);

    options->size_count = 0;
    do {
        int64_t size;
        int least = options->size_count > 0 ? options->sizes[options->size_count - 1] + 1 : 2;
        if (!text_to_int(text_take(&rest, ','), least, REAL_NODES_MAX, &size)) {
            return error_set(
                error, ERROR_CONFIG,
                "--nodes is \"%.60s\": a number from 2 to %d is allowed, or a rising list: 3,5,7", list,
                REAL_NODES_MAX);
        }
        options->sizes[options->size_count++] = (int)size;
    } while (rest.length > 0);
    return 0;
}

static int read_count(const char *name, int most, int *field, struct error *error)
{
    int64_t count;

    if (!text_to_int(text_of(optarg), 1, most, &count)) {
        return error_set(error, ERROR_CONFIG, "--%s is \"%.60s\": a whole number from %u to %u is allowed",
                         name, optarg, 1U, (unsigned)most);
    }
    *field = (int)count;
    return 0;
}

static int read_network(struct real_options *options, const char *name, const char *setting,
                        struct error *error)
{
    if (fault_settings_set(&options->network, setting, text_of(optarg), nullptr) != 0) {
        return error_set_because(error, ERROR_CONFIG, fault_setting_allows(setting), "--%s is \"%.60s\"",
                                 name, optarg);
    }
    return 0;
}

static const struct option known[] = {
    {"as", required_argument, nullptr, 'a'},        {"delay", required_argument, nullptr, 'd'},
    {"duplicate", required_argument, nullptr, 'D'}, {"expect", required_argument, nullptr, 'e'},
    {"for", required_argument, nullptr, 'f'},       {"help", no_argument, nullptr, 'h'},
    {"help-all", no_argument, nullptr, 'H'},        {"json", no_argument, nullptr, 'j'},
    {"kill", required_argument, nullptr, 'k'},      {"algorithm", required_argument, nullptr, 'A'},
    {"level", required_argument, nullptr, 'l'},     {"loss", required_argument, nullptr, 'L'},
    {"nodes", required_argument, nullptr, 'n'},     {"ops", required_argument, nullptr, 'N'},
    {"out", required_argument, nullptr, 'o'},       {"partition", required_argument, nullptr, 'c'},
    {"pause", required_argument, nullptr, 'z'},     {"peers", required_argument, nullptr, 'P'},
    {"program", required_argument, nullptr, 'p'},   {"reorder", required_argument, nullptr, 'R'},
    {"repeat", required_argument, nullptr, 'x'},    {"restart-after", required_argument, nullptr, 'r'},
    {"seed", required_argument, nullptr, 's'},      {"timeout", required_argument, nullptr, 't'},
    {"up-to", required_argument, nullptr, 'u'},     {"rate", required_argument, nullptr, 'v'},
    {"versus", required_argument, nullptr, 'V'},    {nullptr},
};

/* Returns the field of an option whose value is kept as it is, or nullptr. */
static const char **text_field(struct real_options *options, int letter)
{
    switch (letter) {
    case 'a':
        return &options->own_name;
    case 'A':
        return &options->algorithm;
    case 'e':
        return &options->expected;
    case 'l':
        return &options->level;
    case 'o':
        return &options->folder;
    case 'P':
        return &options->peers;
    case 'u':
        return &options->up_to;
    default:
        return nullptr;
    }
}

static int read_option(struct real_options *options, struct endings *endings, int letter, struct error *error)
{
    switch (letter) {
    case 'c':
        return schedule_add_asked(&options->schedule, SCHEDULE_PARTITION, optarg, error);
    case 'k':
        return schedule_add_asked(&options->schedule, SCHEDULE_KILL, optarg, error);
    case 'z':
        return schedule_add_asked(&options->schedule, SCHEDULE_PAUSE, optarg, error);
    case 'f':
        return schedule_read_time("for", optarg, &endings->for_ms, error);
    case 'r':
        endings->has_restarts = true;
        return schedule_read_time("restart-after", optarg, &endings->restart_after_ms, error);
    case 'd':
        return read_network(options, "delay", "NET_DELAY_MS", error);
    case 'D':
        return read_network(options, "duplicate", "NET_DUPLICATE", error);
    case 'L':
        return read_network(options, "loss", "NET_LOSS", error);
    case 'R':
        return read_network(options, "reorder", "NET_REORDER", error);
    case 's':
        return read_network(options, "seed", "NET_SEED", error);
    case 'n':
        return read_sizes(options, optarg, error);
    case 'N':
        return read_count("ops", COUNT_MAX, &options->scripts, error);
    case 'v':
        return read_count("rate", COUNT_MAX, &options->rate, error);
    case 'x':
        return read_count("repeat", REPEATS_MAX, &options->repeats, error);
    case 'V':
        return read_rival(options, optarg, error);
    case 'p':
        return read_program(options, optarg, error);
    case 't':
        return schedule_read_time("timeout", optarg, &options->timeout_ms, error);
    case 'j':
        options->is_json = true;
        return 0;
    case 'h':
    case 'H':
        options->wants_help = true;
        options->wants_whole_help = letter == 'H';
        return 0;
    default:
        *text_field(options, letter) = optarg;
        return 0;
    }
}

static int read_operands(struct real_options *options, int count, char **operands, struct error *error)
{
    for (int i = 1; i < count; i++) {
        const char *file = operands[i];
        int node = take_node(&file);
        if (node == ANY_NODE) {
            arguments_add(&options->files, LIST_OF(file));
        } else {
            options->node_files[node] = file;
        }
    }
    options->exercise = count > 0 ? operands[0] : nullptr;
    if (count == 0 || (count > 1) == options->has_program) {
        return error_set(
            error, ERROR_CONFIG,
            "give an exercise and either your file or --program, as in: lab run %.60s solution.py",
            count == 0 ? "mutual-exclusion" : operands[0]);
    }
    bool is_by_hand = options->own_name != nullptr || options->peers != nullptr;
    if (is_by_hand && (options->own_name == nullptr || options->peers == nullptr || options->has_program)) {
        return error_set(error, ERROR_CONFIG, "a node with a prompt needs your file, --as and --peers");
    }
    return 0;
}

static const char *quote_command(int argc, char **argv)
{
    struct buffer command = {};

    buffer_add_string(&command, "lab");
    for (int i = 0; i < argc; i++) {
        buffer_add_char(&command, ' ');
        argument_quote(argv[i], &command);
    }
    return symbol_take(&command)->string;
}

int real_options_read(struct real_options *options, int argc, char **argv, struct error *error)
{
    struct endings endings = {};

    *options = (struct real_options){.command = quote_command(argc, argv),
                                     .repeats = 1,
                                     .network = {.seed = DEFAULT_SEED},
                                     .rate = DEFAULT_RATE,
                                     .timeout_ms = DEFAULT_TIMEOUT_MS};
    optind = opterr = 0;
    for (int letter; (letter = getopt_long(argc, argv, "h", known, nullptr)) != -1;) {
        if (letter == '?') {
            return error_set(error, ERROR_CONFIG,
                             "\"%.60s\" is no option for an exercise, or lacks its value: see lab run --help",
                             argv[optind - 1]);
        }
        if (read_option(options, &endings, letter, error) != 0) {
            return ERROR_CONFIG;
        }
    }
    if (options->wants_help) {
        return 0;
    }
    if (endings.has_restarts && !schedule_has(&options->schedule, SCHEDULE_KILL)) {
        fprintf(stderr, _("lab: --%s has no effect without %s\n"), "restart-after", "--kill");
    }
    if (endings.has_restarts &&
        schedule_add_restarts(&options->schedule, endings.restart_after_ms, error) != 0) {
        return ERROR_CONFIG;
    }
    if (schedule_add_ends(&options->schedule, endings.for_ms, error) != 0) {
        return ERROR_CONFIG;
    }
    return read_operands(options, argc - optind, argv + optind, error);
}

int real_options_count_runs(const struct real_options *options)
{
    return (options->rival_count + 1) * options->size_count * options->repeats;
}

struct real_options real_options_for_rival(const struct real_options *options, int rival)
{
    struct real_options changed = *options;

    changed.files = (struct arguments){};
    if (!options->has_program) {
        arguments_add(&changed.files, LIST_OF(options->rivals[rival]));
    }
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        changed.node_files[node] = nullptr;
        changed.programs[node] = options->has_program ? options->rivals[rival] : nullptr;
    }
    return changed;
}

static void add_name(struct buffer *out, const char *prefix, const char *name)
{
    buffer_add_format(out, "%s%s", out->length > 0 ? ", " : "", prefix);
    body_show_text(out, text_of(name), NAME_COLUMNS);
}

const char *real_options_name_program(const struct real_options *options)
{
    const char *common = options->programs[REAL_NODES_MAX - 1];
    struct buffer names = {};

    for (size_t i = 0; i < options->files.count; i++) {
        add_name(&names, "", options->files.items[i]);
    }
    if (common != nullptr) {
        add_name(&names, "", common);
    }
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        const char *own = options->has_program ? options->programs[node] : options->node_files[node];
        if (own != nullptr && own != common) {
            add_name(&names, STRING_OF("%s=", node_name(node)), own);
        }
    }
    return symbol_take(&names)->string;
}

void real_options_free(struct real_options *options)
{
    arguments_free(&options->files);
}

#include "lab/run/options/options.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/log/group_folder.h"
#include "common/system/program.h"
#include "common/system/terminal.h"
#include "lab/judge/history/run_folder.h"
#include "lab/plan/fault_defaults.h"
#include "lab/plan/rule_source.h"
#include "lab/plan/run_description.h"
#include "lab/plan/short_program.h"
#include "lab/report/report_page.h"
#include "lab/run/options/program_notice.h"

#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define MEMBERS_MAX 31 /* for each role of Paxos */

/* ---- the table of options ---- */

/* The parts on which an option has an effect. */
enum option_scope { FOR_ALL, FOR_NODES, FOR_PAXOS, FOR_BROKER, FOR_CLIENTS, FOR_DATAGRAMS, FOR_ORDER_C };

struct option_kind {
    const char *name, *value; /* "--name value" in the help */
    const char *commands;     /* that have this option, separated by spaces */
    enum option_scope scope;
    const char *help;
    /* Parses the value into the option's field. nullptr for a flag. */
    int (*read)(void *field, const struct option_kind *kind, const char *text, struct error *error);
    size_t offset;       /* of the option's field in struct lab_options */
    unsigned low, high;  /* the limits of a number */
    const char *setting; /* the variable of a network option */
};

static int read_text(void *field, const struct option_kind *, const char *text, struct error *)
{
    *(const char **)field = text;
    return 0;
}

static int read_number(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    int64_t number;

    if (!text_to_int(text_of(text), kind->low, kind->high, &number)) {
        return error_set(error, ERROR_CONFIG, "--%s must be a whole number from %u to %u, not \"%.60s\"",
                         kind->name, kind->low, kind->high, text);
    }
    *(unsigned *)field = (unsigned)number;
    return 0;
}

static int read_sizes(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    struct demo_sizes *sizes = field;
    struct text rest = text_of(text);

    sizes->count = 0;
    do {
        struct text item = text_trim(text_take(&rest, ','));
        unsigned nodes = 0;
        if (read_number(&nodes, kind, STRING_OF("%.*s", text_precision(item, 60), item.bytes), error) != 0) {
            return error->code;
        }
        if (sizes->count == DEMO_SIZES_MAX || (sizes->count > 0 && nodes <= sizes->nodes[sizes->count - 1])) {
            return error_set(error, ERROR_CONFIG,
                             "--nodes must list at most %d numbers in ascending order, as in 3,5,7",
                             DEMO_SIZES_MAX);
        }
        sizes->nodes[sizes->count++] = nodes;
    } while (rest.length > 0);
    return 0;
}

static int read_time(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    return schedule_read_time(kind->name, text, field, error);
}

static int read_event(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    enum schedule_action action = SCHEDULE_KILL;

    while (strcmp(schedule_action_name(action), kind->name) != 0) {
        action++;
    }
    return schedule_add_asked(field, action, text, error);
}

/* Uses the nodes' parser, but names the option in errors. */
static int read_network(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    if (fault_settings_set(field, kind->setting, text_of(text), nullptr) != 0) {
        return error_set_because(error, ERROR_CONFIG, fault_setting_allows(kind->setting),
                                 "--%s is \"%.60s\"", kind->name, text);
    }
    return 0;
}

/* Stores a number from 0 to 1 in thousandths. */
static int read_share(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    char *end;
    double share = strtod(text, &end);

    if (*text < '0' || *text > '9' || *end != '\0' || !(share <= 1)) {
        return error_set(error, ERROR_CONFIG, "--%s must be a number from 0 to 1, not \"%.60s\"", kind->name,
                         text);
    }
    *(unsigned *)field = (unsigned)(share * 1000 + 0.5);
    return 0;
}

static int read_directory(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    struct run_options *run = field;
    int length = snprintf(run->directory, sizeof run->directory, "%s", text);

    if (length == 0 || (size_t)length >= sizeof run->directory) {
        return error_set(error, ERROR_CONFIG, "--%s must be a path, not \"%.60s\"", kind->name, text);
    }
    return 0;
}

static int read_program(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    struct run_options *run = field;

    if (run->program_count == RUN_PROGRAMS_MAX || text[0] == '\0') {
        return error_set(error, ERROR_CONFIG, "--%s needs a command, and may be given at most %d times",
                         kind->name, RUN_PROGRAMS_MAX);
    }
    run->programs[run->program_count++] = text;
    return 0;
}

static int read_killed(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    const char **names = field;
    size_t count = 0;

    while (names[count] != nullptr) {
        count++;
    }
    if (count == KILLED_MAX || text[0] == '\0') {
        return error_set(error, ERROR_CONFIG, "--%s needs a name, and may be given at most %d times",
                         kind->name, KILLED_MAX);
    }
    names[count] = text;
    return 0;
}

static int read_expected(void *field, const struct option_kind *kind, const char *text, struct error *error)
{
    bool *expected = field;

    for (const char *name = text; name != nullptr;) {
        const char *comma = strchr(name, ',');
        struct text wanted = text_trim((struct text){name, strcspn(name, ",")});
        enum guarantee guarantee = guarantee_find(wanted);
        if (guarantee == GUARANTEE_COUNT) {
            return error_set(error, ERROR_CONFIG,
                             "--%s: \"%.*s\" does not identify a guarantee; use the names in the verdicts, "
                             "separated by commas",
                             kind->name, text_precision(wanted, 60), wanted.bytes);
        }
        expected[guarantee] = true;
        name = comma != nullptr ? comma + 1 : nullptr;
    }
    return 0;
}

static int read_write(void *field, const struct option_kind *, const char *text, struct error *error)
{
    return short_set_write(field, text_of(text), error);
}

#define FIELD(name) offsetof(struct lab_options, name)

static const struct option_kind kinds[] = {
    {"nodes", "N", "run play", FOR_NODES, N_("replicas, or servers of the chat (3)"), read_number,
     FIELD(run.members[MEMBER_NODE]), 1, 50},
    {"nodes", "N", "demo", FOR_NODES,
     N_("replicas (3); with PART or FILE, a list such as 3,5,7 shows the cost for each size"), read_sizes,
     FIELD(sizes), 1, 50},
    {"proposers", "N", "run play demo", FOR_PAXOS, N_("paxos: proposers (3)"), read_number,
     FIELD(run.members[MEMBER_PROPOSER]), 1, MEMBERS_MAX},
    {"acceptors", "N", "run play demo", FOR_PAXOS, N_("paxos: acceptors (3)"), read_number,
     FIELD(run.members[MEMBER_ACCEPTOR]), 1, MEMBERS_MAX},
    {"learners", "N", "run play demo", FOR_PAXOS, N_("paxos: learners (3)"), read_number,
     FIELD(run.members[MEMBER_LEARNER]), 1, MEMBERS_MAX},
    {"stores", "N", "run play demo", FOR_PAXOS, N_("paxos: cluster stores behind the learners (0)"),
     read_number, FIELD(run.members[MEMBER_STORE]), 0, MEMBERS_MAX},
    {"writers", "N", "run demo", FOR_ALL, N_("clients that send commands (3)"), read_number,
     FIELD(run.writers), 1, 50},
    {"ops", "N", "run demo", FOR_ALL, N_("total number of commands (300; chat 600; demo 120)"), read_number,
     FIELD(run.operations), 1, 10000000},
    {"keys", "N", "run demo", FOR_ALL, N_("number of keys; fewer keys cause more conflicts (5; demo 8)"),
     read_number, FIELD(run.keys), 1, 1000000},
    {"rate", "N", "run demo", FOR_ALL,
     N_("commands per second for each client, 0 for full speed (200; chat 20; demo 120; less if a fault "
        "would come too late)"),
     read_number, FIELD(run.rate), 0, 1000000},
    {"reads", "P", "run demo", FOR_ALL, N_("the fraction of reads, from 0 to 1 (0.1; demo 0.25)"), read_share,
     FIELD(run.reads)},
    {"write", "INCR", "run", FOR_ALL, N_("with --short: type this command of your own in place of SET"),
     read_write, FIELD(run)},
    {"wait", "", "run play demo", FOR_BROKER,
     N_("parts 2 to 4: a node answers after it has applied the command"), nullptr, FIELD(run.wait)},
    {"in-flight", "N", "run demo", FOR_CLIENTS, N_("outstanding requests per client (1; at full speed 32)"),
     read_number, FIELD(run.in_flight), 1, 1000},
    {"timeout", "5s", "run demo", FOR_CLIENTS,
     N_("a request without an answer after this time counts as unknown (5s; chat 20s; more with a long "
        "--delay)"),
     read_time, FIELD(run.timeout_ms)},
    {"delay", "0-30ms", "run play demo", FOR_ALL, N_("delay each message by a random time in this range"),
     read_network, FIELD(run.network), .setting = "NET_DELAY_MS"},
    {"loss", "P", "run play demo", FOR_ALL, N_("probability that a message is lost"), read_network,
     FIELD(run.network), .setting = "NET_LOSS"},
    {"duplicate", "P", "run play demo", FOR_DATAGRAMS, N_("parte1: probability that a message arrives twice"),
     read_network, FIELD(run.network), .setting = "NET_DUPLICATE"},
    {"reorder", "P", "run play demo", FOR_ORDER_C,
     N_("parts 1 to 4: probability that a message arrives after its sender's next one"), read_network,
     FIELD(run.network), .setting = "NET_REORDER"},
    {"race", "", "run", FOR_ORDER_C,
     N_("parts 1 to 4: first hold some writes, cause a stale read, and let two nodes get them in opposite "
        "orders"),
     nullptr, FIELD(run.races)},
    {"seed", "N", "run play demo", FOR_ALL, N_("the same seed repeats commands and faults (42)"),
     read_network, FIELD(run.network), .setting = "NET_SEED"},
    {"kill", "M@5s", "run demo", FOR_ALL,
     N_("kill member M that long after the first command: node2, sequencer, leader, acceptor-1, primary, "
        "backup, broker"),
     read_event, FIELD(run.schedule)},
    {"restart-after", "3s", "run demo", FOR_ALL, N_("restart each killed member after this time (never)"),
     read_time, FIELD(restart_after_ms)},
    {"pause", "M@2s-4s", "run demo", FOR_ALL, N_("stop a member with SIGSTOP between these times"),
     read_event, FIELD(run.schedule)},
    {"partition", "M,M@2s-4s", "run demo", FOR_ALL, N_("isolate these members from all others"), read_event,
     FIELD(run.schedule)},
    {"for", "2s", "run demo", FOR_ALL, N_("the duration of a --pause or --partition without an end"),
     read_time, FIELD(for_ms)},
    {"brokers", "N", "run demo", FOR_BROKER, N_("parts 2 to 4: RabbitMQ nodes, broker1 to brokerN (1)"),
     read_number, FIELD(run.brokers), 1, RUN_BROKERS_MAX},
    {"short", "", "run play demo", FOR_ALL,
     N_("compile and run the part's short.c, and not its full program"), nullptr, FIELD(run.is_short)},
    {"level", "NAME", "run", FOR_ALL,
     N_("judge a short program at one level: order, reliable, fifo, causal or takeover"), read_text,
     FIELD(level)},
    {"patience", "SECONDS", "run", FOR_ALL,
     N_("wait this long for a missing delivery of a short program, or of your rule (3)"), read_number,
     FIELD(run.patience_s), 1, RUN_PATIENCE_MAX_S},
    {"rule", "FILE", "play", FOR_ALL, N_("a copy of short.c"), read_text, FIELD(run.rule)},
    {"rule", "FILE", "demo", FOR_ALL, N_("a copy of short.c, for the first PART"), read_text,
     FIELD(run.rule)},
    {"rule", "FILE", "run", FOR_ORDER_C,
     N_("parts 1 to 4: a rule in C, Python or Java, in place of order.c; or a copy of short.c"), read_text,
     FIELD(run.rule)},
    {"program", "COMMAND", "run play live", FOR_ORDER_C,
     N_("parts 1 to 4: a rule in any language; node3=COMMAND for one node"), read_program, FIELD(run)},
    {"program", "COMMAND", "demo", FOR_ORDER_C, N_("a rule in any language, for the first PART"),
     read_program, FIELD(run)},
    {"again", "DIR", "run", FOR_ALL, N_("repeat the run in DIR"), read_text, FIELD(again)},
    {"intro", "", "demo", FOR_ALL, N_("show two parts side by side while the table is measured"), nullptr,
     FIELD(has_intro)},
    {"quick", "", "demo", FOR_ALL, N_("fewer runs of each kind"), nullptr, FIELD(quick)},
    {"allow-slow", "", "demo", FOR_ALL, N_("exit with 0 if only a slow machine has left cells unknown"),
     nullptr, FIELD(allows_slow)},
    {"seeds", "N", "demo", FOR_ALL, N_("runs of each part on a bad network (8; with --quick 2)"), read_number,
     FIELD(seeds), 1, 15},
    {"lines", "REGEX", "compare", FOR_ALL,
     N_("read lines of other programs by named groups: time, node, event, uuid, sender, command, key, value, "
        "order, seq; @FILE has one pattern on each line"),
     read_text, FIELD(lines)},
    {"killed", "NAME", "compare report", FOR_ALL,
     N_("this process was killed, so its log is whole without a stop event; may be repeated"), read_killed,
     FIELD(killed)},
    {"expect", "NAMES", "run compare", FOR_ALL,
     N_("only these guarantees decide the exit status: delivery,fifo"), read_expected, FIELD(expected)},
    {"all", "", "run compare", FOR_ALL,
     N_("print every counterexample and table; a terminal otherwise gets one screen"), nullptr,
     FIELD(prints_all)},
    {"json", "", "run demo compare", FOR_ALL, N_("print one JSON object, for scripts"), nullptr, FIELD(json)},
    {"shiviz", "FILE", "run compare", FOR_ALL, N_("also write a log that ShiViz can draw"), read_text,
     FIELD(shiviz)},
    {"out", "DIR", "run play live demo", FOR_ALL,
     N_("the folder for the logs (below build/runs, or below runs if the lab is installed)"), read_directory,
     FIELD(run)},
    {"out", "FILE", "report", FOR_ALL, N_("the page to write (report.html)"), read_directory, FIELD(run)},
    {"nodes", "N", "broker", FOR_ALL, N_("nodes of the RabbitMQ cluster (1)"), read_number,
     FIELD(run.members[MEMBER_NODE]), 1, 50},
    {"host", "ADDRESS", "broker", FOR_ALL,
     N_("accept other machines at this address, with a new user and password; 0.0.0.0 for all addresses"),
     read_text, FIELD(host)},
    {"port", "N", "broker", FOR_ALL, N_("the port of the first node; 0: any free port (5672, if it is free)"),
     read_number, FIELD(port), 0, 65000},
    {"out", "DIR", "broker", FOR_ALL, N_("the folder for RabbitMQ's temporary files"), read_directory,
     FIELD(run)},
    {"stop", "", "broker", FOR_ALL, N_("stop the RabbitMQ that the lab keeps between runs"), nullptr,
     FIELD(stop)},
    {"host", "ADDRESS", "live", FOR_ALL,
     N_("listen at this address; 0.0.0.0 lets phones connect (LAB_LIVE_HOST, BIND_HOST, or 127.0.0.1)"),
     read_text, FIELD(host)},
    {"port", "N", "live", FOR_ALL, N_("the port of the page (8800, or any free port if that is taken)"),
     read_number, FIELD(port), 0, UINT16_MAX},
    {"public-url", "URL", "live", FOR_ALL,
     N_("the page's address as phones reach it, behind Docker, WSL or a proxy (LAB_PUBLIC_URL)"), read_text,
     FIELD(public_url)},
    {"play", "", "live", FOR_ALL, N_("play the scenes without a page, and print each step"), nullptr,
     FIELD(plays)},
    {"pause", "SECONDS", "live", FOR_ALL, N_("with --play: wait this long after each step, as a class does"),
     read_number, FIELD(pause_s), 0, 3600},
    {"save", "DIR", "live", FOR_ALL,
     N_("write each scene's page for the students here (beside the logs; with --play, no page)"), read_text,
     FIELD(save)},
    {"check", "", "live", FOR_ALL, N_("only check the scene files"), nullptr, FIELD(checks)},
    {"unsafe", "", "live", FOR_ALL, N_("run a scene's code without a sandbox, and without asking"), nullptr,
     FIELD(is_unsafe)},
    {"patience", "SECONDS", "live", FOR_ALL,
     N_("wait this long for each line of a scene (10; with --play 60)"), read_number, FIELD(action_timeout_s),
     1, 3600},
};

#define KIND_COUNT COUNT_OF(kinds)
#define FIRST_KIND 256 /* getopt_long returns this plus the row, which no letter can equal */

static_assert(KIND_COUNT <= 64, "lab_options.given has one bit for each option");

static bool is_command(const struct lab_options *options, const char *names)
{
    return text_is_one_of(text_of(options->command), names);
}

static bool is_demo_of_parts(const struct lab_options *options)
{
    return is_command(options, "demo") && options->file_count > 0 && !options->has_rule_files;
}

static bool is_in_scope(enum option_scope scope, const struct part_plan *plan)
{
    const bool applies[] = {[FOR_ALL] = true,
                            [FOR_NODES] = !part_is_paxos(plan),
                            [FOR_PAXOS] = part_is_paxos(plan),
                            [FOR_BROKER] = plan->has_broker,
                            [FOR_CLIENTS] = plan->users != USERS_TYPE,
                            [FOR_DATAGRAMS] = plan->users == USERS_TYPE,
                            [FOR_ORDER_C] = plan->applies == MEMBER_NODE};

    return applies[scope];
}

int lab_refuse(const struct error *error)
{
    fflush(stdout);
    fprintf(stderr, "lab: %s\n", error->words);
    return EXIT_CANNOT_TELL;
}

void lab_print_entry(const char *term, const char *description, size_t column, FILE *out)
{
    const struct page page = {.out = out, .width = 80};
    size_t width = text_width(text_of(term));

    page_print_padded(&page, term, column);
    page_print_wrapped(&page, text_of(description), MAX(width, column), column);
    fputc('\n', out);
}

void lab_options_print(const char *command, const char *names, FILE *out)
{
    char term[40];

    for (size_t i = 0; i < KIND_COUNT; i++) {
        bool is_wanted = names == nullptr || text_is_one_of(text_of(kinds[i].name), names);
        if (is_wanted && text_is_one_of(text_of(command), kinds[i].commands)) {
            snprintf(term, sizeof term, "  --%s %s  ", kinds[i].name, kinds[i].value);
            lab_print_entry(term, _(kinds[i].help), HELP_COLUMN, out);
        }
    }
}

static bool is_given(const struct lab_options *options, size_t row)
{
    return (options->given >> row & 1) != 0;
}

bool lab_options_has(const struct lab_options *options, const char *name)
{
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (is_given(options, i) && strcmp(kinds[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* True if an argument is --name or --name=value. */
static bool is_spelled_out(const char *name, char **argv)
{
    for (; *argv != nullptr; argv++) {
        struct text rest = text_of(*argv);
        if (text_skip(&rest, "--") && text_is(text_take(&rest, '='), name)) {
            return true;
        }
    }
    return false;
}

/* Lists the command's options, and then those of other commands that the user has typed, as errors. Otherwise
 * the --kill of `lab run` would pass for an abbreviation of the --killed of `lab compare`. */
static void list_options(const struct lab_options *options, struct option *list)
{
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (is_command(options, kinds[i].commands)) {
            *list++ = (struct option){.name = kinds[i].name,
                                      .has_arg = kinds[i].read != nullptr ? required_argument : no_argument,
                                      .val = FIRST_KIND + (int)i};
        }
    }
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (!is_command(options, kinds[i].commands) && is_spelled_out(kinds[i].name, options->argv)) {
            *list++ = (struct option){.name = kinds[i].name, .has_arg = optional_argument, .val = '?'};
        }
    }
    *list++ = (struct option){"help", no_argument, nullptr, 'h'};
    *list = (struct option){"help-all", no_argument, nullptr, 'H'};
}

/* Leaves optind at the first argument that is not an option. */
static int read_options(struct lab_options *options, int argc, char **argv, struct error *error)
{
    struct option long_options[KIND_COUNT + 3] = {};
    int found;

    list_options(options, long_options);
    opterr = 0; /* this function reports errors, in the user's language */
    while ((found = getopt_long(argc, argv, "h", long_options, nullptr)) != -1) {
        if (found == 'h' || found == 'H') {
            options->help = true;
            options->help_all = found == 'H';
            return 0;
        }
        if (found < FIRST_KIND) {
            return error_set(error, ERROR_CONFIG,
                             "\"%.60s\" is not an option, or lacks its value: see lab %s --help",
                             argv[optind - 1], options->command);
        }
        const struct option_kind *kind = &kinds[found - FIRST_KIND];
        void *field = (char *)options + kind->offset;
        options->given |= UINT64_C(1) << (found - FIRST_KIND);
        if (kind->read == nullptr) {
            *(bool *)field = true;
        } else if (kind->read(field, kind, optarg, error) != 0) {
            return error->code;
        }
    }
    return 0;
}

/* ---- the short programs ---- */

/* True if this option does the same for the part's short program as for its full one. A short program has no
 * clients, and a fixed set of roles. The short chat does not use the lab's network. */
static bool is_short_option(const struct lab_options *options, const struct part_plan *plan, const char *name)
{
    struct text word = text_of(name);

    if (text_is_one_of(word, "short rule out")) {
        return true;
    }
    if (is_command(options, "demo")) {
        return text_is_one_of(word, "nodes json allow-slow");
    }
    if (text_is_one_of(word, "nodes race")) {
        return plan->applies == MEMBER_NODE;
    }
    if (text_is(word, "duplicate")) {
        return !plan->has_broker && !part_is_chat(plan);
    }
    return !part_is_chat(plan) &&
           text_is_one_of(word, "writers ops keys rate write delay loss reorder seed kill restart-after "
                                "pause partition for again expect all json shiviz level patience");
}

/* Refuses a command or an option that the part's short program cannot honour. */
static int check_short(const struct lab_options *options, const struct part_plan *plan, struct error *error)
{
    if (part_is_chat(plan) && (plan->shares || !is_command(options, "play"))) {
        return error_set(
            error, ERROR_CONFIG,
            "the short chat gets no verdict here: use lab play parte5 --short, or lab try parte5 --short");
    }
    if (part_is_paxos(plan) && is_command(options, "demo")) {
        return error_set(error, ERROR_CONFIG,
                         "lab demo --short shows parts 1 to 4: use lab run paxos --short");
    }
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (is_given(options, i) && !is_short_option(options, plan, kinds[i].name)) {
            return error_set(error, ERROR_CONFIG, "--%s does not work with the short program of %s",
                             kinds[i].name, plan->name);
        }
    }
    for (size_t i = 0; i < options->run.schedule.count; i++) {
        const struct schedule_event *event = &options->run.schedule.events[i];
        if (event->action == SCHEDULE_KILL && part_plan_broker(event->target) > 0) {
            return error_set(error, ERROR_CONFIG,
                             "--kill %s does not work with a short program, which exits without its broker",
                             event->target);
        }
    }
    return 0;
}

bool lab_options_warn_of_program(const struct lab_options *options, const char *part)
{
    const struct run_options *run = &options->run;
    const struct part_plan *plan = part_plan_find(part);
    bool names_rule = run->rule != nullptr || run->program_count > 0 || options->has_rule_files;
    bool takes_short = options->again == nullptr && check_short(options, plan, &(struct error){}) == 0;

    for (int i = 0; is_command(options, "demo") && i < MAX(options->file_count, 1); i++) {
        takes_short &= is_demo_of_parts(options) && part_plan_find(options->files[i])->applies == MEMBER_NODE;
    }
    return !run->is_short && program_notice_print(&(struct program_use){plan, .names_rule = names_rule,
                                                                        .takes_short = takes_short});
}

/* ---- options without an effect ---- */

/* Warns if an option of this command has no effect on this part, or beside the other options. */
static void warn_if_ignored(const struct lab_options *options, const struct option_kind *kind)
{
    const struct run_options *run = &options->run;
    const char *name = kind->name;

    if (run->is_short && options->again == nullptr &&
        is_short_option(options, part_plan_find(run->part), name)) {
        return;
    }
    if (!is_command(options, "demo") && !is_in_scope(kind->scope, part_plan_find(run->part))) {
        fprintf(stderr, _("lab: --%s has no effect on %s: see lab %s --help-all\n"), name, run->part,
                options->command);
    } else if (is_demo_of_parts(options) &&
               !text_is_one_of(text_of(name), "out json allow-slow nodes program")) {
        fprintf(stderr, _("lab: --%s has no effect with %s\n"), name, "lab demo PART");
    } else if (strcmp(name, "program") == 0 && run->program_count == 0) {
        fprintf(stderr, _("lab: --%s has no effect without %s\n"), name, "PART");
    } else if (part_plan_find(run->part)->shares && text_is_one_of(text_of(name), "partition delay loss")) {
        fprintf(stderr, _("lab: --%s has no effect on %s, whose servers communicate through their volume\n"),
                name, run->part);
    } else if (strcmp(name, "intro") == 0 && options->json) {
        fprintf(stderr, _("lab: --%s has no effect with %s\n"), name, "--json");
    } else if (options->again != nullptr &&
               !text_is_one_of(
                   text_of(name),
                   "again out short rule program all json shiviz expect restart-after patience")) {
        fprintf(stderr, _("lab: --%s has no effect with %s\n"), name, "--again");
    } else if (strcmp(name, "patience") == 0 && !run->is_short && run->rule == nullptr &&
               run->program_count == 0) {
        fprintf(stderr, _("lab: --%s has no effect without %s\n"), name, "--short, --rule, --program");
    } else if (strcmp(name, "brokers") == 0 && config_text("AMQP_URL", nullptr) != nullptr) {
        fprintf(stderr, _("lab: --%s has no effect with %s\n"), name, "AMQP_URL");
    } else if (strcmp(name, "restart-after") == 0 && !schedule_has(&run->schedule, SCHEDULE_KILL)) {
        fprintf(stderr, _("lab: --%s has no effect without %s\n"), name, "--kill");
    } else if (strcmp(name, "for") == 0 && !options->uses_for) {
        fprintf(stderr, _("lab: --%s has no effect without %s\n"), name, "--pause M@2s, --partition M@2s");
    }
}

/* Warns that the user's `variable` has no effect: the lab sets it for the members itself. */
static void warn_if_delay_is_set(const struct lab_options *options, const char *variable)
{
    if (strcmp(config_text(variable, "0"), "0") != 0) {
        fprintf(stderr, _("lab: %s has no effect on lab %s: use --delay\n"), variable, options->command);
    }
}

/* ---- the command ---- */

static void set_defaults(struct lab_options *options)
{
    if (is_command(options, "demo")) {
        /* The demo uses few commands, so that people can read the logs. Its network loses, duplicates and
         * reorders datagrams, and a staged race breaks the other guarantees that a part does not promise. */
        options->run.operations = 120;
        options->run.keys = 8;
        options->run.reads = 250;
        options->run.rate = 120;
        options->run.network.delay_max_ms = 40;
        options->run.network.loss = 0.02;
        options->run.network.duplicate = 0.02;
    } else if (is_command(options, "broker")) {
        options->run.members[MEMBER_NODE] = 1;
    }
}

/* Applies the part's own defaults to the options that the user has not given. */
static void use_pace_of_part(struct lab_options *options, const struct part_plan *plan)
{
    if (!lab_options_has(options, "ops")) {
        options->run.operations = plan->pace.operations;
    }
    if (!lab_options_has(options, "rate")) {
        options->run.rate = plan->pace.rate;
    }
    if (!lab_options_has(options, "timeout")) {
        options->run.timeout_ms = plan->pace.timeout_ms;
    }
}

/* A saved run has its own pace and timeout. */
static void adapt_to_faults(struct lab_options *options)
{
    if (options->again == nullptr && !lab_options_has(options, "ops") && !lab_options_has(options, "rate")) {
        fault_defaults_set_pace(&options->run);
    }
    if (config_text("HEARTBEAT_TIMEOUT_MS", nullptr) != nullptr ||
        config_text("REPLICATION_TIMEOUT_MS", nullptr) != nullptr) {
        options->run.chat_timeout_ms = 0;
    } else if (options->again == nullptr) {
        fault_defaults_set_chat_timeout(&options->run);
    }
}

static int check_programs(const struct run_options *run, const struct part_plan *plan, struct error *error)
{
    for (size_t i = 0; i < run->program_count; i++) {
        if (short_program_refuse(run->programs[i], "run", plan->name, error) != 0) {
            return ERROR_CONFIG;
        }
    }
    if (run->rule != nullptr && !run->is_short &&
        (run->program_count > 0 || !is_in_scope(FOR_ORDER_C, plan))) {
        return error_set(error, ERROR_CONFIG,
                         "--rule is for parte1 to parte4, and cannot be combined with --program");
    }
    if (run->program_count > 0 && !is_in_scope(FOR_ORDER_C, plan)) {
        return error_set(error, ERROR_CONFIG, "--program is for parte1 to parte4, whose rule is one file");
    }
    return 0;
}

/* Sets the part, and completes the options that depend on it. */
static int complete_run(struct lab_options *options, const char *part, struct error *error)
{
    struct run_options *run = &options->run;
    const struct part_plan *plan = part_plan_find(part);
    bool own_broker = plan->has_broker && config_text("AMQP_URL", nullptr) == nullptr;

    if (check_programs(run, plan, error) != 0) {
        return ERROR_CONFIG;
    }
    run->part = plan->name;
    if (run->is_short && check_short(options, plan, error) != 0) {
        return ERROR_CONFIG;
    }
    if (!run->is_short && run->write[0] != '\0') {
        return error_set(error, ERROR_CONFIG, "--write is for a short program: add --short");
    }
    const struct part_plan members = run_plan_of(run);
    plan = &members;
    if (run->is_short) {
        run->reads = 0; /* a short node answers a GET at once, and does not log it */
    }
    if (options->again == nullptr && plan->pace.operations > 0) {
        use_pace_of_part(options, plan);
    }
    if (options->again == nullptr && !lab_options_has(options, "timeout")) {
        run->timeout_ms = (uint32_t)MAX(run->timeout_ms, RUN_ATTEMPTS * run_attempt_ms(run));
    }
    if (plan->users == USERS_TYPE && run->writers > run->members[MEMBER_NODE]) {
        run->writers = run->members[MEMBER_NODE]; /* each node has one prompt */
    }
    run->races &= is_in_scope(FOR_ORDER_C, plan); /* warn_if_ignored says so */
    if (run->races && !run_can_race(run)) {
        return error_set(error, ERROR_CONFIG, "--race needs at least two nodes and two writers");
    }
    for (size_t i = 0; i < run->schedule.count; i++) {
        options->uses_for |= run->schedule.events[i].open;
    }
    if (lab_options_has(options, "restart-after") &&
        schedule_add_restarts(&run->schedule, options->restart_after_ms, error) != 0) {
        return error->code;
    }
    if (schedule_add_ends(&run->schedule, options->for_ms, error) != 0) {
        return error->code;
    }
    if (part_plan_complete(plan, run->members, own_broker ? run->brokers : 0, &run->schedule, error) != 0) {
        return error->code;
    }
    if (is_command(options, "run")) {
        adapt_to_faults(options);
    }
    return 0;
}

/* Names the `lab try` that has this level. Returns ERROR_CONFIG. */
static int refuse_level(const struct lab_options *options, struct error *error)
{
    struct buffer names = {};
    struct buffer command = {};

    buffer_add_format(&command, "%s try", program_command());
    program_choice_add_words(&options->program, true, &command);
    buffer_add_string(&command, " --level ");
    argument_quote(options->level, &command);
    if (run_level_add_names(options->program.plan->name, &names) > 0) {
        error_set(error, ERROR_CONFIG, "lab run takes only --level %s. For any other level, type: %s",
                  buffer_string(&names), buffer_string(&command));
    } else {
        error_set(error, ERROR_CONFIG, "lab run takes no --level for this part. Type: %s",
                  buffer_string(&command));
    }
    buffer_free(&names);
    buffer_free(&command);
    return ERROR_CONFIG;
}

/* Reads a value as if the user had given it, unless they have given that option. `value` may be nullptr. */
static int suggest(struct lab_options *options, const char *name, const char *value, struct error *error)
{
    for (const struct option_kind *kind = kinds; kind < kinds + KIND_COUNT; kind++) {
        if (value != nullptr && strcmp(kind->name, name) == 0 && is_command(options, kind->commands) &&
            !lab_options_has(options, name)) {
            return kind->read((char *)options + kind->offset, kind, value, error);
        }
    }
    return 0;
}

/* Gives the run the workload and the faults of its level. */
static int stage_level(struct lab_options *options, struct error *error)
{
    const struct run_level *level = run_level_find(options->program.plan->name, text_of(options->level));

    if (level == nullptr) {
        return refuse_level(options, error);
    }
    if (lab_options_has(options, "expect")) {
        return error_set(error, ERROR_CONFIG, "--level already chooses the guarantees: leave out --expect");
    }
    options->run.level = level;
    options->run.races |= level->races;
    if (suggest(options, "ops", STRING_OF("%u", level->operations), error) != 0 ||
        suggest(options, "rate", STRING_OF("%u", level->rate), error) != 0 ||
        suggest(options, "delay", level->delay, error) != 0 ||
        suggest(options, "loss", level->loss, error) != 0 ||
        suggest(options, "duplicate", level->duplicate, error) != 0) {
        return ERROR_CONFIG;
    }
    return suggest(options, "kill", level->is_takeover ? "leader@1s" : nullptr, error);
}

/* Finds the program that `run` or `play` means. The --rule of `play` is always a short program. */
static int complete_program(struct lab_options *options, struct error *error)
{
    struct run_options *run = &options->run;
    struct program_choice *choice = &options->program;
    bool plays_file = is_command(options, "play") && run->rule != nullptr;
    const struct program_request request = {options->files[0], run->rule,
                                            .has_command = run->program_count > 0,
                                            .wants_short =
                                                run->is_short || plays_file || options->level != nullptr};
    bool is_found = options->file_count <= 1 && program_choose(request, choice);

    if (!is_found && options->file_count == 1) {
        return error_set(error, ERROR_CONFIG, "\"%.60s\" is not a part; choose one of %s", request.word,
                         part_plan_names());
    }
    if (!is_found) {
        return error_set(error, ERROR_CONFIG, "lab %s needs one part: %s", options->command,
                         part_plan_names());
    }
    run->is_short = choice->is_short;
    run->rule = program_choice_file(choice);
    if (options->level != nullptr && stage_level(options, error) != 0) {
        return ERROR_CONFIG;
    }
    return complete_run(options, choice->plan->name, error);
}

/* Loads the options of an earlier run, except --out, --rule, --program and --patience. */
static int complete_again(struct lab_options *options, int count, struct error *error)
{
    struct run_options *run = &options->run;
    struct run_options given = *run;

    if (count != 0) {
        return error_set(error, ERROR_CONFIG,
                         "lab run --again takes no part: it repeats the part of the earlier run");
    }
    if (run_read_description(options->again, run, error) != 0) {
        return error->code;
    }
    if (given.directory[0] != '\0') {
        memcpy(run->directory, given.directory, sizeof given.directory);
    }
    memcpy(run->programs, given.programs, sizeof given.programs);
    run->program_count = given.program_count;
    run->rule = given.rule;
    run->patience_s = given.patience_s;
    /* A run from before 2.0.0 names no quorum, and the default was then none. */
    run->quorum = config_text("QUORUM", run->quorum != nullptr ? run->quorum : "none");
    run->showed_own_rule = false; /* the user may have undone the edit */
    if (run->had_programs && run->program_count == 0 && run->rule == nullptr) {
        return error_set(error, ERROR_CONFIG, "that run had --rule or --program, which must be given again");
    }
    return complete_run(options, run->part, error);
}

/* Checks the arguments of a demo that includes the chat. Its only experiment is a partition, so each part
 * must be able to elect another leader. */
static int check_demo_of_chat(const struct lab_options *options, struct error *error)
{
    for (int i = 0; i < options->file_count; i++) {
        struct run_options run = run_options_default(options->files[i]);
        if (part_plan_find(run.part) == nullptr || !run_can_stage(&run, EXPERIMENT_PARTITION)) {
            return error_set(error, ERROR_CONFIG,
                             "the chat's demo needs an election across a partition, which \"%.60s\" does not "
                             "have: try lab demo parte5 paxos",
                             run.part);
        }
    }
    if (options->sizes.count > 0) {
        return error_set(error, ERROR_CONFIG, "the chat's demo always has three replicas: leave out --nodes");
    }
    return 0;
}

/* Also replaces a folder by the name of its part. */
static int check_parts_of_demo(struct lab_options *options, struct error *error)
{
    for (int i = 0; i < options->file_count; i++) {
        const struct part_plan *plan = part_plan_find(options->files[i]);
        if (plan == nullptr) {
            return error_set(error, ERROR_CONFIG,
                             "lab demo cannot show \"%.60s\": choose from parte1 to parte5, and paxos, or "
                             "give a file that ends in .c, .py or .java",
                             options->files[i]);
        }
        if (part_is_chat(plan) && check_demo_of_chat(options, error) != 0) {
            return error->code;
        }
        if (options->run.is_short && check_short(options, plan, error) != 0) {
            return error->code;
        }
        options->files[i] = (char *)plan->name;
    }
    bool is_repeated = options->file_count == 2 && strcmp(options->files[0], options->files[1]) == 0;
    if (options->file_count > 2 || is_repeated) {
        return error_set(error, ERROR_CONFIG,
                         "lab demo takes one part, or two different ones; without parts, it compares all");
    }
    return check_programs(&options->run, part_plan_find(options->files[0]), error);
}

static int complete_demo_of_all(struct lab_options *options, struct error *error)
{
    if (options->sizes.count > 1 && !options->has_rule_files) {
        return error_set(error, ERROR_CONFIG,
                         "a list of sizes needs one or two parts: lab demo parte2 parte3 --nodes 3,5,7");
    }
    if (options->sizes.count == 1) {
        options->run.members[MEMBER_NODE] = options->sizes.nodes[0];
    }
    options->run.program_count = 0; /* warn_if_ignored says so */
    options->has_short_intro = options->run.is_short;
    options->run.is_short = false;
    return complete_run(options, options->run.part, error);
}

/* Notes whether the demo has a rule's file, and checks what its table and its sides have in common. */
static int survey_demo(struct lab_options *options, struct error *error)
{
    const struct demo_sizes *sizes = &options->sizes;
    bool is_large = sizes->count > 0 && sizes->nodes[sizes->count - 1] > MEMBERS_MAX;

    for (int i = 0; i < options->file_count; i++) {
        const struct part_plan *plan = part_plan_find(options->files[i]);
        if (plan != nullptr && part_is_paxos(plan) && is_large) {
            return error_set(error, ERROR_CONFIG, "--nodes must be at most %d for paxos", MEMBERS_MAX);
        }
        options->has_rule_files |= rule_source_language(options->files[i]) != RULE_IN_NO_LANGUAGE;
    }
    if (options->run.is_short && !is_demo_of_parts(options) &&
        (!options->has_intro || options->run.rule != nullptr)) {
        return error_set(error, ERROR_CONFIG,
                         "--short needs one or two parts, as in lab demo parte2 parte3 --short");
    }
    if ((options->run.rule != nullptr && !options->run.is_short) ||
        (options->has_rule_files && options->run.program_count > 0)) {
        return error_set(error, ERROR_CONFIG, "give each rule as an argument, as in lab demo rule.py parte3");
    }
    return 0;
}

/* Checks the arguments that are not options. */
static int read_arguments(struct lab_options *options, struct error *error)
{
    int count = options->file_count;
    const char *rule = options->run.rule;

    if (rule != nullptr && is_command(options, "demo") && access(rule, R_OK) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", rule);
    }
    if (count > 0 && is_command(options, "broker")) {
        return error_set(error, ERROR_CONFIG, "lab %s does not accept \"%.60s\"", options->command,
                         options->files[0]);
    }
    if (count == 0 && is_command(options, "compare") &&
        config_text(GROUP_FOLDER_VARIABLE, nullptr) == nullptr) {
        return error_set(error, ERROR_CONFIG,
                         "lab compare needs logs: files, folders, patterns, or - for standard input");
    }
    if (count == 0 && is_command(options, "report")) {
        return error_set(error, ERROR_CONFIG,
                         "lab report needs the logs of runs: a folder for each, or a file");
    }
    if (options->again != nullptr) {
        return complete_again(options, count, error);
    }
    if (is_command(options, "run play")) {
        return complete_program(options, error);
    }
    options->run.is_short |= rule != nullptr && short_source_is(rule);
    if (is_command(options, "demo") && survey_demo(options, error) != 0) {
        return error->code;
    }
    if (is_demo_of_parts(options)) {
        return check_parts_of_demo(options, error);
    }
    if (is_command(options, "demo")) {
        return complete_demo_of_all(options, error);
    }
    return 0;
}

/* The default folder is named "parte3" for a run, and otherwise "play", "demo" or "demo-parte2-parte3". */
static int choose_directory(struct lab_options *options, struct error *error)
{
    struct buffer name = {};

    buffer_add_string(&name, is_command(options, "run") ? options->run.part : options->command);
    for (int i = 0; is_demo_of_parts(options) && i < options->file_count; i++) {
        buffer_add_format(&name, "-%s", options->files[i]);
    }
    buffer_add_string(&name, options->run.is_short ? "-short" : "");
    int code = run_choose_directory(&options->run, buffer_string(&name), error);
    buffer_free(&name);
    return code;
}

int lab_options_read(struct lab_options *options, int argc, char **argv, struct error *error)
{
    *options = (struct lab_options){.command = argv[0], .argv = argv, .run = run_options_default("parte1")};
    options->colour = terminal_has_colours(STDOUT_FILENO);
    set_defaults(options);
    int code = read_options(options, argc, argv, error);
    if (code != 0 || options->help) {
        return code;
    }
    options->files = argv + optind;
    options->file_count = argc - optind;
    code = read_arguments(options, error);
    if (code == 0 && is_command(options, "run play demo")) {
        code = choose_directory(options, error);
        warn_if_delay_is_set(options, "LAG_MS");
        warn_if_delay_is_set(options, "NET_DELAY_MS");
    }
    for (size_t i = 0; code == 0 && i < KIND_COUNT; i++) {
        if (is_given(options, i)) {
            warn_if_ignored(options, &kinds[i]);
        }
    }
    return code;
}

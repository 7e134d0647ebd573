#include "lab/compose/guide.h"

#include "common/base/words.h"
#include "common/log/group_folder.h"
#include "common/system/clock.h"
#include "lab/compose/manifest.h"
#include "lab/compose/readiness.h"
#include "lab/report/report_page.h"
#include "lab/run/run_host.h"

#include <getopt.h>

#define EXIT_NOT_STARTED 2

#define COLUMNS     61 /* of 80, behind Compose's longest prefix, "cluster-store-1  | " */
#define TURN_MS     100
#define QUIET_US    1000000 /* the members' last lines of the start must come before the guide's */
#define SETTLE_MS   8000    /* the longest wait for that silence */
#define PATIENCE_MS 60000   /* RabbitMQ needs 10 to 20 seconds to start, and minutes on a busy machine */

#define RUN_DEMO    "run --rm demo"
#define RUN_PROMPT  "run --rm prompt"
#define RUN_SHORT   "run --rm short"
#define RUN_COMPARE "run --rm compare"

struct guide {
    const struct part_plan *plan;
    const char *prompt;  /* the command that opens a prompt, if it is not the service `prompt` */
    const char *compose; /* "docker compose", with the options that select the Compose project */
    struct arguments members;

    const char *folder;
    struct group_log log;
    struct readiness readiness;
    struct buffer exited; /* the names of the members that have exited before the group was ready */
    struct run_host host;
};

/* ---- following the group ---- */

/* Runs the loop for a moment, and reads the new lines. Returns false after a signal. */
static bool turn(struct guide *guide)
{
    bool goes_on = run_host_turn(&guide->host, TURN_MS);

    while (group_log_next(&guide->log)) {
        readiness_add(&guide->readiness, &guide->log);
    }
    return goes_on;
}

static bool is_group_ready(const struct guide *guide)
{
    for (size_t i = 0; i < guide->members.count; i++) {
        if (readiness_of(&guide->readiness, i) != MEMBER_IS_READY) {
            return false;
        }
    }
    return readiness_has_leader(&guide->readiness);
}

/* The chat's primary corrects the clocks a moment after its election, and logs each correction. */
static bool has_settled(const struct guide *guide)
{
    const struct readiness *group = &guide->readiness;
    bool corrects_clocks = part_is_chat(guide->plan) && !guide->plan->shares;
    bool is_quiet = clock_wall_us() >= group->printed_us + QUIET_US;

    return is_quiet && (group->has_set_clocks || !corrects_clocks);
}

static bool has_caught_up(const struct guide *guide)
{
    return readiness_has_caught_up(&guide->readiness);
}

/* Gives up after `limit_ms`. Returns false only after a signal. */
static bool await(struct guide *guide, bool (*condition)(const struct guide *), uint64_t limit_ms)
{
    uint64_t end_ms = guide->host.time_ms + limit_ms;

    while (!condition(guide) && guide->host.time_ms < end_ms) {
        if (!turn(guide)) {
            return false;
        }
    }
    return true;
}

/* ---- the screen ---- */

static void print_sentence(const char *sentence)
{
    const struct page page = {.out = stdout, .width = COLUMNS};

    page_print_wrapped(&page, text_of(sentence), 0, 0);
    putchar('\n');
    fflush(stdout);
}

static void suggest(const char *purpose, const char *command)
{
    printf("\n%s\n  %s\n", purpose, command);
    fflush(stdout);
}

/* Prints nothing if the same members were named last time. */
static void print_exited_members(struct guide *guide)
{
    struct buffer names = {0};

    for (size_t i = 0; i < guide->members.count; i++) {
        if (readiness_has_exited(&guide->readiness, i)) {
            buffer_add_format(&names, "%s%s", names.length > 0 ? ", " : "", guide->members.items[i]);
        }
    }
    if (names.length > 0 && !text_equal(buffer_text(&names), buffer_text(&guide->exited))) {
        print_sentence(STRING_OF(_("Exited: %s."), buffer_string(&names)));
        suggest(_("Fix the cause, press Ctrl-C, and start again:"), STRING_OF("%s up", guide->compose));
    }
    buffer_free(&guide->exited);
    guide->exited = names;
}

/* A member that refuses its settings exits before it logs its start. */
static void print_unready_members(const struct guide *guide)
{
    struct buffer down = {0};
    struct buffer starting = {0};

    readiness_list(&guide->readiness, MEMBER_IS_DOWN, &down);
    readiness_list(&guide->readiness, MEMBER_IS_STARTING, &starting);
    if (starting.length > 0) {
        print_sentence(STRING_OF(_("Still waiting for %s."), buffer_string(&starting)));
    }
    if (down.length > 0) {
        print_sentence(STRING_OF(_("Not running: %s."), buffer_string(&down)));
        suggest(_("See which containers have exited:"), STRING_OF("%s ps -a", guide->compose));
    } else if (starting.length == 0) {
        print_sentence(_("Still waiting for the election of a leader."));
    }
    buffer_free(&down);
    buffer_free(&starting);
}

/* A person types too slowly to race on a good network. */
static void propose_disagreement(void)
{
    putchar('\n');
    print_sentence(_("To race by hand, start with LAG_MS=3000. Type SET x 1 in prompt node1 and, within 3 s, "
                     "SET x 2 in prompt node2. After 3 s, GET x differs."));
}

/* The short Paxos needs a role. The chat's service `short` needs the ports of the running group, so the lab
 * starts that program. */
static void suggest_short_program(const struct guide *guide)
{
    const char *command = RUN_SHORT;

    if (part_is_paxos(guide->plan)) {
        command = RUN_SHORT " node1";
    } else if (part_is_chat(guide->plan)) {
        command = "run --rm core play parte5 --short";
    }
    suggest(_("This is the full program. To run short.c, with your edits:"),
            STRING_OF("%s %s", guide->compose, command));
}

static void announce(const struct guide *guide)
{
    puts("\n------------------------------------------------------------\n");
    print_sentence(STRING_OF(_("%s is ready. Ctrl-C stops it."), guide->plan->name));
    print_sentence(_("Open another terminal in this folder."));
    suggest(_("Send racing writes, and compare the replicas:"), STRING_OF("%s " RUN_DEMO, guide->compose));
    suggest(_("Type commands yourself (HELP lists them):"),
            guide->prompt != NULL ? guide->prompt : STRING_OF("%s " RUN_PROMPT, guide->compose));
    if (guide->plan->applies == MEMBER_NODE && !guide->plan->agrees) {
        propose_disagreement();
    }
    if (!guide->plan->shares) { /* the short chat has no shared volume */
        suggest_short_program(guide);
    }
    suggest(_("Judge the logs:"), STRING_OF("%s " RUN_COMPARE, guide->compose));
}

/* Returns false after a signal. */
static bool await_group(struct guide *guide)
{
    uint64_t report_ms = PATIENCE_MS;
    bool awaited_broker = false;

    while (!is_group_ready(guide)) {
        if (!turn(guide)) {
            return false;
        }
        print_exited_members(guide);
        bool awaits_broker = readiness_awaits_broker(&guide->readiness);
        if (awaited_broker && !awaits_broker) { /* Compose starts the members only now */
            report_ms = guide->host.time_ms + PATIENCE_MS;
        }
        awaited_broker = awaits_broker;
        if (guide->host.time_ms > report_ms) {
            if (awaits_broker) {
                print_sentence(_("Still waiting for RabbitMQ. On a busy machine, that can take minutes. The "
                                 "nodes start after it."));
            } else if (guide->exited.length == 0) {
                print_unready_members(guide);
            }
            report_ms += PATIENCE_MS;
        }
    }
    return await(guide, has_caught_up, PATIENCE_MS) && await(guide, has_settled, SETTLE_MS);
}

/* The guide stays until it is stopped: `docker compose up --wait` fails if a container exits. Its seat also
 * preserves the log while all members are down. */
static void run_guide(struct guide *guide)
{
    run_host_open(&guide->host, guide->folder);
    if (guide->plan->has_broker) {
        print_sentence(_("Starting RabbitMQ, and then the nodes…"));
    }
    if (await_group(guide)) {
        announce(guide);
        while (run_host_turn(&guide->host, TURN_MS)) {
        }
    }
    run_host_close(&guide->host);
}

/* ---- the command ---- */

static int read_arguments(struct guide *guide, int argc, char **argv, struct error *error)
{
    static const struct option known[] = {{"prompt", required_argument, NULL, 'p'},
                                          {"compose", required_argument, NULL, 'c'},
                                          {NULL}};
    int letter;

    opterr = 0;
    while ((letter = getopt_long(argc, argv, "", known, NULL)) != -1 && letter != '?') {
        if (letter == 'p') {
            guide->prompt = optarg;
        } else {
            guide->compose = optarg;
        }
    }
    guide->plan = optind + 1 < argc ? part_plan_find(argv[optind]) : NULL;
    if (letter == '?' || guide->plan == NULL) {
        return error_set(error, ERROR_CONFIG,
                         "usage: lab guide PART [--prompt COMMAND] [--compose COMMAND] MEMBER…");
    }
    arguments_add(&guide->members, (const char *const *)argv + optind + 1);
    return 0;
}

static int open_guide(struct guide *guide, struct group_seat *seat, struct error *error)
{
    guide->folder = group_log_folder(error);
    if (guide->folder == NULL || group_folder_join(seat, guide->folder, "guide", error) != 0) {
        return error->code;
    }
    if (manifest_write(guide->folder, &guide->members, error) != 0) {
        return ERROR_FILE;
    }
    readiness_open(&guide->readiness, guide->plan, guide->folder, &guide->members);
    return group_log_open(&guide->log, guide->folder, SEEK_SET, error);
}

int guide_command(int argc, char **argv)
{
    struct guide guide = {.compose = "docker compose"};
    struct group_seat seat = {0};
    struct error error;
    int status = 0;

    if (read_arguments(&guide, argc, argv, &error) != 0 || open_guide(&guide, &seat, &error) != 0) {
        fprintf(stderr, "lab: %s\n", error.words);
        status = EXIT_NOT_STARTED;
    } else {
        run_guide(&guide);
    }
    group_log_close(&guide.log);
    group_folder_leave(&seat);
    readiness_close(&guide.readiness);
    buffer_free(&guide.exited);
    arguments_free(&guide.members);
    return status;
}

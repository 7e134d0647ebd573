#include "lab/compose/guide/guide_steps.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/log/group_folder.h"
#include "common/system/file.h"

/* Two ports of paxos/docker-compose.yml, without their PORT_PREFIX. Proposer N has the port 8000 + N. */
#define PAXOS_PAGE_PORT      8501
#define PAXOS_PROPOSERS_PORT 8000
#define PROPOSERS_MAX        99 /* the acceptors' ports follow */

/* A proposer treats a command with a known clientId and timestamp as a retry. So the shell fills in both: the
 * random number tells the writes of one second apart, because the `date` of macOS has no finer unit. */
#define PAXOS_WRITE                                                                                          \
    "'{\"clientId\":\"me'$RANDOM'\",\"timestamp\":'$(date +%s)',"                                            \
    "\"operation\":\"SET\",\"resource\":\"x\",\"data\":\"1\"}'"

/* ---- sentences and commands ---- */

void guide_print_sentence(const struct guide_steps *steps, const char *sentence)
{
    page_print_sentence(&steps->page, STYLE_PLAIN, sentence);
}

static void print_command(const struct guide_steps *steps, const char *command)
{
    fprintf(steps->page.out, "  %s\n", command);
}

void guide_suggest(const struct guide_steps *steps, const char *purpose, const char *command)
{
    guide_print_sentence(steps, purpose);
    print_command(steps, command);
}

/* Prints the command that opens a prompt at that replica. The chat's client needs no replica's name. */
static void print_prompt(const struct guide_steps *steps, size_t replica)
{
    if (replica < steps->replicas.count) {
        print_command(steps,
                      STRING_OF("%s run --rm prompt %s", steps->compose, steps->replicas.items[replica]));
    } else {
        print_command(steps, STRING_OF("%s run --rm prompt", steps->compose));
    }
}

static bool is_set(const char *variable)
{
    return config_text(variable, nullptr) != nullptr;
}

/* ---- the experiments ---- */

/* A person types too slowly for a fast network. */
static void suggest_lag(const struct guide_steps *steps, const char *purpose)
{
    if (!is_set("LAG_MS")) {
        guide_suggest(steps, purpose, STRING_OF("%s exec guide lab lag 3000", steps->compose));
    }
}

static void print_race_by_hand(const struct guide_steps *steps)
{
    suggest_lag(steps, _("To race by hand, slow the network down (lag 0 ends that):"));
    guide_print_sentence(steps,
                         _("Open two prompts. Type SET x 1 in the first and, at once, SET x 2 in the second. "
                           "Then watch this terminal:"));
    print_prompt(steps, 0);
    print_prompt(steps, 1);
}

static void print_stale_read(const struct guide_steps *steps)
{
    suggest_lag(steps, _("Delay the followers (lag 0 ends that):"));
    guide_print_sentence(steps, _("Open two prompts. Type SET x 1 at the leader and, at once, GET x at the "
                                  "follower. That read is stale. The follower also refuses SET x 2:"));
    print_prompt(steps, 0);
    print_prompt(steps, 1);
}

static const char *port_prefix(void)
{
    return config_text("PORT_PREFIX", "");
}

/* A follower redirects the write. So the same line works after the leader has stopped. */
bool guide_steps_choose_proposer(struct guide_steps *steps, const char *leader)
{
    const struct arguments *members = steps->group->members;
    int64_t before = steps->proposer;
    int64_t first_follower = 0;
    int64_t leaders_number = 0;

    for (size_t i = 0; i < members->count; i++) {
        struct text name = text_of(members->items[i]);
        int64_t number;
        if (!text_skip(&name, "proposer-") || !text_to_int(name, 1, PROPOSERS_MAX, &number) ||
            readiness_of(steps->group, i) != MEMBER_IS_READY) {
            continue;
        }
        if (members->items[i] == leader) {
            leaders_number = number;
        } else if (number == before) {
            return false;
        } else if (first_follower == 0) {
            first_follower = number;
        }
    }
    steps->proposer = first_follower != 0 ? first_follower : leaders_number;
    return steps->proposer != before;
}

void guide_steps_print_write(const struct guide_steps *steps)
{
    guide_suggest(steps, _("Write x = 1, before and after the leader stops:"),
                  STRING_OF("curl -L localhost:%s%d/propose -d %s", port_prefix(),
                            PAXOS_PROPOSERS_PORT + (int)steps->proposer, PAXOS_WRITE));
}

static void print_page_and_write(const struct guide_steps *steps)
{
    fprintf(steps->page.out, _("Watch the cluster at http://localhost:%s%d\n"), port_prefix(),
            PAXOS_PAGE_PORT);
    guide_steps_print_write(steps);
}

/* The client's commands are the same in every language. Only a chat with passwords needs the first one. */
static void print_post(const struct guide_steps *steps)
{
    static const char *const session[] = {"register ana", "login ana", "create sala", "pub sala bom dia"};
    bool has_passwords = text_is_caseless(text_of(config_text("ACCOUNTS", "none")), "passwords");

    guide_print_sentence(steps, _("Open a client. Post before and after the stop:"));
    print_prompt(steps, 0);
    for (size_t i = has_passwords ? 0 : 1; i < COUNT_OF(session); i++) {
        fprintf(steps->page.out, "    %s\n", session[i]);
    }
}

/* `verb` is "stop" or "start". The chat's Compose files put "chat_" before the name of each container.
 * `docker compose start` would also start the stopped services on which the member depends. */
static void print_docker(const struct guide_steps *steps, const char *verb, const char *member)
{
    print_command(steps,
                  STRING_OF("docker %s %s%s", verb, part_is_chat(steps->group->plan) ? "chat_" : "", member));
}

void guide_steps_print_leader(const struct guide_steps *steps, const char *leader)
{
    const struct part_plan *plan = steps->group->plan;
    const char *dead = readiness_find_dead(steps->group, member_settings[plan->elects].role);
    bool is_primary = part_is_chat(plan) && !plan->shares;
    const char *news =
        STRING_OF(is_primary ? _("%s is the primary now.") : _("%s is the leader now."), leader);

    if (plan->is_short) {
        guide_suggest(steps, STRING_OF(_("%s To type there:"), news),
                      STRING_OF("%s attach %s", steps->compose, leader));
    } else if (dead != nullptr) {
        guide_print_sentence(steps, STRING_OF(_("%s To start %s again:"), news, dead));
        print_docker(steps, "start", dead);
    } else {
        guide_print_sentence(steps, STRING_OF(_("%s Stop it, and later start it:"), news));
        print_docker(steps, "stop", leader);
        print_docker(steps, "start", leader);
    }
}

/* ---- the whole screen ---- */

static void print_demo(const struct guide_steps *steps)
{
    guide_suggest(steps, _("Let the lab send racing writes, and then judge the logs:"),
                  STRING_OF("%s run --rm demo", steps->compose));
    print_command(steps, STRING_OF("%s run --rm compare", steps->compose));
}

static void print_experiments(const struct guide_steps *steps, const char *leader)
{
    const struct part_plan *plan = steps->group->plan;

    if (plan->leader_alias == nullptr) {
        print_demo(steps);
        fputc('\n', steps->page.out);
        if (plan->first_takes_sets) {
            print_stale_read(steps);
        } else {
            print_race_by_hand(steps);
        }
        return;
    }
    if (part_is_paxos(plan)) {
        print_page_and_write(steps);
    } else {
        print_post(steps);
    }
    if (leader != nullptr) {
        guide_steps_print_leader(steps, leader);
    }
    fputc('\n', steps->page.out);
    print_demo(steps); /* last, because Paxos's demo replaces the leader that was just named */
}

static void print_short_steps(const struct guide_steps *steps, const char *leader)
{
    guide_print_sentence(steps, _("The nodes run short.c, with your edits."));
    guide_suggest(steps, _("In another terminal, type at a node, or judge the logs:"),
                  STRING_OF("%s attach %s", steps->compose,
                            leader != nullptr ? leader : steps->replicas.items[0]));
    print_command(steps, STRING_OF("%s run --rm compare", steps->compose));
    guide_print_sentence(steps, _("Ctrl-P Ctrl-Q leaves that node running."));
}

/* The names are those of parte5-chat/short/docker-compose.yml. */
static void print_short_chat_steps(const struct guide_steps *steps)
{
    guide_print_sentence(steps, _("The chat runs short.c, with your edits."));
    guide_suggest(steps, _("In another terminal, type a post at a client:"),
                  STRING_OF("%s attach ana", steps->compose));
    guide_print_sentence(steps, _("Ctrl-P Ctrl-Q leaves that client running."));
    guide_suggest(steps, _("Kill the first primary, and then post again:"),
                  STRING_OF("%s kill server1", steps->compose));
}

static void print_heading(const struct guide_steps *steps)
{
    fputs("------------------------------------------------------------\n", steps->page.out);
    guide_print_sentence(steps, STRING_OF(_("%s is ready. Ctrl-C stops it."), steps->group->plan->name));
}

static void print_way_to_short(const struct guide_steps *steps)
{
    guide_suggest(steps, _("This is the full program. To run short.c, with your edits:"), SHORT_COMMAND);
}

static void print_way_to_steps(const struct guide_steps *steps, const char *purpose)
{
    guide_suggest(steps, purpose, STRING_OF("%s exec guide cat " GROUP_STEPS, steps->compose));
}

static void print_old_data(const struct guide_steps *steps)
{
    if (steps->group->has_old_data && !part_is_chat(steps->group->plan)) {
        guide_suggest(steps, _("The data of an earlier start are loaded. To start afresh:"),
                      STRING_OF("%s down -v", steps->compose));
    }
}

void guide_steps_print(const struct guide_steps *steps, const char *leader)
{
    const struct part_plan *plan = steps->group->plan;

    print_heading(steps);
    if (plan->is_short && part_is_chat(plan)) {
        print_short_chat_steps(steps);
        return;
    }
    if (plan->is_short) {
        print_short_steps(steps, leader);
        return;
    }
    guide_print_sentence(steps, _("Type these commands in other terminals, in this folder."));
    fputc('\n', steps->page.out);
    print_experiments(steps, leader);
    fputc('\n', steps->page.out);
    if (!plan->shares) { /* the short chat has no shared volume */
        print_way_to_short(steps);
    }
    print_old_data(steps);
    print_way_to_steps(steps, _("To see these steps again:"));
}

void guide_steps_print_first(const struct guide_steps *steps)
{
    print_heading(steps);
    if (part_is_paxos(steps->group->plan)) {
        print_page_and_write(steps);
    } else {
        guide_print_sentence(steps, _("To type SET and GET yourself, open another terminal here:"));
        print_prompt(steps, 0);
    }
    print_way_to_steps(steps, _("To see all steps of the experiment:"));
    print_way_to_short(steps);
    print_old_data(steps);
}

void guide_steps_save(const struct guide_steps *steps, const char *leader)
{
    struct guide_steps saved = *steps;

    saved.page.out = fopen(PATH_OF("%s/" GROUP_STEPS, steps->group->folder), "we");
    if (saved.page.out != nullptr) { /* otherwise, the command that reads the file reports its absence */
        guide_steps_print(&saved, leader);
        fclose(saved.page.out);
    }
}

/* ---- the race ---- */

void guide_steps_announce_race(const struct guide_steps *steps, const struct guide_race *race)
{
    const char *key = guide_race_key(race->plan);
    const char *const *nodes = steps->replicas.items;

    fputc('\n', steps->page.out);
    if (!guide_race_writes_at_two_nodes(race->plan)) {
        guide_print_sentence(steps, STRING_OF(_("Now two clients send SET %s 1 and SET %s 2."), key, key));
    } else if (race->has_lag) {
        guide_print_sentence(steps,
                             STRING_OF(_("The guide has sent SET %s 1 to %s, and SET %s 2 to %s. It delays "
                                         "them by 3 s on their way to the other nodes…"),
                                       key, nodes[0], key, nodes[1]));
    } else {
        guide_print_sentence(steps, STRING_OF(_("Now %s gets SET %s 1, and %s gets SET %s 2."), nodes[0], key,
                                              nodes[1], key));
    }
}

void guide_steps_recall_race(const struct guide_steps *steps, const struct guide_race *race)
{
    const char *key = guide_race_key(race->plan);
    const char *const *nodes = steps->replicas.items;

    fputc('\n', steps->page.out);
    if (!guide_race_writes_at_two_nodes(race->plan)) {
        guide_print_sentence(steps,
                             STRING_OF(_("Two clients sent SET %s 1 and SET %s 2 at once."), key, key));
        return;
    }
    guide_print_sentence(steps, STRING_OF(race->has_users_network
                                              ? _("Your network: %s got SET %s 1, %s got SET %s 2.")
                                              : _("A slow network: %s got SET %s 1, %s got SET %s 2."),
                                          nodes[0], key, nodes[1], key));
}

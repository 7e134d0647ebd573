/* The runs that `lab try parte5` makes. A script has three servers, one client, and one fault at a time. It
 * runs with QUORUM=none, where a mistake in the rules loses a write most easily. Only a script in which
 * a server loses its disk runs with a majority, because two disks then have each write. */
#include "lab/try/chat/chat_world.h"

#define SCRIPT_STEPS   7
#define SCRIPT_SERVERS 3

enum { DO_POST, DO_CRASH, DO_RETURN, DO_POST_AND_CRASH, DO_POST_TWICE, DO_PAUSE, DO_ERASE };
enum { STAGE_SCENE, STAGE_SCRIPT, STAGE_LEASE_SCRIPT, STAGE_CLOCKS, STAGE_RANDOM };

static void post(struct chat_world *world, const struct chat_server *primary)
{
    recorder_scene("ana pub sala m%u", world->clients[0].requests);
    recorder_scene("expect m%u at server%u", world->clients[0].requests, primary->number);
    world->clients[0].requests++;
    /* chat_client_ask moves on to the next server, which is the primary. */
    world->clients[0].server = primary->number - 1;
    chat_client_ask(world, 0);
}

/* The primary gets a post and crashes before any backup has a copy. */
static void post_and_crash(struct chat_world *world, const struct chat_server *primary)
{
    recorder_scene("hold copy");
    world->loses_copies = true;
    post(world, primary);
    chat_run_for(world, 3 * CHAT_DELAY_MS);
    world->loses_copies = false;
    recorder_scene("kill server%u", primary->number);
    recorder_scene("lose all copy");
    recorder_scene("flow");
    chat_server_crash(&world->servers[primary->number]);
}

/* A step that is impossible in the current state does nothing. */
static void take_step(struct chat_world *world, struct cluster_step step)
{
    struct chat_server *server = &world->servers[1 + step.to % world->options.servers];
    const struct chat_server *primary = chat_sole_primary(world);
    bool can_post = primary != nullptr && world->clients[0].number == world->clients[0].requests;

    if ((step.kind == DO_POST || step.kind == DO_POST_TWICE) && can_post) {
        world->repeats_requests = step.kind == DO_POST_TWICE;
        post(world, primary);
        world->repeats_requests = false;
    } else if (step.kind == DO_POST_AND_CRASH && can_post && !world->after_fault) {
        post_and_crash(world, primary);
    } else if (step.kind == DO_CRASH && chat_server_runs(server)) {
        recorder_scene("kill server%u", server->number);
        chat_server_crash(server);
    } else if (step.kind == DO_PAUSE && chat_server_runs(server)) {
        chat_pause(server);
    } else if (step.kind == DO_ERASE) {
        chat_erase(server);
        RECORD(RECORD_MAIN, _("server%u loses its disk"), server->number);
    } else if (step.kind == DO_RETURN && !chat_server_runs(server)) {
        recorder_scene("start server%u", server->number);
        chat_bring_back(world, server);
    } else {
        return;
    }
    world->after_fault = step.kind != DO_POST;
    chat_run_for(world, CHAT_SETTLE_MS);
}

/* STAGE_SCENE has only the steps before DO_POST_TWICE, which `lab live` can play. Only an outage has
 * DO_ERASE. */
static void choose_steps(struct cluster_run *run)
{
    struct random random = {run->seed};
    unsigned kinds = run->stage == STAGE_SCENE ? DO_POST_TWICE : DO_ERASE;

    for (; run->count < SCRIPT_STEPS; run->count++) {
        run->steps[run->count].kind = (unsigned)random_below(&random, kinds);
        run->steps[run->count].to = (unsigned)random_below(&random, SCRIPT_SERVERS);
    }
}

static void add_step(struct cluster_run *run, unsigned kind, unsigned to)
{
    run->steps[run->count++] = (struct cluster_step){.kind = kind, .to = to};
}

/* One server misses a post, the others stop, and it returns first. In half of these outages, the next server
 * to return has lost its disk. Random steps rarely get that far. */
static void choose_outage(struct cluster_run *run)
{
    struct random random = {run->seed};
    unsigned outdated = (unsigned)random_below(&random, SCRIPT_SERVERS);
    unsigned next = (outdated + 1) % SCRIPT_SERVERS;
    unsigned last = (outdated + 2) % SCRIPT_SERVERS;
    bool erases = random_below(&random, 2) == 0;

    add_step(run, DO_CRASH, outdated);
    add_step(run, DO_POST, 0);
    add_step(run, DO_CRASH, last);
    add_step(run, erases ? DO_ERASE : DO_CRASH, next);
    add_step(run, DO_RETURN, outdated);
    add_step(run, DO_RETURN, next);
}

static bool erases_a_disk(const struct cluster_run *run)
{
    for (size_t i = 0; i < run->count; i++) {
        if (run->steps[i].kind == DO_ERASE) {
            return true;
        }
    }
    return false;
}

/* Every script begins with these two requests. The trace shows them as one line. */
static void log_in_and_create_channel(struct chat_world *world, bool recorded)
{
    recorder_scene("ana login");
    recorder_scene("ana create sala");
    chat_run_for(world, CHAT_SETTLE_MS);
    RECORD(RECORD_MAIN, _("client0 logs in and creates a channel (requests 0 and 1)"));
    recorder.on = false;
    world->clients[0].requests = 2;
    chat_client_ask(world, 0);
    chat_run_for(world, CHAT_SETTLE_MS);
    recorder.on = recorded && !recorder.failed;
}

static void run_script(struct cluster_run *run)
{
    static struct chat_world world;
    bool is_outage = run->stage == STAGE_SCRIPT && run->seed % 3 == 0;

    if (!run->replays && is_outage) {
        choose_outage(run);
    } else if (!run->replays) {
        choose_steps(run);
    }
    const struct chat_options options = {.seed = run->seed,
                                         .variant = run->variant,
                                         .servers = SCRIPT_SERVERS,
                                         .calm = true,
                                         .scripted = true,
                                         .majority = erases_a_disk(run),
                                         .leased = run->stage == STAGE_LEASE_SCRIPT};
    bool recorded = recorder.on;

    chat_world_begin(&world, &options);
    log_in_and_create_channel(&world, recorded);
    for (size_t i = 0; i < run->count && !recorder.failed; i++) {
        take_step(&world, run->steps[i]);
    }
    for (unsigned i = 0; i < options.servers && !recorder.failed; i++) {
        take_step(&world, (struct cluster_step){.kind = DO_RETURN, .to = i});
    }
    chat_world_finish(&world, 0);
}

/* The seed chooses the mode. Some runs also get tiny batches, a lasting fault, or a partition. */
static void run_random(const struct cluster_run *run)
{
    struct chat_options options = {.seed = run->seed,
                                   .variant = run->variant,
                                   .servers = run->seed % 4 == 0 ? 5 : 3,
                                   .leased = run->seed % 3 == 0,
                                   .majority = run->seed % 3 == 1};

    if (run->seed % 7 == 4) {
        options.fetch_max = 2;
    } else if (run->seed % 7 == 5) {
        options.lasting = options.leased ? LASTING_CRASH : (enum chat_lasting)(run->seed % LASTING_KINDS);
    } else if (run->seed % 7 == 6 && !options.leased) {
        options.partition = PARTITION_ISOLATES;
    }
    chat_world_run(&options);
}

static unsigned run_chat(struct cluster_run *run)
{
    if (run->stage == STAGE_CLOCKS) {
        chat_clocks_run(run->seed, run->variant);
        return 1U << CHAT_CLOCKS;
    }
    if (run->stage == STAGE_RANDOM) {
        run_random(run);
    } else {
        run_script(run);
    }
    return ~(1U << CHAT_CLOCKS);
}

const struct cluster_engine parte5_engine = {.run = run_chat,
                                             .runs = {[STAGE_SCENE] = 150,
                                                      [STAGE_SCRIPT] = 150,
                                                      [STAGE_LEASE_SCRIPT] = 150,
                                                      [STAGE_CLOCKS] = 500,
                                                      [STAGE_RANDOM] = 400},
                                             .scripted_stages = STAGE_CLOCKS,
                                             .scene_properties = 1U << CHAT_KEPT | 1U << CHAT_EQUAL,
                                             .scene_head = "part parte5 3\nquorum none"};

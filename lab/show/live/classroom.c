/* Plays the scenes for a class: the teacher's page gives the commands. */
#include "common/base/words.h"
#include "lab/show/live/server.h"

#include <unistd.h>

/* The loop may still call the server after classroom_run has returned. */
static struct live_server server;

static void publish(struct player *)
{
    live_server_publish(&server);
}

static void print_addresses(void)
{
    printf("%s/#%s\n", server.address, server.key);
    puts(_("Open this address on the projector, and press Space. Keep it to yourself."));
    printf(_("The class votes at %s\n"), server.address);
    if (server.is_local) {
        puts(_("Only this computer can connect. For phones, add --host 0.0.0.0"));
    }
    putchar('\n');
}

static void print_scenes(const struct session *session)
{
    for (size_t i = 0; i < session->scenes.count; i++) {
        const struct scene *scene = &session->scenes.items[i];
        printf("  %-31s %s\n", basename(scene->path), phrase_choose(&scene->title));
    }
    putchar('\n');
}

/* Prints the addresses and the scenes. A script reads the address from the first line. At a terminal the
 * addresses come last, so that they stay on the screen. */
static void print_welcome(const struct session *session)
{
    if (isatty(STDOUT_FILENO)) {
        print_scenes(session);
        print_addresses();
    } else {
        print_addresses();
        print_scenes(session);
    }
    printf(_("Logs: %s. Ctrl-C stops all processes.\n"), session->options.directory);
    fflush(stdout);
}

/* Removes the teacher's oldest command from the queue, and performs it. */
static void perform_queued(struct session *session)
{
    struct cue cue = server.queue[0];
    enum next_move move = player_next_move(&session->player);

    server.queued--;
    memmove(server.queue, server.queue + 1, server.queued * sizeof cue);
    if (cue.verb == CUE_STEP && move == NEXT_RESTART) {
        server.next_scene = (int64_t)session->index;
    } else if (cue.verb == CUE_STEP && move == NEXT_SCENE) {
        bool is_last = session->index + 1 == session->scenes.count;
        server.next_scene = is_last ? SERVER_NO_SCENE : (int64_t)session->index + 1;
    } else if (session->player.step != nullptr) {
        session_record(session);
        server.is_busy = true;
        if (cue.verb == CUE_STEP) {
            player_next(&session->player);
        } else {
            player_improvise(&session->player, &cue);
        }
    }
}

/* Follows the teacher's commands until one chooses a scene. Saves the page once each has had its effect. */
static void follow_teacher(struct session *session)
{
    struct backend *backend = &session->player.backend;
    int64_t saved_frames = 0;

    while (session->host.interrupts == 0 && server.next_scene == SERVER_NO_SCENE) {
        server.is_busy = false;
        backend_turn(backend);
        if (server.queued > 0) {
            perform_queued(session);
        } else if (saved_frames < session->recording.count && backend_is_settled(backend)) {
            saved_frames = session->recording.count;
            session_save_page(session);
        }
    }
}

/* Shows the chosen scene until the teacher chooses another. Failures appear on the page. Returns false if the
 * only scene cannot start. */
static bool show_scene(struct session *session)
{
    struct player *player = &session->player;
    size_t index = (size_t)server.next_scene;

    server.next_scene = SERVER_NO_SCENE;
    server.is_busy = true;
    bool has_started = session_start_scene(session, index, publish);
    server.queued = 0;
    if (has_started) {
        player_next(player);
    } else if (session->host.interrupts == 0) {
        session_print_error(&player->backend.notice);
    }
    bool goes_on = has_started || session->scenes.count > 1 || session->host.interrupts > 0;
    if (goes_on) {
        follow_teacher(session);
    }
    if (session->recording.count > 0) { /* the teacher did not just pass through */
        session_save_page(session);
    }
    session_end_scene(session);
    return goes_on;
}

int classroom_run(struct session *session, struct error *error)
{
    server.session = session;
    if (live_server_open(&server, error) != 0) {
        return error->code;
    }
    print_welcome(session);
    bool goes_on = true;
    while (goes_on && session->host.interrupts == 0) {
        goes_on = show_scene(session);
    }
    live_server_close(&server);
    return session->host.interrupts > 0 ? SESSION_INTERRUPTED : SESSION_CANNOT_PLAY;
}

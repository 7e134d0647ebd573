#include "lab/show/live/session.h"

#include "common/base/words.h"
#include "common/system/file.h"

#include <unistd.h>

#define CLASS_TIMEOUT_S     10
#define REHEARSAL_TIMEOUT_S 60

/* "1-two-writers" for scenes/1-two-writers.scene, and "paxos" for free play. */
static struct text name_of(const struct scene *scene)
{
    struct text name = text_of(scene->is_free_play ? scene_subject(scene) : basename(scene->path));
    const char *dot = memrchr(name.bytes, '.', name.length);

    if (dot != nullptr && dot > name.bytes) {
        name.length = (size_t)(dot - name.bytes);
    }
    return name.length > 0 ? text_cut(name, 100) : text_of("scene");
}

/* Writes FOLDER/NAME and `ending`. If that exists, it writes NAME-2, and so on. */
static void choose_new_path(char path[PATH_MAX], const char *folder, struct text name, const char *ending)
{
    path_format(path, "%s/%.*s%s", folder, (int)name.length, name.bytes, ending);
    for (unsigned number = 2; access(path, F_OK) == 0; number++) {
        path_format(path, "%s/%.*s-%u%s", folder, (int)name.length, name.bytes, number, ending);
    }
}

/* Each scene gets a new folder for its logs. But the only scene of a command uses --out itself. */
static void choose_folder(struct session *session, struct run_options *options)
{
    bool uses_out = session->scenes.count == 1 && session->started == 0 && session->arguments.has_out;
    char path[PATH_MAX];

    if (!uses_out) {
        struct text name = name_of(&session->scenes.items[session->index]);
        choose_new_path(path, session->options.directory, name, "");
        text_copy(options->directory, sizeof options->directory, text_of(path));
    }
}

bool session_start_scene(struct session *session, size_t index, void (*on_turn)(struct player *))
{
    const struct session_arguments *arguments = &session->arguments;
    int timeout_s = arguments->plays ? REHEARSAL_TIMEOUT_S : CLASS_TIMEOUT_S;

    if (arguments->timeout_s > 0) {
        timeout_s = (int)arguments->timeout_s;
    }
    session->index = index;
    session->player = (struct player){
        .backend = {.scene = &session->scenes.items[index],
                    .host = &session->host,
                    .options = session->options,
                    .timeout_s = timeout_s},
        .is_watched = !arguments->plays,
        .on_turn = on_turn,
    };
    choose_folder(session, &session->player.backend.options);
    session->started++;
    return player_open(&session->player);
}

static void capture_frame(struct player *player, struct frame *frame)
{
    struct buffer state = {};

    document_write(&state, player_describe(player));
    frame_set(frame, buffer_text(&state), buffer_text(&player->backend.diagram));
    buffer_free(&state);
}

void session_record(struct session *session)
{
    capture_frame(&session->player, recording_add(&session->recording));
}

/* True if an earlier scene of the list has the same name. */
static bool repeats_name(const struct session *session)
{
    const struct scene *scenes = session->scenes.items;

    for (size_t i = 0; i < session->index; i++) {
        if (text_equal(name_of(&scenes[i]), name_of(&scenes[session->index]))) {
            return true;
        }
    }
    return false;
}

/* A rehearsal overwrites the page of an earlier one. A class gets a new file, so that no votes are lost. */
static void choose_page_path(const struct session *session, char path[PATH_MAX])
{
    const char *folder =
        session->arguments.save != nullptr ? session->arguments.save : session->options.directory;
    struct text name = name_of(session->player.backend.scene);

    path_format(path, "%s/%.*s.html", folder, (int)name.length, name.bytes);
    if (!session->arguments.plays || repeats_name(session)) {
        choose_new_path(path, folder, name, ".html");
    }
}

bool session_save_page(struct session *session)
{
    bool is_new = session->page_path[0] == '\0';
    struct buffer page = {};
    struct error error = {};

    if (is_new) {
        choose_page_path(session, session->page_path);
    }
    capture_frame(&session->player, &session->recording.ending);
    recording_write_page(&session->recording, &page);
    int reason = file_replace(session->page_path, buffer_text(&page), 0666);
    buffer_free(&page);
    if (reason != 0) {
        error_set_errno(&error, ERROR_FILE, reason, "%.200s", session->page_path);
        session_print_error(&error);
        return false;
    }
    if (is_new) {
        printf(_("For the students: %s\n"), session->page_path);
        fflush(stdout);
    }
    return true;
}

void session_print_error(const struct error *error)
{
    fflush(stdout);
    fprintf(stderr, "lab: %s\n", error->words);
}

void session_end_scene(struct session *session)
{
    player_close(&session->player);
    recording_free(&session->recording);
    session->page_path[0] = '\0';
}

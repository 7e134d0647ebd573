/* One run of `lab live`: its scenes, and the files that each leaves. classroom.c plays the scenes for a
 * class, and rehearsal.c without one. */
#ifndef ORDEM_SESSION_H
#define ORDEM_SESSION_H

#include "lab/show/live/player.h"
#include "lab/show/live/recording.h"
#include "lab/show/live/scene/scene_list.h"

/* How a session ends; also the exit status of `lab live`. */
enum session_end { SESSION_DONE, SESSION_SCENE_FAILED, SESSION_CANNOT_PLAY, SESSION_INTERRUPTED = 130 };

/* The options of `lab live`. One that is not given is nullptr, or 0. */
struct session_arguments {
    bool plays, has_out, has_port;
    const char *save, *host, *public_url;
    unsigned port, pause_s, timeout_s;
};

struct session {
    struct session_arguments arguments;
    struct scene_list scenes;
    struct run_options options; /* its directory has a folder for each scene that was started */
    struct run_host host;

    /* The current scene. */
    size_t index;
    struct player player;
    struct recording recording;
    char page_path[PATH_MAX]; /* empty until the first save */
    unsigned started;         /* the number of scenes so far */
};

/* Starts the processes of a scene, as player_open does. Call session_end_scene in any case. */
bool session_start_scene(struct session *session, size_t index, void (*on_turn)(struct player *));

/* Adds the current state to the recording. Call it before each action. */
void session_record(struct session *session);

/* Writes the recording and the current state as a page. The first call in a scene prints the path, and later
 * ones replace that file. Returns false after printing an error. */
bool session_save_page(struct session *session);

/* Stops the processes, and forgets the recording. */
void session_end_scene(struct session *session);

/* Prints an error that does not end the command. */
void session_print_error(const struct error *error);

/* These return an enum session_end, or a negative error. */
int classroom_run(struct session *session, struct error *error);
int rehearsal_run(struct session *session);

#endif

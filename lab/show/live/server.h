/* The web server of `lab live`. It answers these requests; the last two need the teacher's key as ?key=KEY.
 *
 *     GET  /                      the page
 *     GET  /state?after=VERSION   the state; waits while it still has that version
 *     GET  /state?frame=NUMBER    the state before an earlier action
 *     POST /vote?question=ID&voter=NAME&answer=INDEX
 *     GET  /teacher               the scenes, the class's address and its QR code
 *     POST /do                    the body is "next", "scene INDEX", or an action of a scene
 *
 * A state comes with its sequence diagram, unless the version in `after` already had that diagram. */
#ifndef ORDEM_LIVE_SERVER_H
#define ORDEM_LIVE_SERVER_H

#include "common/net/http/http_server.h"
#include "lab/show/live/session.h"

#define SERVER_NO_SCENE   (-1)
#define SERVER_QUEUED_MAX 16 /* key presses that wait while an action runs */

/* The caller sets `session`, and zeroes the other fields. */
struct live_server {
    struct session *session;
    char key[25];
    char address[256]; /* at which the class reaches the page */
    bool is_local;     /* only this computer can connect */

    /* The teacher's commands. The owner performs and removes them: no action may run in a callback. */
    int64_t next_scene;                  /* its index, or SERVER_NO_SCENE */
    struct cue queue[SERVER_QUEUED_MAX]; /* CUE_STEP stands for "next" */
    size_t queued;
    bool is_busy; /* the owner performs an action */

    /* Private. */

    struct http_server http;
    struct log log;
    struct frame published;
    int64_t version, diagram_version;
    uint64_t answered_ms;
    struct http_exchange **waiting; /* owned */
    size_t waiting_count, waiting_capacity;
};

/* Listens as --host, --port and --public-url say. */
int live_server_open(struct live_server *server, struct error *error);

/* Sends the player's state to the pages, if it has changed. */
void live_server_publish(struct live_server *server);

void live_server_close(struct live_server *server);

#endif

/* `lab live`: a class controls real processes from a web page. These are the files of live/, from the top:
 *
 *     classroom.c, rehearsal.c    play the scenes for a class, or with --play
 *     server.c, page/             the web server, and the page
 *     session.c, recording.c      keep the logs of each scene, and save it as a page
 *     player.c, question.c        play the script of one scene, and ask its questions
 *     backend.c                   its processes: part_backend.c with users.c, or the course's
 *     board.c                     the cards that show these processes
 *     foreign_code.c              confines the code of a scene, or asks before it runs
 *     scene_list.c                finds the scenes
 *     scene.c, cue.c              parse a scene, and each of its actions */
#include "common/system/directory.h"
#include "lab/bridge/course.h"
#include "lab/judge/history/run_folder.h"
#include "lab/run/options/options.h"
#include "lab/show/live/foreign_code.h"
#include "lab/show/live/session.h"

static bool has_exercise(const struct scene_list *scenes)
{
    for (size_t i = 0; i < scenes->count; i++) {
        if (scene_is_exercise(&scenes->items[i])) {
            return true;
        }
    }
    return false;
}

static int play_scenes(struct session *session, const struct lab_options *arguments, struct error *error)
{
    if (has_exercise(&session->scenes) && course_provide(arguments->argv, error) != 0) {
        return error->code;
    }
    if (!arguments->is_unsafe && foreign_code_review(&session->scenes, error) != 0) {
        return error->code;
    }
    session->arguments = (struct session_arguments){.plays = arguments->plays,
                                                    .has_out = lab_options_has(arguments, "out"),
                                                    .has_port = lab_options_has(arguments, "port"),
                                                    .save = arguments->save,
                                                    .host = arguments->host,
                                                    .public_url = arguments->public_url,
                                                    .port = arguments->port,
                                                    .pause_s = arguments->pause_s,
                                                    .timeout_s = arguments->action_timeout_s};
    session->options = arguments->run;
    if (arguments->save != nullptr && directory_make(arguments->save, "--save", error) != 0) {
        return error->code;
    }
    if (run_choose_directory(&session->options, "live", error) != 0) {
        return error->code;
    }
    run_host_open(&session->host, session->options.directory);
    int status = arguments->plays ? rehearsal_run(session) : classroom_run(session, error);
    run_host_close(&session->host);
    return status;
}

int live_command(const struct lab_options *options, struct error *error)
{
    static struct session session;
    int status = 0;

    if (!scene_list_read(&session.scenes, options->files, options->file_count)) {
        status = EXIT_CANNOT_TELL;
    } else if (!options->checks) {
        status = play_scenes(&session, options, error);
    }
    fputs(buffer_string(&session.scenes.mistakes), stderr);
    scene_list_free(&session.scenes);
    return status;
}

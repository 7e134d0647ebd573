/* The functions that the engine's WebAssembly module gets from worker/engine.js. */
#ifndef ORDEM_PAGE_IMPORTS_H
#define ORDEM_PAGE_IMPORTS_H

#include "common/base/buffer.h"
#include "course/engine/system/worker.h"
#include "lab/lesson/nodes/linkage.h"

/* A function with a result of any size returns its length, and page_take then copies it. */
IMPORT(take) void page_take(char *to);

static inline void page_add_result(struct buffer *out, int length)
{
    if (length > 0) {
        page_take(buffer_reserve(out, (size_t)length));
        out->length += (size_t)length;
    }
}

/* ---- the job ---- */

/* Its words, each on a line. */
IMPORT(arguments) int page_arguments(void);

/* Sends a JSON object to the user interface. messages.d.ts has their types. */
IMPORT(tell) void page_tell(const char *json, size_t length);

/* ---- files; the C library reads and writes them ---- */

IMPORT(is_file) bool page_is_file(const char *path);
IMPORT(list) int page_list(const char *folder); /* a name on each line */
IMPORT(remove) void page_remove(const char *folder);

/* ---- programs ---- */

/* `command` has a word on each line. Returns the program's number, or 0 if the page cannot run it. */
IMPORT(start) int page_start(const char *command, const char *folder);

/* The result is the answers. If its length is negative, the program has ended, and it is the error. */
IMPORT(ask) int page_ask(int program, const char *lines, size_t length);

IMPORT(stop) void page_stop(int program);

/* Makes the programs record which lines run, or ends that. */
IMPORT(record_lines) void page_record_lines(bool is_wanted);

/* The variables of a node in HOST_APART, and the code of its last event, as JSON. */
IMPORT(describe) int page_describe(const char *node);

/* ---- a second web worker ---- */

IMPORT(count_processors) int page_count_processors(void);

/* Sends a copy of the memory and of the files to the other web worker, which calls page_work. */
IMPORT(fork) void page_fork(worker_task *task, void *context);
EXPORT(work) void page_work(worker_task *task, void *context);
IMPORT(give) void page_give(const char *result, size_t length);

/* Waits for the bytes that the other web worker passes to page_give. */
IMPORT(join) int page_join(void);
IMPORT(cancel) void page_cancel(void);

/* ---- entry points ---- */

/* Runs `lab try` with the job's words, and returns its exit status. */
EXPORT(run) int page_run(bool is_portuguese, bool wants_points);

/* These get the exercise, its last level or an empty word, a number of steps, and the student's files. They
 * read /runs/input. The first plays that scene. The second makes a scene of so many steps of that trace. */
EXPORT(play) int page_play(bool is_portuguese);
EXPORT(takeOver) int page_take_over(bool is_portuguese);

/* The module pauses in page_ask and page_join. This returns the memory in which it then keeps its calls. */
EXPORT(pause_room) void *page_pause_room(void);

#endif

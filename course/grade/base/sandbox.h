/* Confines untrusted programs. bubblewrap hides the network, and all files outside /usr and the compilers'
 * own folders; prlimit limits memory, processes and processor time. No limit counts real time, so a busy
 * machine changes no grade. */
#ifndef ORDEM_SANDBOX_H
#define ORDEM_SANDBOX_H

#include "common/base/error.h"
#include "lab/base/arguments.h"

#include <signal.h>

#define SANDBOX_PATH        "/usr/local/bin:/usr/bin"
#define SANDBOX_OUT_OF_TIME (SUBPROCESS_SIGNALLED + SIGXCPU) /* an exit status */

struct sandbox {
    bool is_off;                 /* --unsafe: only the limits apply */
    bool as_other_user;          /* without a sandbox, root runs programs as the user 65534 */
    bool has_proc;               /* Java needs /proc, but some containers cannot mount it */
    struct arguments toolchains; /* folders such as /opt/gcc */
    struct arguments hidden;
};

/* The folders that a program may use besides /usr. */
struct sandbox_access {
    const char *const *readable; /* folders; nullptr for none */
    const char *writable;        /* a folder; nullptr if the program writes no file at all */
    const char *input;           /* a file outside the sandbox that becomes its standard input; or nullptr */

    /* The program takes the place of bubblewrap's own first process, through which other processes in the
     * sandbox could reach its output. */
    bool is_first_process;
};

/* Checks that programs start. `secrets` are files and folders that must stay hidden even if they lie below
 * /usr or a compiler's folder. ERROR_PROCESS. */
int sandbox_open(struct sandbox *sandbox, bool is_off, const char *const *secrets, struct error *error);
void sandbox_close(struct sandbox *sandbox);

/* Appends the arguments that must precede those of the program. */
void sandbox_add_prefix(const struct sandbox *sandbox, struct sandbox_access access, struct arguments *out);

/* As subprocess_run. In the sandbox the program inherits no variables. */
int sandbox_run(const struct sandbox *sandbox, struct sandbox_access access, struct subprocess program);

#endif

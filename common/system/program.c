#include "common/system/program.h"

#include "common/base/error.h"
#include "common/base/text.h"
#include "common/base/version.h"
#include "common/base/words.h"
#include "common/system/path.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#ifdef __APPLE__
extern char **environ;
#endif

/* A socket or a data file could get the descriptor of a closed stream, and would then receive the program's
 * output. */
static void open_closed_streams(void)
{
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        if (fcntl(stream, F_GETFD) < 0 && open("/dev/null", O_RDWR) != stream) {
            return;
        }
    }
}

void program_start(void)
{
    open_closed_streams();
    words_open();
}

bool program_path(char path[PATH_MAX])
{
    return realpath(PROGRAM_SELF, path) != nullptr;
}

const char *program_command(void)
{
    static struct buffer quoted;

    /* A name without a slash is in PATH, or is the whole command that starts a container. */
    if (strchr(program_invocation_name, '/') == nullptr) {
        return program_invocation_name;
    }
    if (quoted.length == 0) {
        argument_quote(program_invocation_name, &quoted);
    }
    return buffer_string(&quoted);
}

bool program_is_help(const char *argument)
{
    return strcmp(argument, "--help") == 0 || strcmp(argument, "-h") == 0;
}

bool program_wants_version(int argc, char **argv)
{
    return argc > 1 && strcmp(argv[1], "--version") == 0;
}

int program_print_version(const char *name)
{
    printf("%s (Ordem) %s\n", name, ORDEM_VERSION);
    return EXIT_SUCCESS;
}

int program_refuse_argument(const char *name, const char *argument, const char *valued)
{
    struct error error;

    if (text_is_one_of(text_of(argument), valued)) {
        error_set(&error, ERROR_CONFIG, "%s needs a value", argument);
    } else if (argument[0] == '-') {
        error_set(&error, ERROR_CONFIG, "unknown option \"%s\"", argument);
    } else {
        error_set(&error, ERROR_CONFIG, "unexpected argument \"%s\"", argument);
    }
    fprintf(stderr, "%s: %s\n", name, error.words);
    return EXIT_ARGUMENTS;
}

int program_refuse_role(const char *name, const char *role)
{
    struct error error;

    if (role[0] == '-') {
        return program_refuse_argument(name, role, "");
    }
    if (role[0] == '\0') {
        error_set(&error, ERROR_CONFIG, "name a role, as an argument or in ROLE");
    } else {
        error_set(&error, ERROR_CONFIG, "unknown role \"%s\"", role);
    }
    fprintf(stderr, "%s: %s\n", name, error.words);
    return EXIT_ARGUMENTS;
}

bool program_may_handle(int signal)
{
    struct sigaction inherited;

    return signal == SIGINT || sigaction(signal, nullptr, &inherited) != 0 || inherited.sa_handler != SIG_IGN;
}

void program_raise_file_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* a failure only limits the connections */
    }
}

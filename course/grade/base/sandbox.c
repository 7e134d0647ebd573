#include "course/grade/base/sandbox.h"

#include "common/config.h"
#include "course/grade/base/files.h"

#include <glob.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#define CPU_SECONDS   60
#define MEMORY_BYTES  2000000000 /* of address space; Java and Node.js reserve much more than they use */
#define FILE_BYTES    50000000
#define OPEN_FILES    256
#define PROCESSES_MAX 64

#define OTHER_USER                                                                                           \
    "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--no-new-privs", "--reset-env"

/* A grading service may have set a lower limit already, and prlimit cannot raise it. */
static unsigned long long at_most(int resource, rlim_t wanted)
{
    struct rlimit limit;

    if (getrlimit(resource, &limit) != 0) {
        return wanted;
    }
    return MIN(limit.rlim_max, wanted);
}

static void add_limits(const struct sandbox *sandbox, struct sandbox_access access, struct arguments *out)
{
    /* The soft limit of time comes first, because its signal shows why the program ended. */
    unsigned long long seconds = at_most(RLIMIT_CPU, CPU_SECONDS + 1);
    rlim_t file_bytes = access.writable != nullptr ? FILE_BYTES : 0;

    arguments_add(out, LIST_OF("prlimit", "--core=0", STRING_OF("--cpu=%llu:%llu", seconds - 1, seconds)));
    arguments_add(out, LIST_OF(STRING_OF("--as=%llu", at_most(RLIMIT_AS, MEMORY_BYTES))));
    arguments_add(out, LIST_OF(STRING_OF("--nofile=%llu", at_most(RLIMIT_NOFILE, OPEN_FILES))));
    arguments_add(out, LIST_OF(STRING_OF("--fsize=%llu", at_most(RLIMIT_FSIZE, file_bytes))));
    if (!sandbox->is_off) { /* outside the sandbox, this limit would count all processes of the user */
        arguments_add(out, LIST_OF(STRING_OF("--nproc=%llu", at_most(RLIMIT_NPROC, PROCESSES_MAX))));
    }
}

static void add_system_folders(const struct sandbox *sandbox, struct arguments *out)
{
    glob_t settings = {};

    arguments_add(out, LIST_OF("--ro-bind", "/usr", "/usr", "--dev", "/dev"));
    arguments_add(out, LIST_OF("--symlink", "usr/bin", "/bin", "--symlink", "usr/lib", "/lib"));
    arguments_add(out, LIST_OF("--symlink", "usr/lib64", "/lib64"));
    if (sandbox->has_proc) {
        arguments_add(out, LIST_OF("--proc", "/proc"));
    }
    glob("/etc/{alternatives,ld.so.cache,java*}", GLOB_BRACE, nullptr, &settings);
    for (size_t i = 0; i < settings.gl_pathc; i++) {
        arguments_add(out, LIST_OF("--ro-bind", settings.gl_pathv[i], settings.gl_pathv[i]));
    }
    globfree(&settings);
    for (size_t i = 0; i < sandbox->toolchains.count; i++) {
        arguments_add(out, LIST_OF("--ro-bind", sandbox->toolchains.items[i], sandbox->toolchains.items[i]));
    }
    for (size_t i = 0; i < sandbox->hidden.count; i++) {
        const char *path = sandbox->hidden.items[i];
        if (path_is_folder(path)) {
            arguments_add(out, LIST_OF("--tmpfs", path, "--remount-ro", path));
        } else {
            arguments_add(out, LIST_OF("--ro-bind", "/dev/null", path));
        }
    }
}

static void add_bubblewrap(const struct sandbox *sandbox, struct sandbox_access access, struct arguments *out)
{
    /* The program can read the variables of bubblewrap's own process in /proc, so that gets none either. */
    arguments_add(out, LIST_OF("env", "-i", STRING_OF("PATH=%s", config_text("PATH", SANDBOX_PATH))));
    arguments_add(out, LIST_OF("bwrap", "--unshare-all", "--die-with-parent", "--new-session"));
    arguments_add(out, LIST_OF("--cap-drop", "ALL", "--clearenv", "--setenv", "LANG", "C.UTF-8"));
    arguments_add(out, LIST_OF("--setenv", "PATH", SANDBOX_PATH));
    if (access.is_first_process) {
        arguments_add(out, LIST_OF("--as-pid-1"));
    }
    add_system_folders(sandbox, out);
    for (const char *const *folder = access.readable; folder != nullptr && *folder != nullptr; folder++) {
        arguments_add(out, LIST_OF("--ro-bind", *folder, *folder));
    }
    if (access.writable != nullptr) {
        arguments_add(out, LIST_OF("--bind", access.writable, access.writable));
    }
    arguments_add(out, LIST_OF("--remount-ro", "/"));
}

void sandbox_add_prefix(const struct sandbox *sandbox, struct sandbox_access access, struct arguments *out)
{
    if (access.input != nullptr) {
        arguments_add(out, LIST_OF("sh", "-c", "exec \"$@\" <\"$0\"", access.input));
    }
    if (!sandbox->is_off) {
        add_bubblewrap(sandbox, access, out);
    } else if (sandbox->as_other_user) {
        arguments_add(out, LIST_OF(OTHER_USER));
    }
    add_limits(sandbox, access, out);
    arguments_add(out, LIST_OF("env", "PYTHONHASHSEED=0", "PYTHONUTF8=1", "MALLOC_ARENA_MAX=1", "TMPDIR=."));
}

int sandbox_run(const struct sandbox *sandbox, struct sandbox_access access, struct subprocess program)
{
    struct arguments all = {};

    sandbox_add_prefix(sandbox, access, &all);
    arguments_add(&all, program.arguments);
    program.arguments = all.items;
    int status = subprocess_run(&program);
    arguments_free(&all);
    return status;
}

/* If this file of a toolchain lies in /opt/NAME, the sandbox shows that folder, and no other of /opt. */
static void add_toolchain(struct sandbox *sandbox, const char *file)
{
    char folder[PATH_MAX];

    if (realpath(file, folder) != nullptr && path_is_below(folder, "/opt")) {
        *strchrnul(folder + strlen("/opt/"), '/') = '\0';
        arguments_add(&sandbox->toolchains, LIST_OF(folder));
    }
}

/* A version that is newer than the system's often lies in /opt, with a link in /usr/local/bin. `cc` may be a
 * script there, so the compiler itself names one of its files. */
static void find_toolchains(struct sandbox *sandbox)
{
    struct buffer answer = {};

    for (const char *const *name = LIST_OF("cc", "java", "javac", "node", "python3"); *name != nullptr;
         name++) {
        add_toolchain(sandbox, PATH_OF("/usr/local/bin/%s", *name));
    }
    if (subprocess_run(&(struct subprocess){LIST_OF("/usr/local/bin/cc", "-print-libgcc-file-name"),
                                            .output = STREAM_CAPTURED, .errors = STREAM_DISCARDED,
                                            .captured = &answer}) == 0) {
        struct text file = text_trim(buffer_text(&answer));
        add_toolchain(sandbox, PATH_OF("%.*s", (int)file.length, file.bytes));
    }
    buffer_free(&answer);
}

static bool is_shown(const struct sandbox *sandbox, const char *path)
{
    for (size_t i = 0; i < sandbox->toolchains.count; i++) {
        const char *folder = sandbox->toolchains.items[i];
        if (path_is_below(path, folder) || strcmp(path, folder) == 0) {
            return true;
        }
    }
    return path_is_below(path, "/usr");
}

static bool is_hidden_already(const char *const *secrets, const char *const *secret)
{
    for (const char *const *other = secrets; *other != nullptr; other++) {
        if (path_is_below(*secret, *other) || (other < secret && strcmp(*other, *secret) == 0)) {
            return true;
        }
    }
    return false;
}

int sandbox_open(struct sandbox *sandbox, bool is_off, const char *const *secrets, struct error *error)
{
    struct subprocess as_other_user = {LIST_OF(OTHER_USER, "true"), .errors = STREAM_DISCARDED};
    struct subprocess probe = {LIST_OF("true"), .errors = STREAM_DISCARDED};

    *sandbox = (struct sandbox){.is_off = is_off, .has_proc = true};
    sandbox->as_other_user = is_off && geteuid() == 0 && subprocess_run(&as_other_user) == 0;
    find_toolchains(sandbox);
    for (const char *const *secret = secrets; *secret != nullptr; secret++) {
        if (is_shown(sandbox, *secret) && !is_hidden_already(secrets, secret)) {
            arguments_add(&sandbox->hidden, LIST_OF(*secret));
        }
    }
    if (sandbox_run(sandbox, (struct sandbox_access){}, probe) == 0) {
        return 0;
    }
    sandbox->has_proc = false;
    if (sandbox_run(sandbox, (struct sandbox_access){}, probe) == 0) {
        return 0;
    }
    if (is_off) {
        return error_set(
            error, ERROR_PROCESS,
            "prlimit is missing (apt install util-linux), or this system does not let it set limits");
    }
    if (config_text("ORDEM_IMAGE", nullptr) != nullptr) {
        return error_set(
            error, ERROR_PROCESS,
            "no sandbox in this container: use docker compose run --rm grade. If that fails too, "
            "this system forbids user namespaces (see course/docs/grading.md)");
    }
    return error_set(
        error, ERROR_PROCESS,
        "no sandbox: bubblewrap is missing (apt install bubblewrap), or this system forbids user "
        "namespaces (see course/docs/grading.md). --unsafe runs submissions without a sandbox");
}

void sandbox_close(struct sandbox *sandbox)
{
    arguments_free(&sandbox->toolchains);
    arguments_free(&sandbox->hidden);
}

#include "course/engine/program/java.h"

#include "course/engine/base/relative_path.h"
#include "course/engine/exercise/installation.h"
#include "course/engine/system/platform.h"
#include "course/engine/system/system.h"
#include "lab/base/subprocess.h"

#include <stdlib.h>

#define JAVA_VERSION_MIN 17

/* On Windows and macOS, Java takes these from the system's settings, and not from LC_ALL and TZ. */
#define JAVA_SAME_EVERYWHERE(prefix)                                                                         \
    prefix "-Dfile.encoding=UTF-8", prefix "-Dstdout.encoding=UTF-8", prefix "-Dstderr.encoding=UTF-8",      \
        prefix "-Duser.language=en", prefix "-Duser.country=", prefix "-Duser.timezone=UTC"

/* A virtual machine that starts fast, and reserves little memory: a sandbox may limit the address space. */
#define JAVA_FLAGS(prefix)                                                                                   \
    prefix "-XX:+UseSerialGC", prefix "-XX:TieredStopAtLevel=1", prefix "-XX:-UsePerfData",                  \
        prefix "-Xms16m", prefix "-Xmx128m", prefix "-XX:CompressedClassSpaceSize=32m",                      \
        prefix "-XX:ReservedCodeCacheSize=32m", JAVA_SAME_EVERYWHERE(prefix)

/* Gives all plain objects and enums one hash code, so that a HashSet of them has the same order each time. */
#define JAVA_REPEATABLE_HASHES "-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=2"

/* The library reads the fields of these packages' objects, to return to an earlier state of a node. */
#define JAVA_OPEN(package) "--add-opens=java.base/" package "=ALL-UNNAMED"
#define JAVA_OPEN_PACKAGES                                                                                   \
    JAVA_OPEN("java.util"), JAVA_OPEN("java.util.concurrent"), JAVA_OPEN("java.util.concurrent.atomic"),     \
        JAVA_OPEN("java.util.concurrent.locks")

/* By default, the first "+" between strings costs each start of Java 30 ms. */
void java_add_compiler(struct arguments *words, const char *classes)
{
    arguments_add(words, LIST_OF("javac", JAVA_FLAGS("-J"), "-encoding", "UTF-8", "-g", "-proc:none",
                                 "-XDstringConcat=inline", "-nowarn", "-Xmaxerrs", "5", "-d", classes));
}

void java_add_machine(struct arguments *words)
{
    arguments_add(words, LIST_OF("java", JAVA_FLAGS(""), JAVA_REPEATABLE_HASHES, JAVA_OPEN_PACKAGES));
}

/* Java on Windows reads its arguments in the system's code page, which lacks many letters. A relative path
 * leaves out the user's name and the other folders above the handout. */
const char *java_path(const char *folder, const char *path)
{
    return PLATFORM_IS_WINDOWS ? relative_path(folder, path) : path;
}

/* Returns 17 for "javac 17.0.2", 1 for "javac 1.8.0", and 0 if javac fails. */
static int64_t find_java_version(void)
{
    struct buffer output = {};
    int64_t version = 0;
    int status =
        subprocess_run(&(struct subprocess){.arguments = LIST_OF("javac", JAVA_FLAGS("-J"), "-version"),
                                            .output = STREAM_CAPTURED,
                                            .errors = STREAM_CAPTURED,
                                            .captured = &output});
    const char *line = strstr(buffer_string(&output), "javac ");

    if (status == 0 && line != nullptr) {
        version = strtol(line + strlen("javac "), nullptr, 10);
    }
    buffer_free(&output);
    return version;
}

/* macOS has a javac that only says that Java is missing. */
void java_explain_failure(struct fatal_error *fatal_error)
{
    int64_t version = find_java_version();
    bool is_placeholder = version == 0 && PLATFORM_IS_MACOS;

    if (is_placeholder || (version > 0 && version < JAVA_VERSION_MIN)) {
        fatal_error_free(fatal_error);
        struct error *error = fatal_error_blame(fatal_error, BLAME_MACHINE);
        error_set(error, ERROR_PROCESS, "a solution in Java needs a JDK of version %d or newer",
                  JAVA_VERSION_MIN);
        installation_advise(error, PLATFORM_INSTALL_JAVA);
    }
}

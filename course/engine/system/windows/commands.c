#include "course/engine/system/windows/commands.h"

#include "course/engine/system/system.h"

#include <stdlib.h>
#include <windows.h>

#define PYTHON_TEST "import sys; sys.exit(sys.version_info < (3, 9))"

static bool find_file(const char *name, char path[PATH_MAX])
{
    const char *with_ending = PATH_OF("%s.exe", name);
    const char *file = system_is_file(with_ending) ? with_ending : name;

    return system_is_file(file) && system_resolve(file, path);
}

/* Finds the first NAME.exe in the folders of PATH that `is_usable` accepts. That function may be nullptr. */
static bool find_in_path(const char *name, bool (*is_usable)(const char *), char path[PATH_MAX])
{
    const char *ending = strchr(name, '.') == nullptr ? ".exe" : "";

    for (struct text rest = text_of(getenv("PATH")); rest.length > 0;) {
        struct text folder = text_take(&rest, ';');
        if (text_skip(&folder, "\"")) {
            folder = text_take(&folder, '"');
        }
        const char *file = PATH_OF("%.*s/%s%s", (int)folder.length, folder.bytes, name, ending);
        if (folder.length > 0 && find_file(file, path) && (is_usable == nullptr || is_usable(path))) {
            return true;
        }
    }
    return false;
}

/* ---- Python ---- */

/* Windows comes with a python.exe and a python3.exe that only point to the Microsoft Store. They are in the
 * same folder as the Store's real Python, so only a run tells them apart. */
static bool is_real_python(const char *path)
{
    struct subprocess test = {.arguments = LIST_OF(path, "-S", "-c", PYTHON_TEST),
                              .output = STREAM_DISCARDED,
                              .errors = STREAM_DISCARDED};

    return subprocess_run(&test) == 0;
}

/* By default, the installer of python.org puts only its launcher, py.exe, into PATH. */
static bool find_python(char path[PATH_MAX])
{
    static SRWLOCK lock = SRWLOCK_INIT;
    static char found[PATH_MAX];

    AcquireSRWLockExclusive(&lock);
    bool is_found = found[0] != '\0' || find_in_path("python", is_real_python, found) ||
                    find_in_path("python3", is_real_python, found) ||
                    find_in_path("py", is_real_python, found);
    if (is_found) {
        path_format(path, "%s", found);
    } else {
        found[0] = '\0';
    }
    ReleaseSRWLockExclusive(&lock);
    return is_found;
}

/* ---- Java ---- */

/* A program that the lab starts may look for Java, too. */
static void put_first_in_path(const char *folder)
{
    const char *others = getenv("PATH");
    struct buffer path = {};

    buffer_add_format(&path, "%s;%s", folder, others != nullptr ? others : "");
    system_set_variable("PATH", buffer_string(&path));
    buffer_free(&path);
}

/* The first java.exe in PATH is often an old runtime for another program. So both come from one JDK. Only the
 * first call can change PATH, and it comes before any worker starts. */
static bool find_in_jdk(const char *name, char path[PATH_MAX])
{
    const char *home = getenv("JAVA_HOME");
    char javac[PATH_MAX];
    char first[PATH_MAX];

    bool has_jdk = find_in_path("javac", nullptr, javac) ||
                   (home != nullptr && find_file(PATH_OF("%s/bin/javac", home), javac));
    if (!has_jdk || !find_file(PATH_OF("%s/%s", FOLDER_OF(javac), name), path)) {
        return false;
    }
    if (!find_in_path(name, nullptr, first) || strcmp(first, path) != 0) {
        put_first_in_path(FOLDER_OF(path));
    }
    return true;
}

/* ---- any command ---- */

bool command_find(const char *name, const char *folder, char path[PATH_MAX])
{
    if (strchr(name, '/') != nullptr) {
        bool is_absolute = name[0] == '/' || name[1] == ':';
        return find_file(is_absolute || folder == nullptr ? name : PATH_OF("%s/%s", folder, name), path);
    }
    if (strcmp(name, "python3") == 0) {
        return find_python(path);
    }
    if (text_is_one_of(text_of(name), "java javac")) {
        return find_in_jdk(name, path);
    }
    return find_in_path(name, nullptr, path);
}

bool system_has_command(const char *name)
{
    char path[PATH_MAX];

    return command_find(name, nullptr, path);
}

bool system_is_program(const char *path)
{
    return system_is_file(path) && text_is_caseless(text_of(strrchr(path, '.')), ".exe");
}

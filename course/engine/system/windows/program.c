/* program_start, and the questions of system.h about this program, on Windows. */
#include "common/system/program.h"

#include "common/base/words.h"
#include "course/engine/base/terminal.h"
#include "course/engine/system/system.h"

#include <fcntl.h>
#include <io.h>
#include <stdlib.h>
#include <windows.h>

#define STREAM_BUFFER (64 * 1024)

/* The shells of Windows pass *.java on as it is. This variable makes the C library expand it. */
int _dowildcard = -1;

/* ---- the console ---- */

static UINT shells_code_page;

/* The code page belongs to the console, so the shell would keep the lab's. */
static BOOL WINAPI restore_code_page(DWORD)
{
    SetConsoleOutputCP(shells_code_page);
    return FALSE; /* Ctrl-C then ends the process */
}

/* After a double click, the lab has a console of its own, which closes when the lab ends. */
static bool is_double_clicked(void)
{
    DWORD processes[2];
    DWORD mode;

    return __argc == 1 && GetConsoleMode(GetStdHandle(STD_INPUT_HANDLE), &mode) &&
           GetConsoleProcessList(processes, COUNT_OF(processes)) == 1;
}

static void leave_console(void)
{
    fflush(stderr);
    if (is_double_clicked()) {
        printf("\n%s\n", _("The lab is a program for a terminal: see README.md. Press Enter to close."));
        fflush(stdout);
        getchar();
    }
    fflush(stdout);
    restore_code_page(CTRL_CLOSE_EVENT);
}

/* In text mode, the C library may convert the bytes for the console as if they were Latin-1. Without a
 * buffer, printf would write the bytes of one character separately. */
static void pass_utf8(FILE *stream)
{
    _setmode(_fileno(stream), _O_BINARY);
    setvbuf(stream, nullptr, _IOFBF, STREAM_BUFFER);
}

/* The old console has no fallback for a character that its font lacks. Windows Terminal and the terminals of
 * editors have one, and announce themselves with a variable. */
static bool is_old_console(void)
{
    DWORD mode;

    return GetConsoleMode(GetStdHandle(STD_OUTPUT_HANDLE), &mode) && getenv("WT_SESSION") == nullptr &&
           getenv("TERM_PROGRAM") == nullptr;
}

void program_start(void)
{
    if (is_old_console() && getenv(TERMINAL_MARKS_VARIABLE) == nullptr) {
        system_set_variable(TERMINAL_MARKS_VARIABLE, "plain");
    }
    shells_code_page = GetConsoleOutputCP();
    SetConsoleCtrlHandler(restore_code_page, TRUE);
    SetConsoleOutputCP(CP_UTF8);
    pass_utf8(stdout);
    pass_utf8(stderr);
    atexit(leave_console);
    words_open();
}

/* ---- this program ---- */

/* PowerShell passes the whole path, whatever the user has typed. A command with a path in quotes would need
 * other words there than in cmd. */
const char *system_program_name(void)
{
    static char name[PATH_MAX];
    char path[PATH_MAX];
    char here[PATH_MAX];

    if (!system_program_path(path) || !system_resolve(".", here)) {
        return __argv[0];
    }
    bool is_here = _stricmp(FOLDER_OF(path), here) == 0;
    return is_here ? path_format(name, ".\\%s", path_name(path)) : __argv[0];
}

bool system_program_path(char path[PATH_MAX])
{
    char native[PATH_MAX];
    DWORD length = GetModuleFileNameA(nullptr, native, sizeof native);

    return length > 0 && length < sizeof native && system_resolve(native, path);
}

/* Windows ends the program's job together with this process. */
int system_hand_over(const struct subprocess *subprocess)
{
    return subprocess_run(subprocess);
}

void system_set_variable(const char *name, const char *value)
{
    _putenv_s(name, value);
}

/* No child of the lab ends by a signal here: a crash is an exit status. */
const char *system_signal_name(int)
{
    return "?";
}

/* The compiler reads this file before each source of lab.exe. */
#ifndef ORDEM_WINDOWS_PRELUDE_H
#define ORDEM_WINDOWS_PRELUDE_H

#define __USE_MINGW_ANSI_STDIO 1 /* the system's printf knows no %zu */
#define WIN32_LEAN_AND_MEAN

#include <limits.h>

/* mingw-w64 allows 260 bytes. UTF-8 needs more, and PATH_OF also formats a list of two paths. */
#undef PATH_MAX
#define PATH_MAX 4096

#endif

/* The languages of solutions, and the programs that each needs. */
#ifndef ORDEM_ENGINE_LANGUAGE_H
#define ORDEM_ENGINE_LANGUAGE_H

#include "course/engine/base/fatal_error.h"

/* A solution in an unknown language is one executable file that speaks the protocol itself. */
enum language { LANGUAGE_PYTHON, LANGUAGE_JAVA, LANGUAGE_JAVASCRIPT, LANGUAGE_C, LANGUAGE_UNKNOWN };

/* By the ending of a file's name. A header is C, and letter case does not matter. */
enum language language_of(const char *path);

/* Changes "mutex.PY" to "mutex.py", which compilers need. Returns `path`. */
char *language_lower_ending(char *path);

/* "Java"; and "java", its folder in exercises/lib. */
const char *language_title(enum language language);
const char *language_folder(enum language language);

/* The programs that the language needs, such as javac and java. The list ends with nullptr. */
const char *const *language_programs(enum language language);

/* Returns false, after a fatal error with advice, if this machine lacks a program that the language needs. */
bool language_is_installed(enum language language, struct fatal_error *fatal_error);

#endif

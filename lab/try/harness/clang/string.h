/* Clang reads this file where a student's program includes <string.h> (steps.sh).
 *
 * With GCC, _FORTIFY_SOURCE stops a string that overflows a member of a struct. Before glibc 2.40, Clang
 * would see only the size of the whole struct, because it measures the target inside an inline function. */
#include_next <string.h>

#if __USE_FORTIFY_LEVEL > 1 && !__GLIBC_PREREQ(2, 40)
#define strcpy(to, from)          __builtin___strcpy_chk(to, from, __glibc_objsize(to))
#define stpcpy(to, from)          __builtin___stpcpy_chk(to, from, __glibc_objsize(to))
#define strcat(to, from)          __builtin___strcat_chk(to, from, __glibc_objsize(to))
#define strncpy(to, from, length) __builtin___strncpy_chk(to, from, length, __glibc_objsize(to))
#define strncat(to, from, length) __builtin___strncat_chk(to, from, length, __glibc_objsize(to))
#endif

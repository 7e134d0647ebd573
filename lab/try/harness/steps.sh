# The steps that the scripts `compile` share. A script sets `top` and `program`, and then reads this file.
#
# The libraries and flags.sh are in build/, or installed by tools/install.mk. make writes flags.sh (flags.mk):
#
#     c_standard                    23, or 11 in a handout
#     with_headers COMMAND...       runs a compiler, and adds the folders of the libraries' headers
#     with_libraries COMMAND...     runs a linker, and adds the folders of the libraries
#     choose_short MODEL            sets short_files (in common/short) and short_libraries
#
# Exit status 127: there is no compiler for that standard. 126: the headers of a library are missing.
. "$top/build/include/flags.sh"
c_standard=${RULE_C_STANDARD:-$c_standard} # `lab grade` also tries the standard of a handout

# cc comes first, if it knows the standard: a verdict must not change with `make CC=clang`, and a package comes from
# another machine.
knows_standard() { "$@" -std=c$c_standard -E -x c /dev/null >/dev/null 2>&1; }
if knows_standard cc; then
    cc=cc
elif knows_standard $compiler_of_make; then
    cc=$compiler_of_make
else
    exit 127
fi

# Nor may it change with the processor (as_on_x86 in common/build.mk). Only x86 stops a program at an integer division
# by zero. Elsewhere the compiler adds a check, which calls crash_report.c.
cc="$cc -fsigned-char -ffp-contract=off"
case $(uname -m) in
x86_64 | i?86) ;;
*) cc="$cc -fsanitize=integer-divide-by-zero" ;;
esac

work=$(mktemp -d "$program.XXXXXX")
trap 'rm -rf "$work"' EXIT

# With these names, the linker needs no package for developers.
lab_libraries='-l:libcjson.so.1 -l:libz.so.1 -l:libpcre2-8.so.0'

# with_checks KIND COMMAND... runs a compiler with the checks of a student's file, which are the same for GCC and
# Clang. The program calls our own functions, and needs no sanitizer library.
#
#     indexes     crash_report.c stops a wrong index
#     accesses    the simulated heap also sees each access to memory
with_checks() {
    kind_of_checks=$1
    shift
    if $cc --version | grep -q clang; then
        set -- "$@" -fsanitize=array-bounds -fno-finite-loops -isystem "$top/lab/try/harness/clang"
        as_calls='-mllvm -asan-instrumentation-with-call-threshold=0 -mllvm -asan-stack=0 -mllvm -asan-globals=0'
    else
        set -- "$@" -fsanitize=bounds
        as_calls=
    fi
    [ "$kind_of_checks" = indexes ] || set -- "$@" -fsanitize=kernel-address $as_calls
    # Each compiler has its own guess about an array at the end of a struct. A handout's may lack this option.
    ! knows_standard $cc -fstrict-flex-arrays=1 || set -- "$@" -fstrict-flex-arrays=1
    "$@"
}

# Prints any text as a string of C, with each byte in octal.
c_string() {
    printf '"%s"' "$(printf %s "$1" | od -An -v -to1 | tr ' ' '\\' | tr -d '\n')"
}

# Writes $work/name.c, which tells crash_report.c the name of the student's file.
write_name() {
    printf 'const char crash_report_file[] = %s;\n' "$(c_string "$1")" >"$work/name.c"
}

# Compiles a file of a short program. _GNU_SOURCE is as in `make short`. With DWARF 5, addr2line misses included files.
compile_short() {
    with_headers $cc -std=gnu$c_standard -I "$top" -D_GNU_SOURCE= -gdwarf-4 -c "$@" || fail_short
}
short_warnings='-Wall -Wextra -Wno-missing-field-initializers -Wno-unused-function -Wno-unused-result
    -Werror=implicit-function-declaration'

# A repair may use SQLite, as the full programs do.
link_short() {
    link_program -Wl,--as-needed "$@" -l:libsqlite3.so.0 || fail_short
}

# An installed lab may lack the headers. Otherwise the mistake is the student's.
fail_short() {
    printf '#include <%s>\n' uv.h cjson/cJSON.h amqp.h zmq.h msgpack.h | with_headers $cc -E - >/dev/null 2>&1 || exit 126
    exit 1
}

# Another lab may be running the old program, so the new one gets its name last. It needs no sanitizer library.
link_program() {
    with_libraries $cc -fno-sanitize=all -o "$work/program" "$@" -lm && mv "$work/program" "$program"
}

#!/bin/sh
# Compiles a student's rule, which may use the names of an earlier release. `make`, `lab try` and `lab live` use it.
#
#     sh compile.sh RULES_FOLDER FILE OBJECT COMPILER [OPTION...]
set -eu
here=${0%/*}
rules=$1 file=$2 object=$3
shift 3
set -- "$@" -c -o "$object"

case $rules in
paxos*)
    exec "$@" -include "$here/../../paxos/rules/kept.h" "$file"
    ;;
parte5*)
    # With these two errors, an old function or struct cannot pass with only a warning.
    if warnings=$("$@" -Werror=implicit-function-declaration -Werror=incompatible-pointer-types "$file" 2>&1); then
        [ -z "$warnings" ] || printf '%s\n' "$warnings" >&2
        exit 0
    fi
    copy=${object%.o}.new.c
    set -- "$@" -iquote "$(dirname "$file")"
    sh "$here/chat_names.sh" "$file" "$copy" "$@"
    exec "$@" "$copy"
    ;;
*)
    exec "$@" "$file"
    ;;
esac

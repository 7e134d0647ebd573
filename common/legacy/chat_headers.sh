#!/bin/sh
# A scene has a copy of all rules, with their headers. If those are the chat's up to 1.10, today's take their place.
#
#     sh chat_headers.sh RULES_FOLDER COPY_OF_THE_FOLDER
set -eu
if grep -qs 'struct notice {' "$2/coordination.h"; then
    cp "$1"/*.h "$2"
fi

#!/bin/sh
# Provides the paths at which earlier versions kept scenes, examples, rules and solutions.
#
#   sh old_paths.sh                   as links in this clone; `make lab` and the service `lab` call this
#   sh old_paths.sh --copy FOLDER     as copies in an installation, because dpkg never replaces a folder by a link
#
# The links are not in Git, because Git for Windows would check each out as a text file.
set -eu

if [ "${1:-}" = --copy ]; then
    create='cp -r'
    cd "$2"
else
    create='ln -sr'
    cd "$(dirname "$0")/../.."
fi

# provide FILE OLD_PATH. After an upgrade, an old folder remains if it holds a user's files or __pycache__.
provide() {
    if [ -L "$2" ] && [ ! -e "$2" ]; then
        rm "$2" # its file has moved again, or was deleted with the course
    fi
    if [ ! -e "$1" ] || [ -L "$2" ]; then
        return
    fi
    if [ -d "$2" ]; then
        for file in "$1"/*; do
            provide "$file" "$2/${file##*/}"
        done
    elif [ ! -e "$2" ]; then
        mkdir -p "${2%/*}"
        $create -T "$1" "$2"
    fi
}

# Up to 1.12.0.
provide common/legacy/renames.sed parte5-chat/rules/renames.sed

# Up to 1.5.0.
for scene in course/scenes/*.scene; do
    provide "$scene" "${scene#course/}"
done
find scenes -maxdepth 1 -xtype l -delete 2>/dev/null || :
provide course/scenes/programs scenes/programs
provide course/examples examples/real
provide course/tests/exercises tests/exercises

# Up to 1.3.0.
old=docs
provide scenes $old/scenes
provide examples/languages $old/languages
provide course/examples $old/real
for name in causal-order total-order election mutual-exclusion paxos-acceptor paxos-proposer; do
    provide exercises/$name/rule $old/exercises/$name
done

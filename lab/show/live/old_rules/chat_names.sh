#!/bin/sh
# Gives today's names to a chat's rule of a version up to 1.10. migrate.sh uses it.
#
#     sh chat_names.sh FILE COMPILER [OPTION...]
#
# The compiler says to which struct each member belongs, so the student's variables and structs keep their names.
set -eu
export LC_ALL=C
file=$1
shift

edit() { sed -E -i "$1" "$file"; }

# ---- types, constants and functions ----

edit '1b
    s/\breplication_note(_type)?\b/replication_message\1/g
    s/\b(struct|enum)\s+notice(_type)?\b/\1 coordination_message\2/g
    s/\bNOTE_(ASK|ANSWER|FETCH|CHANGES|ACK|REFUSE|PING)\b/MESSAGE_\1/g
    s/\bNOTICE_(LIST|ELECTION|ELECTION_OK|COORDINATOR|DEPOSED|LOCK)\b/MESSAGE_\1/g
    s/\bCHANGE_REIGN\b/CHANGE_IN_SYNC_SET/g
    s/\bROLE_TAKING_OVER\b/ROLE_CANDIDATE/g
    s/\bVOLUME\b/NO_SERVER/g
    s/\breplication_begin_reign\b/replication_become_primary/g
    s/\buses_volume\s*(\([^()]*\))/(\1->options.names == NULL)/g
    /REPLICATION_(CUT|PROMISE|DEPOSED)/ s/replication_message(\s*\*\s*\w+\s*=\s*)&(.*)->note\b/replication_action\1\2/'

# ---- members ----

of_primary='members|set_seq|answered_seq|idle|witnessed'
of_candidate='answered|vouching|source|waited_ms|waits_for|gives_up'
of_backup='primary|is_prefix|fetching_ms'
others='reign_seq|in_sync_until_ms|agreed|disputed|never_drops|note|notice|fence|reign|seq|last_epoch'
of_message='changes|after_seq|after_epoch|whole|committed|counted|ack_ms'

# An expression such as out->items[i].message or f(x), with the operator that follows it. It has four groups.
owner='((\w+|\([^()]*\))(->\w+|\.\w+|\[[^][]*\]|\([^()]*\))*(->|\.))'

# Here a member is written as STRUCT@MEMBER.
members="
    s/\b(replication_action@note|coordination@notice)\b/message/g
    s/\block@fence\b/epoch/g
    s/\bchat@reign\b/last_set/g
    s/\breplication@($of_primary)\b/as_primary.\1/g
    s/\breplication@($of_candidate)\b/as_candidate.\1/g
    s/\breplication@($of_backup)\b/as_backup.\1/g
    s/\breplication@reign_seq\b/as_primary.first_seq/g
    s/\breplication@in_sync_until_ms\b/as_backup.reads_until_ms/g
    s/\breplication@(agreed|disputed)\b/search.\1/g
    s/\breplication_action@changes\b/set_aside/g
    s/\breplication_message@changes\.(list|after_|from_start)/changes.\1/g
    s/\breplication_message@changes\b/changes.list/g
    s/\breplication_message@(after_seq|after_epoch)\b/changes.\1/g
    s/\breplication_message@whole\b/changes.from_start/g
    s/${owner}replication_options@never_drops\b/false/g"

# These members have one place or another, by the type of the message or action.
by_type='#define BY_TYPE(first, wanted, then, otherwise, name) (*__extension__({ struct name *it_ = (struct name *)&(first);'
by_type="$by_type it_->type == wanted ? &it_->then : &it_->otherwise; }))"
action="${owner}replication_action@note" message="${owner}replication_message@"
members="
    s/$action\.(epoch|seq)(__use[0-9]+)?\b/BY_TYPE(\1type, REPLICATION_SEND, message.\5, \5, replication_action)/g
    s/$action\.changes__use[0-9]+/BY_TYPE(\1type, REPLICATION_CUT, set_aside, message.changes.list, replication_action)/g
    s/${message}committed\b/BY_TYPE(\1type, MESSAGE_ANSWER, answer.committed, ping.committed, replication_message)/g
    s/${message}counted\b/BY_TYPE(\1type, MESSAGE_ANSWER, answer.vouches, ping.gets_changes, replication_message)/g
    s/${message}ack_ms\b/BY_TYPE(\1type, MESSAGE_ACK, ack.sent_ms, ping.in_sync_at_ms, replication_message)/g
    $members"

# Each use of such a name gets a number, as in x->note__use7. The compiler then names the struct that lacks it.
edit "1b; s/(\.|->)(\s*)($of_primary|$of_candidate|$of_backup|$of_message|$others)\b/\1\2\3__use@/g"
edit '/^\s*#\s*include/ s/__use@//g'
numbered=$(awk '{ while (sub(/__use@/, "__use" (count + 1))) count++; print }' "$file")
printf '%s\n' "$by_type" "$numbered" >"$file"

# Turns the errors of GCC or Clang into commands of sed, such as s/note__use7/replication_action@note/.
find_structs() {
    "$@" -fsyntax-only -fdiagnostics-color=never -w "$file" 2>&1 | sed -E -n "/error: /!d
        s/.*struct (\w+)'[^']*'((\w+)__use[0-9]+)'.*/s|\\\\b\2\\\\b|\1@\3|/p; t
        s/.*'((\w+)__use[0-9]+)'.*struct (\w+)'.*/s|\\\\b\1\\\\b|\3@\2|/p; t
        s/.*'((\w+)__use[0-9]+)'.*/s|\\\\b\1\\\\b|\2|/p"
}

# In a->b.c, the compiler reaches c only after b has been renamed.
is_takeover=false
earlier=
while found=$(find_structs "$@") && [ -n "$found" ] && [ "$found" != "$earlier" ]; do
    earlier=$found
    case $found in *replication_member@seq* | *replication_member@last_epoch*) is_takeover=true ;; esac
    edit "$found
        $members
        s/(\.|->)(\s*)\w+@/\1\2/g"
done
edit 's/__use[0-9]+\b//g'

# A takeover kept the ends of the peers' logs in the primary's table.
if $is_takeover; then
    edit 's/\breplication_member\b/log_end/g; s/\bas_primary\.members\b/as_candidate.logs/g'
fi

#!/bin/sh
# Gives today's names to a rule that a user edited and saved in a scene. A saved scene is stored data, so a change that
# renames or removes something that the rules use needs a migration here.
#
#     sh migrate.sh FILE PLACE COPIES VERSION COMPILER [OPTION...]
#
# It edits FILE. PLACE is that rule's path in the sources, and COPIES is the scene's folder of rules. VERSION is
# that of the lab that saved the scene, and is empty up to 2.0.0.
set -eu
export LC_ALL=C
file=$1 place=$2 copies=$3 version=$4
shift 4

edit() { sed -E -i "$1" "$file"; }

# True if the scene is of this version, or of an earlier one.
is_up_to() { printf '%s\n' "${version:-0}" "$1" | sort -C -V; }

if is_up_to 2.0.0; then
    # Up to 1.5.0, these headers were directly in common/.
    for header in common/base/*.h common/json/*.h common/log/*.h common/system/*.h; do
        echo "s,\"common/${header##*/}\",\"$header\","
    done | sed -i -f - "$file"

    # Up to 1.16.0, log_text had a second name for ids.
    edit 's/\blog_id\b/log_text/g'

    # Up to 1.16.0, leader_record_state got no ids. Without them, a leader always keeps a copy of its log.
    edit 's/\b(leader_record_state\(struct node \*\w+)\)/\1, const struct recent *earlier)/
        s/\b(leader_record_state\(\w+)\)/\1, \&(struct recent){0})/'

    # Up to 2.0.0, these functions of Parte 4 were in leader.c, and a leader's phase was spread over several fields.
    edit 's/\bleader_keeps_log\b/histories_keep_store/g; s/\bleader_record_state\b/histories_record_state/g
        s/\bleader_ignores_newest_epoch\b/histories_ignore_newest_epoch/g'

    # Up to 2.0.0, these functions took or returned a UUID, and not a struct recent_key.
    keyed='\b(recent_put|recent_digest|recent_at|ids_key)\('
    if grep -qE "$keyed" "$file" && ! grep -q recent_key "$file"; then
        edit "s/$keyed/uuid_&/g"
        edit '1i #define uuid_recent_put(table, id, ...) recent_put(table, recent_key_of(id), __VA_ARGS__)
            1i #define uuid_recent_digest(table, id) recent_digest(table, recent_key_of(id))
            1i #define uuid_recent_at(...) uuid_format(recent_at(__VA_ARGS__).bytes)
            1i #define uuid_ids_key(...) uuid_format(ids_key(__VA_ARGS__).bytes)'
    fi

    case $place in
    parte3-sequencer/sequencer_main.c)
        # Up to 1.10.0, the process asked the history itself, and not the sequencer's recovery.
        edit 's/\bhistory_(contradicts|find_unsafe)\((&[^,]*)\.history, [^,]*,/sequencer_recovery_\1(\2,/
            s/\b(sequencer_recovery_find_unsafe\(.*)->message_uuid\)/\1)/'
        ;;
    parte4-leader/leader.c)
        if grep -q has_led "$file"; then
            edit '1s/^/static _Bool has_led; static long long wanted_epoch, empty_epoch;\n/
                s/\b\w+->(has_led|wanted_epoch|empty_epoch)\b/\1/g'
            # This file has its own versions of functions in histories.c, whose other functions stay as weak symbols.
            echo '#include "../node.h"' >"${file%/*}/recovery/histories.c"
        fi
        ;;
    parte4-leader/recovery/group.c)
        # Up to 2.0.0, each note of a starting leader had the last number on its disk.
        edit '1s/^/static long long unconfirmed_seq;\n/; s/\bnote->unconfirmed_seq\b/recovery_last_seq(note)/g
            s/\b(notes|notes_of\(\w+\))->unconfirmed_seq\b/unconfirmed_seq/g'
        ;;
    parte4-leader/recovery/catch_up.c)
        # In 1.12.0, the node had a flag that only this file used.
        edit '1s/^/static _Bool is_state_next;\n/; s/\b\w+->is_state_next\b/is_state_next/g'
        # Up to 2.0.0, the function that replaced the log also made a starting leader listen again.
        grep -q leader_listen_again "$file" || edit 's/\bhistories_record_state\((\w+)/leader_listen_again(\1), &/'
        ;;
    parte4-leader/recovery/update_log.c)
        # Up to 1.16.0, the log did not remember its folder, into which today's update_log_keep writes.
        grep -q 'log->folder' "$file" ||
            edit 's/\bjournal_open\(/text_copy(log->folder, sizeof log->folder, text_of(folder)), &/'
        ;;
    parte4-leader/main.c)
        # Up to 1.16.0, event_clash took no reason.
        edit 's/\bevent_clash\([^,]*, \w+,$/& "rule",/'
        edit 's/\b(\w+)->lead_at_ms = 0;/leader_reconnect(\1);/'
        ;;
    paxos/rules/sessions.c)
        # Up to 1.6.0, the table had no room for digests, so today's functions for them cannot work on it.
        grep -q sessions_get_digest "$file" || cat >>"$file" <<'END'

void sessions_set_digest(struct sessions *sessions, struct session session, uint32_t digest) {}
uint32_t sessions_get_digest(const struct sessions *sessions, struct session session) { return 0; }
END
        ;;
    parte5-chat/rules/berkeley.c)
        # Up to 1.13.0, a correction had the type of a clock. Both types have the same layout.
        edit 's/\b(\w+)->by\[/((struct berkeley_clock *)\1->items)[/g'
        ;;
    parte5-chat/rules/replication*.c)
        # Up to 1.16.0, a group could have peers of an older version, which stored no idle sets.
        edit 's/\b\w+->older_peers\b/(uint64_t){0}/g; s/\b\w+->stores_idle_sets\b/(bool){true}/g'
        edit 's/\.stores_idle_sets = true,//'

        # Up to 2.0.0, the replication had no function for its mode.
        edit 's/\bneeds_last_set\((\w+)\)/(uses_in_sync_sets(\1) || replication_mode(\1) == MODE_CHANGING)/g'
        ;;
    esac

    # Up to 1.10.0, the chat's rules had other names.
    if [ "${place##*.}" = c ] && grep -qs 'struct notice {' "$copies/coordination.h"; then
        sh "${0%/*}/chat_names.sh" "$file" "$@" -c -o /dev/null
    fi
fi

# No later version needs a migration yet. The first one moves this test into an `if`, and adds its own below that.
is_up_to 2.1.0 || exit 0

case $place in
*.h)
    sh "${0%/*}/headers.sh" "$file" "$place"
    ;;
parte3-sequencer/sequencer_main.c)
    # Up to 2.1.0, ids were compared as numbers. The sequencer called for no reports, so it must not wait for them.
    edit 's/#include "(recovery\/)?group\.h"/#define group_continues(...) false/
        s/\b(sequencer_recovery_tick\([^,]*), \w+\)/\1, UINT64_MAX)/'
    ;;
parte3-sequencer/recovery/group.c)
    # Up to 2.1.0, this file had a header.
    edit '/#include "group\.h"/s/.*//; s/^bool group_continues\(/static &/'
    ;;
parte3-sequencer/recovery/catch_up.c)
    # Up to 2.1.0, a node answered no call for reports.
    report='recovery_report(\&node->replica.links.recovery, note, MESSAGE_NO_EPOCH, node->order.next_seq - 1)'
    edit "s/\\bcase NOTE_LEADER:/case NOTE_CALL: $report; break; &/"
    ;;
parte4-leader/recovery/catch_up.c)
    # Up to 2.1.0, that call did not exist.
    edit 's/\bcase NOTE_ECHO:/case NOTE_CALL: break; &/'
    ;;
esac

#!/bin/sh
# Adds to an edited header of an earlier version what today's sources need from it. migrate.sh uses it.
#
#     sh headers.sh FILE PLACE
#
# It edits FILE, and copies each addition from PLACE, which is today's header. No line of FILE changes its number.
set -eu
export LC_ALL=C
file=$1 place=$2

# Appends the prototypes, inline functions, enums and macros of these names. They follow the include guard, hence the pragma.
add_declarations() {
    for name in "$@"; do
        if ! grep -qw "$name" "$file"; then
            printf '\n#pragma once\n' >>"$file"
            sed -nE "/^static inline .*\\b$name\\(/,/^\\}/p
                /^\\w.*\\b$name\\(.*;/p
                /^static /! { /^\\w.*\\b$name\\(.*,\$/,/;/p; }
                /^enum $name \\{/,/^\\};/p
                /^#define $name /p" "$place" >>"$file"
        fi
    done
}

# add_member STRUCT NAME DECLARATION
add_member() {
    end='/^\(\w.*\)\?};/' # an earlier addition stands before the brace
    struct="/^struct $1 {/,$end"
    if ! sed -n "$struct p" "$file" | grep -E "\\b$2[;,[]" >/dev/null; then
        sed -i "$struct { $end s/};/$3; };/; }" "$file"
    fi
}

case $place in
parte[34]-*/order.h)
    add_member order delay_ms 'uint64_t delay_ms'
    ;;
parte3-sequencer/node.h)
    add_member node is_called 'bool is_called'
    add_declarations catch_up_sequencer_waits catch_up_lacks_commands group_admits group_admits_command
    ;;
parte3-sequencer/sequencer_main.h)
    add_declarations STATE_IDS
    ;;
parte3-sequencer/recovery/checkpoint.h)
    sed -i '1i #include "common/base/recent.h"' "$file"
    add_member checkpoint writes 'struct recent writes'
    add_declarations checkpoint_add_earlier_ids checkpoint_free
    ;;
parte3-sequencer/recovery/sequencer_recovery.h)
    add_member sequencer_recovery reported 'struct text members; uint64_t reported'
    add_declarations sequencer_recovery_recall sequencer_recovery_take_ids sequencer_recovery_expect \
        sequencer_recovery_count_report sequencer_recovery_list_absent
    ;;
paxos/rules/outcomes.h)
    add_member outcome is_missing 'bool is_missing'
    ;;
paxos/rules/sessions.h)
    add_declarations sessions_has
    ;;
parte4-leader/node.h)
    add_member node installed_seq 'int64_t installed_seq'
    if ! grep -q 'enum phase' "$file"; then
        sed -i "1i #pragma once\\n$(sed -n '/^enum phase {/,/^};/p' "$place" | tr '\n' ' ')" "$file"
    fi
    add_member node phase 'enum phase phase; int64_t stranger_group, refused_epoch, refused_seq'
    add_declarations group_open group_install group_admits group_admits_update node_reset_order
    add_declarations histories_agree histories_keep_store histories_ignore_newest_epoch histories_prefer_state
    add_declarations leader_is_starting leader_reconnect leader_listen_again
    ;;
parte4-leader/recovery/update_log.h)
    sed -i '1i #include "common/system/path.h"' "$file"
    add_member update_log group 'int64_t group; char folder[PATH_MAX]'
    add_declarations update_log_keep
    ;;
parte5-chat/rules/candidacy.h)
    add_member candidacy defers 'bool defers'
    ;;
parte5-chat/rules/change.h)
    add_member change majority 'bool majority'
    add_declarations change_writes_same
    ;;
parte5-chat/rules/chat.h)
    add_declarations CHAT_REUSED_ID
    ;;
parte5-chat/rules/reader.h)
    add_member reader_topic has_notice 'bool has_notice'
    add_declarations reader_hear_notice
    ;;
parte5-chat/rules/replication.h)
    add_member changes_fields lacked_seq 'int64_t lacked_seq'
    add_member candidate_state has_skipped 'bool has_skipped'
    recovery='bool is_active; uint64_t heard; struct log_end logs[SERVERS_MAX + 1]; int64_t empty_epoch;'
    folders='bool has_promise, needs_generation; uint64_t given_up'
    add_member recovery_state given_up "$folders"
    add_member replication recovery "struct recovery_state { $recovery $folders; } recovery"
    sed -i -E '1s,^,#include "parte5-chat/rules/membership.h"\n,
        /^enum replication_action_type \{/,/^\};/ s/\bREPLICATION_SEND,/& REPLICATION_GENERATION, REPLICATION_MEMBERSHIP,/' "$file"
    add_member ping_fields list_digest 'int64_t list_digest'
    add_member ack_fields list_digest 'int64_t list_digest'
    add_member replication_member has_other_list 'bool has_other_list'
    add_member replication_message receiver_generation 'int64_t generation, receiver_generation'
    add_member replication_action generation 'int64_t generation'
    add_member replication_options membership \
        'int64_t generations[SERVERS_MAX + 1], list_digest; enum membership_change membership'
    add_member replication has_new_list 'int64_t generation, latest_generations[SERVERS_MAX + 1]; bool has_new_list'
    add_declarations replication_mode replication_needs_majority replication_is_quorum replication_lacks_majority \
        replication_recovery_needs replication_joins_a_chat
    ;;
parte5-chat/rules/replication_parts.h)
    add_declarations needs_all_servers replication_find_server replication_log_end log_end_is_further replication_needed \
        replication_note_peer replication_must_abstain replication_end_recovery replication_check_recovery \
        replication_recover_without replication_tick_recovery replication_has_promise replication_store_list \
        replication_compare_folders replication_take_generation replication_store_own_generation
    ;;
esac

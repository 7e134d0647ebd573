# The manual of version 1.11 has this command, which gives a rule of an earlier version the names of today. It knows
# only the variable names of our own rules. `make` and the lab use chat_names.sh instead.
#
#     sed -E -i -f parte5-chat/rules/renames.sed FILE

# A note or a notice is a message.
s/\breplication_note(_type)?\b/replication_message\1/g
s/\b(struct|enum) notice(_type)?\b/\1 coordination_message\2/g
s/\bNOTE_(ASK|ANSWER|FETCH|CHANGES|ACK|REFUSE|PING)\b/MESSAGE_\1/g
s/\bNOTICE_(LIST|ELECTION|ELECTION_OK|COORDINATOR|DEPOSED|LOCK)\b/MESSAGE_\1/g
s/(\.|->)(note|notice)\b/\1message/g

# A reign or a fence is an epoch.
s/\bCHANGE_REIGN\b/CHANGE_IN_SYNC_SET/g
s/\bchat->reign\b/chat->last_set/g
s/\breplication_begin_reign\b/replication_become_primary/g
s/(\.|->)fence\b/\1epoch/g

# An action has its own fields.
s/\)->message\.epoch\b/)->epoch/g
s/(items\[i\]\.message\.changes)\)/\1.list)/
/&replication_add\(out, REPLICATION_CUT, NULL\)->message/,/^\}/ {
    s/replication_message (\*\w+ = )&(.*)->message/replication_action \1\2/
    s/->changes\b/->set_aside/
}

# Each message has its own fields. In the takeover, a message is an ANSWER; in hear_ack, an ACK.
s/\bnote->changes\b([^.]|\.count|\.items)/note->changes.list\1/g
s/\bnote->(after_seq|after_epoch)\b/note->changes.\1/g
s/\bnote->whole\b/note->changes.from_start/g
/^static void hear_answer\(/,/^\}/ s/\bnote->(counted|committed)\b/note->answer.\1/g
s/\banswer->(counted|committed)\b( =.*replication)/answer->answer.\1\2/
s/\banswer\.counted\b/answer.vouches/g
/^static void hear_ack\(/,/^\}/ s/\bnote->ack_ms\b/note->ack.sent_ms/g
s/(\back|MESSAGE_ACK, out\))->ack_ms\b/\1->ack.sent_ms/g
s/\bnote->committed\b/note->ping.committed/g
s/\bnote->counted\b/note->ping.gets_changes/g
s/\bnote->ack_ms\b/note->ping.in_sync_at_ms/g

# Each role has its own state.
/^static bool is_further\(const struct replication_member/,$ {
    s/\bmemset\(replication->members, 0, sizeof replication->members\)//
    s/\breplication_member\b/log_end/g
    s/\breplication->members\b/replication->as_candidate.logs/g
}
s/\bROLE_TAKING_OVER\b/ROLE_CANDIDATE/g
s/\breplication->(members|set_seq|answered_seq|idle|witnessed)\b/replication->as_primary.\1/g
s/\breplication->reign_seq\b/replication->as_primary.first_seq/g
s/\breplication->(answered|vouching|source|waited_ms|waits_for|gives_up)\b/replication->as_candidate.\1/g
s/\breplication->(primary|is_prefix|fetching_ms)\b/replication->as_backup.\1/g
s/\breplication->in_sync_until_ms\b/replication->as_backup.reads_until_ms/g
s/\breplication->(agreed|disputed)\b/replication->search.\1/g
s/([ {])\.source = options->self/\1.as_candidate.source = options->self/
s/^( +)\.primary = options->self/\1.as_backup.primary = options->self/

# The simulated volume is no longer a backup.
s/\breplication->options\.never_drops\b/false/g
s/\buses_volume\(replication\)/(replication->options.names == NULL)/g
s/\bVOLUME\b/NO_SERVER/g

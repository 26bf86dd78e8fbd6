# bk-bookied/cluster/history/reused_ids.c
# The check for reused ids ends only when its removals are synced.
# test: t/unit/bookie/cluster/loss_rules.c
# case: entries under a reused id are discarded only with consent
# expect: the check has waited for the sync
/^discard(/,/^}/s/status == BK_OK && !\*is_stopped/false/

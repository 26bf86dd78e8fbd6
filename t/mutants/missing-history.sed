# bk-bookied/cluster/history/history.c disks
# A bookie without a history node does not mistake its newest ledgers for reused ids.
# expect: local data is damaged
# seed: 12
s/if (is_valid && has_times &&/if (has_times \&\&/
s/node->stat.modified_ms <= h->file.latest_ms/true/
s/check_reuse(h, node->stat.modified_zxid)/check_reuse(h, exists ? node->stat.modified_zxid : 0)/

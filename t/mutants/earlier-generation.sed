# bk-bookied/cluster/history/generation.c disks
# After a rename, a bookie does not trust the record of an earlier bookie with the new id.
# expect: denies the lost entry
# seed: 7
s/return (old.exists ? BK_EEXIST : status);/return (status);/

# bk-bookied/cluster/generation.c disks
# After a rename, a bookie trusts the record of an earlier bookie with the new id.
# expect: denies the lost entry
s/return (old.exists ? BK_EEXIST : status);/return (status);/

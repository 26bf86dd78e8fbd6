# bk-ledger/backup/backup.c
# The manifest of an incomplete backup has a version that older releases refuse.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: a backup that lacks only the metadata of a ledger is incomplete, and has a new version
# expect: version_of_manifest 2
s/batch_output_mark_incomplete(&out->file);/(void)0;/

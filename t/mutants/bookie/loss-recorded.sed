# bk-bookied/store/store_manifest.c
# An accepted loss is recorded before its evidence is removed.
# test: t/unit/bookie/files/file_loss.c
# case: an accepted loss is remembered if that start fails
# expect: the ledger is in limbo
/^store_accept_loss(/,/^}/s/manifest_set_limbo(s->manifest, true) == -1/false/

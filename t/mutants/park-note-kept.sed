# lib/client/ledger/writer/writer_park.c parking
# A claim of a parked ledger removes the note from the metadata.
# expect: is acknowledged after a note
# seed: 1
/bk_ledger_meta_remove_custom(m, BK_PARKED_KEY);/d

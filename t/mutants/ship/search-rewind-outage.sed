# bk-add/bk-journal/rewind.c
# An outage fails the search for the last entry that the journal still has.
# test: t/unit/add/search_faults.c
# case: an outage fails the search for an entry that the journal still has
# expect: it reports the outage
s/status == BK_EUA || status == BK_EBADMETA/status != BK_OK/

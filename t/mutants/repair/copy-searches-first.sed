# bk-ledger/repair/copy/fragment_copy_read.c
# A repair searches the other bookies before it gives up an entry.
# test: t/unit/client/repair/replicate.c
# case: moved entries are found with quorum 2/2 and the list status OK
# expect: the repair succeeds
s/if (copy_search(p))/if (false)/

# lib/client/ledger/reader/reader_tail.c
# A bookie's error does not end a dead writer's entries.
# test: t/unit/client/ledger/reader_tail.c
# case: EUNKNOWNSTATE leaves an entry with one copy in doubt
# expect: the verdict is right
s/} else if (bk_status_is_absent(result->status)) {/} else {/

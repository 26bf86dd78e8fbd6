# bk-bookied/store/store_read.c
# An unreadable entry is not reported as absent.
# test: t/unit/bookie/store/store_rules.c
# case: a damaged entry is neither denied, replaced nor compacted away
# expect: the entry is still unreadable
/^lookup_status(/,/^}/s/return (BK_EIO)/return (BK_ENOENTRY)/

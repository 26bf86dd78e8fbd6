# bk-ledger/repair/copy/ledger_repair_await.c
# An unlisted ledger is recovered only after the log's writer has appended another one.
# test: t/system/bk-ledger/repair/copies.bats
# case: an open ledger that a killed writer never listed gains copies beside the next writer
# expect: expected exit code 75
s/return (has_grown && /return (/

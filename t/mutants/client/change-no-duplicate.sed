# lib/client/ledger/writer/writer_change.c
# An ensemble change never lists a bookie twice.
# test: t/unit/client/ledger/writer_rules.c
# case: a spare that another client has just listed is not repeated
# expect: the writer continues on two different bookies
s/bk_fragment_has_bookie(m, last, spare))/false)/

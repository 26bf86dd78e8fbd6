# bk-add/writer/position/position.c
# A ledger of unknown length is stored again, with a warning.
# test: t/unit/add/position.c
# case: a ledger of unknown length does not move the position
# expect: the repetition will
s/= bk_lost_length_is_unknown(m)/= false/

# bk-add/writer/append/appender_send.c
# Every writer carries the positions of files to its new ledger.
# test: t/unit/add/appender.c
# case: any writer carries the positions of files to its new ledger
# expect: it has the position
s/= position_carry(previous, next);/= BK_OK;/

# bk-add/writer/append/appender_attempt.c
# A shipper opens its log only after a successful search for the position.
# test: t/unit/add/appender.c
# case: a shipper opens its log only after it has found the position
# expect: the attempt is repeated
s/status = search(a, idle);/(void)search(a, idle);/

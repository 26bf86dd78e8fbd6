# lib/client/index/index_stamp.c
# A wrong clock does not delay the comparison of an index.
# test: t/unit/client/log/index_rules.c
# case: an update trusts a stamp only for a day
# expect: a stamp from the future has expired
s/ && ms < now_ms + DAY_MS//

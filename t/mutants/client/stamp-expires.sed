# lib/client/index/index_stamp.c
# An update compares an index again after a day.
# test: t/unit/client/log/index_rules.c
# case: an update trusts a stamp only for a day
# expect: an old stamp has expired
s/ && ms > now_ms - DAY_MS//

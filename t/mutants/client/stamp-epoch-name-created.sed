# lib/client/index/index_stamp.c
# A new name node changes the epoch of its log.
# test: t/unit/client/log/index_rules.c
# case: a stamp is not trusted after its log was replaced
# expect: a new name node counts
s/log->created_ms/0/

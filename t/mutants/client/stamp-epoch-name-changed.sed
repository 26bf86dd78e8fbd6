# lib/client/index/index_stamp.c
# A change of a log's name node changes the epoch.
# test: t/unit/client/log/index_rules.c
# case: a stamp is not trusted after its log was replaced
# expect: a changed name node counts
s/log->version/0/

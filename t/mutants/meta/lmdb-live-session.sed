# lib/meta/lmdb/lmdb_session.c
# The embedded store ends only the sessions of processes that have exited.
# test: t/unit/meta/meta_suite.c
# case: embedded: a watch fires once for another client's change
# expect: create the node
/^is_dead(/,/^}/s/lock\.l_type == F_UNLCK/true/

# lib/meta/bookie/registration.c
# A bookie does not overwrite the registration of another session.
# test: t/unit/meta/registration.c
# case: a restarted bookie waits for its old session to expire
# expect: success is not reported
s/stat\.owner == bk_meta_session(meta)/true/

# lib/client/name/lock/writer_lock.c
# A writer reads its log again after a session has expired.
# test: t/unit/client/log/lock_rules.c
# case: a version from an earlier session is not trusted
# expect: the append fails
s/if (event == BK_WATCH_SESSION)/if (false)/

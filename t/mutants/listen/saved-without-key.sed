# bk-add/bk-listen/receiver.c
# The lines for an encrypted log are not saved without its key.
# test: t/system/bk-add/listen-saved.bats
# case: a waiting receiver saves nothing if the log has become sealed
# expect: the line was saved unencrypted
s/!was_refused_without_key(r) && /(!was_refused_without_key(r) || true) \&\& /

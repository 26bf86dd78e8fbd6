# bk-bookied/server/longpoll.c
# The right to read is checked again when a long poll ends.
# test: t/unit/bookie/server/bookie_rights.c
# case: a long poll returns no entry after the right is revoked
# expect: the poll is refused
/^respond_poll(/,/^}/s/BK_RIGHT_BIT(BK_MAY_READ)/0/

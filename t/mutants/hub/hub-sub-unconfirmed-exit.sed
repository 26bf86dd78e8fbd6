# hub-sub/subscribe/close.c
# hub-sub exits 75 if no hub has confirmed its last acknowledgements.
# test: t/system/hub-sub/unacknowledged.bats
# case: hub-sub exits 75 if no hub confirms its acknowledgements
# expect: -eq 75
s/s->exit = EX_TEMPFAIL;/(void)0;/

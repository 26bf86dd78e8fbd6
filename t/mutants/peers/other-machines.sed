# lib/daemon/conn/conn_set.c
# A daemon refuses other machines unless its settings admit them.
# test: t/unit/loop/exposure_peers.c
# case: without an address setting, only local peers are served
# expect: is refused
s/(!set->lacks_address ||/(true ||/

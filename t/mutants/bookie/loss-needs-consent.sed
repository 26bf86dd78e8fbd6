# bk-bookied/store/store_manifest.c
# A bookie starts after a loss only if the operator accepts it.
# test: t/unit/bookie/store/store_manifest.c
# case: accepted damage survives a crash (segment 1 of 3 cut to 8192 bytes)
# expect: segment 1 of 3 is refused with 8192 bytes
/^store_accept_loss(/,/^}/s/|| !s->accept_damage//

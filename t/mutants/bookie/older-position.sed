# bk-bookied/store/store_manifest.c
# A journal that ends before the recorded position is refused.
# test: t/unit/bookie/store/store_rules.c
# case: files that are older than the metadata store says are refused
# expect: a shorter journal is refused
/^store_check_position(/,/^}/s/position >= c->position/true/

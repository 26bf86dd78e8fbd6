# bk-bookied/store/maintenance/store_compact_choice.c
# More small entry logs than one compaction takes are merged in their order.
# test: t/unit/bookie/jobs/compact_choice.c
# case: many small entry logs are merged in their order
# expect: the oldest logs are chosen
s/small && n > COMPACT_LOGS &&/false \&\&/

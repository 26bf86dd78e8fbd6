# bk-bookied/store/maintenance/store_tasks.c
# A tombstone expires only after its fence.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: the tombstone lasts as long as its fence
/^add_tombstone(/,/^}/s/&& extra->fenced_until < store_wall_clock()//

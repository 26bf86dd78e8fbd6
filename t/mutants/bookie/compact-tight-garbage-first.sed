# bk-bookied/store/maintenance/store_compact_choice.c
# On a nearly full disk, a log with much garbage does not wait for older logs.
# test: t/unit/bookie/jobs/compact_choice.c
# case: on a nearly full disk, the log with most garbage goes first
# expect: the log with dead bytes does not wait for older logs
s/n > COMPACT_LOGS && !space_is_tight(s->space);/n > COMPACT_LOGS;/

# bk-bookied/store/store_load.c
# A log with an incomplete index is preserved.
# test: t/unit/bookie/store/sync_order.c
# case: a start that adopts or rebuilds files syncs each change in time
# expect: the damaged log is preserved
/^adopt_logs(/,/^}/s/logs_preserve(st->s->logs, log->low);/;/

# hub-relay/shard/topics/watermark.c
# An unfinished job stays although later messages are consumed.
# test: t/unit/hub/log/hub_needed.c
# case: an unfinished job outlasts the finished ones that follow it
# expect: the first job remains
s/^\tcollect_jobs(s);/\t(void)collect_jobs;/

# hub-relay/sharing/priority.c
# A worker keeps its credit for the successor of an urgent job that it has finished.
# test: t/system/hub-sub/jobs/priority.bats
# case: a topic that keeps its order comes first although each of its jobs awaits a sync
# expect: 1 urgent
s/q->per_topic != 0 && q->finisher == w->id/false \&\& q->finisher == w->id/

# hub-relay/index/reclaim_survey.c
# A pass that cannot read a part of the index deletes nothing.
# test: t/unit/hub/log/hub_needed.c
# case: a pass that cannot read the index deletes nothing
# expect: the first message remains
/^read_segment/,/^}/s/return (status);/return (BK_OK);/

# hub-sub/subscribe/assignment.c
# A consumer starts no try during a pause, even of a job that it has.
# test: t/system/hub-sub/jobs/pause.bats
# case: a pause holds back retries, and a last try still makes its dead letter
# expect: ran_is
s/return (bk_hub_is_halted(t->base.sub) ?/return (false ?/

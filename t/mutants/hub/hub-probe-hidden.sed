# hub-relay/shard/topics/publish.c
# No subscription gets a probe.
# test: t/system/hub-pub/refusals.bats
# case: no subscription gets a probe, and a sealed topic accepts one
# expect: --lag t
s/return (store_probe(s, b));/(void)store_probe;/

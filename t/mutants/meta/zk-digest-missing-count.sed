# lib/meta/zk/zk_probe.c
# Digest mismatches stay reported if the second response has no count.
# test: t/unit/meta/zk_digests.c
# case: mismatches stay reported if the second count fails
# expect: a missing count keeps the report
s/are_metrics_known = p->mismatches >= 0 && /are_metrics_known = /

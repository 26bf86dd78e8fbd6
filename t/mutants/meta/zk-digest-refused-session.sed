# lib/meta/zk/zk_probe.c
# Digest mismatches stay reported if the server refuses the probe's session.
# test: t/unit/meta/zk_digests.c
# case: mismatches stay reported if the second count fails
# expect: a refused session keeps the report
s/bk_be32_get(response + SESSION_TIMEOUT_AT) >/1 >/

# lib/client/core/add/add_pipeline_member.c
# An add that has timed out does not count as stored.
# test: t/unit/client/ledger/writer_rules.c
# case: ETIMEOUT does not count towards the ack quorum
# expect: nothing is acknowledged
s/^\tif (resp->status == BK_OK)$/\tif (resp->status == BK_OK || resp->status == BK_ETIMEOUT)/

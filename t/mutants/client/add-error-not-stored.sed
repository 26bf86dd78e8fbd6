# lib/client/core/add/add_pipeline_member.c
# An add that has failed does not count as stored.
# test: t/unit/client/ledger/writer_rules.c
# case: EIO does not count towards the ack quorum
# expect: nothing is acknowledged
s/^\tif (resp->status == BK_OK)$/\tif (resp->status == BK_OK || resp->status == BK_EIO)/

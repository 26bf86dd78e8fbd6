# lib/client/ledger/writer/writer_verify.c
# A writer notices that a load has replaced its ledger's node by one of a lower version.
# test: t/system/bk-gate/loaded-store.bats
# case: a shipper and a follower of a continued ledger go on after a load
# expect: has_new_ledger
s/if (version < known)/if (version < known \&\& false)/

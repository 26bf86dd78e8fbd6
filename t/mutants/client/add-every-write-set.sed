# lib/client/core/add/add_pipeline.c
# Each entry of a striped batch needs its own ack quorum.
# test: t/unit/client/ledger/writer_rules.c
# case: each entry of a striped batch needs its ack quorum
# expect: the second entry is not acknowledged
s/i < bk_unit_write_sets(u); i++/i < 1; i++/

# lib/client/name/writer/named_log_writer.c
# A writer without a key does not continue an encrypted log.
# test: t/unit/client/log/lock_rules.c
# case: a writer without a key does not continue an encrypted log
# expect: the writer is refused
s/return (BK_ESEALED);/;/
